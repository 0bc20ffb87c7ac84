//! The requests of curl command lines, as people type them and as browsers copy them.
//!
//! | file | holds |
//! |---|---|
//! | `shell`, `windows` | from text to words, for bash and for `cmd.exe` |
//! | `options` | from words to options |
//! | `request` | from options to the request that curl would send |

mod options;
mod request;
mod shell;
mod windows;

use super::draft::Purpose;
use super::recording::Recording;
use super::{Draft, ImportError, Selection};
use std::collections::BTreeSet;

/// The longest text.
const BYTES_MAX: usize = 16 << 20;

/// Drafts a request from a curl command, or a flow from several. Nothing is run, and no file is read.
///
/// # Errors
/// If a command is not curl, or needs something that only running it would give.
pub fn from_curl(text: &str, selection: &Selection) -> Result<Draft, ImportError> {
    draft(text, selection, Purpose::Load)
}

pub(super) fn draft(text: &str, selection: &Selection, purpose: Purpose) -> Result<Draft, ImportError> {
    if text.len() > BYTES_MAX {
        return Err(ImportError::Invalid(format!("longer than {} MiB", BYTES_MAX >> 20)));
    }
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
    let mut recording = Recording { purpose, ..Recording::default() };
    let mut variable = |name: &str| recording.secrets.inherit(name, "as in the command");
    let commands =
        if windows::is_for_cmd(&text) { windows::split(&text) } else { shell::split(&text, &mut variable) };
    let commands = commands.map_err(|reason| ImportError::Invalid(reason.to_owned()))?;
    for (number, words) in (1..).zip(&commands) {
        let invalid = |reason: String| {
            ImportError::Invalid(if commands.len() == 1 {
                reason
            } else {
                format!("command {number}: {reason}")
            })
        };
        // Manuals put a prompt before the command.
        let words = if words[0] == "$" { &words[1..] } else { words };
        let is_curl = |word: &&String| matches!(word.rsplit(['/', '\\']).next(), Some("curl" | "curl.exe"));
        if words.first().filter(is_curl).is_none() {
            let reason =
                "it does not begin with `curl`; quote a URL with `&`, and end a continued line with `\\`";
            return Err(invalid(reason.to_owned()));
        }
        let options = options::read(&words[1..]).map_err(invalid)?;
        let exchange = request::exchange(&options, &mut recording).map_err(invalid)?;
        recording.exchanges.push(exchange);
    }
    recording.stands_alone = commands.len() == 1 && purpose == Purpose::Load;
    for list in [&mut recording.flags, &mut recording.left_out] {
        *list = BTreeSet::from_iter(list.drain(..)).into_iter().collect();
    }
    recording.draft(if commands.len() == 1 { "a curl command" } else { "curl commands" }, selection)
}
