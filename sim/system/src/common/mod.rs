//! What a simulated run and a real one do alike.
//!
//! | module | what it holds |
//! |---|---|
//! | `launcher` | what programs get of this host's environment |
//! | `own_client` | what the user's own client is told, and what is expected of it |
//! | `patience` | waiting, and trying again |
//! | `probes` | questions over the network |
//! | `verdict` | from a history to findings |

pub(crate) mod launcher;
pub(crate) mod own_client;
pub(crate) mod patience;
pub(crate) mod probes;
pub(crate) mod verdict;

use crate::secrets::Secrets;

const LAST_LINES: usize = 10;

/// A program's output, to follow a sentence.
pub(crate) fn quoted(lines: impl IntoIterator<Item: AsRef<str>>) -> String {
    lines
        .into_iter()
        .map(|line| format!("\n  | {:.300}", line.as_ref().replace(char::is_control, " ")))
        .collect()
}

/// The same for the last lines of a stream.
pub(crate) fn tail(bytes: &[u8], secrets: &Secrets) -> String {
    let text = secrets.hide(&String::from_utf8_lossy(bytes));
    quoted(text.lines().skip(text.lines().count().saturating_sub(LAST_LINES)))
}
