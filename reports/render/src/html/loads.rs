//! The page of loads over time: the highest rate that each run sustained, and the latency at that rate.

use super::document::document;
use super::parts::{due, table};
use super::trend::chart;
use crate::format::{count, rate};
use crate::model::{LoadReport, LoadStep, Report};
use crate::totals::{goodput, highest_carried, is_closed_loop, percentiles};
use maud::{Html, html};

/// The page as one HTML file. The oldest report comes first; those without a load are left out.
pub fn page(reports: &[Report]) -> String {
    let loads = reports.iter().filter_map(|report| Some((report, report.load.as_ref()?)));
    let loads: Vec<(&Report, &LoadReport)> = loads.collect();
    let points = |value: fn(&LoadStep) -> f64| -> Vec<(String, f64)> {
        let point = |(report, load): &(&Report, &LoadReport)| {
            (report.build.commit.clone(), highest_carried(load).map_or(f64::NAN, value))
        };
        loads.iter().map(point).collect()
    };
    let titles =
        ["#No.", "Commit", "Started", "Target", "#Target/s", "#Sustained/s", "#p50", "#p99", "#p99.9"];
    let content = html! {
        header {
            div.title {
                h1 { "Seedstorm" }
                p { "Sustained load, run by run" }
            }
        }
        main {
            div.pair {
                (chart(&points(sustained), "Highest sustained rate", "requests per second", "c-ok"))
                (chart(&points(|step| step.intended.p99_us as f64 / 1e3), "Intended p99 at that rate", "ms", "c-p99"))
            }
            div.panel {
                h3 { "Runs" }
                (due())
                (table(&titles, &html! {
                    @for (number, (report, load)) in (1..).zip(&loads).collect::<Vec<(u64, _)>>().into_iter().rev() {
                        (row(number, report, load))
                    }
                }))
            }
        }
    };
    document("Seedstorm: load over time", &content)
}

/// A closed loop sustains the rate that it reached.
fn sustained(step: &LoadStep) -> f64 {
    if is_closed_loop(step.target_rps) { goodput(step) } else { step.target_rps }
}

fn row(number: u64, report: &Report, load: &LoadReport) -> Html {
    let best = highest_carried(load);
    html! {
        tr {
            td.number { (count(number)) }
            th scope="row" { code { (report.build.commit) } }
            td { (report.started_at) }
            td { (load.target) }
            td.number { @if is_closed_loop(load.target_rps) { "closed loop" } @else { (rate(load.target_rps)) } }
            td.number { (best.map_or_else(|| "none".to_owned(), |step| rate(sustained(step)))) }
            @for latency in best.map(|step| percentiles(&step.intended)).unwrap_or_default() {
                td.number { (latency) }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;

    #[test]
    fn a_run_that_carried_nothing_is_a_gap() {
        let mut runs = vec![sample::report(); 3];
        runs[1].load.as_mut().unwrap().steps.clear();
        runs.push(Report::default());
        let page = page(&runs);
        assert_eq!(page.matches("<tr><td class=\"number\">").count(), 3, "one has no load");
        assert!(page.contains("<td class=\"number\">none</td>"));
        // Two charts, each with a point for two runs.
        assert_eq!(page.matches("<circle class=\"mark ").count(), 4);
    }
}
