//! An acknowledged step must end as if it were done once, whatever happens to its jobs. No user retries it, and "not done"
//! is not allowed. But an application may say that a job has failed, or that it has taken several attempts.

use super::course::{Course, is_a_word, values, without_digits};
use super::references::MaskSource;
use super::{Alarm, Asked, Damage, Flaw, Judge, Schedulers, Seen, Stop, is_shown, is_stored, overlaps};
use crate::lab::Asset;
use crate::rehearsal::{Touch, bare};
use crate::scene::{Depth, Fault, Order, Request, Scene};
use crate::spec::Role;
use crate::state::{Change, Source, is_empty_value};
use seedstorm_protocols::trace::{Act, Event};
use std::collections::BTreeSet;

pub(crate) const NEVER_FINISHED: &str = "is acknowledged, and never finished";
/// A count of attempts is higher by so many at most.
const MOST_RETRIES: u64 = 3;

impl<'a> Judge<'a> {
    pub(crate) fn judge_as_done_once(&mut self, scene: &Scene) -> Asked<Option<Alarm>> {
        let scene = scene.at(self.memory.depth);
        let seen = self.see(&scene)?;
        self.forget_the_retries();
        let is_acknowledged = scene.requests.iter().zip(&seen.answers).any(|(it, answer)| {
            it.step == self.setting.step
                && answer.is_success
                && (scene.is_a_race() || std::ptr::eq(answer, &seen.answers[0]))
        });
        if scene.point.is_some() && seen.caught.is_none() {
            return Ok(None);
        } else if !is_acknowledged {
            // A request may wait for its worker, through a broker.
            let is_an_interruption =
                matches!(scene.fault(), Some(Fault::Kill | Fault::Outage | Fault::LostReply));
            return if is_an_interruption { self.judge(&scene) } else { Ok(None) };
        } else if scene.depth == Depth::Bare {
            let orders = self.orders_of_jobs(&scene, seen)?;
            return self.compare_the_stores_after_a_job(&scene, &orders).map(|()| None);
        } else if let Some(flaw) = self.stuck(&scene, &seen)? {
            return Ok(Some(Alarm::new(&scene, flaw)));
        }
        let orders = self.orders_of_jobs(&scene, seen)?;
        let mut damage = self.damage(seen, (&orders, Depth::Shown), &is_shown)?;
        if !damage.changes.is_empty()
            && let Some(mut judge) = self.with_schedulers_that_matter(&scene, &orders)?
        {
            let alarm = judge.judge_as_done_once(&scene)?;
            self.memory.omissions.append(&mut judge.memory.omissions);
            return Ok(alarm.map(|alarm| Alarm { scene: judge.in_focus(&alarm.scene), ..alarm }));
        }
        if damage.changes.iter().any(Change::is_in_values) {
            self.learn_the_calendar(seen, &damage.order)?;
            damage = self.nearest(seen, (&orders, Depth::Shown), &is_shown)?;
        }
        let mut words = "leaves what no order of the step and its jobs does";
        if !damage.changes.is_empty()
            && matches!(scene.fault(), Some(Fault::Hold | Fault::Repeat | Fault::Overlap))
        {
            words = "takes effect twice";
        } else if !damage.changes.is_empty() {
            let course = self.steady_course_of(&scene, &mut damage, &orders)?;
            let has_a_trace = self.leave_out_the_traces(&course, &damage);
            damage =
                self.nearest(seen, (&orders, Depth::Shown), &|it| is_shown(it) && !course.is_a_new_row(it))?;
            let has_gone_on =
                |it: &Change| course.since_the_fault.iter().any(|own| overlaps(own, it) && own.got == it.got);
            let is_unfinished = scene.point.is_some() && !damage.changes.iter().any(has_gone_on);
            let is_overdone = damage.changes.iter().any(|it| it.wanted.is_none());
            let is_told = self.tells_of_a_failure(&course, &damage.changes) || has_a_trace && is_unfinished;
            if is_told && !is_overdone && !damage.changes.is_empty() {
                return Ok(Some(Alarm { scene, flaw: Flaw::FailedJob, damage }));
            } else if scene.requests.len() == 1 {
                words =
                    if is_unfinished { NEVER_FINISHED } else { "is acknowledged, and not done exactly once" };
            }
        }
        if damage.changes.is_empty() {
            return self.hidden_work(scene, &orders);
        } else if self.is_in_the_gap_of_its_queue(&scene, &damage)? {
            return Ok(Some(Alarm { scene, flaw: Flaw::GapInTheQueue, damage }));
        } else if self.has_lost_only_a_call(&scene, &seen)
            && damage.changes.iter().all(|it| it.source() != Source::Promise && it.wanted.is_some())
        {
            return Ok(Some(Alarm { scene, flaw: Flaw::BestEffort, damage }));
        }
        self.confirm(Alarm { scene, flaw: Flaw::NotOnce(words), damage }, &orders)
    }

