//! Damage to the files in which an application keeps its data by itself.

use super::Wording;
use crate::judge::Alarm;
use crate::observation::Observation;
use crate::state::Table;
use seedstorm_protocols::trace::{Act, Event};
use std::path::Path;

const ATOMIC_WRITE: &str = "write a temporary file, sync it, rename it into place, and sync its directory.";

/// A file that has lost what it held before the step.
pub(super) struct Truncated<'e> {
    pub(super) path: &'e str,
    /// Its lengths before the step, and at the end.
    pub(super) lengths: [u64; 2],
}

impl Wording<'_> {
    /// The place of the last change of a file that no sync has followed.
    pub(super) fn unsynced_change(&self, events: &[Event]) -> Option<usize> {
        let rehearsal = &self.setting.rehearsal;
        (0..events.len()).rfind(|place| {
            let event = &events[*place];
            let path = event.file().map(Path::new);
            let is_synced = |path| {
                events[*place..].iter().any(|it| it.act == Act::Sync && it.file().map(Path::new) == path)
            };
            rehearsal.is_in_a_data_file(event)
                && !rehearsal.is_in_a_journal(event)
                && match event.act {
                    Act::Write => !is_synced(path),
                    Act::Rename => !is_synced(path.and_then(Path::parent)),
                    _ => false,
                }
        })
    }

    pub(super) fn unsynced(&self, events: &[Event]) -> Option<String> {
        let event = &events[self.unsynced_change(events)?];
        Some(match (event.act, event.file()?) {
            (Act::Write, path) => format!("{path} was written, and not synced."),
            (_, path) => format!("A file was renamed to {path}, and its directory was not synced."),
        })
    }

    /// The write to a file that was created or emptied under its final name, if the fault has cut that short.
    fn write_in_place<'e>(&self, alarm: &Alarm, seen: &'e Observation) -> Option<&'e Event> {
        let place = match alarm.scene.is_a_power_loss() {
            true => self.unsynced_change(&seen.events)?,
            false => seen.caught.filter(|_| !alarm.scene.is_a_race())?,
        };
        let (write, rehearsal) = (&seen.events[place], &self.setting.rehearsal);
        let is_opened = seen.events[..place].iter().any(|it| it.act == Act::Change && it.peer == write.peer);
        let is_renamed = rehearsal.profiles[self.setting.step].own.iter().any(|it| it.act == Act::Rename);
        (write.act == Act::Write && is_opened && !is_renamed && rehearsal.sqlite_of(write).is_none())
            .then_some(write)
    }

    pub(super) fn truncated<'e>(&self, alarm: &Alarm, seen: &'e Observation) -> Option<Truncated<'e>> {
        let write = self.write_in_place(alarm, seen)?;
        let path = write.file()?;
        let file = Table::File { machine: self.setting.machines[write.actor].clone(), path: path.to_owned() };
        let lengths = [self.setting.before.length_of(&file)?, seen.state.length_of(&file)?];
        // A file may shrink on purpose. And where rows differ too, those are what the reads show.
        let is_all = alarm.damage.changes.iter().all(|it| it.table().is_none());
        (lengths[1] < lengths[0] && alarm.damage.short_files.contains(&file) && is_all)
            .then_some(Truncated { path, lengths })
    }

    /// A transaction is no advice for a file.
    pub(super) fn fix_for_a_file(&self, alarm: &Alarm, seen: &Observation) -> Option<&'static str> {
        let unsynced = self.unsynced_change(&seen.events).filter(|_| alarm.scene.is_a_power_loss());
        match unsynced.map(|it| seen.events[it].act) {
            Some(Act::Rename) => Some("sync the directory after the rename, and answer only then."),
            _ => self.write_in_place(alarm, seen).map(|_| ATOMIC_WRITE),
        }
    }
}
