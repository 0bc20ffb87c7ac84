//! The SLO table: each limit at each step.

use super::parts::{Tone, badge, table};
use crate::format::{micros_f64, rate};
use crate::model::{LoadReport, LoadStep, SloFigure, SloLimit};
use crate::totals::is_valid;
use maud::{Markup, html};

pub(super) fn panel(load: &LoadReport) -> Markup {
    let limits = load.slo.iter().map(|limit| limit.text.as_str());
    let titles: Vec<&str> = ["Rate"].into_iter().chain(limits).collect();
    let rows = html! {
        @for step in &load.steps {
            tr {
                th scope="row" { (rate(step.target_rps)) "/s" }
                @for limit in &load.slo { td { (cell(limit, step)) } }
            }
        }
    };
    html! {
        div.panel {
            h3 { "SLO" }
            p.remark { "Latency is that of successful requests, counted from the moment they were due." }
            (table(&titles, &rows))
        }
    }
}

fn cell(limit: &SloLimit, step: &LoadStep) -> Markup {
    let seen = limit.figure.of(step.offered, step.ok, &step.intended);
    let text = match limit.figure {
        _ if !is_valid(step) => return badge(Tone::Warn, "INVALID"),
        SloFigure::Errors => format!("{:.3} %", seen * 100.0),
        _ if step.ok == 0 => return badge(Tone::Quiet, "not measured"),
        _ => micros_f64(seen),
    };
    let (tone, word) = if seen < limit.below { (Tone::Good, "PASS") } else { (Tone::Bad, "breached") };
    html! { (badge(tone, word)) " " (text) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{LatencySummary, Validity};

    #[test]
    fn only_what_was_measured_below_its_limit_has_held() {
        let limit = SloLimit { text: "p99<5ms".to_owned(), figure: SloFigure::P99, below: 5_000.0 };
        let step = |ok, p99_us| {
            let intended = LatencySummary { p99_us, ..LatencySummary::default() };
            LoadStep { ok, intended, ..LoadStep::default() }
        };
        let late = LoadStep { validity: Validity::Invalid("late".to_owned()), ..step(9, 1) };
        let cases = [
            (step(9, 4_999), "PASS"),
            (step(9, 5_000), "breached"),
            (step(0, 0), "not measured"),
            (late, "INVALID"),
        ];
        for (step, word) in cases {
            let load = LoadReport { slo: vec![limit.clone()], steps: vec![step], ..LoadReport::default() };
            let text = panel(&load).into_string();
            assert!(text.contains(word) && text.contains("p99&lt;5ms"), "{word}: {text}");
        }
    }
}
