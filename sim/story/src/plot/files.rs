//! What was written, and what became of its file.

use super::syncs::Spot;
use super::violation::Subject;
use super::{Plot, Weight};
use crate::damage::{Blame, lost_path};
use crate::facts::{Violation, What};
use crate::run::Id;
use crate::trail::{Sighting, Value};
use crate::words::file_of;
use crate::words::units::{clip, count};
use seedstorm_plan::Kind;
use seedstorm_plan::model::Property;
use std::collections::{BTreeMap, BTreeSet};

/// Of the files that a value was written to.
const MOST_FILES: usize = 3;
/// The letters of a long line that are quoted before a value.
const LEAD: usize = 60;

impl<'a> Plot<'a> {
    /// The writes of a value, and what became of each.
    pub(super) fn tell_storage(&mut self, value: &Value, trail: &[Sighting], subject: &Subject<'_>) {
        let run = self.run;
        let spot = |sighting: &Sighting| match run.what(sighting.event)? {
            What::Writes { file, path, offset, .. } if run.at(sighting.event) <= self.seen_ns => Some((
                Spot { write: sighting.event, file: *file, path, offset: offset + sighting.place as u64 },
                sighting.place,
            )),
            _ => None,
        };
        let (mut spots, mut files) = (Vec::from_iter(trail.iter().filter_map(spot)), BTreeSet::new());
        let is_suspect = self.suspects();
        spots.retain(|(spot, _)| {
            is_suspect(spot.file) && files.insert((run.events[spot.write].machine, spot.file))
        });
        if spots.is_empty() {
            return self.tell_writes_during(subject);
        }
        // A program that rewrites its file has the value in each version. Only the last one can lose it.
        let place_of = |spot: &Spot<'a>| (run.events[spot.write].machine, spot.path);
        let last = BTreeMap::from_iter(spots.iter().map(|(spot, _)| (place_of(spot), spot.write)));
        let (name, weight) =
            (self.trails.name(value), if subject.is_loss { Weight::Odd } else { Weight::Context });
        let name = run.quote(|| name).unwrap_or("in question".into());
        for (spot, place) in
            spots.iter().filter(|(spot, _)| last[&place_of(spot)] == spot.write).take(MOST_FILES)
        {
            let (record, synced) = (self.record(spot.write, *place), self.whether_synced(spot));
            self.add(spot.write, weight)
                .saying(format!("writes the value {name} to {}{synced}{record}", spot.path));
            if subject.is_loss {
                self.tell_fate(spot, Some(if run.payloads { &name } else { "the value" }));
            }
        }
    }

    /// The line of a write that has this byte, if the file is text and the line says more than the value.
    fn record(&self, write: Id, place: usize) -> String {
        let (before, rest) = self.run.payload(write).unwrap_or_default().split_at(place);
        let before = before.rsplit(|byte| *byte == b'\n').next().unwrap_or_default();
        let line = [before, rest.split(|byte| *byte == b'\n').next().unwrap_or_default()].concat();
        let is_text = str::from_utf8(&line[before.len().saturating_sub(LEAD)..])
            .is_ok_and(|text| !before.is_empty() && !text.trim().contains(char::is_control));
        // A secret is recognized by its beginning, so the line is cut after that is hidden.
        let [before, line] =
            [before, &line[..]].map(|bytes| self.run.quote(|| String::from_utf8_lossy(bytes).into_owned()));
        let Some((before, line)) = before.zip(line).filter(|_| is_text) else { return String::new() };
        let shown = String::from_iter(line.chars().skip(before.chars().count().saturating_sub(LEAD)));
        format!(": {}", clip(&shown, 100))
    }

    /// Follows a byte until it is lost, overwritten or removed, or else says that it is still there.
    pub(super) fn tell_fate(&mut self, spot: &Spot<'a>, name: Option<&str>) {
        let (mut path, mut paths, mut link) = (spot.path.to_owned(), vec![spot.path.to_owned()], None);
        for (id, what) in self.after(spot.write, self.seen_ns) {
            let is_its = file_of(what).is_some_and(|(file, _)| file == spot.file);
            let ends_it = match what {
                What::Renames { to, .. } if is_its => {
                    paths.push(to.clone());
                    path.clone_from(to);
                    self.add(id, Weight::Step);
                    false
                }
                // The file moves with each directory above it.
                What::Renames { from, to, .. } if path.starts_with(&format!("{from}/")) => {
                    path.replace_range(..from.len(), to);
                    paths.push(path.clone());
                    self.add(id, Weight::Odd);
                    false
                }
                // Without a name to look for, the file that replaces it may have the value too.
                What::Renames { to, .. } if *to == path && name.is_none() => false,
                What::Renames { to, .. } => *to == path,
                What::Creates { path: second, .. } if is_its => {
                    paths.push(second.clone());
                    link = Some(second.clone());
                    false
                }
                // The file lives on under its other name.
                What::Removes { path: removed, .. } if is_its && link.is_some() => {
                    path = link.take().filter(|_| *removed == path).unwrap_or(path);
                    false
                }
                What::Removes { .. } => is_its,
                What::Resizes { length, .. } => is_its && *length <= spot.offset,
                What::Writes { offset, bytes, .. } => {
                    is_its && spot.is_within(*offset, bytes.length) && !self.related.contains(&id)
                }
                What::LosesName { path: lost, .. } => {
                    // Of a rename that is undone, the name that the program will open tells more than the earlier one.
                    let is_its_name = |(_, what): (Id, &What)| matches!(what, What::LosesName { path: lost, .. } if *lost == path);
                    let is_told_later =
                        paths.contains(lost) && self.after(id, self.run.at(id)).any(is_its_name);
                    !is_told_later && paths.iter().any(|it| it == lost || it.starts_with(&format!("{lost}/")))
                }
                _ => spot.is_lost_with(what),
            };
            if ends_it {
                let is_loss = lost_path(what).is_some();
                if is_loss && !self.may_blame(id) {
                    return;
                }
                let weight = if is_loss { Weight::Key } else { Weight::Odd };
                self.add(id, weight)
                    .remarking(name.map(|name| format!("; {name} was there")).unwrap_or_default());
                self.fate = self.fate.max((name.is_some() || weight == Weight::Key).then_some(weight));
                if let What::Renames { from, .. } = what {
                    self.tell_last_write(id, from);
                }
                return;
            }
        }
        let machine = self.run.events[spot.write].machine;
        let (name, machine) = (name.filter(|_| !self.may_be_damaged(machine)), self.run.name(machine));
        self.notes
            .extend(name.map(|name| format!("When it is missed, {name} is still in {path} on {machine}.")));
    }

