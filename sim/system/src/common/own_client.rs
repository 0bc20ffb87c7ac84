//! What the user's own client is told, and what is expected of it.

use check::history::Outcome;
use seedstorm_workloads::journal::Entry;
use seedstorm_workloads::spec::Kind;
use std::time::Duration;

/// Between two runs; it doubles while nothing succeeds.
pub(crate) const PAUSES: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(3));
/// Between SIGTERM and SIGKILL.
pub(crate) const GRACE: Duration = Duration::from_secs(2);
const VALUES_OF_A_RUN: u64 = 1_000_000;
pub(crate) const REPEATS: &str = "the client was run only once, because it writes the same values each time, \
    which would hide their loss. Let it count up from $SEEDSTORM_FIRST_VALUE, or loop until it is stopped";

/// True if the checker tells writes apart by their values.
pub(crate) fn has_unique_values(kind: Kind) -> bool {
    !matches!(kind, Kind::Register | Kind::Counter | Kind::Availability)
}

/// For the `run`-th start of any client. Client 0 makes the final call.
pub(crate) fn variables(client: u32, run: u64) -> [(&'static str, String); 3] {
    [
        ("SEEDSTORM_PHASE", if client == 0 { "final" } else { "load" }.to_owned()),
        ("SEEDSTORM_CLIENT", client.to_string()),
        ("SEEDSTORM_FIRST_VALUE", (run * VALUES_OF_A_RUN).to_string()),
    ]
}

/// A complaint if the `operations` of the final call are not what the checker needs.
pub(crate) fn lacks_final_read(kind: Kind, operations: &[Entry], has_ended_well: bool) -> Option<String> {
    let mut answers = operations.iter().filter_map(|it| match &it.outcome {
        Outcome::Ok(answer) => Some((it.call.f.as_str(), answer)),
        _ => None,
    });
    let (has_worked, wanted) = match kind {
        Kind::Set | Kind::Counter | Kind::Bank => (answers.any(|(f, _)| f == "read"), " for a read"),
        Kind::Queue => {
            let is_empty = answers.any(|(f, answer)| f == "drain" || f == "dequeue" && answer.is_null());
            (is_empty, " for a drain, or for a dequeue of null")
        }
        _ => {
            (answers.next().is_some() || has_ended_well && (operations.is_empty() || kind == Kind::Mutex), "")
        }
    };
    (!has_worked).then(|| format!("the client's final call printed no \"ok\"{wanted}"))
}