    /// A judge who lets the paused schedulers run, if that changes what the reads show after a scene. One of them may
    /// repair the damage, or tell the user of it.
    fn with_schedulers_that_matter(&self, scene: &Scene, orders: &[Order]) -> Asked<Option<Judge<'a>>> {
        let are_paused =
            !self.setting.paused_schedulers.is_empty() && self.memory.schedulers == Schedulers::Paused;
        if !are_paused || self.memory.role == Role::Scout {
            return Ok(None);
        }
        let mut judge = self.colleague();
        judge.memory.schedulers = Schedulers::Everywhere;
        let matter_in = |scene: &Scene| -> Asked<bool> {
            Ok(self.difference(judge.see(scene)?, self.see(scene)?, Depth::Shown)?.iter().any(is_shown))
        };
        if !matter_in(scene)? {
            return Ok(None);
        }
        for order in orders {
            if matter_in(&Scene::reference(order, Depth::Shown))? {
                return Ok(Some(judge));
            }
        }
        judge.memory.schedulers = Schedulers::AfterFaults;
        Ok(Some(judge))
    }

    /// For an alarm of a power loss, which may have caught a job at any moment.
    pub(crate) fn unless_due_to_a_job(&mut self, alarm: Alarm) -> Asked<Option<Alarm>> {
        if !self.rehearsal().has_jobs(self.setting.step) {
            return Ok(Some(alarm));
        }
        Ok(match alarm.flaw {
            Flaw::OnlyStored => {
                self.hidden_work(alarm.scene.clone(), std::slice::from_ref(&alarm.scene.requests))?
            }
            Flaw::Lasting | Flaw::Lost if self.is_in_the_gap_of_its_queue(&alarm.scene, &alarm.damage)? => {
                Some(Alarm { flaw: Flaw::GapInTheQueue, ..alarm })
            }
            Flaw::Lasting => {
                let (mut damage, order) = (alarm.damage.clone(), std::slice::from_ref(&alarm.damage.order));
                let course = self.steady_course_of(&alarm.scene, &mut damage, order)?;
                self.leave_out_the_traces(&course, &damage);
                let left = self.nearest(self.see(&alarm.scene)?, (order, Depth::Shown), &is_shown)?.changes;
                let flaw =
                    if self.tells_of_a_failure(&course, &left) { Flaw::FailedJob } else { Flaw::Lasting };
                (!left.is_empty()).then_some(Alarm { flaw, ..alarm })
            }
            _ => Some(alarm),
        })
    }

    /// Whether a damaged column has a third word in the end, as when a janitor has marked the job of a dead worker.
    pub(super) fn is_given_up_later(&mut self, alarm: &Alarm, orders: &[Order]) -> Asked<bool> {
        if !self.gets_a_third_word(alarm)? {
            return Ok(false);
        }
        let damage = self.without_noise_of_reads(self.see(&alarm.scene)?, orders, &alarm.damage)?;
        self.gets_a_third_word(&Alarm { damage, ..alarm.clone() })
    }

    fn gets_a_third_word(&self, alarm: &Alarm) -> Asked<bool> {
        let Some(later) = self.after_all_leases(alarm)? else { return Ok(false) };
        let since = self.difference(later, self.see(&alarm.scene)?, Depth::Aged)?;
        let damage = Vec::from_iter(alarm.damage.changes.iter().filter(|it| is_shown(it)));
        let has_a_third = |now: &Change, own: &Change| {
            now.columns().intersection(&own.columns()).any(|column| {
                let word = values(now, column)[0].filter(|it| is_a_word(it));
                word.is_some()
                    && values(own, column).into_iter().all(|it| without_digits(it) != without_digits(word))
            })
        };
        Ok(damage.iter().all(|it| it.wanted.is_some())
            && since
                .iter()
                .any(|now| damage.iter().any(|own| now.location == own.location && has_a_third(now, own))))
    }

    /// Whether a worker was hit between taking a job and noting that at the queue's server, as Celery does on Redis. Such a
    /// note is the first that the worker writes, and it is gone when the job is done.
    fn is_in_the_gap_of_its_queue(&self, scene: &Scene, damage: &Damage) -> Asked<bool> {
        let (seen, usual) = (self.see(scene)?, self.reference(&scene.requests[..1], Depth::Shown)?);
        let before = &seen.events[..seen.caught.unwrap_or(seen.events.len())];
        let Some(taken) = before.iter().rposition(|it| it.act == Act::Receive) else { return Ok(false) };
        let delivery = &before[taken];
        if self.rehearsal().has_hit_the_request(&seen) {
            return Ok(false);
        }
        let writes = |it: &&Event| {
            it.actor == delivery.actor
                && self.rehearsal().is_foreground(it)
                && !it.statement.writes.is_empty()
        };
        let mut own = usual.events.iter().skip_while(|it| it.shape() != delivery.shape()).filter(writes);
        let Some(note) = own.next().filter(|it| it.peer == delivery.peer) else { return Ok(false) };
        let lasting = self.difference(usual, self.reference(&[], Depth::Shown)?, Depth::Shown)?;
        let is_taken_back = |key: &String| {
            own.clone().any(|it| it.statement.writes.contains(key))
                && lasting.iter().all(|it| it.table() != Some(bare(key)))
        };
        // A power loss may take the last write on its way.
        Ok(before[taken..].iter().filter(writes).count() <= usize::from(scene.is_a_power_loss())
            && damage.changes.iter().all(|it| it.wanted.is_some())
            && note.statement.writes.iter().all(is_taken_back))
    }

    /// A job may come before a later request or after it, and that request may be refused.
    fn orders_of_jobs(&self, scene: &Scene, seen: Seen<'_>) -> Asked<Vec<Order>> {
        let own = Vec::from_iter(scene.requests.iter().filter(|it| !it.is_a_repetition).cloned());
        let ([first, later], Some(Fault::Stall)) = (&own[..], scene.fault()) else { return Ok(vec![own]) };
        let at_once = Request { leaps: 0, ..later.clone() };
        let mut all = vec![own.clone(), vec![first.clone(), Request { overtakes: true, ..at_once.clone() }]];
        if !self.reference(&all[1], scene.depth)?.answers[0].is_success {
            return Err(Stop::Unchecked("it is not answered while its job waits".into()));
        }
        let turned = vec![at_once, first.clone()];
        // Only two jobs can end in the other order than their requests.
        if first.step != later.step
            && self.rehearsal().has_jobs(later.step)
            && self.reference(&turned, scene.depth)?.answers.iter().all(|it| it.is_success)
        {
            all.push(turned);
        }
        if !seen.answers[1].is_like(&self.reference(&own, scene.depth)?.answers[1]) {
            all.push(vec![first.clone()]);
        }
        Ok(all)
    }

    fn tells_of_a_failure(&self, course: &Course, changes: &[Change]) -> bool {
        changes.iter().any(|change| course.has_a_new_state(change, self.is_in_its_record(course, change)))
    }

    /// Whether a change is in a row that the step has added, or in a read of the id that it has given.
    fn is_in_its_record(&self, course: &Course, change: &Change) -> bool {
        let (rehearsal, given) = (self.rehearsal(), &self.rehearsal().profiles[self.setting.step].gives);
        let needs_its_id =
            |read: usize| rehearsal.profiles[read].needs.iter().any(|name| given.contains(name));
        course.added(change).any(|added| added.got == change.wanted)
            || rehearsal.read_of(change).is_some_and(needs_its_id)
    }

    /// Masks a word in a column that is usually empty, as the last error is, and a count of attempts in the record of the
    /// job. True if the application has said anything about the fault.
    fn leave_out_the_traces(&mut self, course: &Course, damage: &Damage) -> bool {
        let (rehearsal, mut has_a_trace) = (self.rehearsal(), false);
        let profile = &rehearsal.profiles[self.setting.step];
        let is_the_queue = |(asset, touch): &(Asset, Touch)| {
            // What a worker polls in SQLite is not heard, but it edits the rows that it finds.
            let is_in_sqlite = rehearsal.stores.sqlite.iter().any(|(machine, _)| *machine == asset.machine());
            let edits_it =
                |(edited, how): &(Asset, Touch)| edited == asset && matches!(how, Touch::Updated(_));
            *touch == Touch::Added
                && (matches!(asset, Asset::Keys(..))
                    || is_in_sqlite && profile.late_changes.iter().any(edits_it)
                    || rehearsal.schedules.named.contains(bare(asset.name())))
        };
        let has_a_record = profile.changes.iter().any(is_the_queue);
        for change in &damage.changes {
            let is_its_own = self.is_in_its_record(course, change);
            for column in change.columns() {
                let own = values(change, column);
                let is_a_remark = own[1].is_none_or(is_empty_value) && course.has_a_new_word(change, column);
                let numbers = own.map(|it| it.and_then(|it| it.parse::<u64>().ok()));
                let counts = matches!(numbers, [Some(got), Some(usual @ ..=1)] if (usual + 1..=usual + MOST_RETRIES).contains(&got));
                if is_a_remark || counts && has_a_record && is_its_own {
                    self.learn(Depth::Shown, MaskSource::Retried(change.location.clone(), column.clone()));
                    self.memory.omissions.insert(format!(
                        "`{}` is unchecked in {} {column}, which seems to tell of the attempts of its job",
                        profile.name, change.location
                    ));
                }
                has_a_trace |= is_a_remark;
            }
            if course.is_a_new_row(change) {
                has_a_trace = true;
                self.memory.omissions.insert(format!(
                    "`{}` is unchecked in a new row of {}, which seems to tell of a fault in its job",
                    profile.name, change.location
                ));
            }
        }
        has_a_trace
    }

    /// A warning if the step has made more or fewer rows or calls than usual. The rest of the stores is the queue's business.
    fn hidden_work(&mut self, scene: Scene, orders: &[Order]) -> Asked<Option<Alarm>> {
        let (rehearsal, seen) = (self.rehearsal(), self.see(&scene)?);
        let usual = self.difference(
            self.reference(&orders[0], Depth::Shown)?,
            self.reference(&[], Depth::Shown)?,
            Depth::Shown,
        )?;
        let changed =
            rehearsal.profiles.iter().flat_map(|it| rehearsal.data_changes(it)).map(|(asset, _)| asset);
        let keys = BTreeSet::from_iter(
            changed
                .filter(|it| matches!(it, Asset::Keys(..)))
                .map(|it| self.setting.machines[it.machine()].as_str()),
        );
        let is_work = |it: &Change| {
            let is_in_keys = it.location.store().is_some_and(|machine| keys.contains(machine));
            is_stored(it)
                && !is_in_keys
                && it.is_a_row()
                && usual.iter().any(|own| own.location == it.location && own.wanted.is_none())
        };
        if self.nearest(seen, (orders, Depth::Shown), &is_work)?.changes.is_empty() {
            return Ok(None);
        }
        let damage = self.damage(seen, (orders, Depth::Shown), &is_work)?;
        let mut alarm = Alarm { scene, flaw: Flaw::OnlyStored, damage };
        alarm.damage.changes = self.without_leftovers(&alarm)?;
        Ok(Some(alarm).filter(|it| !it.damage.changes.is_empty()))
    }
}
