//! How a job has gone after a fault, and whether what the reads then show is the application's own word on that.

use super::{Asked, Damage, Judge, Seen, is_shown};
use crate::scene::{Depth, Fault, Order, Scene, Variation};
use crate::state::Change;
use seedstorm_protocols::pattern::{MASK, has_digit, replace_words};
use seedstorm_protocols::trace::Act;
use std::collections::BTreeSet;

/// The two values of a column. A row may lack it.
pub(super) fn values<'c>(change: &'c Change, column: &str) -> [Option<&'c str>; 2] {
    [&change.got, &change.wanted].map(|row| row.as_ref()?.get(column).map(String::as_str))
}

/// An id, a serial number or an amount says nothing about how a job has gone.
pub(super) fn without_digits(value: Option<&str>) -> Option<String> {
    value.map(|it| replace_words(it, has_digit))
}

pub(super) fn is_a_word(value: &str) -> bool {
    value == "true" || value.starts_with('"') && value != MASK && value.contains(char::is_alphabetic)
}

/// How the end of a scene compares with other moments in the life of its job.
pub(super) struct Course {
    /// What a reference run changes.
    usual: Vec<Change>,
    /// The differences from the moment of the fault, and from the step alone.
    pub(super) since_the_fault: Vec<Change>,
    from_the_step: Vec<Change>,
    /// The values in the step's reply.
    replied: BTreeSet<String>,
    /// The job has not gone on after the fault. One write at most has followed, which may say so.
    is_abandoned: bool,
    /// After the fault, the application may have stored something that the step does not, to take it back or give it up.
    may_have_reacted: bool,
}

impl Course {
    pub(super) fn added(&self, change: &Change) -> impl Iterator<Item = &Change> {
        self.usual.iter().filter(move |it| it.location == change.location && it.wanted.is_none())
    }

    /// Whether a column has a word that the application has come up with after the fault.
    pub(super) fn has_a_new_word(&self, change: &Change, column: &String) -> bool {
        let is_new_to = |others: &Vec<Change>| {
            let mut own =
                others.iter().filter(|it| (&it.location, &it.got) == (&change.location, &change.got));
            own.any(|it| it.wanted.is_none() || it.columns().contains(column))
        };
        let [got, wanted] = values(change, column);
        // Nothing holds a job that works on files, so the reads of the moment before it may already show its result.
        let is_as_before = |usual: &Change| {
            (&usual.location, &usual.got) == (&change.location, &change.wanted)
                && values(usual, column)[1] == got
        };
        without_digits(got) != without_digits(wanted)
            && (self.may_have_reacted || !self.usual.iter().any(is_as_before))
            && got.is_some_and(|it| is_a_word(it) && !self.replied.contains(it.trim_matches('"')))
            && [&self.since_the_fault, &self.from_the_step].into_iter().all(is_new_to)
    }

    /// The same for an enum that is stored as a number. The job must have been on its way in that column, and must have
    /// finished no other since, or else the number may be an amount that was added twice.
    fn has_a_new_code(&self, change: &Change, column: &str) -> bool {
        let [got, wanted] = values(change, column);
        let was_unfinished = |since: &Change| {
            (&since.location, &since.got) == (&change.location, &change.got)
                && ![got, wanted].contains(&values(since, column)[1])
                && since.columns().is_subset(&change.columns())
        };
        self.is_abandoned
            && got.is_some_and(|code| code.parse::<i64>().is_ok())
            && self.since_the_fault.iter().any(was_unfinished)
    }

    pub(super) fn has_a_new_state(&self, change: &Change, is_in_its_record: bool) -> bool {
        change.columns().into_iter().any(|column| {
            self.has_a_new_word(change, column) || is_in_its_record && self.has_a_new_code(change, column)
        })
    }

    /// Whether a row is one more, and unlike those that the job adds: a message about the failure, say.
    pub(super) fn is_a_new_row(&self, change: &Change) -> bool {
        let is_unusual = |column: &String| {
            self.added(change)
                .all(|it| without_digits(values(it, column)[0]) != without_digits(values(change, column)[0]))
        };
        let mut columns = change.got.iter().filter(|_| change.wanted.is_none()).flat_map(|it| it.keys());
        columns.any(|it| is_unusual(it) && self.has_a_new_word(change, it))
    }
}

