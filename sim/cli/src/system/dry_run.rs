//! `test --dry-run`.

use crate::answer::{Answer, Cause};
use parking_lot::Mutex;
use seedstorm_console::{eprintln, println};
use seedstorm_runner::Waiting;
use seedstorm_system::SystemScenario;
use std::collections::BTreeSet;

/// What the run has shown. Its listener is a plain function.
static SHOWN: Mutex<Vec<String>> = Mutex::new(Vec::new());
/// Until it shows its first line.
static BOOT: Mutex<Option<Waiting>> = Mutex::new(None);

/// Replies are the server's text, and must not move the cursor.
fn show(text: &str) {
    BOOT.lock().take();
    println!("{}", text.replace(|letter: char| letter.is_control() && letter != '\n', " "));
}

/// How many requests have succeeded, and how many there are. One that is skipped counts only if another has failed.
fn working(lines: &[String]) -> [usize; 2] {
    let names = |word: &str| {
        let own = lines.iter().filter_map(|it| it.strip_prefix(word));
        BTreeSet::from_iter(own.map(|it| it.split(" ⇒").next().unwrap_or(it).trim()))
    };
    let working = names("ok ");
    let failed = names("FAILED ").difference(&working).count();
    [working.len(), working.len() + failed + if failed > 0 { names("skipped ").len() } else { 0 }]
}

/// Its exit codes are those of a campaign.
pub(super) fn run(scenario: &SystemScenario) -> anyhow::Result<Answer> {
    let boot = |words: &str| {
        BOOT.lock().take();
        eprintln!("{words}\n");
        SHOWN.lock().clear();
        *BOOT.lock() = Some(Waiting::new("starting the system, and sending its requests"));
    };
    boot("Starting the system, to send each request once.");
    let record = scenario.dry_run(
        |text| {
            show(text);
            SHOWN.lock().push(text.trim().to_owned());
        },
        || boot("\nThat has failed on the disks that were kept of the first start. Trying again with empty ones."),
    );
    BOOT.lock().take();
    let record = record?;
    record.omissions.iter().for_each(|clause| show(&format!("note: {clause}")));
    record.warnings.iter().for_each(|warning| show(&format!("warning: {}", warning.text)));
    let found = record.violations().next();
    let is_request = |line: &String| ["ok ", "FAILED ", "skipped "].iter().any(|it| line.starts_with(it));
    let (requests, sums): (Vec<_>, Vec<_>) =
        std::mem::take(&mut *SHOWN.lock()).into_iter().partition(is_request);
    let [working, all] = working(&requests);
    let has_an_end = record.warnings.iter().any(|it| it.signature.checker == "process-ends");
    let (exit_code, summary) = match (found, &record.no_result) {
        (Some(found), _) => (1, format!("FAIL {}: {}", found.violation.judge, found.violation.evidence)),
        (_, Some(obstacle)) => (2, format!("The file is not ready: {}", obstacle.reason)),
        _ if 2 * working < all => (
            2,
            format!(
                "The file is not ready: only {working} of its {all} requests work. Mend the first that has FAILED."
            ),
        ),
        _ if has_an_end => {
            (0, "The requests are answered, but a program has ended: see the warning.".to_owned())
        }
        _ => {
            (0, "The workload works. Nothing has been tested yet: run `seedstorm test --for 10m`.".to_owned())
        }
    };
    show(&format!("\n{summary}"));
    let cause = found.map(|it| Cause {
        checker: Some(it.violation.judge.clone()),
        title: it.signature.to_string(),
        evidence: it.violation.evidence.clone(),
        replay: "seedstorm test --dry-run".to_owned(),
        ..Cause::default()
    });
    let remarks = super::answers::remarks(record.clone());
    Ok(Answer {
        exit_code,
        verdict: found.map(|_| "FAIL"),
        summary,
        causes: Vec::from_iter(cause),
        requests,
        notes: [sums, remarks.notes].concat(),
        next: (exit_code == 0).then(|| "seedstorm test --for 10m".to_owned()),
        ..remarks
    })
}
