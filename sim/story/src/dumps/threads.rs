//! The threads of hung processes, for a report: those that are alike folded, those that explain a hang first.

use super::frame::{Frame, Owner, own_frame};
use super::{go, java, python};
use reports::story::{Stacks, Thread};
use std::cmp::Reverse;
use std::collections::BTreeMap;

const MOST_PROCESSES: usize = 16;
/// Of one process, after folding.
const MOST_THREADS: usize = 32;
const MOST_FRAMES: usize = 32;
const MOST_LETTERS: usize = 240;
const SECOND_NS: u64 = 1_000_000_000;
const LONG_NS: u64 = 5 * SECOND_NS;

/// What a wait says about a hang, the most telling first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WaitKind {
    /// For another program or for the disk, or not at all: it runs.
    Reply,
    /// For a lock.
    Lock,
    /// It may be anything.
    Other,
    /// For work, or for time to pass.
    Idle,
}

/// What a thread waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wait {
    /// How telling it is.
    pub kind: WaitKind,
    /// `a reply from supplier:80`.
    pub words: String,
    /// How long it has lasted; 0 if that is not known.
    pub for_ns: u64,
}

impl Wait {
    /// The words for a futex of which the kernel knows nothing else.
    pub const FUTEX: &str = "a lock or a condition (a futex)";
}

/// A thread, as the kernel sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NativeThread {
    /// On its machine.
    pub id: u32,
    /// As `ps` shows it.
    pub name: String,
    /// Its thread pointer, which is its `pthread_t`.
    pub pointer: u64,
    /// What it waits for.
    pub wait: Wait,
    /// The innermost one first.
    pub frames: Vec<String>,
    /// As [`Thread::own_frame`].
    pub own_frame: Option<usize>,
}

/// A runtime that can print its stacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Language {
    /// Goroutines, at a fatal signal.
    Go,
    /// The JVM's threads, at `SIGQUIT`.
    Java,
    /// CPython's threads, at a fatal error.
    Python,
}

/// What was seen of a process, with its secrets hidden.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Process {
    /// As [`Stacks::machine`].
    pub machine: String,
    /// As [`Stacks::process`].
    pub title: String,
    /// In any order.
    pub threads: Vec<NativeThread>,
    /// The sockets in its epolls, each with the data that it was added with.
    pub watched: Vec<(u64, Wait)>,
    /// What its runtime has printed.
    pub dump: Option<(Language, String)>,
}

impl NativeThread {
    pub(super) fn title(&self) -> String {
        format!("thread {} ({})", self.id, self.name)
    }

    fn entry(&self) -> Entry {
        let owner = self.own_frame.map_or(Owner::Runtime, |_| Owner::Program);
        let (wait, frames) = (self.wait.clone(), self.frames.clone());
        let own_frame = self.own_frame.filter(|own| *own < frames.len());
        Entry { name: self.title(), count: 1, wait, frames, own_frame, owner }
    }
}

/// A [`Thread`], with what it is ordered by.
pub(super) struct Entry {
    name: String,
    count: u32,
    wait: Wait,
    frames: Vec<String>,
    own_frame: Option<usize>,
    owner: Owner,
}

type Rank = (bool, Owner, WaitKind, Reverse<u64>, Reverse<u32>);