    /// An operator may wipe any machine.
    fn may_be_damaged(&self, machine: usize) -> bool {
        let mut faults = self.run.facts.faults.iter();
        faults.any(|it| {
            it.is(Kind::Operation) || it.has(Property::AltersFiles) && it.machines.contains(&machine)
        })
    }

    /// What a file was given before it took the place of another.
    fn tell_last_write(&mut self, before: Id, path: &str) {
        let run = self.run;
        let is_its =
            |id: &Id| matches!(run.what(*id), Some(What::Writes { path: written, .. }) if written == path);
        let write =
            (0..before).rev().filter(|id| run.events[*id].machine == run.events[before].machine).find(is_its);
        write.into_iter().for_each(|write| _ = self.add(write, Weight::Odd));
    }

    /// The last changes of a file that an error names, as a whole or by its last part. Gives its path.
    pub(super) fn tell_named_files(&mut self, violation: &Violation) -> Option<&'a str> {
        // An experiment knows better than an error.
        if let Some(Blame::File { .. }) = self.blame {
            return None;
        }
        let run = self.run;
        let said = self
            .beats
            .iter()
            .filter(|(_, beat)| beat.weight >= Weight::Odd)
            .filter_map(|(id, _)| run.printed(*id));
        let is_part = |letter: char| letter.is_alphanumeric() || "/._-$".contains(letter);
        // The last lines of a program that runs on are no error.
        let quoted = if violation.checker == "recovery" { 1 } else { usize::MAX };
        let words = said
            .chain(violation.evidence.lines().take(quoted))
            .flat_map(|text| text.split(|letter| !is_part(letter)));
        // An ordinary word, such as `store`, is not taken for a name.
        let names = BTreeSet::from_iter(
            words.filter(|word| word.len() > 3 && word.contains(|it: char| !it.is_alphabetic())),
        );
        let is_named = |path: &str| {
            names.contains(path) || path.rsplit('/').next().is_some_and(|name| names.contains(name))
        };
        let before = run.between(0, self.seen_ns);
        let changed = |id: Id| Some((run.events[id].machine, run.what(id).and_then(file_of)?.1));
        let (machine, path) = before.clone().rev().filter_map(changed).find(|(_, path)| is_named(path))?;
        self.tell_last_changes(before.end, machine, path, Weight::Odd);
        // What was put behind a write that had failed is still there.
        let is_its_failure =
            |id: &Id| matches!(run.what(*id), Some(What::CallFails { about, .. }) if about == path);
        let is_its_write = |id: &Id| changed(*id) == Some((machine, path)) && run.payload(*id).is_some();
        if let Some(failure) = before.clone().rev().find(is_its_failure) {
            for write in (0..failure)
                .rev()
                .find(is_its_write)
                .into_iter()
                .chain((failure..before.end).find(is_its_write))
            {
                self.add(write, Weight::Odd);
            }
        }
        Some(path)
    }

    pub(super) fn write_in_words(&self, write: Id) -> Option<String> {
        let Some(What::Writes { file, path, offset, bytes }) = self.run.what(write) else { return None };
        let synced = self.whether_synced(&Spot { write, file: *file, path, offset: *offset });
        Some(format!("writes {} to {path} at {offset}{synced}", count(bytes.length, "byte")))
    }

    /// The last change of each sort that a file had before an event.
    pub(super) fn tell_last_changes(&mut self, before: Id, machine: usize, path: &str, weight: Weight) {
        let run = self.run;
        let earlier = || {
            (0..before)
                .rev()
                .filter(|id| run.events[*id].machine == machine)
                .filter_map(|id| Some((id, run.what(id)?)))
        };
        let Some((file, _)) =
            earlier().filter_map(|(_, what)| file_of(what)).find(|(_, other)| *other == path)
        else {
            return;
        };
        let changes = earlier().filter(|(_, what)| file_of(what).is_some_and(|(other, _)| other == file));
        let (changes, mut sorts) = (Vec::from_iter(changes.take(12)), Vec::new());
        for (number, &(id, what)) in changes.iter().enumerate() {
            let sort = std::mem::discriminant(what);
            let is_of_another_name = matches!(what, What::Removes { path: removed, .. } if removed != path);
            if is_of_another_name || sorts.contains(&sort) || sorts.len() == 4 {
                continue;
            }
            sorts.push(sort);
            let text = match what {
                What::Creates { path, .. } if number + 1 < changes.len() => {
                    Some(format!("links that file as {path}"))
                }
                _ => self.write_in_words(id),
            };
            let beat = self.add(id, weight);
            beat.text = beat.text.take().or(text);
        }
    }
}
