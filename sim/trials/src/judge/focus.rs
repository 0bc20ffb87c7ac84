//! Pages are dear to render, and the experiments on one damage play many scenes. So those send only the few reads that
//! have shown it. Further reads could only show more, so a failure stands. Any other answer is sought again with all.

use super::{Alarm, Asked, Judge, Observations, Schedulers, Seen, Stop, is_shown};
use crate::observation::Observation;
use crate::rehearsal::Rehearsal;
use crate::scene::{Depth, Order, Scene, Variation};
use crate::state::Change;
use std::collections::{BTreeMap, BTreeSet};

/// In system calls. To leave out cheaper reads does not pay for the reference runs that are played once more.
const LEAST_SAVING: u64 = 5000;

impl Observations {
    /// What a scene with few reads would show, if it was played with more. Reads that write come last, and one may see
    /// what another has done, so a scene with any of those has to be played.
    pub(crate) fn narrowed_to(&self, scene: &Scene, rehearsal: &Rehearsal) -> Option<Observation> {
        let reads = &scene.only_reads;
        let has_a_writer = reads.iter().any(|read| rehearsal.profiles[*read].may_write());
        if reads.is_empty() || !scene.rereads.is_empty() || has_a_writer {
            return None;
        }
        let is_wider = |other: &Scene| {
            (other.only_reads.is_empty() || reads.iter().all(|read| other.only_reads.contains(read)))
                && *other == Scene { only_reads: other.only_reads.clone(), ..scene.clone() }
        };
        let mut seen = self.all.iter().find(|(other, _)| is_wider(other))?.1.clone();
        let names = Vec::from_iter(reads.iter().map(|read| rehearsal.name(*read)));
        for other in seen.state.keep_only_the_reads(&names) {
            seen.turned_away.remove(&other);
        }
        seen.unserved.retain(|(read, _)| reads.contains(read));
        Some(seen)
    }
}

impl<'a> Judge<'a> {
    /// The scene as this judge has it played.
    pub(super) fn in_focus(&self, scene: &Scene) -> Scene {
        let has_reads = scene.depth > Depth::Stored && scene.strain().is_none();
        let only_reads = if has_reads { self.memory.only_reads.clone() } else { Vec::new() };
        let runs_schedulers = match self.memory.schedulers {
            // It ends before they would run.
            _ if scene.variation == Variation::Frozen => false,
            Schedulers::Paused => scene.runs_schedulers,
            Schedulers::AfterFaults => !scene.is_a_reference(),
            Schedulers::Everywhere => true,
        };
        let reads_late = has_reads && (scene.reads_late || self.memory.reads_late);
        Scene { only_reads, reads_late, runs_schedulers, ..scene.clone() }
    }

    /// The system calls that a scene which was `seen` would save if it sent only the `kept` reads.
    fn saving(&self, seen: Seen<'_>, kept: &BTreeSet<usize>) -> u64 {
        let rehearsal = self.rehearsal();
        let others = rehearsal.reads().filter(|read| !kept.contains(read));
        let sent = others.filter(|read| seen.state.has_read(rehearsal.name(*read)));
        sent.map(|read| rehearsal.profiles[read].cost).sum()
    }

    /// The answer to a `question` about the scene that was `seen`, if a few reads are enough to make it a failure.
    pub(super) fn failure_in_few_reads(
        &mut self,
        seen: Seen<'_>,
        orders: &[Order],
        question: impl Fn(&mut Self) -> Asked<Option<Alarm>>,
    ) -> Asked<Option<Alarm>> {
        let Some(mut judge) = self.focused_on(seen, orders)? else { return Ok(None) };
        match question(&mut judge) {
            Ok(Some(alarm)) if alarm.flaw.fails() => {
                self.memory.omissions.append(&mut judge.memory.omissions);
                Ok(Some(Alarm { scene: judge.in_focus(&alarm.scene), ..alarm }))
            }
            Ok(_) | Err(Stop::Unchecked(_)) => Ok(None),
            Err(needs) => Err(needs),
        }
    }

    /// A judge who sends one read for each of the `orders`, by which the scene that was `seen` differs from it.
    pub(super) fn focused_on(&self, seen: Seen<'_>, orders: &[Order]) -> Asked<Option<Judge<'a>>> {
        let rehearsal = self.rehearsal();
        // Only the probe may tell that the user has to log in again.
        let mut reads = BTreeSet::from_iter(rehearsal.credentials.as_ref().map(|known| known.probe));
        if self.saving(seen, &reads) < LEAST_SAVING {
            return Ok(None);
        }
        let damage = self.nearest(seen, (orders, Depth::Shown), &is_shown)?;
        if damage.changes.is_empty() {
            return Ok(None);
        }
        for (_, changes) in &damage.from_each {
            reads.extend(self.most_telling_read(changes, &reads));
        }
        // A step of which something is left must not look wholly lost.
        let from_nothing = self.difference(seen, self.reference(&[], Depth::Shown)?, Depth::Shown)?;
        reads.extend(self.most_telling_read(&from_nothing, &reads));
        if reads.is_empty() || self.saving(seen, &reads) < LEAST_SAVING {
            return Ok(None);
        }
        let mut judge = self.colleague();
        judge.memory.only_reads = reads.into_iter().collect();
        Ok(Some(judge))
    }

    /// Noise seldom adds or takes a whole row. Among equals, a read that is `chosen` already costs nothing, and
    /// one that does not write spares the scenes that have been played.
    fn most_telling_read(&self, changes: &[Change], chosen: &BTreeSet<usize>) -> Option<usize> {
        let (rehearsal, mut has_a_row) = (self.rehearsal(), BTreeMap::<usize, bool>::new());
        for change in changes {
            if let Some(read) = rehearsal.read_of(change) {
                *has_a_row.entry(read).or_default() |= change.is_a_row();
            }
        }
        let rank = |read: &usize| {
            let profile = &rehearsal.profiles[*read];
            (!has_a_row[read], !chosen.contains(read), profile.may_write(), profile.cost)
        };
        has_a_row.keys().copied().min_by_key(rank)
    }
}