impl Entry {
    pub(super) fn of(name: String, wait: Wait, frames: &[Frame<'_>]) -> Entry {
        let own_frame = own_frame(frames);
        let owner = own_frame.map_or(Owner::Runtime, |own| frames[own].owner);
        Entry {
            name,
            count: 1,
            wait,
            frames: frames.iter().map(Frame::to_string).collect(),
            own_frame,
            owner,
        }
    }

    fn rank(&self) -> Rank {
        let Wait { kind, for_ns, .. } = self.wait;
        (kind == WaitKind::Idle, self.owner, kind, Reverse(for_ns), Reverse(self.count))
    }

    /// A stack that is too deep loses its outer frames, and those between its innermost ones and its own.
    fn into_thread(self) -> Thread {
        let Entry { name, count, wait, mut frames, mut own_frame, .. } = self;
        let (inner, last_own) = (MOST_FRAMES / 2, MOST_FRAMES * 3 / 4);
        if let Some(own) = own_frame.filter(|own| *own > last_own && frames.len() > MOST_FRAMES) {
            let end = own - (last_own - inner - 1);
            frames.splice(inner..end, [format!("… {} frames", end - inner)]);
            own_frame = Some(last_own);
        }
        if frames.len() > MOST_FRAMES {
            let outer = frames.split_off(MOST_FRAMES - 1);
            frames.push(format!("… {} frames", outer.len()));
        }
        let waits_for = crate::compat::waiting_words(&bounded(&wait.words), wait.for_ns / SECOND_NS);
        let frames = frames.iter().map(|frame| bounded(frame)).collect();
        Thread { name: bounded(&name), count, waits_for, frames, own_frame }
    }
}

fn bounded(text: &str) -> String {
    format!("{text:.MOST_LETTERS$}").replace(char::is_control, " ")
}

/// Of those that are alike, the one that has waited longest stands for all.
fn folded(mut entries: Vec<Entry>) -> Vec<Entry> {
    entries.sort_by_key(Entry::rank);
    let (mut places, mut folded) = (BTreeMap::new(), Vec::<Entry>::new());
    for entry in entries {
        let place = *places.entry((entry.wait.words.clone(), entry.frames.clone())).or_insert(folded.len());
        match folded.get_mut(place) {
            Some(alike) => alike.count += 1,
            None => folded.push(entry),
        }
    }
    folded.sort_by_key(Entry::rank);
    folded
}

fn listed(mut entries: Vec<Entry>) -> Vec<Thread> {
    let rest = entries.split_off(entries.len().min(MOST_THREADS));
    let count = rest.iter().map(|entry| entry.count).sum();
    let others =
        Thread { name: "others".into(), count, waits_for: "(not shown)".into(), ..Thread::default() };
    entries.into_iter().map(Entry::into_thread).chain((count > 0).then_some(others)).collect()
}

fn own_entries(process: &Process) -> Vec<Entry> {
    let Some((language, text)) = &process.dump else { return Vec::new() };
    let read = match language {
        Language::Go => go::goroutines,
        Language::Java => java::threads,
        Language::Python => python::threads,
    };
    read(&Vec::from_iter(text.lines()), process)
}

/// Whether a thread has waited long for a reply or for a lock. Go does not tell for how long one has waited for a lock.
pub fn is_stuck(process: &Process) -> bool {
    let is_go = matches!(process.dump, Some((Language::Go, _)));
    let is_stuck = |Entry { wait, .. }: Entry| {
        // A worker of Python waits for its queue in the same way as for a lock.
        let is_known = wait.words != Wait::FUTEX;
        is_known && wait.kind <= WaitKind::Lock && wait.for_ns >= LONG_NS
            || wait.kind == WaitKind::Lock && is_go
    };
    own_entries(process).into_iter().chain(process.threads.iter().map(NativeThread::entry)).any(is_stuck)
}

fn ranked(process: &Process, at_ns: u64) -> (Option<Rank>, Stacks) {
    let own = folded(own_entries(process));
    let native = folded(process.threads.iter().map(NativeThread::entry).collect());
    let rank = own.first().or(native.first()).map(Entry::rank);
    let language = process.dump.as_ref().filter(|_| !own.is_empty()).map(|(it, _)| format!("{it:?}"));
    let (machine, process) = (process.machine.clone(), bounded(&process.title));
    (rank, Stacks { at_ns, machine, process, threads: listed(native), language, own_threads: listed(own) })
}

/// The process whose first thread is the most telling comes first.
pub fn stacks_of(processes: &[Process], at_ns: u64) -> Vec<Stacks> {
    let mut all = Vec::from_iter(processes.iter().map(|process| ranked(process, at_ns)));
    all.sort_by_key(|(rank, _)| (rank.is_none(), *rank));
    all.into_iter().take(MOST_PROCESSES).map(|(_, stacks)| stacks).collect()
}
