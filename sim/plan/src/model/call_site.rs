//! A place at which a program writes, syncs, renames, sends or logs, and its name in a case file.

use crate::{Cue, When};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

const AFTER_A_CHANGE: &str = " after a change";
const TO_PORT: &str = " to port ";
const FROM_PORT: &str = " from port ";

/// What a program does at a call site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Deed {
    /// It writes to a file.
    Write,
    /// It syncs a file or a directory.
    Sync,
    /// It renames one.
    Rename,
    /// It changes the disk in another way.
    Change,
    /// It prints a line.
    Log,
    /// It sends to a port on which somebody listens.
    Call,
    /// It sends anything else.
    Reply,
}

impl Deed {
    /// Whether it is about files.
    pub fn is_on_disk(self) -> bool {
        !matches!(self, Deed::Log | Deed::Call | Deed::Reply)
    }

    fn verb(self) -> &'static str {
        match self {
            Deed::Write => "write",
            Deed::Sync => "sync",
            Deed::Rename => "rename",
            Deed::Change => "change",
            Deed::Log => "log",
            Deed::Call | Deed::Reply => "send",
        }
    }
}

/// `sync /data/wal/#.log [3f09a1c4]`, `send PUT /items to port 80 ~1b2c [3f09a1c4]`, `log saved disk`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct CallSite {
    /// What is done.
    pub deed: Deed,
    /// A hash of the stack. A line has none, and an aim without one means any stack.
    pub stack: Option<u32>,
    /// The path, `OLD to NEW`, the first words of a line, or the head of an HTTP message. `#` stands for what varies.
    pub object: String,
    /// Of a sync: a file was made, removed or resized since the last one.
    pub follows_change: bool,
    /// Of a message: the port of the side that listens.
    pub port: Option<u16>,
    /// Of a message: a hash of its first words. An interpreter has one stack for everything.
    pub sort: Option<u16>,
}

impl CallSite {
    /// One from any stack.
    pub fn new(deed: Deed, object: String) -> Self {
        CallSite { deed, stack: None, object, follows_change: false, port: None, sort: None }
    }

    /// Whether a fault that aims at it strikes at `reached`.
    pub fn covers(&self, reached: &CallSite) -> bool {
        let details = |it: &CallSite| (it.deed, it.follows_change, it.port, it.sort);
        self.stack.is_none_or(|stack| reached.stack == Some(stack))
            && details(self) == details(reached)
            && (self.object == reached.object
                || self.is_concealed() && self.object == reached.concealed().object)
    }

    /// The same with a hash in place of what the program has printed or sent: `log <5d1f03aa>`. It covers the same calls.
    #[must_use]
    pub fn concealed(&self) -> Self {
        if self.deed.is_on_disk() || self.object.is_empty() || self.is_concealed() {
            return self.clone();
        }
        // FNV-1a. Case files have it, so it must never change.
        let mix = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
        CallSite { object: format!("<{:08x}>", self.object.bytes().fold(0x811c_9dc5, mix)), ..self.clone() }
    }

    /// Whether it has such a hash.
    pub fn is_concealed(&self) -> bool {
        !self.deed.is_on_disk() && self.object.starts_with('<')
    }
}

impl fmt::Display for CallSite {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let CallSite { deed, stack, object, follows_change, port, sort } = self;
        let gap = if object.is_empty() && !deed.is_on_disk() { "" } else { " " };
        write!(f, "{}{gap}{object}{}", deed.verb(), if *follows_change { AFTER_A_CHANGE } else { "" })?;
        let side = if *deed == Deed::Call { TO_PORT } else { FROM_PORT };
        port.iter().try_for_each(|port| write!(f, "{side}{port}"))?;
        sort.iter().try_for_each(|sort| write!(f, " ~{sort:04x}"))?;
        stack.iter().try_for_each(|stack| write!(f, " [{stack:08x}]"))
    }
}

/// A text that names no call site.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is no call site; a name begins with write, sync, rename, change, log or send")]
pub struct NoCallSite(String);

/// Takes a last part that begins with `mark` off a text, if `read` makes sense of it.
fn take_last<T>(text: &mut &str, mark: &str, read: impl Fn(&str) -> Option<T>) -> Option<T> {
    let (rest, last) = text.rsplit_once(mark)?;
    read(last).inspect(|_| *text = rest)
}

