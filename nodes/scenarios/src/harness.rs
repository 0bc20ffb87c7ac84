//! The cluster's scenarios as the harness sees them, and the program that has them.

use crate::catalogue::{all_knobs, is_foreign, scenarios};
use crate::checkers::watch::in_words;
use crate::run::run_trial;
use crate::scenario::{ClusterKnobs, Knobs, MAIN, Scenario};
use reports::model::Expected;
use rt::sim::rng::{Purpose, Rng};
use rt::sim::sites::{Kind, Site};
use rt::sim::trace::Event;
use seedstorm::guided::Source;
use seedstorm::plan::Knob;
use seedstorm::scenario::{Choice, Outcome, Program, Selection, Target, Trial, location};
use seedstorm::{FaultProfile, Plan, PlanError, Strategy};
use std::sync::Arc;

/// Share of the default campaign's seeds that go to the four other systems. The first has the strictest checkers of
/// the log that all of them share.
const OTHER_SYSTEMS: f64 = 0.5;

/// Profiles with expectations of their own, and the share of the default campaign's seeds that goes to all of them.
const VISITED: [FaultProfile; 4] =
    [FaultProfile::Impostor, FaultProfile::Liar, FaultProfile::Rollback, FaultProfile::Ruin];
const OTHER_PROFILES: f64 = 0.1;

/// What a plan counts, and the least that seeds draw of it: a smaller cluster may fail for reasons of its own.
const LEAST: [(&str, u64); 6] = [
    ("workers", 2),
    ("partitions", 1),
    ("clients", 2),
    ("series", 1),
    ("operations_per_second", 15),
    ("operations_per_minute", 2),
];

/// Modules that patches in `tests/mutants` name without their test suite.
const SUITES: [(&str, &str); 8] = [
    ("cluster", "simulation"),
    ("harness", "simulation"),
    ("membership", "simulation"),
    ("scenarios", "simulation"),
    ("storage", "simulation"),
    ("disks", "machine"),
    ("machines", "machine"),
    ("network", "machine"),
];

/// The binary `storm`, with all scenarios of the cluster.
pub fn program() -> Program {
    let all = scenarios().into_iter().map(|scenario| Arc::new(Cluster(scenario)) as _).collect();
    let mut program = Program::new("storm", env!("CARGO_MANIFEST_DIR"), Target::Bin("storm"), all);
    (program.features, program.alias) = ("sim", Some("cargo storm"));
    program.test_features = "tests/second-tier,sim-tests/second-tier";
    (program.default, program.suites) = (Some(MAIN), &SUITES);
    program
}

impl From<Scenario> for Selection {
    fn from(scenario: Scenario) -> Self {
        let choice = Choice { faults: Some(scenario.faults), strategy: scenario.strategy };
        Selection::new(program(), Arc::new(Cluster(scenario)), choice)
    }
}

/// A scenario under the harness's trait, whose methods would otherwise compete with its own.
struct Cluster(Scenario);

impl Cluster {
    fn chosen(&self, Choice { faults, strategy }: Choice) -> Scenario {
        self.0.with_faults(faults.unwrap_or(self.0.usual)).with_strategy(strategy)
    }

    /// Whose plans its seeds draw, its own first: the default campaign mixes all systems.
    fn systems(&self, choice: Choice) -> Vec<Scenario> {
        let own = self.chosen(choice);
        let mixes = own.name == MAIN && own.faults == own.usual && own.strategy == Strategy::Swarm;
        let others =
            scenarios().into_iter().filter(|other| mixes && other.system.name() != own.system.name());
        std::iter::once(own).chain(others).collect()
    }
}

