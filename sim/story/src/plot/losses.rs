//! What power losses have taken. Of several damaged files, one is named only if an experiment has shown that it matters.

use super::violation::Subject;
use super::{Plot, Weight};
use crate::damage::{Blame, Proof, lost_path, mentions};
use crate::facts::{Fault, What};
use crate::run::Id;
use crate::words::file_of;
use crate::words::units::{count, instant};
use std::collections::BTreeSet;
use std::path::Path;

impl<'a> Plot<'a> {
    fn damaged_files(&self) -> usize {
        BTreeSet::from_iter(self.damage.iter().flat_map(|it| &it.files)).len()
    }

    pub(crate) fn lacks_its_file(&self) -> bool {
        self.blame.is_none() && self.damaged_files() > 1
    }

    /// Whether this loss may stand in the story.
    pub(super) fn may_blame(&self, loss: Id) -> bool {
        let (run, event) = (self.run, self.run.events[loss]);
        run.what(loss).and_then(lost_path).is_some_and(|lost| match self.blame {
            Some(Blame::File { at_ns, file: (machine, path), .. }) => {
                (event.at_ns, run.name(event.machine)) == (*at_ns, machine)
                    && Path::new(path).starts_with(lost)
            }
            Some(Blame::Nothing | Blame::Several) => false,
            Some(Blame::Unfinished) | None => self.damaged_files() <= 1,
        })
    }

    /// Tells whether the writes to a file may stand in the story. One that "does not sync" would be taken for the cause.
    pub(super) fn suspects(&self) -> impl Fn(u64) -> bool + use<> {
        let run = self.run;
        let (listed, are_suspects) = match self.blame {
            Some(Blame::File { at_ns, file: (machine, path), .. }) => {
                let there = run.between(0, *at_ns).filter(|id| run.name(run.events[*id].machine) == machine);
                let files = there.filter_map(|id| file_of(run.what(id)?)).filter(|(_, other)| other == path);
                (files.map(|(file, _)| file).collect(), true)
            }
            Some(Blame::Unfinished) | None if self.damaged_files() <= 1 => (BTreeSet::new(), false),
            _ => {
                let damaged = run.facts.facts.iter().filter_map(|fact| match fact.what {
                    What::LosesData { file, .. } if fact.at_ns <= self.seen_ns => Some(file),
                    _ => None,
                });
                (damaged.collect(), false)
            }
        };
        move |file| listed.contains(&file) == are_suspects
    }

    /// `named` is the file that an error names.
    pub(super) fn tell_losses(&mut self, subject: &Subject<'_>, named: Option<&str>) {
        let run = self.run;
        self.notes.extend(self.blame_in_words());
        if let Some(Blame::File { at_ns, file: (_, path), .. }) = self.blame {
            return self.tell_culprit(*at_ns, path);
        }
        let Some(last) = self.damage.iter().rfind(|it| it.at_ns <= self.seen_ns && self.fate.is_none())
        else {
            return;
        };
        // A value that was missing before, and that no write leads to this loss, was not taken by it.
        let lacking_since_ns = self.findings.first().and_then(|it| it.clues.lacking_since_ns);
        if lacking_since_ns.is_some_and(|since_ns| since_ns < last.at_ns) {
            return;
        }
        let lost = |id| Some((id, lost_path(run.what(id)?)?));
        let loss = run.between(last.at_ns, last.at_ns).find_map(lost);
        if let Some((id, path)) =
            loss.filter(|(id, path)| self.may_blame(*id) && named.is_none_or(|it| it == *path))
        {
            let is_likely = subject.is_loss || subject.operations.is_empty();
            self.add(id, if is_likely { Weight::Odd } else { Weight::Step });
            if is_likely {
                self.tell_last_changes(id, run.events[id].machine, path, Weight::Step);
            }
        }
    }

    /// Its loss, what led to that, and the first line that mentions it.
    fn tell_culprit(&mut self, at_ns: u64, path: &'a str) {
        let run = self.run;
        let losses = Vec::from_iter(run.between(at_ns, at_ns).filter(|id| self.may_blame(*id)));
        let told = losses.iter().copied().find(|id| self.beats.contains_key(id));
        let Some(loss) = told.or(losses.first().copied()) else { return };
        self.add(loss, Weight::Frame);
        if told.is_none() {
            self.tell_last_changes(loss, run.events[loss].machine, path, Weight::Key);
            let mut later = run.between(at_ns, self.seen_ns);
            if let Some(line) = later.find(|id| run.printed(*id).is_some_and(|line| mentions(line, path))) {
                self.add(line, Weight::Odd);
            }
        }
    }

    fn blame_in_words(&self) -> Option<String> {
        let files = self.damaged_files();
        Some(match self.blame {
            Some(Blame::Nothing) => "The violation remains if every file keeps what was not synced.".into(),
            _ if files <= 1 => return None,
            Some(Blame::File { at_ns, file: (machine, path), proof }) => {
                let when =
                    if self.damage.len() > 1 { format!(" of {}", instant(*at_ns)) } else { String::new() };
                let is_last = self.damage.last().is_none_or(|last| last.at_ns <= *at_ns);
                let later = if is_last { "" } else { " Later power losses damaged nothing in those runs." };
                let proof = match proof {
                    Proof::Necessary => {
                        format!("the run passes if the power loss{when} spares only that one")
                    }
                    Proof::Sufficient => format!(
                        "the violation remains if the power loss{when} damages only that one, and is gone if it \
                         damages none. Sparing only that one is not enough to pass"
                    ),
                };
                format!("Of {files} damaged files, {path} on {machine} matters: {proof}.{later}")
            }
            Some(Blame::Several) => format!(
                "The violation is gone if all {files} damaged files are spared, but no single one was found to decide."
            ),
            Some(Blame::Unfinished) => {
                format!(
                    "The search for the one of {files} damaged files that matters ended without a result."
                )
            }
            None => {
                format!("It is not known which of {files} damaged files matters. `replay` searches for it.")
            }
        })
    }

    /// The end of the line of a power loss that names no file.
    pub(super) fn damage_in_words(&self, fault: &Fault) -> String {
        let is_there = |name: &str| fault.machines.iter().any(|it| self.run.name(*it) == name);
        let then = self.damage.iter().filter(|it| it.at_ns == fault.from_ns);
        match then.flat_map(|it| &it.files).filter(|(machine, _)| is_there(machine)).count() {
            0 => String::new(),
            _ if self.blame == Some(&Blame::Nothing) => String::new(),
            files => format!(": unsynced changes of {} are lost", count(files as u64, "file")),
        }
    }
}
