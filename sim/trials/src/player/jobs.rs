//! Waiting for what follows a request. Leases and retries take minutes or hours, so the clocks leap, and they leap alike
//! in every scene of a trial.

use super::user::until;
use super::{A_DAY, A_LITTLE_LATER, Player, Sent};
use crate::lab::Lab;
use crate::observation::Observation;
use crate::scene::{Depth, Fault, Scene, Variation};
use futures::future::join;
use rt::time::{sleep, timeout};
use seedstorm_load::walk::Walk;
use seedstorm_protocols::trace::Event;
use std::collections::VecDeque;
use std::time::Duration;

/// Past most leases and schedules.
pub(crate) const AN_HOUR: Duration = Duration::from_secs(3660);
/// Of all "leaps", this one passes by itself.
pub(crate) const A_MINUTE: Duration = Duration::from_secs(62);
/// A timer fires only once in a leap, and Celery looks for the jobs of a dead worker only each tenth time.
const HOP: Duration = Duration::from_secs(10);
const HOPS: usize = 11;
/// Pulp looks for them each hundredth time. Only a job that seems lost gets so many hops.
const MANY_HOPS: usize = 110;
/// So many hours are at least [`A_DAY`].
const HOURS: usize = 25;
/// In system calls. Such a turn of the schedulers starts a large program.
const DEAR_TURN: u64 = 5000;
/// A stall lasts for so many leaps.
const STALL: usize = 2;
/// If nothing new is heard so long after a leap, nothing was due.
const GLIMPSE: Duration = Duration::from_millis(300);

/// Lets time pass at once, without a supervisor taking its workers for dead.
pub(crate) fn leap(lab: &impl Lab, time: Duration) {
    lab.spare_watchdogs();
    lab.let_pass(time);
}

