//! Writes the invented report as a page to the path given, to look at: `cargo run -p seedstorm-reports --example
//! sample_page -- /tmp/sample.html`. With a second argument (`json`, `junit`, `sarif`, `markdown`, `terminal`) it
//! prints that form as well; with `timeline` the page is the timeline of one seed, with 60,000 events.
#![allow(clippy::disallowed_methods, reason = "an example writes its own file")]

use std::io::Write;
use std::process::ExitCode;

fn main() -> Result<ExitCode, Box<dyn std::error::Error>> {
    let mut arguments = std::env::args().skip(1);
    let Some(path) = arguments.next() else {
        eprintln!("usage: sample_page PATH [json|junit|sarif|markdown|terminal|timeline]");
        return Ok(ExitCode::from(2));
    };
    let report = seedstorm_reports::sample::report();
    std::fs::write(&path, seedstorm_reports::html::page(&report))?;
    let form = match arguments.next().as_deref() {
        Some("timeline") => {
            let failing =
                report.simulation.iter().flat_map(|campaign| &campaign.seeds).find(|seed| seed.seed == 18);
            let recording = seedstorm_reports::sample::recording::of(18, 60_000);
            std::fs::write(&path, seedstorm_reports::html::recording::page(failing.ok_or("no seed 18")?, &recording))?;
            Vec::new()
        }
        Some("json") => seedstorm_reports::json::to_bytes(&report)?,
        Some("sarif") => seedstorm_reports::sarif::to_bytes(&report)?,
        Some("junit") => seedstorm_reports::junit::to_bytes(&report)?,
        Some("markdown") => seedstorm_reports::markdown::summary(&report, None).into_bytes(),
        Some("terminal") => {
            let options = seedstorm_reports::terminal::Options { colour: true, page: Some(path) };
            seedstorm_reports::terminal::screen(&report, &options).into_bytes()
        }
        _ => Vec::new(),
    };
    std::io::stdout().write_all(&form)?;
    Ok(ExitCode::SUCCESS)
}
