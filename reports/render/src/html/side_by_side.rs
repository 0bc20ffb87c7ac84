//! The page of one plan in the simulation and in real processes: each checker's verdict, and each fault's cost.

use super::document::document;
use super::{judges, load, under_load};
use crate::model::{Judged, LoadFault, LoadReport, Report, StepBreakdown};
use crate::verdict::Verdict;
use maud::html;

/// The page as one HTML file. `judged` and `faults` are the simulation's, `real` holds the load on real processes.
pub fn page(title: &str, judged: &Judged, faults: &[LoadFault], real: &Report) -> String {
    page_by_request(title, judged, faults, real, &[])
}

/// The same with the figures of each request and limit of the real run.
pub fn page_by_request(
    title: &str,
    judged: &Judged,
    faults: &[LoadFault],
    real: &Report,
    breakdowns: &[StepBreakdown],
) -> String {
    let none = LoadReport::default();
    let loaded = real.load.as_ref().unwrap_or(&none);
    let both = interleaved(faults, &loaded.faults);
    let half = Verdict::of(real).load;
    let content = html! {
        header {
            div.title {
                h1 { (title) }
                p { "The same faults in the simulation and in real processes, under different clients and rates" }
            }
        }
        main {
            section {
                (judges::panel(&[("Simulated", judged), ("Real", &loaded.judged)]))
                @if !both.is_empty() { div.panel { (under_load::costs(&both)) } }
                p.lead { "Real processes: " (half.sentence) }
            }
            (load::section(loaded, breakdowns, &half, real))
        }
    };
    document(title, &content)
}

/// Each fault above its counterpart. One that happened on one side only is still shown.
fn interleaved(simulated: &[LoadFault], real: &[LoadFault]) -> Vec<LoadFault> {
    let mut rows = Vec::new();
    for place in 0..simulated.len().max(real.len()) {
        for (side, faults) in [("simulated", simulated), ("real", real)] {
            let named =
                |fault: &LoadFault| LoadFault { kind: format!("{side} {}", fault.kind), ..fault.clone() };
            rows.extend(faults.get(place).map(named));
        }
    }
    rows
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::ViolationReport;

    #[test]
    fn each_side_has_its_own_verdicts_and_faults() {
        let faults = ["crash", "pause"].map(|kind| LoadFault { kind: kind.into(), ..LoadFault::default() });
        let judged = Judged { judges: vec!["durability".into(), "monotonic".into()], ..Judged::default() };
        let lost = ViolationReport {
            judge: "durability".into(),
            evidence: "7.1 is lost".into(),
            ..ViolationReport::default()
        };
        let mut real = crate::sample::report();
        let loaded = real.load.as_mut().unwrap();
        loaded.judged.violations.push(lost);
        loaded.faults = faults[..1].to_vec();
        let page = page("Plan", &judged, &faults, &real);
        let (before, mut rest) = page.split_once("<h1>").unwrap();
        assert!(!before.contains(crate::terminal::DUE) && rest.contains(crate::terminal::DUE));
        let verdicts = [">durability<", ">PASS<", ">FAIL<", ">monotonic<", ">PASS<", ">no verdict<"];
        for text in
            verdicts.into_iter().chain(["7.1 is lost", "simulated crash", "real crash", "simulated pause"])
        {
            rest = rest.split_once(text).expect(text).1;
        }
    }
}
