//! `seedstorm load`, and the parts that other command lines share with it.
//!
//! Leaves out verdicts and rendering: `reports` holds those, and the exit codes.
//!
//! | file | holds |
//! |---|---|
//! | `load` | the flags of `seedstorm load` |
//! | `pace`, `rates` | its timing, which `loadgen` shares, and the rates of its steps |
//! | `request` | its URL, headers and body |
//! | `reporting` | from a run to its report and exit code |
//! | `output` | where a report goes |
//! | `repeat` | the same load several times, and against an earlier report |
//! | `scenario`, `openapi` | `seedstorm scenario`: a preview, or a draft |
//! | `shards`, `shard_rows` | one report from those of several generators |
//! | `simulated` | a simulated case beside its real run |
//! | `trend` | many runs on one page |

use reports::shards::Shard;

mod load;
mod openapi;
mod output;
mod pace;
mod rates;
mod repeat;
mod reporting;
mod request;
mod scenario;
mod shard_rows;
mod shards;
mod simulated;
mod trend;

pub use load::{LOAD_EXAMPLES, LoadCommand, goose_main};
pub use output::{read_report, write_file};
pub use pace::Pace;
pub use reporting::Reporting;
pub use scenario::ScenarioCommand;
pub use shards::{MergeCommand, merge_reports};
pub use simulated::Simulated;
pub use trend::TrendCommand;

/// Parses a duration such as `1m` into seconds.
///
/// # Errors
/// If it has no unit, or is not a duration.
pub fn parse_seconds(text: &str) -> Result<f64, humantime::DurationError> {
    humantime::parse_duration(text).map(|time| time.as_secs_f64())
}

/// Parses `2/3`.
///
/// # Errors
/// A message with an example.
pub fn parse_shard(text: &str) -> Result<Shard, String> {
    let parts = text
        .split_once('/')
        .and_then(|(one, all)| Some((one.parse::<u64>().ok()?, all.parse::<u64>().ok()?)));
    parts
        .filter(|(number, of)| (1..=*of).contains(number))
        .map(|(number, of)| Shard { number, of, seeds: None })
        .ok_or_else(|| "expected NUMBER/COUNT, for example 1/2 and 2/2".to_owned())
}
