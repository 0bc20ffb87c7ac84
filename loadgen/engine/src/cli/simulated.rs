//! A simulated case that is shown beside its real run.

use reports::model::{Judged, LoadFault, Report, StepBreakdown};

/// What the simulation made of the plan that a load has run.
#[derive(Clone, Debug)]
pub struct Simulated {
    /// The page's heading.
    pub title: String,
    /// What the checkers found.
    pub judged: Judged,
    /// What each fault cost.
    pub faults: Vec<LoadFault>,
}

impl Simulated {
    pub(super) fn page(&self, real: &Report, breakdowns: &[StepBreakdown]) -> String {
        reports::html::side_by_side::page_by_request(
            &self.title,
            &self.judged,
            &self.faults,
            real,
            breakdowns,
        )
    }

    /// The lines that follow the real run's.
    pub(super) fn screen(&self, real: &Report) -> String {
        let real = real.load.as_ref().map_or(&[][..], |load| &load.faults);
        let has_pairs = !real.is_empty() && !self.faults.is_empty();
        let faults =
            if has_pairs { reports::terminal::faults_beside(&self.faults, real) } else { String::new() };
        let verdict = match self.judged.violations.first() {
            Some(found) => {
                format!("FAIL, {}: {}", found.judge, found.evidence).replace(char::is_control, " ")
            }
            None if self.judged.judges.is_empty() => "no verdict".to_owned(),
            None => "PASS".to_owned(),
        };
        format!("\n{faults}simulated: {verdict}\n")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use reports::model::ViolationReport;

    #[test]
    fn the_simulation_has_a_verdict_of_its_own() {
        let (real, breakdowns) = reports::sample::shop::with_faults();
        let faults = vec![LoadFault { kind: "crash".to_owned(), ..LoadFault::default() }];
        let mut simulated = Simulated { title: "case.toml".to_owned(), judged: Judged::default(), faults };
        assert!(simulated.screen(&real).ends_with("\nsimulated: no verdict\n"));
        simulated.judged.judges.push("set".to_owned());
        assert!(simulated.screen(&real).ends_with("\nsimulated: PASS\n"));
        let [judge, evidence] = ["set", "7 is\nlost"].map(str::to_owned);
        simulated.judged.violations.push(ViolationReport { judge, evidence, ..ViolationReport::default() });
        let (screen, page) = (simulated.screen(&real), simulated.page(&real, &breakdowns));
        assert!(screen.contains("simulated crash") && screen.ends_with("FAIL, set: 7 is lost\n"), "{screen}");
        assert!(page.contains("simulated crash") && page.contains("checkout"));
    }
}
