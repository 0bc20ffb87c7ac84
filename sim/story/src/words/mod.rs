//! Each event in words. Whatever quotes a program goes through [`Run::quote`], which the switch for payloads governs.

mod brief;
mod faults;
pub(crate) mod units;

use crate::facts::{Bytes, LostRange, What};
use crate::run::{Id, Run, Source};
use crate::wire::preview;
use reports::story::{EntryKind, Tone};
use std::path::Path;
use units::{clip, count, date, duration, instant};

/// The letters of an event that a page keeps.
const LONGEST: usize = 600;

impl Run<'_> {
    /// The text without secrets, or nothing if it may not be shown. Clip it afterwards: half a secret is not found.
    pub(crate) fn quote(&self, text: impl FnOnce() -> String) -> Option<String> {
        self.payloads.then(|| self.masks.hide(&text()))
    }

    pub(crate) fn who(&self, id: Id) -> String {
        let event = self.events[id];
        match (event.source, event.to) {
            (Source::Fault(place) | Source::FaultEnd(place), _) => {
                match &self.facts.faults[place].machines[..] {
                    [] => "all".into(),
                    all @ [_, _, _, _, ..] => count(all.len() as u64, "machine"),
                    some => Vec::from_iter(some.iter().map(|it| self.name(*it))).join(", "),
                }
            }
            (Source::Violation(_), _) => "violation".into(),
            (_, Some(to)) => format!("{} → {}", self.name(event.machine), self.name(to)),
            (_, None) => self.name(event.machine).into(),
        }
    }

    pub(crate) fn text(&self, id: Id) -> String {
        if let Some(message) = self.message(id) {
            let bare = || format!("{} ({})", message.kind, count(message.length, "byte"));
            return clip(&if self.payloads { message.text.clone() } else { bare() }, LONGEST);
        }
        let text = match self.events[id].source {
            Source::Fact(place, _) => self.fact(place),
            Source::Operation(place) => self
                .quote(|| brief::operation(&self.facts.operations[place]))
                .unwrap_or("an operation".into()),
            Source::Fault(place) => {
                faults::sentence(&self.facts.faults[place], |line| self.quote(|| line.into()))
            }
            Source::FaultEnd(place) => format!("the fault ends: {}", self.facts.faults[place].kind),
            Source::Violation(place) => {
                let violation = &self.facts.violations[place];
                let evidence = self.quote(|| format!(": {}", violation.evidence));
                format!("{}{}", violation.checker, evidence.unwrap_or_default())
            }
        };
        clip(&text, LONGEST)
    }

    /// What else is known of it.
    pub(crate) fn detail(&self, id: Id) -> String {
        let event = self.events[id];
        let mut lines = Vec::from_iter(event.thread.map(|thread| format!("thread {thread}")));
        if let Some(message) = self.message(id) {
            lines.push(format!("connection {}", message.from.connection));
            lines.push(match (message.arrives_ns, message.read_ns) {
                (_, Some(read_ns)) => format!("read at {}", instant(read_ns)),
                (Some(arrives_ns), None) => format!("arrives at {}, and is never read", instant(arrives_ns)),
                (None, None) => "never arrives".into(),
            });
            lines.extend(self.parts_in_words(id));
            let request = message.answers.map(|_| self.request_of(id));
            lines.extend(
                request.map(|it| format!("answers {} of {}", clip(&self.text(it), 80), instant(self.at(it)))),
            );
            lines.extend(self.payloads.then(|| message.detail.clone()).filter(|detail| !detail.is_empty()));
        } else if let Source::Fault(place) = event.source {
            lines.push(self.facts.faults[place].settings.clone());
        }
        lines.join("\n")
    }

    /// For a message that its receiver has not got with one read.
    pub(crate) fn parts_in_words(&self, id: Id) -> Option<String> {
        let (message, parts) = (self.message(id)?, self.parts(id));
        let (first, last, length) = (parts.first()?.bytes, parts.last()?.bytes, message.length);
        match message.read_ns {
            None if last < length => Some(format!("only a part is read: {last} of {length} bytes")),
            None => Some("only this part is read".to_owned()),
            Some(_) => (first < length)
                .then(|| format!("read in {} parts, at first {first} of {length} bytes", parts.len())),
        }
    }

    pub(crate) fn kind(&self, id: Id) -> EntryKind {
        match (self.events[id].source, self.what(id)) {
            (Source::Violation(_), _) => EntryKind::Violation,
            (Source::Fault(_) | Source::FaultEnd(_), _) => EntryKind::Fault,
            (_, Some(What::Prints(_))) => EntryKind::Log,
            (Source::Fact(_, Some(_)), _) | (_, Some(What::Datagram { .. } | What::Breaks { .. })) => {
                EntryKind::Message
            }
            (_, Some(What::LosesData { .. } | What::LosesName { .. } | What::CallFails { .. })) => {
                EntryKind::Fault
            }
            (_, Some(what @ What::Stalls { .. })) if !what.is_wait_in_a_call() => EntryKind::Fault,
            (_, Some(What::Clock { from: Some(_), .. })) => EntryKind::Fault,
            (_, Some(what)) if file_of(what).is_some() => EntryKind::Disk,
            _ => EntryKind::Process,
        }
    }

    pub(crate) fn tone(&self, id: Id) -> Tone {
        match self.kind(id) {
            EntryKind::Fault => Tone::Fault,
            EntryKind::Violation => Tone::Violation,
            _ => Tone::Plain,
        }
    }

    /// `: ` and the beginning of these bytes.
    pub(crate) fn content(&self, bytes: &Bytes, most: usize) -> String {
        let shown = self.quote(|| preview(&bytes.kept, most + LONGEST)).filter(|_| !bytes.kept.is_empty());
        shown.map(|text| format!(": {}", clip(&text, most))).unwrap_or_default()
    }

    /// A name goes with a directory above it, however well its own directory was synced.
    fn lost_name(&self, place: usize, path: &str, is_gone: bool) -> String {
        let (facts, own) = (&self.facts.facts, Path::new(path));
        let earlier = facts[..place].iter().rev().map_while(|fact| match &fact.what {
            What::LosesName { path, .. } if fact.machine == facts[place].machine => Some(path),
            _ => None,
        });
        let fate = if is_gone { format!("{path} is gone") } else { format!("an earlier {path} is back") };
        match earlier.filter(|above| own.starts_with(above) && *above != path).min() {
            Some(above) => format!("{fate}, with the directory {above}"),
            None => format!("{fate}: its directory {} was not synced", own.parent().unwrap_or(own).display()),
        }
    }

    fn fact(&self, place: usize) -> String {
        match &self.facts.facts[place].what {
            What::Breaks { end, how } => {
                let connection = &self.facts.connections[end.connection];
                match end.is_client {
                    true => format!(
                        "its connection to {}:{} is {how}",
                        self.name(connection.server),
                        connection.address.port()
                    ),
                    false => format!("the connection from {} is {how}", self.name(connection.client)),
                }
            }
            What::Datagram { port, bytes, arrives_ns, .. } => {
                let fate = if arrives_ns.is_some() { "" } else { ", lost" };
                format!("a datagram to port {port}{fate}{}", self.content(bytes, 200))
            }
            What::Creates { path, .. } => format!("creates {path}"),
            What::Writes { path, offset, bytes, .. } => {
                format!(
                    "writes {} to {path} at {offset}{}",
                    count(bytes.length, "byte"),
                    self.content(bytes, 200)
                )
            }
            What::Resizes { path, length, .. } => format!("sets the length of {path} to {length}"),
            What::Syncs { path, .. } => format!("syncs {path}"),
            What::Renames { from, to, .. } => format!("renames {from} to {to}"),
            What::Removes { path, .. } => format!("removes {path}"),
            What::LosesData { path, lengths, ranges, .. } => loss(path, *lengths, ranges),
            What::LosesName { path, is_gone } => self.lost_name(place, path, *is_gone),
            What::CallFails { call, about, result } if call == "request" => {
                format!("its request to {about}: {result}")
            }
            What::CallFails { call, about, result } => format!("{call} of {about}: {result}"),
            What::Prints(line) => self.quote(|| line.clone()).unwrap_or("prints a line".into()),
            What::Note(line) => self.quote(|| line.clone()).unwrap_or("a note of the harness".into()),
            What::Starts { command } => format!("starts {command}"),
            What::Ends { program, how } => format!("{program} ends: {how}"),
            What::Stalls { for_ns, place } => {
                format!("a thread stands still for {} in {place}", duration(*for_ns))
            }
            What::Clock { from: None, to } => format!("its clock reads {}", date(*to)),
            What::Clock { from: Some(from), to } => {
                let (way, by) = (if to < from { "back" } else { "ahead" }, duration(to.abs_diff(*from)));
                format!("its clock jumps {way} by {by}, to {}", date(*to))
            }
            What::Connects(_)
            | What::Sends { .. }
            | What::Closes(_)
            | What::Arrives { .. }
            | What::Reads { .. } => "uses a connection".into(),
        }
    }
}

/// The file that a program changes or syncs, and its path afterwards.
pub(crate) fn file_of(what: &What) -> Option<(u64, &str)> {
    match what {
        What::Creates { file, path }
        | What::Removes { file, path }
        | What::Renames { file, to: path, .. } => Some((*file, path)),
        What::Writes { file, path, .. }
        | What::Resizes { file, path, .. }
        | What::Syncs { file, path, .. } => Some((*file, path)),
        _ => None,
    }
}

fn loss(path: &str, (before, after): (u64, u64), ranges: &[LostRange]) -> String {
    let lengths = if before > 0 && after == 0 {
        "; the file is empty".to_owned()
    } else if before == after {
        String::new()
    } else {
        format!("; its length goes from {before} to {after}")
    };
    let Some(first) = ranges.first() else {
        return format!("{path} loses a change that was not synced{lengths}");
    };
    let bytes: u64 = ranges.iter().map(|range| range.bytes.length).sum();
    let fate = if ranges.iter().any(|range| range.is_garbled) { "torn" } else { "gone" };
    let verb = if bytes == 1 { "is" } else { "are" };
    format!("{} of {path} {verb} {fate}, from {} on{lengths}", count(bytes, "unsynced byte"), first.offset)
}
