//! Tells how a run came to fail, from what was recorded of it. Plain data in, plain data out: nothing here runs a
//! simulation, and nothing is guessed.
//!
//! | module | what it holds |
//! |---|---|
//! | [`facts`], `kinds` | what was recorded, and the properties of its faults |
//! | `compat` | what those frozen types say only in words, as types |
//! | [`wire`] | the bytes of connections, read as messages |
//! | [`dumps`] | what programs print when they crash, and their stacks |
//! | `run`, `words` | all of that as one list of events, and each of them in words |
//! | `shape`, `operations`, `trail` | events of one sort, of one operation, and of one value |
//! | `tokens`, `counters` | the words in which values were sent, and numbers in files that only look like values |
//! | `damage` | the files that power losses have damaged |
//! | `twin`, `lapses` | what a passing run does otherwise, and what a machine has stopped doing |
//! | `plot`, `entries` | which events are the story, and which the page lists |

#[doc(hidden)]
pub mod compat;
#[doc(hidden)]
pub mod damage;
pub mod dumps;
pub mod facts;
pub mod wire;

mod counters;
mod entries;
mod kinds;
mod lapses;
mod operations;
mod plot;
mod run;
mod shape;
#[cfg(test)]
mod tests;
mod tokens;
mod trail;
mod twin;
mod words;

use damage::Blame;
use facts::Facts;
use plot::Plot;
use reports::record::Finding;
use reports::story::{Account, Line, Twin};
use run::Run;
use twin::Novelties;
use wire::Masks;
use words::units::instant;

/// What is told of a run.
#[derive(Clone, Copy, Debug)]
pub struct Telling<'a> {
    /// The run.
    pub run: &'a Facts,
    /// The same run without its deciding fault, if that passes; and the place of that fault in [`Facts::faults`] of `run`.
    /// A place past their end stands for all of them.
    pub twin: Option<(&'a Facts, usize)>,
    /// Without them, nothing that a program has sent, stored or printed is quoted.
    pub payloads: bool,
}

impl Telling<'_> {
    /// The story, and all events in words.
    pub fn tell(&self) -> Account {
        self.tell_with_masks().0
    }

    /// The same, and what hides the secrets that the run's messages reveal in other texts.
    pub fn tell_with_masks(&self) -> (Account, Masks) {
        self.tell_knowing(&[], None)
    }

    /// The same with what facts have no place for: the `findings` behind their violations, and the damage that matters.
    #[doc(hidden)]
    pub fn tell_knowing(&self, findings: &[Finding], blame: Option<&Blame>) -> (Account, Masks) {
        let secrets = &self.run.secrets.0;
        let run = Run::new(self.run, secrets, self.payloads);
        let twin = self.twin.map(|(facts, fault)| (Run::new(facts, secrets, self.payloads), fault));
        let novelties = Novelties::of(&run, twin.as_ref());
        let (plot, mut account) = (Plot::of(&run, &novelties, findings, blame), Account::default());
        (account.story.lines, account.story.notes) = (plot.lines(), plot.notes.clone());
        let staged = findings.first().map(|it| &it.clues.lines).filter(|it| self.payloads && !it.is_empty());
        if let Some(lines) = staged {
            let entry = |line: &Line| run.between(line.at_ns, u64::MAX).next();
            account.story.lines =
                lines.iter().map(|line| Line { entry: entry(line), ..line.clone() }).collect();
            account.story.notes.clear();
        }
        account.twin = twin.and_then(|twin| twin::compare(&run, &twin, &novelties));
        let passes = |twin: &Twin| {
            format!(
                "Without {}, the run passes. The two runs first differ at {}.",
                twin.without,
                instant(twin.parts_at_ns)
            )
        };
        account.story.notes.extend(account.twin.as_ref().map(passes));
        let cut = "The run was long, so its oldest messages and writes are left out.";
        account.story.notes.extend(
            (self.run.is_cut && !self.run.violations.is_empty() && staged.is_none()).then(|| cut.into()),
        );
        account.story.lacks_its_file = staged.is_none() && plot.lacks_its_file();
        account.stacks = plot.stacks();

        let chosen = entries::choose(
            &run,
            &lines_of(&mut account).filter_map(|line| line.entry).collect(),
            &plot.related,
        );
        for line in lines_of(&mut account) {
            line.entry = line.entry.and_then(|id| chosen.binary_search(&id).ok());
        }
        let told = Vec::from_iter(account.story.lines.iter().filter_map(|line| line.entry));
        let entry =
            |(place, id)| entries::entry(&run, id, plot.related.contains(&id) || told.contains(&place));
        account.left_out = (run.events.len() - chosen.len()) as u64;
        account.entries = chosen.into_iter().enumerate().map(entry).collect();
        (account, run.masks.clone())
    }
}

/// Those that are about the failing run.
fn lines_of(account: &mut Account) -> impl Iterator<Item = &mut Line> {
    let beside =
        account.twin.iter_mut().flat_map(|twin| twin.failing.iter_mut().chain(&mut twin.only_failing));
    account.story.lines.iter_mut().chain(beside)
}
