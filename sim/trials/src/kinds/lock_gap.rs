//! A request may read under a lock of the application's own, release it, and take it again to write. A hold at the write
//! then keeps the rival out, and the gap has no statement to aim at. So the request is held at its read, until the rival
//! waits for the lock. Locks are then made fair, which lets the rival in at the gap.

use crate::judge::{Alarm, Asked, Judge};
use crate::observation::Observation;
use crate::rehearsal::Rehearsal;
use crate::scene::{Handover, InjectionPoint, Meeting, Scene, SceneKind};
use seedstorm_protocols::trace::{Act, Event, FILE_READ};
use std::time::Duration;

/// Counted backwards from the write.
const MOST_READS: usize = 12;

/// For a race whose hold has done no damage. It goes back from there, read by read, for as long as the rival is kept out.
pub(super) fn search(judge: &mut Judge<'_>, race: &Scene, seen: &Observation) -> Asked<Option<Alarm>> {
    let (Some(point), Some(handover)) = (&race.point, handover_for(judge, race, seen)?) else {
        return Ok(None);
    };
    let reads = reads_before(judge, race, point, seen)?;
    for read in reads.iter().rev().take(MOST_READS) {
        let kind = SceneKind::Race(Meeting::FairLocks(handover));
        let scene = Scene { kind, point: Some(read.clone()), ..race.clone() };
        let alarm = judge.judge(&scene)?;
        if alarm.is_some() || judge.memory.divergence.is_some() {
            return Ok(alarm);
        }
        let seen = judge.see(&scene)?;
        if seen.answers[1].is_success && !has_the_rival_waited(&seen) {
            // It has come between the write and all earlier reads.
            return Ok(None);
        }
    }
    let name = judge.rehearsal().name(race.requests[0].step);
    let why = match reads.len() {
        0 => "none of its reads was observed".to_owned(),
        1..=MOST_READS => return Ok(None),
        _ => format!("it was held at only {MOST_READS} of its reads"),
    };
    judge
        .memory
        .omissions
        .insert(format!("`{name}` is unchecked where it may release its lock, since {why}"));
    Ok(None)
}

pub(super) fn has_the_rival_waited(race: &Observation) -> bool {
    race.answers[1].at_ns > race.released_ns
}

/// `None` unless a lock of the application has kept the rival out: it has given up during the hold, or has waited, and
/// neither to be accepted nor for a store.
fn handover_for(judge: &Judge<'_>, race: &Scene, seen: &Observation) -> Asked<Option<Handover>> {
    let Some(held) = seen.caught else { return Ok(None) };
    let tries_to_lock_sqlite = |event: &Event| event.act == Act::Lock && event.at_ns < seen.released_ns;
    let rival = &seen.answers[1];
    if seen.has_a_backlog
        || seen.has_a_blocked_statement
        || seen.events[held + 1..].iter().any(tries_to_lock_sqlite)
    {
        Ok(None)
    } else if has_the_rival_waited(seen) {
        Ok(Some(Handover::WhenQuiet))
    } else if rival.is_success {
        Ok(None)
    } else {
        let in_turn = judge.reference(&race.requests, race.depth)?;
        let patience = Duration::from_nanos(rival.took_ns());
        Ok(in_turn.answers[1].is_success.then_some(Handover::After(patience / 2)))
    }
}

/// The reads of data that the first request makes before it comes to `write`, in their order.
pub(super) fn reads_before(
    judge: &Judge<'_>,
    race: &Scene,
    write: &InjectionPoint,
    seen: &Observation,
) -> Asked<Vec<InjectionPoint>> {
    let (rehearsal, events) = (judge.rehearsal(), &with_reads_of_files(judge, race, seen)?.events);
    let end = (0..events.len()).find(|place| write.is_last_of(&events[..=*place])).unwrap_or(0);
    let reads = (0..end).filter(|place| rehearsal.reads_data(&events[*place], events));
    Ok(reads.map(|place| InjectionPoint::at(events, place)).collect())
}

/// A run of the `race` whose events have the reads of files. One that was `seen` will do if no file has any data.
pub(super) fn with_reads_of_files<'o>(
    judge: &Judge<'o>,
    race: &Scene,
    seen: &'o Observation,
) -> Asked<&'o Observation> {
    let rehearsal = judge.rehearsal();
    if rehearsal.stores.sqlite.is_empty()
        && !seen.events.iter().any(|event| rehearsal.is_in_a_data_file(event))
    {
        return Ok(seen);
    }
    // Reads of files are heard only while a trap waits for one. No read has this shape, so nothing is held.
    let no_read = InjectionPoint { shape: FILE_READ.to_owned(), nth: 1, then: None };
    Ok(judge.see(&Scene { point: Some(no_read), ..race.clone() })?.get())
}

impl Rehearsal {
    /// A file counts only if one of the `events` changes it.
    pub(super) fn reads_data(&self, event: &Event, events: &[Event]) -> bool {
        if event.is_a_file_read() {
            let changes_it = |other: &Event| other.peer == event.peer && self.is_in_a_data_file(other);
            self.sqlite_of(event).is_some() || events.iter().any(changes_it)
        } else {
            event.act == Act::Send && self.is_foreground(event) && !event.statement.reads.is_empty()
        }
    }
}