impl FromStr for CallSite {
    type Err = NoCallSite;
    fn from_str(name: &str) -> Result<Self, NoCallSite> {
        let (verb, mut rest) = name.split_at(name.find(' ').unwrap_or(name.len()));
        let deeds = [Deed::Write, Deed::Sync, Deed::Rename, Deed::Change, Deed::Log, Deed::Reply];
        let deed = deeds.into_iter().find(|it| it.verb() == verb).ok_or_else(|| NoCallSite(name.into()))?;
        let stack = |it: &str| u32::from_str_radix(it.strip_suffix(']').filter(|it| it.len() == 8)?, 16).ok();
        let mut site =
            CallSite { stack: take_last(&mut rest, " [", stack), ..CallSite::new(deed, String::new()) };
        if deed == Deed::Reply {
            site.sort = take_last(&mut rest, " ~", |it| u16::from_str_radix(it, 16).ok());
            (site.deed, site.port) = match take_last(&mut rest, TO_PORT, |it| it.parse().ok()) {
                Some(port) => (Deed::Call, Some(port)),
                None => (Deed::Reply, take_last(&mut rest, FROM_PORT, |it| it.parse().ok())),
            };
        } else if let Some(path) = rest.strip_suffix(AFTER_A_CHANGE).filter(|_| deed == Deed::Sync) {
            (rest, site.follows_change) = (path, true);
        }
        Ok(CallSite { object: rest.strip_prefix(' ').unwrap_or(rest).to_owned(), ..site })
    }
}

impl TryFrom<String> for CallSite {
    type Error = NoCallSite;
    fn try_from(name: String) -> Result<Self, NoCallSite> {
        name.parse()
    }
}

impl From<CallSite> for String {
    fn from(site: CallSite) -> Self {
        site.to_string()
    }
}

#[doc(hidden)]
impl When {
    /// The call site that it waits at, before the call or after it.
    pub fn site(&self) -> Option<CallSite> {
        if let Cue::Site(name) | Cue::BeforeSite(name) = &self.cue { name.parse().ok() } else { None }
    }

    /// The same at another call site, if it has one.
    #[must_use]
    pub fn at_site(mut self, site: &CallSite) -> Self {
        if let Cue::Site(name) | Cue::BeforeSite(name) = &mut self.cue {
            *name = site.to_string();
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAMES: [(&str, Deed, &str); 10] = [
        ("sync /data/#.log after a change [3f09a1c4]", Deed::Sync, "/data/#.log"),
        ("sync /data/#.log [3f09a1c4]", Deed::Sync, "/data/#.log"),
        ("rename /a [b] to /ü ~c [face]", Deed::Rename, "/a [b] to /ü ~c [face]"),
        ("write  [00000000]", Deed::Write, ""),
        ("send PUT /items to port 80 ~001c [0009a1c4]", Deed::Call, "PUT /items"),
        ("send HTTP 200 from port 80 [3f09a1c4]", Deed::Reply, "HTTP 200"),
        ("send to port 5432", Deed::Call, ""),
        ("send [3f09a1c4]", Deed::Reply, ""),
        ("log connection from port", Deed::Log, "connection from port"),
        ("log connection", Deed::Log, "connection"),
    ];

    #[test]
    fn a_name_comes_back_from_its_parts() {
        for (name, deed, object) in NAMES {
            let site: CallSite = name.parse().unwrap();
            assert_eq!((&*site.to_string(), site.deed, &*site.object), (name, deed, object));
        }
        assert!(["", " ", "writes /a"].iter().all(|name| name.parse::<CallSite>().is_err()));
    }

    #[test]
    fn a_site_covers_only_itself_without_its_stack_or_its_words() {
        let sites = NAMES.map(|(name, ..)| name.parse::<CallSite>().unwrap());
        for site in &sites {
            for aim in [site.concealed().concealed(), CallSite { stack: None, ..site.clone() }] {
                let aim: CallSite = aim.to_string().parse().unwrap();
                assert_eq!(Vec::from_iter(sites.iter().filter(|it| aim.covers(it))), [site]);
            }
            assert!(!CallSite { stack: Some(7), ..site.clone() }.covers(site));
        }
        assert_eq!(CallSite::new(Deed::Log, "a".into()).concealed().to_string(), "log <e40c292c>");
    }
}
