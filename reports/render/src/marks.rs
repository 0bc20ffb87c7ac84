//! Facts about a run or a campaign that the model has no field for.
//!
//! In `report.json` they are keys of [`SeedResult::reached`] and entries of [`Expected::states`] with a prefix, so the
//! report's keys are the same with and without them, and they add up over folded seeds and shards. They are no coverage
//! points: whoever wants those asks [`SeedResult::points`] or [`is_mark`].

use crate::model::{Expected, SeedResult};
use std::collections::BTreeMap;

const PREFIX: &str = "(seedstorm) ";

/// What a mark says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Topic {
    Age,
    Needs,
    SetAside,
    /// Once in each run that has any [`Topic::SetAside`], so that folded runs can be counted.
    HasKnown,
    CutShort,
    /// An entry of the system file.
    Known,
    /// An entry to paste, and one that may be narrowed by a kind of fault.
    Offer,
    WideOffer,
    Note,
    /// A hash and a name.
    Input,
    /// As JSON.
    Story,
    /// As JSON; see [`crate::record`].
    Record,
    /// The signature of a warning, what was left out, and a finding that does not count.
    Warning,
    Omission,
    Excused,
    /// An entry, and on the next line a signature that it has set aside.
    Covered,
    /// A step that writes, and that a load has left out without being told to.
    Unsent,
}

impl Topic {
    /// Those that only a record writes.
    pub(crate) const OF_A_RECORD: [Topic; 5] =
        [Topic::Record, Topic::Warning, Topic::Omission, Topic::Excused, Topic::Covered];

    fn word(self) -> &'static str {
        match self {
            Topic::Age => "age: ",
            Topic::Needs => "needs: ",
            Topic::SetAside => "set aside: ",
            Topic::HasKnown => "has known findings",
            Topic::CutShort => "cut short: ",
            Topic::Known => "known: ",
            Topic::Offer => "entry: ",
            Topic::WideOffer => "wide entry: ",
            Topic::Note => "note: ",
            Topic::Input => "input: ",
            Topic::Story => "story: ",
            Topic::Record => "record: ",
            Topic::Warning => "warning: ",
            Topic::Omission => "omission: ",
            Topic::Excused => "excused: ",
            Topic::Covered => "covered: ",
            Topic::Unsent => "unsent: ",
        }
    }

    pub(crate) fn key(self, value: &str) -> String {
        format!("{PREFIX}{}{value}", self.word())
    }

    /// The value, if `key` is a mark of this topic.
    pub(crate) fn value(self, key: &str) -> Option<&str> {
        key.strip_prefix(PREFIX)?.strip_prefix(self.word())
    }
}

/// Whether a key of [`SeedResult::reached`] is a mark, and not a coverage point.
pub fn is_mark(key: &str) -> bool {
    key.starts_with(PREFIX)
}

/// Whether a key of [`SeedResult::reached`] holds [`SeedResult::story`].
pub fn is_story(key: &str) -> bool {
    Topic::Story.value(key).is_some()
}

/// Whether a key of [`SeedResult::reached`] is long and about one run alone, so that nothing may add it up.
#[doc(hidden)]
pub fn is_of_one_run(key: &str) -> bool {
    is_story(key) || Topic::Record.value(key).is_some()
}

/// Whether a key of [`SeedResult::reached`] holds what [`SeedResult::offer_entry`] was given.
pub fn is_entry(key: &str) -> bool {
    [Topic::Offer, Topic::WideOffer].iter().any(|topic| topic.value(key).is_some())
}

/// What stands among [`Expected::states`] for a `[[known]]` entry of the system file. Its name is one line.
pub fn known_entry(name: &str, reason: &str) -> String {
    Topic::Known.key(&format!("{name}\n{reason}"))
}

/// How old the system was when a run's faults began.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Age {
    /// It had just started for the first time.
    FirstStart,
    /// It had served for a while, and its data was on its disks.
    GrownUp,
    /// It was grown up, and had survived earlier faults.
    Survivor,
}

impl Age {
    pub(crate) const ALL: [Age; 3] = [Age::FirstStart, Age::GrownUp, Age::Survivor];

    pub(crate) fn word(self) -> &'static str {
        match self {
            Age::FirstStart => "first start",
            Age::GrownUp => "grown up",
            Age::Survivor => "survivor",
        }
    }
}

/// What a failure needed, as found by running its smallest plan at another age a few times.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Needs {
    /// The same faults passed on a warmed-up system.
    FirstStart,
    /// The same faults passed on a system that had just started.
    GrownUp,
    /// It failed only with earlier faults, from which the system had seemed to recover.
    EarlierFaults,
    /// It fails both ways.
    AnyAge,
}

impl Needs {
    const ALL: [Needs; 4] = [Needs::FirstStart, Needs::GrownUp, Needs::EarlierFaults, Needs::AnyAge];

    pub(crate) fn word(self) -> &'static str {
        match self {
            Needs::FirstStart => "first start",
            Needs::GrownUp => "grown up",
            Needs::EarlierFaults => "earlier faults",
            Needs::AnyAge => "any age",
        }
    }

    /// What was tried, and no more.
    pub(crate) fn sentence(self) -> &'static str {
        match self {
            Needs::FirstStart => {
                "It failed at the first start; the same faults passed on a warmed-up system."
            }
            Needs::GrownUp => {
                "It failed on a warmed-up system; the same faults passed on one that had just started."
            }
            Needs::EarlierFaults => {
                "It failed only after earlier faults, from which the system had seemed to recover."
            }
            Needs::AnyAge => "It fails both at the first start and on a warmed-up system.",
        }
    }

    /// Whether a run of this age has what is needed.
    pub fn is_met_at(self, age: Age) -> bool {
        match self {
            Needs::FirstStart => age == Age::FirstStart,
            Needs::GrownUp => age != Age::FirstStart,
            Needs::EarlierFaults => age == Age::Survivor,
            Needs::AnyAge => true,
        }
    }
}

