//! The moment that an aimed fault waits for, as data. Leaves out how a fault holds it (`compat`).

use serde::{Deserialize, Serialize};
use std::fmt;

/// What a machine does at the moment.
///
/// A pattern must match a whole absolute path. `*` stands for any text, slashes included, and `?` for one character.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cue {
    /// It reaches the coverage point of this name.
    Point(String),
    /// It reaches a coverage point that the run has not reached before: a rare one.
    NewPoint,
    /// A stock program writes to a file.
    Write(String),
    /// It syncs a file or a directory.
    Sync(String),
    /// It renames from or to a path.
    Rename(String),
    /// Any of these three, or another change of the disk: a creation, a removal, a new length or mode.
    Change(String),
    /// It prints a line that contains this.
    Log(String),
    /// It sends on a TCP or UDP socket.
    Message,
    /// It has made a call at this call site, as a campaign names them. Without the brackets at its end, the name stands
    /// for that call from any stack.
    Site(String),
    /// It is about to change its disk at this call site.
    BeforeSite(String),
}

impl Cue {
    /// True for a coverage point, which only code on `rt` has.
    pub fn is_point(&self) -> bool {
        matches!(self, Cue::Point(_) | Cue::NewPoint)
    }
}

/// The `when` of a fault; see [`crate::Fault::aimed`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Written", into = "Written")]
#[non_exhaustive]
pub struct When {
    /// What happens.
    pub cue: Cue,
    /// The machine on which it has to; `None`: any.
    pub on: Option<String>,
    /// Which occurrence, counted from 1, from the fault's `at_ms` on and across restarts.
    pub nth: u64,
    /// The fault waits from before the first machine starts until the run ends, and not only beside the other faults.
    /// Its `at_ms` counts from the start of the run. Not for coverage points.
    pub whole_run: bool,
}

impl When {
    /// The first time that any machine does this.
    pub fn new(cue: Cue) -> Self {
        When { cue, on: None, nth: 1, whole_run: false }
    }

    /// Only on this machine.
    #[must_use]
    pub fn on(self, machine: impl Into<String>) -> Self {
        When { on: Some(machine.into()), ..self }
    }

    /// At this occurrence, counted from 1.
    #[must_use]
    pub fn nth(self, nth: u64) -> Self {
        When { nth, ..self }
    }

    /// At any time of the run.
    #[must_use]
    pub fn in_the_whole_run(self) -> Self {
        When { whole_run: true, ..self }
    }
}

/// `a write of "*.wal" on db, occurrence 3`.
impl fmt::Display for When {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.cue {
            Cue::Point(name) => write!(f, "the point {name:?}"),
            Cue::NewPoint => f.write_str("a new coverage point"),
            Cue::Write(pattern) => write!(f, "a write of {pattern:?}"),
            Cue::Sync(pattern) => write!(f, "a sync of {pattern:?}"),
            Cue::Rename(pattern) => write!(f, "a rename of {pattern:?}"),
            Cue::Change(pattern) => write!(f, "a change of {pattern:?}"),
            Cue::Log(text) => write!(f, "a line with {text:?}"),
            Cue::Message => f.write_str("a message"),
            Cue::Site(site) => write!(f, "the call site {site:?}"),
            Cue::BeforeSite(site) => write!(f, "the moment before the call site {site:?}"),
        }?;
        self.on.iter().try_for_each(|machine| write!(f, " on {machine}"))?;
        if self.nth > 1 { write!(f, ", occurrence {}", self.nth) } else { Ok(()) }
    }
}

/// As a file has it: one key for the cue, and nothing that is as usual.
#[derive(Default, Serialize, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a table such as { write = \"*.wal\", on = \"db\", nth = 3 }"
)]
struct Written {
    #[serde(skip_serializing_if = "Option::is_none")]
    point: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    new_point: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    write: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sync: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rename: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    change: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    log: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    message: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    site: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    before_site: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    on: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    nth: Option<u64>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    whole_run: bool,
}

/// What is wrong with a `when`.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Mistake {
    #[error(
        "`when` needs exactly one of point, new_point, write, sync, rename, change, log, message, site and before_site"
    )]
    NotOneCue,
    #[error("`nth` of `when` counts from 1")]
    Zeroth,
    #[error("`on` of `when` is the name of a machine, and no selector; leave it out to watch all machines")]
    Selector,
    #[error("`whole_run` is not for coverage points; leave it out")]
    PointInTheWholeRun,
    #[error("a fault waits for one moment: beside `when`, call the machine at which it comes \"@there\"")]
    Twice,
}

impl TryFrom<Written> for When {
    type Error = Mistake;
    fn try_from(written: Written) -> Result<Self, Mistake> {
        let Written {
            point,
            new_point,
            write,
            sync,
            rename,
            change,
            log,
            message,
            site,
            before_site,
            on,
            nth,
            whole_run,
        } = written;
        let cues = [
            point.map(Cue::Point),
            new_point.then_some(Cue::NewPoint),
            write.map(Cue::Write),
            sync.map(Cue::Sync),
            rename.map(Cue::Rename),
            change.map(Cue::Change),
            log.map(Cue::Log),
            message.then_some(Cue::Message),
            site.map(Cue::Site),
            before_site.map(Cue::BeforeSite),
        ];
        let mut cues = cues.into_iter().flatten();
        match (cues.next(), cues.next()) {
            (None, _) | (_, Some(_)) => Err(Mistake::NotOneCue),
            _ if nth == Some(0) => Err(Mistake::Zeroth),
            _ if on.as_ref().is_some_and(|name| name.starts_with('@')) => Err(Mistake::Selector),
            (Some(cue), None) if whole_run && cue.is_point() => Err(Mistake::PointInTheWholeRun),
            (Some(cue), None) => Ok(When { cue, on, nth: nth.unwrap_or(1), whole_run }),
        }
    }
}

impl From<When> for Written {
    fn from(When { cue, on, nth, whole_run }: When) -> Self {
        let rest = Written { on, nth: Some(nth).filter(|nth| *nth != 1), whole_run, ..Written::default() };
        match cue {
            Cue::Point(name) => Written { point: Some(name), ..rest },
            Cue::NewPoint => Written { new_point: true, ..rest },
            Cue::Write(pattern) => Written { write: Some(pattern), ..rest },
            Cue::Sync(pattern) => Written { sync: Some(pattern), ..rest },
            Cue::Rename(pattern) => Written { rename: Some(pattern), ..rest },
            Cue::Change(pattern) => Written { change: Some(pattern), ..rest },
            Cue::Log(text) => Written { log: Some(text), ..rest },
            Cue::Message => Written { message: true, ..rest },
            Cue::Site(site) => Written { site: Some(site), ..rest },
            Cue::BeforeSite(site) => Written { before_site: Some(site), ..rest },
        }
    }
}
