//! Seeds that failed once: every plan in `tests/cases` must hold, for good.
//!
//! Plans in `tests/cases/waiting` show faults that are known and not mended yet: each says what it waits for,
//! and which judge complains. One that holds belongs in `tests/cases`.
//!
//! To keep a failure, copy the `case.toml` that it left behind to `tests/cases/<what-was-wrong>.toml`.

use reports::model::SeedVerdict;
use seedstorm::Plan;
use std::fs;
use std::path::{Path, PathBuf};
use storm::run::{Keep, run};

fn cases_in(folder: &str) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(folder)) else {
        return Vec::new();
    };
    let mut cases: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    cases.retain(|path| path.extension().is_some_and(|extension| extension == "toml"));
    cases.sort();
    cases
}

#[test]
fn cases_that_wait_are_noticed_by_the_judges_they_name() {
    for case in cases_in("cases/waiting") {
        let name = case.display();
        let text = fs::read_to_string(&case).unwrap();
        let said = |what: &str| {
            let found = text.lines().find_map(|line| line.strip_prefix(what));
            found.unwrap_or_else(|| panic!("{name} does not say \"{what}\"")).trim().to_owned()
        };
        let (need, judge) = (said("# Waits for:"), said("# Judge:"));
        let result = run(Plan::from_toml(&text).unwrap(), Keep::default(), String::new()).unwrap().result;
        assert_eq!(result.harness_fault, None, "{name}");
        assert!(
            result.violations.iter().any(|violation| violation.judge == judge),
            "{name} waits for: {need} {judge} does not complain any more. If it holds now, it belongs in \
             tests/cases. {:?}",
            result.violations
        );
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn kept_cases_hold() {
    let cases = cases_in("cases");
    assert!(!cases.is_empty(), "tests/cases holds no case: nothing was replayed");
    for case in cases {
        let name = case.display();
        let text = fs::read_to_string(&case).unwrap();
        let plan = Plan::from_toml(&text).unwrap_or_else(|error| panic!("{name} is no plan: {error}"));
        let replay = format!("cargo storm replay {name}");
        let result =
            run(plan, Keep::default(), replay).unwrap_or_else(|error| panic!("{name}: {error}")).result;
        assert_eq!(
            result.verdict,
            SeedVerdict::Held,
            "{name}: {:#?} {:?}\nreplay: {}",
            result.violations,
            result.harness_fault,
            result.replay
        );
    }
}