impl seedstorm::Scenario for Cluster {
    fn name(&self) -> &'static str {
        self.0.name
    }

    fn about(&self) -> &'static str {
        self.0.about
    }

    fn usual_faults(&self) -> Option<FaultProfile> {
        Some(self.0.usual)
    }

    fn plan(&self, seed: u64, choice: Choice) -> Plan {
        let systems = self.systems(choice);
        let mut rng = Rng::named(seed, Purpose::Plan, "system");
        if let Some(profile) = rng.pick(&VISITED).filter(|_| systems.len() > 1 && rng.chance(OTHER_PROFILES))
        {
            return systems[0].with_faults(*profile).plan(seed);
        }
        let other = rng.pick(&systems[1..]).filter(|_| rng.chance(OTHER_SYSTEMS));
        other.unwrap_or(&systems[0]).plan(seed)
    }

    fn source(&self, choice: Choice) -> Option<Box<dyn Source + Send + Sync>> {
        Some(Box::new(self.chosen(choice)))
    }

    fn check(&self, plan: &Plan) -> Result<(), PlanError> {
        Knobs::of(plan).map(drop)
    }

    fn run(&self, trial: Trial) -> Result<Outcome, PlanError> {
        run_trial(trial).map(Outcome::from)
    }

    fn expected(&self, choice: Choice) -> Expected {
        let scenario = self.chosen(choice);
        let systems = self.systems(choice);
        let faults = scenario.kinds().into_iter().map(str::to_owned).collect();
        // A coverage point that only one profile leads to begins with its name. The others need all faults.
        let owner = |site: &Site| {
            let prefix = site.name().split_once(':').and_then(|(prefix, _)| prefix.parse().ok());
            prefix.unwrap_or(FaultProfile::Swarm)
        };
        let is_expected = |site: &&Site| {
            matches!(site.kind(), Kind::Sometimes | Kind::Reachable)
                && owner(site) == scenario.faults
                && systems.iter().any(|one| !is_foreign(site.name(), one.system.name()))
        };
        let sites = rt::sim::sites().into_iter().filter(is_expected);
        let places: Vec<_> = sites.map(|site| (site.name().to_owned(), location::of_site(site))).collect();
        let states = places.iter().map(|(name, _)| name.clone()).collect();
        Expected { faults, states, places: places.into_iter().collect() }
    }

    fn knobs(&self) -> Vec<Knob> {
        all_knobs()
    }

    fn counts(&self) -> Vec<Knob> {
        LEAST.map(|(name, low)| Knob { name, low, high: u64::MAX, about: "" }).to_vec()
    }

    /// A knob at its default need not be written.
    fn tidy(&self, smallest: &mut Plan, _: &Plan) {
        let usual = ClusterKnobs::default().values();
        smallest.knobs.retain(|name, value| usual.get(name) != Some(&*value));
    }

    fn describe(&self, event: &Event) -> Option<String> {
        in_words(event)
    }
}

#[cfg(test)]
#[allow(clippy::disallowed_methods, reason = "it reads what a campaign leaves, outside the simulation")]
#[cfg_attr(not(feature = "second-tier"), allow(unused_imports, reason = "the second tier uses them"))]
mod tests {
    use super::*;
    use reports::model::SimulationReport;
    use seedstorm::campaign::shrink::shrink_failures;
    use seedstorm::campaign::{SweepOptions, Task, Workers};
    use std::collections::BTreeSet;
    use std::fs;
    use std::time::Duration;

    #[test]
    fn only_the_default_campaign_mixes_the_systems() {
        let names = |scenario: Scenario| -> BTreeSet<String> {
            let selection = Selection::from(scenario);
            (0..60).map(|seed| selection.plan(seed).scenario).collect()
        };
        let storm = Scenario::named("storm").unwrap();
        assert_eq!(Vec::from_iter(names(storm)), ["analytics", "distri", "metricstream", "raft3d", "storm"]);
        assert_eq!(Vec::from_iter(names(storm.with_faults(FaultProfile::Disk))), ["storm"]);
        assert_eq!(Vec::from_iter(names(Scenario::named("distri").unwrap())), ["distri"]);
    }

    #[test]
    #[cfg(feature = "second-tier")]
    fn a_failure_leaves_its_smallest_case() {
        let (directory, scenario) = (tempfile::tempdir().unwrap(), Scenario::named("storm").unwrap());
        let mut plan = scenario.plan(3);
        // Tests do not count memory, which violates an invariant wherever it is bounded.
        plan.knobs.insert("memory_mib".into(), 64);
        let artifacts = Some(directory.path().into());
        let options =
            SweepOptions { workers: Workers::Threads, artifacts, ..SweepOptions::new(scenario.into()) };
        let stale =
            ["explained.toml", "explained.html"].map(|name| directory.path().join("seed-3").join(name));
        fs::create_dir(directory.path().join("seed-3")).unwrap();
        for file in &stale {
            fs::write(file, "another bug").unwrap();
        }
        let result = Task::of_seed(&options, plan.clone(), false).run(&options.scenario, None);
        assert!(!stale.iter().any(|file| file.exists()), "they explain an earlier failure of this seed");
        let mut report = SimulationReport { seeds: vec![result], ..SimulationReport::default() };
        shrink_failures(&options, &mut report, Duration::from_secs(600), || ());

        let seed = &report.seeds[0];
        assert_eq!(seed.law, "bounded-memory", "{:?}", seed.violations);
        let case = seed.smallest.as_ref().unwrap();
        assert_eq!((case.faults.len(), case.faults_before), (0, plan.faults.len() as u64));
        assert!(case.replay.contains(&format!(" replay {} ", seed.artifacts[0])), "{}", case.replay);
        let text = fs::read_to_string(&seed.artifacts[0]).unwrap();
        assert!(text.contains("# bounded-memory: "), "{text}");
        assert!(Plan::from_toml(&text).unwrap().knobs.contains_key("memory_mib"), "{text}");
    }
}
