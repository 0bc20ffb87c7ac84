//! The stack traces of the JVM, and the dump of all threads that it prints at `SIGQUIT`.

use super::frame::{Frame, Owner, number, source};
use super::threads::{Entry, Process, Wait, WaitKind};
use std::collections::BTreeMap;

const RUNTIME: [&str; 7] = ["java.", "javax.", "jdk.", "sun.", "com.sun.", "kotlin.", "scala."];

/// `at java.base/java.lang.Thread.run(Thread.java:840)`; a dump has the module within the brackets.
pub(super) fn frame(text: &str, line: usize) -> Option<Frame<'_>> {
    let call = text.strip_prefix([' ', '\t'])?.trim_start().strip_prefix("at ")?;
    let (function, rest) = call.split_once('(').filter(|(function, _)| !function.contains(' '))?;
    // The class of a lambda is made by the runtime, and has no source.
    let function = function.rsplit('/').next().filter(|_| !function.contains("$$Lambda"))?;
    let place = rest.split_once(')')?.0.rsplit('/').next()?;
    let owner =
        if RUNTIME.iter().any(|it| function.starts_with(it)) { Owner::Runtime } else { Owner::Program };
    Some(Frame { function, place: place.to_owned(), source: source(place), owner, line })
}

/// A thread of a dump.
struct Section<'a> {
    name: &'a str,
    id: u64,
    lines: &'a [&'a str],
}

impl<'a> Section<'a> {
    fn at(lines: &'a [&'a str]) -> Option<Self> {
        let (header, rest) = lines.split_first()?;
        let (name, fields) = header.strip_prefix('"')?.rsplit_once('"')?;
        let id = number(fields.split_once(" nid=")?.1.split(' ').next()?)?;
        let end = rest.iter().position(|line| line.is_empty() || line.starts_with('"'));
        Some(Section { name, id, lines: &rest[..end.unwrap_or(rest.len())] })
    }

    /// The address and the class in each line such as `- locked <0x7ff> (a java.lang.Object)`.
    fn objects(&self, verb: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
        self.lines.iter().filter_map(move |line| {
            let object = line.trim_start().strip_prefix("- ")?.strip_prefix(verb)?.trim_start();
            let (address, class) = object.strip_prefix('<')?.split_once("> (a ")?;
            Some((address, class.trim_end_matches(')')))
        })
    }

    /// `Object.wait` gives a monitor up, which the dump still shows as locked.
    fn monitors(&self) -> impl Iterator<Item = &'a str> {
        let given_up = self.objects("waiting on").chain(self.objects("waiting to re-lock in wait()")).next();
        let held = self.objects("locked").map(|(address, _)| address);
        held.filter(move |address| given_up.is_none_or(|(other, _)| other != *address))
    }

    fn lock(&self) -> Option<(&'a str, &'a str)> {
        let parked = self.objects("parking to wait for").filter(|(_, class)| class.contains("Lock$"));
        self.objects("waiting to lock").chain(parked).next()
    }
}

/// Those of the thread with this id.
pub(super) fn frames_of<'a>(lines: &'a [&'a str], id: u64) -> Vec<Frame<'a>> {
    let section = (0..lines.len()).filter_map(|at| Section::at(&lines[at..])).find(|it| it.id == id);
    section.iter().flat_map(|it| it.lines).filter_map(|it| frame(it, 0)).collect()
}

/// Who holds the lock that each thread of a deadlock waits for. Only this part knows it of `java.util.concurrent`.
fn deadlocked<'a>(lines: &[&'a str]) -> BTreeMap<&'a str, &'a str> {
    let pair = |three: &[&'a str]| {
        let holder = three[2].trim_start().strip_prefix("which is held by \"")?.strip_suffix('"')?;
        Some((three[0].strip_prefix('"')?.strip_suffix("\":")?, holder))
    };
    lines.windows(3).filter_map(pair).collect()
}

/// Of a thread that waits for no lock. The kernel knows more of one that is in a system call.
fn wait_of(section: &Section<'_>, frames: &[Frame<'_>], native: Option<&Wait>) -> Wait {
    let state =
        section.lines.iter().find_map(|line| line.trim_start().strip_prefix("java.lang.Thread.State: "));
    if let Some(native) = native.filter(|_| state == Some("RUNNABLE")) {
        return native.clone();
    }
    // The method of the runtime that the other code has called.
    let called = frames.iter().take_while(|frame| frame.owner == Owner::Runtime).last();
    let is_own = frames.iter().any(|frame| frame.owner == Owner::Program);
    let called = called.filter(|_| is_own).or(frames.first()).map_or("", |frame| frame.function);
    let is_idle = [".sleep", "Queue.take", "Queue.poll"].iter().any(|end| called.ends_with(end));
    let kind = if is_idle { WaitKind::Idle } else { WaitKind::Other };
    Wait { kind, words: called.to_owned(), for_ns: native.map_or(0, |it| it.for_ns) }
}

pub(super) fn threads(lines: &[&str], process: &Process) -> Vec<Entry> {
    let sections = Vec::from_iter((0..lines.len()).filter_map(|at| Section::at(&lines[at..])));
    let holders: BTreeMap<_, _> =
        sections.iter().flat_map(|it| it.monitors().map(|address| (address, it.name))).collect();
    let deadlocked = deadlocked(lines);
    let read = |section: &Section<'_>| {
        let frames = Vec::from_iter(section.lines.iter().enumerate().filter_map(|(at, it)| frame(it, at)));
        frames.first()?;
        let native = process.threads.iter().find(|it| u64::from(it.id) == section.id).map(|it| &it.wait);
        let wait = match section.lock() {
            Some((address, class)) => {
                let holder = deadlocked.get(section.name).or(holders.get(address));
                let holder = holder.map(|name| format!(" held by \"{name}\"")).unwrap_or_default();
                let class = class.split('$').next().unwrap_or_default();
                let for_ns = native.map_or(0, |it| it.for_ns);
                Wait { kind: WaitKind::Lock, words: format!("a lock ({class}){holder}"), for_ns }
            }
            None => wait_of(section, &frames, native),
        };
        Some(Entry::of(format!("thread {} ({})", section.id, section.name), wait, &frames))
    };
    sections.iter().filter_map(read).collect()
}
