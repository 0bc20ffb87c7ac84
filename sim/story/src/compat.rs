//! What the frozen types say only in words. Programs build them field by field, so they can get no typed fields, and
//! nothing but this file reads those words.

use crate::facts::{Fault, What};
use crate::operations::leading_number;
use reports::story::Thread;
use seedstorm_plan::model::{CallSite, Deed};

/// What the harness notes when the moment of a fault has come.
pub const TRIGGER: &str = "trigger: ";
/// What [`Fault::moment`] begins with.
const JUST_AFTER: &str = "just after ";
const JUST_BEFORE: &str = "just before ";
/// What the place of a stall begins with if the thread only waits in a system call.
const IN_A_CALL: &str = "its call of";

/// [`Fault::moment`] of one whose trigger has seen `what`.
pub fn moment_words(what: &str) -> String {
    match what.strip_prefix("before ") {
        Some(call) => format!("{JUST_BEFORE}{call}"),
        None => format!("{JUST_AFTER}{}", what.strip_prefix("after ").unwrap_or(what)),
    }
}

/// The call at which a fault has struck.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Moment<'a> {
    pub is_after: bool,
    /// `None` if it is no call site.
    pub deed: Option<Deed>,
    /// The line after which it has struck, if that is its cue.
    pub line: Option<&'a str>,
    /// For people: without the hash of a stack.
    pub words: &'a str,
}

impl Fault {
    pub(crate) fn struck_at(&self) -> Option<Moment<'_>> {
        let text = self.moment.as_deref()?;
        let after = text.strip_prefix(JUST_AFTER);
        let site = after.or(text.strip_prefix(JUST_BEFORE)).and_then(|it| it.parse::<CallSite>().ok());
        Some(Moment {
            is_after: after.is_some(),
            deed: site.map(|site| site.deed),
            line: after.and_then(|it| it.strip_prefix("log ")),
            words: text.rsplit_once(" [").map_or(text, |(words, _)| words),
        })
    }
}

/// How a process has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    Well,
    /// By `SIGTERM`.
    AsAsked,
    Badly,
}

/// The end of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Exit<'a> {
    /// `None` for a program that could not start.
    pub pid: Option<u64>,
    pub ending: Ending,
    pub words: &'a str,
}

impl What {
    pub(crate) fn exit(&self) -> Option<Exit<'_>> {
        let What::Ends { program, how } = self else { return None };
        let ending = match how.as_str() {
            "exit code 0" => Ending::Well,
            "signal SIGTERM" => Ending::AsAsked,
            _ => Ending::Badly,
        };
        let pid = program.rsplit_once("(pid ").and_then(|(_, pid)| leading_number(pid));
        Some(Exit { pid, ending, words: how })
    }

    pub(crate) fn is_trigger(&self) -> bool {
        matches!(self, What::Note(text) if text.starts_with(TRIGGER))
    }

    pub(crate) fn is_wait_in_a_call(&self) -> bool {
        matches!(self, What::Stalls { place, .. } if place.starts_with(IN_A_CALL))
    }
}

/// [`Thread::waits_for`] of one that has waited so long.
pub(crate) fn waiting_words(what: &str, seconds: u64) -> String {
    if seconds == 0 { what.to_owned() } else { format!("{what}, for {seconds} s") }
}

/// The inverse, if the thread waits for `what`, and has done so for at least a second.
pub(crate) fn seconds_waited(thread: &Thread, what: &str) -> Option<u64> {
    leading_number(thread.waits_for.strip_prefix(what)?.strip_prefix(", for ")?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_words_of_a_program_are_not_taken_for_those_of_the_harness() {
        let fault = |moment: &str| Fault { moment: Some(moment_words(moment)), ..Fault::default() };
        let (sync, log) = (fault("before sync /a [0a1b2c3d]"), fault("log sync /a"));
        let words = "just before sync /a";
        assert_eq!(
            sync.struck_at(),
            Some(Moment { is_after: false, deed: Some(Deed::Sync), line: None, words })
        );
        assert!(log.struck_at().is_some_and(|it| (it.deed, it.line) == (Some(Deed::Log), Some("sync /a"))));
        let end = What::Ends { program: "on-SIGTERM".into(), how: "cannot start on-SIGTERM".into() };
        assert!(end.exit().is_some_and(|it| (it.pid, it.ending) == (None, Ending::Badly)));
    }

    #[test]
    fn the_time_of_a_wait_comes_back_from_its_words() {
        for seconds in [0, 1, 3_600] {
            let thread = Thread { waits_for: waiting_words("a lock", seconds), ..Thread::default() };
            assert_eq!(seconds_waited(&thread, "a lock").unwrap_or(0), seconds);
            assert_eq!(seconds_waited(&thread, "a socket"), None);
        }
    }
}
