//! `test --dry-run`.

use seedstorm_console::{eprintln, println};
use seedstorm_system::SystemScenario;

/// Replies are the server's text, and must not move the cursor.
fn show(text: &str) {
    println!("{}", text.replace(|letter: char| letter.is_control() && letter != '\n', " "));
}

/// Its exit codes are those of a campaign.
pub(super) fn run(scenario: &SystemScenario) -> anyhow::Result<u8> {
    eprintln!("Starting the system, to send each request once.\n");
    let record = scenario.dry_run(show)?;
    record.omissions.iter().for_each(|clause| show(&format!("note: {clause}")));
    record.warnings.iter().for_each(|warning| show(&format!("warning: {}", warning.text)));
    let (code, end) = match (record.violations().next(), &record.no_result) {
        (Some(found), _) => (1, format!("FAIL {}: {}", found.violation.judge, found.violation.evidence)),
        (_, Some(obstacle)) => (2, format!("The file is not ready: {}", obstacle.reason)),
        _ => {
            (0, "The workload works. Nothing has been tested yet: run `seedstorm test --for 10m`.".to_owned())
        }
    };
    show(&format!("\n{end}"));
    Ok(code)
}
