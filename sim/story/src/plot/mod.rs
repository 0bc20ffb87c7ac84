//! Chooses the lines of a story. Each module proposes the events that it finds telling, with a weight, and the heaviest
//! are told. None of them knows the cause: a line says what was recorded, and a note what was counted.
//!
//! | module | what it proposes |
//! |---|---|
//! | `violation` | the operations that contradict each other |
//! | `faults` | each fault, what it has hit, and what the program did next |
//! | `calls`, `stalls` | the call that a fault has picked out, and the stalls of a preemption |
//! | `values` | where a value went, beside where the others went |
//! | `files`, `syncs` | what became of its file, and whether it was synced |
//! | `handling` | what was written for a request whose value no file shows |
//! | `losses` | what power losses have taken, and which of it matters |
//! | `ends`, `restarts` | the error of a crash, and who has stopped a program that starts again |
//! | `hangs` | the machines that are stuck, and their threads |
//! | `oddities` | errors and repeats that the rest of the run, or the twin, does not have |

mod calls;
mod ends;
mod faults;
mod files;
mod handling;
mod hangs;
mod losses;
mod oddities;
mod restarts;
mod stalls;
mod syncs;
mod values;
mod violation;

use crate::damage::{Blame, Damage};
use crate::run::{Id, Run};
use crate::trail::Trails;
use crate::twin::Novelties;
use crate::words::units::instant;
use reports::record::Finding;
use reports::story::{Line, Tone};
use std::collections::{BTreeMap, BTreeSet};

/// With up to two faults.
const MOST_LINES: usize = 12;
/// The letters of a line, apart from what is said about it.
const WIDTH: usize = 170;

/// How much a story would miss without a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    /// It fills a gap.
    Context,
    /// It is a step on the way.
    Step,
    /// It differs from what happens otherwise.
    Odd,
    /// A fault did it, or the violation names it.
    Key,
    /// It is always told.
    Frame,
}

/// An event that is proposed.
#[derive(Clone, Debug)]
struct Beat {
    weight: Weight,
    /// In place of its own words.
    text: Option<String>,
    /// Follows them.
    remark: String,
    tone: Option<Tone>,
    /// Its order among those of its weight.
    number: usize,
}

pub(crate) struct Plot<'a> {
    run: &'a Run<'a>,
    trails: Trails,
    novelties: &'a Novelties,
    /// The typed side of the run's violations, in their order, as far as it is known.
    findings: &'a [Finding],
    /// Up to the first of them.
    damage: Vec<Damage>,
    blame: Option<&'a Blame>,
    /// When the first violation was first seen.
    seen_ns: u64,
    /// That of the line which says where a lost value went: `Key` if a fault took it.
    fate: Option<Weight>,
    beats: BTreeMap<Id, Beat>,
    most_lines: usize,
    /// The machines that keep the system from recovering, the likeliest first.
    stuck: Vec<&'a str>,
    pub(crate) notes: Vec<String>,
    /// The events that have a value which is followed.
    pub(crate) related: BTreeSet<Id>,
}

impl<'a> Plot<'a> {
    pub(crate) fn of(
        run: &'a Run<'a>,
        novelties: &'a Novelties,
        findings: &'a [Finding],
        blame: Option<&'a Blame>,
    ) -> Self {
        let (fate, beats, stuck, notes, related) = Default::default();
        let mut plot = Plot {
            run,
            trails: Trails::of(run),
            novelties,
            findings,
            damage: Vec::new(),
            blame,
            seen_ns: run.facts.end_ns,
            fate,
            beats,
            most_lines: MOST_LINES,
            stuck,
            notes,
            related,
        };
        let Some(violation) = run.facts.violations.first() else { return plot };
        plot.damage = Damage::all_in(run.facts);
        plot.damage.retain(|it| violation.at_ns.is_none_or(|seen_ns| it.at_ns <= seen_ns));
        let subject = plot.tell_violation(violation);
        plot.tell_ends(violation);
        plot.tell_restarts();
        plot.tell_stuck_machines();
        plot.tell_values(&subject);
        plot.tell_oddities(&subject);
        let may_name_a_file = subject.operations.is_empty() && subject.values.is_empty();
        let named = may_name_a_file.then(|| plot.tell_named_files(violation)).flatten();
        plot.tell_losses(&subject, named);
        plot.note_threads();
        plot.tell_faults(violation, &subject);
        plot
    }

