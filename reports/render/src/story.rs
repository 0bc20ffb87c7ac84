//! How a run came to fail, in words. Plain data: the package `seedstorm-story` makes it from the facts of a run.

use crate::marks::Topic;
use crate::model::SeedResult;
use serde::{Deserialize, Serialize};

/// All that the page of a run tells.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Account {
    /// Empty if the run has not failed.
    pub story: Story,
    /// The events of all machines in words, in order of time. Of a long run, those near the story.
    pub entries: Vec<Entry>,
    /// How many events are not among them.
    pub left_out: u64,
    /// The passing run beside it.
    pub twin: Option<Twin>,
    /// The threads of programs that did not answer.
    pub stacks: Vec<Stacks>,
}

/// About ten recorded facts that lead to a violation. All formats show the same.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Story {
    /// In order of time.
    pub lines: Vec<Line>,
    /// Sentences below them: what the twin did otherwise, or that a search ran out of time.
    pub notes: Vec<String>,
    /// The file of its page, as [`SeedResult::artifacts`] names files.
    pub page: Option<String>,
    /// Power losses have damaged several files, and no search has asked yet which of them matters.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lacks_its_file: bool,
}

/// A line of a story.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Line {
    /// Simulated nanoseconds since the start.
    pub at_ns: u64,
    /// A machine, or `client-1 → db`.
    pub who: String,
    /// One line, without control characters.
    pub text: String,
    /// How it is set off.
    pub tone: Tone,
    /// Its place in [`Account::entries`]. The page has the anchor `#event-PLACE`.
    pub entry: Option<usize>,
}

/// How a line is set off.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Tone {
    /// Not at all.
    #[default]
    Plain,
    /// What Seedstorm did to the system.
    Fault,
    /// What must not be.
    Violation,
}

/// An event in words.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Simulated nanoseconds since the start.
    pub at_ns: u64,
    /// The name of its machine.
    pub machine: String,
    /// The machine that a message goes to.
    pub to: Option<String>,
    /// What it is.
    pub kind: EntryKind,
    /// One line.
    pub text: String,
    /// More lines, for whoever asks: headers, or what became of a message.
    pub detail: String,
    /// Whether it is about a value that the story follows.
    pub is_related: bool,
}

/// What an entry is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EntryKind {
    /// A line that a program has printed.
    #[default]
    Log,
    /// A message, or a connection that breaks.
    Message,
    /// A change of a file.
    Disk,
    /// A start, an end, a clock, a note of the harness.
    Process,
    /// A fault, its end, or what it does.
    Fault,
    /// A violation.
    Violation,
}

/// The same run without the deciding fault, which passes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Twin {
    /// That fault in words: `the power_loss of db`.
    pub without: String,
    /// Until then, both runs are the same.
    pub parts_at_ns: u64,
    /// What follows in the failing run.
    pub failing: Vec<Line>,
    /// What follows in the passing one.
    pub passing: Vec<Line>,
    /// Log lines whose like only the failing run has, each once.
    pub only_failing: Vec<Line>,
}

/// The threads of a process at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stacks {
    /// Simulated nanoseconds since the start.
    pub at_ns: u64,
    /// The name of its machine.
    pub machine: String,
    /// Its name and its process id: `etcd (pid 4)`.
    pub process: String,
    /// As the simulated kernel sees them.
    pub threads: Vec<Thread>,
    /// `Go`, `Java` or `Python`, if [`Stacks::own_threads`] has any.
    pub language: Option<String>,
    /// As its runtime prints them. Those that have the program's own code come first.
    pub own_threads: Vec<Thread>,
}

/// A thread or a goroutine, or several that are alike.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thread {
    /// `thread 7 (worker)`, `goroutine 12`.
    pub name: String,
    /// How many are like it, with itself.
    pub count: u32,
    /// `a reply from supplier:80, for 58 s`, `sync.Mutex.Lock`.
    pub waits_for: String,
    /// The innermost one first: `main.reserve (stock/main.go:88)`.
    pub frames: Vec<String>,
    /// The place in `frames` of the innermost one that is neither the runtime's nor a standard library's.
    pub own_frame: Option<usize>,
}

impl SeedResult {
    /// The story of its minimized run, if one was told.
    pub fn story(&self) -> Option<Story> {
        serde_json::from_str(self.marks(Topic::Story).next()?).ok()
    }

    /// Replaces [`SeedResult::story`].
    pub fn set_story(&mut self, story: &Story) {
        self.set_mark(Topic::Story, &serde_json::to_string(story).unwrap_or_default());
    }
}