impl<'a> Judge<'a> {
    /// The course without the words that a read draws by itself, as a tip of the day. It takes those out of the `damage`.
    pub(super) fn steady_course_of(
        &mut self,
        scene: &Scene,
        damage: &mut Damage,
        orders: &[Order],
    ) -> Asked<Course> {
        let (course, mut telling) = (self.course_of(scene, damage)?, damage.clone());
        telling.changes.retain(|change| course.has_a_new_state(change, false));
        if telling.changes.is_empty() {
            return Ok(course);
        }
        *damage = self.without_noise_of_reads(self.see(scene)?, orders, &telling)?;
        self.course_of(scene, damage)
    }

    /// What the reads show while the job stands at the fault of a scene, or else before it begins. No state from then is news
    /// of a failure.
    fn at_the_fault(&self, scene: &Scene) -> Asked<Option<Seen<'a>>> {
        if !scene.is_a_power_loss() && !self.rehearsal().has_hit_the_request(&*self.see(scene)?) {
            if scene.point.is_none() {
                return Ok(None);
            }
            let held = self.see(&Scene { kind: Fault::Stall.into(), ..scene.varied(Variation::Frozen) })?;
            // The job may hold a lock that the reads wait for.
            if held.unserved.len() <= self.see(scene)?.unserved.len() {
                return Ok(Some(held));
            }
        }
        self.see(&Scene::reference(&scene.requests, Depth::Shown).varied(Variation::Frozen)).map(Some)
    }

    fn course_of(&self, scene: &Scene, damage: &Damage) -> Asked<Course> {
        let (seen, alone) = (self.see(scene)?, self.reference(&scene.requests[..1], Depth::Shown)?);
        let between = |one, other| -> Asked<(Vec<_>, Vec<_>)> {
            Ok(self.difference(one, other, Depth::Shown)?.into_iter().partition(is_shown))
        };
        let (usual, usually_stored) =
            between(self.reference(&damage.order, Depth::Shown)?, self.reference(&[], Depth::Shown)?)?;
        let (since_the_fault, stored_since) = match self.at_the_fault(scene)? {
            Some(frozen) => between(seen, frozen)?,
            None => Default::default(),
        };
        let is_a_reaction = |since: &Change| {
            let mut own = usually_stored.iter().filter(|usual| usual.location == since.location).peekable();
            own.peek().is_some() && own.all(|usual| usual.got != since.got)
        };
        Ok(Course {
            usual,
            since_the_fault,
            from_the_step: between(seen, alone)?.0,
            may_have_reacted: !self.setting.are_stores_readable || stored_since.iter().any(is_a_reaction),
            is_abandoned: match scene.fault() {
                Some(Fault::Kill | Fault::Outage) => {
                    self.writes_after_the_fault([seen, alone]).is_some_and(|count| count <= 1)
                }
                // Nothing is heard after it, and a kill shows a job that is done twice as well.
                _ => scene.is_a_power_loss(),
            },
            replied: seen
                .answers
                .iter()
                .flat_map(|it| &it.cells)
                .map(|it| it.1.trim_matches('"').to_owned())
                .collect(),
        })
    }

    /// How many of the writes of the `usual` run come again after the fault of a scene. SQLite's statements are not heard,
    /// so each of its transactions counts.
    fn writes_after_the_fault(&self, [seen, usual]: [Seen<'_>; 2]) -> Option<usize> {
        let rehearsal = self.rehearsal();
        let (mut count, mut is_in_a_transaction) = (0, false);
        for event in &seen.events[seen.caught? + 1..] {
            if event.act == Act::Lock {
                is_in_a_transaction = false;
            } else if event.act == Act::Write && rehearsal.is_in_a_journal(event) {
                count += usize::from(!std::mem::replace(&mut is_in_a_transaction, true));
            } else if !event.is_lost && !rehearsal.tables_written(event).is_empty() {
                count += usize::from(usual.events.iter().any(|own| own.shape() == event.shape()));
            }
        }
        Some(count)
    }
}
