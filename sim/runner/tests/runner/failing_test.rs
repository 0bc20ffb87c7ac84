//! What a failing `#[seedstorm::test]` leaves behind, and names.

#[path = "../../examples/ledger/ledger.rs"]
mod ledger;

use ledger::{Writes, scenario};
use seedstorm::testing::{self, Test};
use std::fs::read_to_string;
use std::path::Path;

#[seedstorm::test(seeds = 10, faults = "crash, power_loss")]
async fn a_sound_service_passes(stage: seedstorm::Stage) -> Result<(), String> {
    scenario(stage, Writes::Synced).await
}

#[test]
fn it_names_its_page_and_its_timeline() {
    // Its workers are this test once more.
    let path = concat!(module_path!(), "::it_names_its_page_and_its_timeline");
    let test = Test { path, package: "mine", seeds: 20, faults: "crash, power_loss, pause" };
    let panic = std::panic::catch_unwind(|| testing::run(&test, |stage| scenario(stage, Writes::Unsynced)));
    let message = panic.unwrap_err().downcast::<String>().unwrap();
    let after = |label: &str| {
        let line = message.lines().find_map(|line| line.strip_prefix(label));
        line.unwrap_or_else(|| panic!("{label}: {message}"))
    };
    assert!(message.contains(" of 20 seeds failed") && !message.contains("may not fail again"), "{message}");
    let (seed, command) = after("replay: SEEDSTORM_SEED=").split_once(' ').unwrap();
    assert_eq!(command, "cargo test -p mine -- --exact failing_test::it_names_its_page_and_its_timeline");

    let (page, timeline) = (Path::new(after("page: ")), format!("failures/seed-{seed}/timeline.html"));
    assert!(read_to_string(page).unwrap().contains(&format!("href=\"{timeline}\"")));
    assert_eq!(page.with_file_name(timeline), Path::new(after("timeline: ")));
    assert!(read_to_string(after("timeline: ")).unwrap().contains("came after entry"));
    assert!(read_to_string(page.with_file_name("junit.xml")).unwrap().contains("<failure"));

    let plan = |label| {
        read_to_string(shlex::Shlex::new(after(label)).next().unwrap()).unwrap().matches("[[fault]]").count()
    };
    assert!(plan("faults: SEEDSTORM_PLAN=") > 1 && plan("minimized: SEEDSTORM_PLAN=") == 1, "{message}");
    let events = read_to_string(after("events: ")).unwrap().lines().count();
    assert!(message.contains(&format!(", {events} events, ")), "{message}");
}