impl SeedResult {
    /// The coverage points of [`SeedResult::reached`], without marks.
    pub fn points(&self) -> impl Iterator<Item = (&String, &u64)> {
        self.reached.iter().filter(|(key, _)| !is_mark(key))
    }

    /// How old the system was when the faults began, if the run says so.
    pub fn age(&self) -> Option<Age> {
        let word = self.marks(Topic::Age).next()?;
        Age::ALL.into_iter().find(|age| age.word() == word)
    }

    /// Replaces [`SeedResult::age`].
    pub fn set_age(&mut self, age: Age) {
        self.set_mark(Topic::Age, age.word());
    }

    /// What the failure needed, if that was tried.
    pub fn needs(&self) -> Option<Needs> {
        let word = self.marks(Topic::Needs).next()?;
        Needs::ALL.into_iter().find(|needs| needs.word() == word)
    }

    /// Replaces [`SeedResult::needs`].
    pub fn set_needs(&mut self, needs: Needs) {
        self.set_mark(Topic::Needs, needs.word());
    }

    /// The names of the `[[known]]` entries that have set a finding of this run aside.
    pub fn set_aside(&self) -> Vec<String> {
        self.marks(Topic::SetAside).map(str::to_owned).collect()
    }

    /// Adds to [`SeedResult::set_aside`].
    pub fn add_set_aside(&mut self, entry: &str) {
        self.reached.insert(Topic::SetAside.key(entry), 1);
        self.set_mark(Topic::HasKnown, "");
    }

    /// Says why a finding that was set aside has kept the run from some of its checks.
    pub fn set_cut_short(&mut self, why: &str) {
        self.set_mark(Topic::CutShort, why);
    }

    /// Keeps the `[[known]]` entries that would set this failure aside, in TOML. If they are wide, a report adds the
    /// kind of fault that decides.
    pub fn offer_entry(&mut self, entry: &str, is_wide: bool) {
        self.set_mark(if is_wide { Topic::WideOffer } else { Topic::Offer }, entry);
    }

    pub(crate) fn marks(&self, topic: Topic) -> impl Iterator<Item = &str> {
        self.reached.keys().filter_map(move |key| topic.value(key))
    }

    pub(crate) fn set_mark(&mut self, topic: Topic, value: &str) {
        self.reached.retain(|key, _| topic.value(key).is_none());
        self.reached.insert(topic.key(value), 1);
    }
}

impl Expected {
    /// Adds a sentence about the campaign that does not change its verdict.
    pub fn add_note(&mut self, sentence: &str) {
        self.add_mark(Topic::Note, sentence);
    }

    /// The sentences of [`Expected::add_note`].
    pub fn notes(&self) -> impl Iterator<Item = &str> {
        self.marks(Topic::Note)
    }

    pub(crate) fn marks(&self, topic: Topic) -> impl Iterator<Item = &str> {
        self.states.iter().filter_map(move |state| topic.value(state))
    }

    pub(crate) fn add_mark(&mut self, topic: Topic, value: &str) {
        let key = topic.key(value);
        if !self.states.contains(&key) {
            self.states.push(key);
        }
    }

    /// Adds a program or a variable that a shard has run with, for [`crate::shards::merge`] to compare.
    pub fn add_input(&mut self, name: &str, hash: u64) {
        self.add_mark(Topic::Input, &format!("{hash:016x} {name}"));
    }

    /// Of merged shards: takes out their inputs, and gives the names of those that are not the same in all that have them.
    pub(crate) fn take_differing_inputs(&mut self) -> Vec<String> {
        let mut hashes = BTreeMap::<String, usize>::new();
        for (_, name) in self.marks(Topic::Input).filter_map(|input| input.split_once(' ')) {
            *hashes.entry(name.to_owned()).or_default() += 1;
        }
        self.states.retain(|state| Topic::Input.value(state).is_none());
        hashes.into_iter().filter(|(_, count)| *count > 1).map(|(name, _)| name).collect()
    }

    /// Replaces the notes by those of a campaign's shards. A note may count what its shard did, so it says whose it is.
    pub(crate) fn with_notes_of(mut self, shards: &[(u64, &Expected)]) -> Expected {
        self.states.retain(|state| Topic::Note.value(state).is_none());
        for note in shards.iter().flat_map(|(_, expected)| expected.notes()) {
            let having = shards.iter().filter(|(_, expected)| expected.notes().any(|other| other == note));
            let numbers: Vec<u64> = having.map(|(number, _)| *number).collect();
            self.add_note(&match numbers[..] {
                _ if shards.len() == 1 || note.starts_with("In shard ") => note.to_owned(),
                _ if numbers.len() == shards.len() => format!("In each shard: {note}"),
                [number] => format!("In shard {number}: {note}"),
                _ => format!("In each of the shards {}: {note}", crate::format::list(&numbers, usize::MAX)),
            });
        }
        self
    }
}