impl<L: Lab> Player<'_, L> {
    pub(super) fn pause_schedulers(&self, are_paused: bool) {
        for machine in &self.setting.paused_schedulers {
            self.lab.set_paused(*machine, are_paused);
        }
    }

    pub(super) fn leaps(&self) -> VecDeque<Duration> {
        let schedules = &self.rehearsal.schedules;
        let round = |long, hops| [long].into_iter().chain(std::iter::repeat_n(HOP, hops));
        // A tick needs a round to begin. In the last, the results of a job that was done late expire like any others.
        let hourly = (schedules.change_data || schedules.are_daily).then(|| round(AN_HOUR, 1));
        let daily = schedules.are_daily.then(|| round(A_DAY, 1));
        let last = round(if schedules.are_daily { A_DAY } else { AN_HOUR }, 2);
        let (first, minute) =
            (hourly.into_iter().chain(daily).flatten(), schedules.need_real_time.then_some(A_MINUTE));
        minute.into_iter().chain(first).chain(round(AN_HOUR, HOPS)).chain(minute).chain(last).collect()
    }

    /// The replicas that wait for another in this scene.
    fn waiting_replicas(&self, scene: &Scene) -> Vec<usize> {
        match scene.fault() {
            Some(Fault::Stall | Fault::Delay) => Vec::new(),
            _ => self.rehearsal.echoing_replicas(self.step, self.setting.waits_for_jobs),
        }
    }

    pub(super) fn take_turns(&self, scene: &Scene) {
        self.lab.mute(Some(&self.waiting_replicas(scene)));
    }

    /// The replicas that have waited do what is left for them.
    pub(super) async fn end_the_turns(&self, scene: &Scene) {
        self.lab.mute(Some(&[]));
        if !self.waiting_replicas(scene).is_empty() {
            self.settle(Depth::Stored).await;
        }
    }

    /// Gives jobs their time. It ends early if the scene has something to do as soon as its injection point is held.
    async fn rest(&self, is_urgent: bool) {
        rt::select! {
            () = self.settle(Depth::Shown) => {}
            () = until(|| is_urgent && self.lab.caught().is_some()) => {}
        }
    }

    async fn leap(&self, scene: &Scene, (time, is_urgent): (Duration, bool), seen: &mut Observation) {
        let (lab, first) = (self.lab, self.lab.with_trace(|trace| trace.events.len()));
        seen.leaps.push(first);
        self.take_turns(scene);
        if time == A_MINUTE {
            // A hold of some seconds ends by itself, and any other injection point is attended to at once.
            let was_free = lab.caught().is_none() && scene.fault() != Some(Fault::Delay);
            let _ = timeout(time, until(|| was_free && lab.caught().is_some())).await;
        } else {
            seen.held_s += if lab.caught().is_some() && seen.released_ns == 0 { time.as_secs() } else { 0 };
            leap(lab, time);
        }
        sleep(GLIMPSE).await;
        // What has been said after earlier leaps too is the housekeeping of a schedule.
        let earlier = seen.leaps[..seen.leaps.len() - 1].last_chunk::<2>().copied();
        let is_work = |it: &Event| {
            self.rehearsal.is_foreground(it) && (it.file().is_none() || self.rehearsal.is_in_a_journal(it))
        };
        let has_news = lab.with_trace(|trace| {
            let is_routine = |shape: &str| {
                earlier.is_some_and(|[one, other]| {
                    [one..other, other..first]
                        .into_iter()
                        .all(|range| trace.events[range].iter().any(|it| it.shape() == shape))
                })
            };
            trace.events[first..].iter().any(|it| is_work(it) && !is_routine(it.shape()))
        });
        if has_news {
            self.rest(is_urgent).await;
        }
        self.end_the_turns(scene).await;
    }

    /// Each request has the values that the earlier ones have given.
    pub(super) async fn send_and_await_jobs(
        &self,
        scene: &Scene,
        walk: &Walk,
        seen: &mut Observation,
    ) -> Result<Vec<Sent>, L::Halt> {
        let (lab, mut leaps, mut all) = (self.lab, self.leaps(), Vec::<Sent>::new());
        let waits_for_a_hold = scene.fault() == Some(Fault::Stall) && scene.point.is_some();
        if scene.requests.iter().any(|it| it.overtakes) {
            lab.mute(None);
        }
        for request in &scene.requests {
            let is_later = !all.is_empty();
            if is_later && !request.overtakes {
                self.rest(waits_for_a_hold).await;
                let is_due =
                    |count| if waits_for_a_hold { lab.caught().is_some() } else { count >= request.leaps };
                while !is_due(seen.leaps.len())
                    && let Some(time) = leaps.pop_front()
                {
                    self.leap(scene, (time, waits_for_a_hold), seen).await;
                }
            }
            let walk = all.last().map_or(walk, |it| &it.1).clone();
            all.push(match is_later && waits_for_a_hold {
                // The job of this request has its chance too.
                true => self.submit_during_a_hold(request, walk, (scene, A_LITTLE_LATER), seen).await,
                false => self.submit(request, walk).await,
            });
        }
        if scene.requests.iter().any(|it| it.overtakes) {
            lab.mute(Some(&[]));
            self.take_turns(scene);
        }
        self.await_jobs(scene, leaps, seen).await?;
        Ok(all)
    }

    /// Makes the `leaps` that are left, and does to the injection point what is still to be done.
    pub(super) async fn await_jobs(
        &self,
        scene: &Scene,
        mut leaps: VecDeque<Duration>,
        seen: &mut Observation,
    ) -> Result<(), L::Halt> {
        if scene.variation == Variation::Frozen && scene.is_a_reference() {
            return Ok(());
        }
        let (lab, is_urgent) =
            (self.lab, scene.fault() == Some(Fault::Overlap) || scene.variation == Variation::Frozen);
        let is_long = scene.fault() == Some(Fault::Stall) && scene.requests.len() == 1;
        let (mut is_open, mut leaps_to_hold) = (scene.point.is_some(), if is_long { STALL } else { 0 });
        self.rest(is_urgent).await;
        loop {
            self.end_the_turns(scene).await;
            if is_open && lab.caught().is_some() {
                if scene.variation == Variation::Frozen {
                    return Ok(());
                }
                is_open = leaps_to_hold > 0 && leaps.front().is_some_and(|it| *it < A_DAY);
                leaps_to_hold = leaps_to_hold.saturating_sub(1);
                if !is_open {
                    self.let_go_on(scene, seen).await?;
                }
            }
            if !is_open && (scene.runs_schedulers || scene.depth == Depth::Aged) {
                self.pause_schedulers(false);
            }
            let Some(time) = leaps.pop_front() else { return Ok(()) };
            self.leap(scene, (time, is_urgent && is_open), seen).await;
        }
    }

    /// If the step has jobs, janitors then get their time. One may count its turns, so the day passes hour by hour if those
    /// are cheap.
    pub(super) async fn let_a_day_pass(&self) -> Result<(), L::Halt> {
        self.pause_schedulers(false);
        let has_jobs = self.setting.waits_for_jobs || self.rehearsal.has_jobs(self.step);
        let is_hourly = has_jobs && self.rehearsal.schedules.cost_of_a_turn < DEAR_TURN;
        if !is_hourly {
            leap(self.lab, A_DAY);
        }
        if has_jobs {
            let hours = [AN_HOUR; HOURS].into_iter().filter(|_| is_hourly);
            let leaps = hours.chain(self.leaps()).chain([HOP; MANY_HOPS]).collect();
            self.await_jobs(&Scene::default(), leaps, &mut Observation::default()).await?;
        }
        Ok(())
    }

    /// After the injection point has been caught.
    async fn let_go_on(&self, scene: &Scene, seen: &mut Observation) -> Result<(), L::Halt> {
        let lab = self.lab;
        let release = |seen: &mut Observation| {
            seen.released_ns = Some(seen.released_ns).filter(|it| *it > 0).unwrap_or(lab.now_ns());
            lab.release();
        };
        let call_back_again = async {
            if let Some(call) = lab.callback() {
                lab.call(call).await;
            }
        };
        match scene.fault() {
            Some(Fault::Repeat) => call_back_again.await,
            Some(Fault::Overlap) => {
                join(call_back_again, async { (sleep(2 * super::QUIET).await, release(seen)) }).await;
            }
            Some(Fault::Stall) => release(seen),
            _ => {}
        }
        if !self.start(Depth::Shown).await? {
            self.settle(Depth::Shown).await;
        }
        Ok(())
    }
}