    /// An event that is proposed twice keeps its greater weight.
    fn add(&mut self, id: Id, weight: Weight) -> &mut Beat {
        let number = self.beats.len();
        let new = || Beat { weight, text: None, remark: String::new(), tone: None, number };
        let beat = self.beats.entry(id).or_insert_with(new);
        beat.weight = beat.weight.max(weight);
        beat
    }

    /// Its lines have the ids of events where the places of entries belong.
    pub(crate) fn lines(&self) -> Vec<Line> {
        let mut order = Vec::from_iter(self.beats.iter());
        order.sort_by_key(|(_, beat)| (std::cmp::Reverse(beat.weight), beat.number));
        let mut chosen = BTreeSet::new();
        for (id, beat) in order {
            if chosen.insert(*id) && beat.weight < Weight::Frame && self.told(&chosen).len() > self.most_lines
            {
                chosen.remove(id);
            }
        }
        self.told(&chosen)
    }

    /// A request brings its reply: in the same line, unless something that is told happens in between.
    fn told(&self, chosen: &BTreeSet<Id>) -> Vec<Line> {
        let (run, mut lines) = (self.run, BTreeMap::new());
        for &id in
            chosen.iter().filter(|id| run.request_of(**id) == **id || !chosen.contains(&run.request_of(**id)))
        {
            let mut line = self.line(id);
            match run.reply_to(id) {
                Some(reply) if chosen.range(id + 1..reply).next().is_some() => {
                    let is_alike = |other: &Id| run.who(*other) == line.who;
                    let which = chosen
                        .range(id + 1..reply)
                        .any(is_alike)
                        .then(|| format!(" (reply to that of {})", instant(line.at_ns)));
                    let answer = self.line(reply);
                    lines.insert(
                        reply,
                        Line { text: answer.text.clone() + &which.unwrap_or_default(), ..answer },
                    );
                }
                Some(reply) => {
                    let answer = self.line(reply);
                    line.text = format!("{} ⇒ {}", line.text, answer.text);
                    line.tone = if answer.tone == Tone::Plain { line.tone } else { answer.tone };
                }
                None if run.is_unanswered(id) => line.text += " ⇒ no reply",
                None => {}
            }
            lines.insert(id, line);
        }
        lines.into_values().collect()
    }

    fn line(&self, id: Id) -> Line {
        let (run, beat) = (self.run, self.beats.get(&id));
        let width = if run.message(id).is_some() { WIDTH * 3 / 4 } else { WIDTH };
        let mut text = beat.and_then(|it| it.text.clone()).unwrap_or_else(|| run.brief(id, width));
        // How a client of the workload reads says nothing about the system.
        if let Some(parts) = run.parts_in_words(id).filter(|_| !run.is_answer_to_client(id)) {
            text += &format!(" ({parts})");
        } else if let Some(message) = run.message(id).filter(|message| message.read_ns.is_none()) {
            text += if message.arrives_ns.is_some() { " (never read)" } else { " (never arrives)" };
        }
        text += beat.map_or("", |it| &it.remark);
        let tone = beat.and_then(|it| it.tone).unwrap_or_else(|| run.tone(id));
        Line { at_ns: run.at(id), who: run.who(id), text, tone, entry: Some(id) }
    }
}

impl Beat {
    fn saying(&mut self, text: String) -> &mut Self {
        self.text = Some(text);
        self
    }

    fn remarking(&mut self, remark: String) -> &mut Self {
        self.remark = remark;
        self
    }
}
