//! Plays a scene in a lab. That takes the same course in a fork as in the run itself.
//!
//! | module | what it holds |
//! |---|---|
//! | `user` | sending single steps |
//! | `race` | a second request while the first is held |
//! | `retry` | what the user does after a failure |
//! | `jobs` | waiting for what follows a request, and the faults that need that time |
//! | `strain`, `later` | scenes that ask whether the application keeps serving |
//! | `stored`, `reads` | the state at the end: what the stores hold, and what the application shows |

mod jobs;
mod later;
mod race;
mod reads;
mod retry;
mod stored;
mod strain;
pub(crate) mod user;

pub(crate) use jobs::{A_MINUTE, AN_HOUR, leap};
pub(crate) use reads::MOST_READS;
pub(crate) use stored::{covers, effect_of, is_promised};
pub(crate) use strain::{AFTERMATH, RECOVERY, WARM};

use crate::lab::{Asset, Lab};
use crate::observation::{Answer, Observation};
use crate::rehearsal::{PAUSE, Rehearsal};
use crate::scene::{Depth, Fault, Request, Scene, SceneKind, Variation};
use crate::setting::Setting;
use futures::future::join;
use rt::time::{Instant, sleep, sleep_until};
use seedstorm_load::walk::Walk;
use seedstorm_protocols::sqlite::JOURNAL;
use std::collections::BTreeMap;
use std::time::Duration;
use user::{ask, go_on, until};

/// A request that says nothing for so long waits for a lock, and a system that does is at rest.
const QUIET: Duration = Duration::from_millis(400);
/// For work in the background. All scenes are looked at after twice this time, so that the same timers have fired.
const SETTLING: Duration = Duration::from_secs(8);
const A_LITTLE_LATER: Duration = Duration::from_millis(2300);
pub(crate) const A_DAY: Duration = Duration::from_secs(25 * 3600);
/// Longer than the period of most pollers, and shorter than most timeouts of a transaction.
const DELAY: Duration = Duration::from_secs(6);
const LAG: Duration = Duration::from_secs(2);
/// How the clocks leap while a request is slowed down.
const LEAPS: i32 = 40;
const FIRST_LEAP: Duration = Duration::from_micros(50);
const LEAP: Duration = Duration::from_millis(130);
const CRASH_LOOP: u64 = 4;

/// What the users have before a step.
#[derive(Clone, Default)]
pub struct Users {
    /// The one who has made the visit.
    pub first: Walk,
    pub(crate) second: Option<Walk>,
}

impl From<Walk> for Users {
    fn from(first: Walk) -> Self {
        Users { first, second: None }
    }
}

/// The moment before a step.
pub(crate) struct Player<'a, L> {
    pub(crate) lab: &'a L,
    pub(crate) setting: &'a Setting,
    rehearsal: &'a Rehearsal,
    /// The number of all steps stands for the end of the visit.
    step: usize,
    walk: Walk,
    second: Option<Walk>,
    /// It plays the part of the second user, whose `walk` it has.
    is_second: bool,
    /// After a redirect, it loads the next page.
    loads_pages: bool,
}

/// A request's answer, and what the user has after it.
type Sent = (Answer, Walk);

impl<'a, L: Lab> Player<'a, L> {
    pub(crate) fn new(lab: &'a L, setting: &'a Setting, Users { first, second }: Users) -> Self {
        let (rehearsal, step) = (&setting.rehearsal, setting.step);
        Player { lab, setting, rehearsal, step, walk: first, second, is_second: false, loads_pages: true }
    }

    /// The same for the user who sends a request.
    fn sender_of(&self, request: &Request) -> Self {
        let walk = self.second.as_ref().filter(|_| request.is_second).unwrap_or(&self.walk).clone();
        Player { walk, second: None, is_second: request.is_second, ..*self }
    }

    fn second_user(&self) -> Option<Self> {
        self.second.as_ref().map(|_| self.sender_of(&Request { is_second: true, ..Request::default() }))
    }

    /// A step as this player's user sends it.
    fn request(&self, step: usize) -> Request {
        if self.is_second { self.rehearsal.of_the_second_user(step) } else { step.into() }
    }

    /// Sends requests one after the other, each with what the earlier ones have left its user.
    pub(crate) async fn go_through(mut self, requests: &[Request]) -> Users {
        for request in requests {
            let mut sender = self.sender_of(request);
            if request.is_second && self.second.is_none() {
                sender.walk.drop_cookies();
            }
            let (_, walk) = sender.submit(request, sender.walk.clone()).await;
            // As a rule, the visit's own user keeps the ids of the visit, so that the step stays the same request.
            if request.is_second {
                self.second = Some(walk);
            } else if request.leads_up {
                self.walk = walk;
            }
            sleep(if self.rehearsal.profiles[request.step].is_safe { PAUSE / 10 } else { PAUSE }).await;
        }
        Users { first: self.walk, second: self.second }
    }

    pub(crate) async fn play(&self, scene: &Scene) -> Result<Observation, L::Halt> {
        if let SceneKind::Strain(strain) = &scene.kind {
            return Box::pin(self.strain(scene, strain)).await;
        }
        // What each worker keeps in its memory would otherwise look like noise, and its mask would hide damage.
        self.lab.keep_to_the_usual_workers();
        // The injection points of a job count the statements of that page too, and have to be the same at every depth.
        let loads_pages = scene.depth > Depth::Bare || self.setting.waits_for_jobs;
        let player = Player { walk: self.walk.clone(), second: self.second.clone(), loads_pages, ..*self };
        self.pause_schedulers(self.setting.waits_for_jobs);
        player.play_for_its_state(scene).await
    }

    async fn play_for_its_state(mut self, scene: &Scene) -> Result<Observation, L::Halt> {
        let (lab, mut seen, first_starts) = (self.lab, Observation::default(), self.lab.starts());
        self.prepare(scene).await?;
        let mut walk = self.walk.clone();
        let (began, starts) = (Instant::now(), lab.starts());
        lab.with_trace(|trace| trace.take());
        lab.set_trap(scene.point.clone().map(|point| (point, scene.fault().unwrap_or(Fault::Hold))));
        // To look at a step before its job, the job never begins.
        let has_no_jobs = scene.variation == Variation::Frozen && scene.is_a_reference();
        if has_no_jobs {
            lab.mute(None)
        } else {
            self.take_turns(scene)
        }
        let send = async {
            if self.setting.starts_anew {
                walk = self.start_anew(scene, &mut seen).await?;
            }
            match self.setting.waits_for_jobs && !scene.is_a_race() {
                true => self.send_and_await_jobs(scene, &walk, &mut seen).await,
                false => self.send_all(scene, &walk, &mut seen).await,
            }
        };
        let sent = rt::select! {
            sent = send => sent?,
            never = self.attend_the_point(scene) => never,
        };
        if self.setting.waits_for_jobs && scene.is_a_race() {
            self.await_jobs(scene, self.leaps(), &mut seen).await?;
        }
        self.keep_the_events(&mut seen);
        lab.set_trap(None);
        if !has_no_jobs {
            self.end_the_turns(scene).await;
        }
        let mut walks;
        (seen.answers, walks) = sent.into_iter().unzip::<_, _, _, Vec<Walk>>();
        let mut has_restarted = self.come_back(scene).await? || self.setting.waits_for_jobs;
        if !scene.requests.iter().any(|request| request.follows_a_reconnection) {
            self.reconnect(scene.depth, &walk).await;
        }
        self.retry(scene, &mut walks, &mut seen).await;
        if scene.depth == Depth::Aged {
            if scene.variation != Variation::NoRestart {
                self.restart(false).await?;
            }
            self.let_a_day_pass().await?;
            sleep(2 * SETTLING).await;
            self.retry(scene, &mut walks, &mut seen).await;
            has_restarted = true;
        }
        if scene.depth > Depth::Stored && scene.variation != Variation::Frozen {
            sleep_until(began + 2 * SETTLING).await;
        }
        let last_ns = seen.answers.last().map_or(0, |it| it.at_ns);
        seen.later_shapes = lab.with_trace(|trace| {
            trace.events.iter().filter(|it| it.at_ns > last_ns).map(|it| it.shape().to_owned()).collect()
        });
        // Reads may write, so they come last.
        seen.state = self.stored().await;
        if scene.reads_late {
            leap(lab, AN_HOUR);
            self.settle(Depth::Stored).await;
        }
        if scene.depth > Depth::Stored {
            self.read_as_each_user(scene, (walk, walks), has_restarted, &mut seen).await;
        }
        let crash_loop = self.crash_loop_since(&starts);
        Ok(Observation { at_ns: lab.now_ns(), has_a_start: lab.starts() != first_starts, crash_loop, ..seen })
    }

    /// A machine that has been started again and again since it had so many `starts`.
    fn crash_loop_since(&self, starts: &BTreeMap<usize, u64>) -> Option<String> {
        let is_looping =
            |(machine, count): &(usize, u64)| *count >= starts.get(machine).unwrap_or(&0) + CRASH_LOOP;
        self.lab
            .starts()
            .into_iter()
            .find(is_looping)
            .map(|(machine, _)| self.lab.machines()[machine].clone())
    }

    /// Does what a variation does before the first request. If that may end a session, each user logs in again, and
    /// repeats the steps that the scene asks for.
    async fn prepare(&mut self, scene: &Scene) -> Result<(), L::Halt> {
        let lab = self.lab;
        match scene.variation {
            Variation::OtherRandomness => {
                lab.reseed(u64::MAX);
                lab.burn_ids().await;
                sleep(A_LITTLE_LATER).await;
            }
            Variation::Reseeded(salt) => lab.reseed(salt),
            Variation::After(time) => sleep(time).await,
            Variation::RestartedBefore(salt) => {
                lab.reseed(salt);
                lab.start_afresh();
                self.restart(false).await?;
                // Each start takes further ids of processes and threads, which two runs would otherwise share.
                if scene.repeats_the_visit && salt % 2 == 0 {
                    self.restart(false).await?;
                }
            }
            Variation::AfterReads { read, count } => self.read_first(scene, read, count).await,
            Variation::ADayLater => {
                leap(lab, A_DAY);
                self.settle(Depth::Shown).await;
            }
            _ => {}
        }
        if matches!(scene.variation, Variation::RestartedBefore(_) | Variation::ADayLater) {
            if let Some(second) = self.second_user() {
                self.second = Some(second.logged_in_again(scene).await);
            }
            self.walk = self.logged_in_again(scene).await;
        }
        Ok(())
    }

    /// The first start, and the way from there to the step.
    async fn start_anew(&self, scene: &Scene, seen: &mut Observation) -> Result<Walk, L::Halt> {
        let mut walk = Walk::default();
        self.lab.start_anew(!scene.is_a_reference()).await?;
        self.settle(Depth::Shown).await;
        seen.ready_ns = self.lab.now_ns();
        for step in 0..self.step {
            go_on(self.lab, step, &mut walk).await;
        }
        Ok(walk)
    }

    /// Sends a request, and then loads the page that it redirects to. Only that page says whether it has worked.
    async fn submit(&self, request: &Request, mut walk: Walk) -> Sent {
        if request.reloads {
            self.reload_forms(request.step, &mut walk).await;
        }
        let mut answer = ask(self.lab, request, &mut walk).await;
        if answer.status.is_some_and(|status| status / 100 == 3) {
            let page = match self.loads_pages {
                true => self.sender_of(request).load_the_next_page(request.step, &mut walk).await,
                false => Answer::default(),
            };
            answer.is_unconfirmed = !page.is_success;
            answer.cells.extend(page.cells);
        }
        (answer, walk)
    }

    /// Any page shows the messages that wait for the user.
    async fn load_the_next_page(&self, step: usize, walk: &mut Walk) -> Answer {
        let (profiles, steps) = (&self.rehearsal.profiles, self.lab.steps());
        let is_a_page = |it: &usize| profiles[*it].is_safe && !profiles[*it].redirects() && *it != step;
        let pages = self
            .rehearsal
            .reads()
            .filter(|it| profiles[step].leads_to_a_page && walk.values_for(&steps[*it]).is_some());
        match pages
            .filter(is_a_page)
            .min_by_key(|it| (profiles[*it].may_write(), *it < step, it.abs_diff(step)))
        {
            Some(next) => ask(self.lab, &Request { is_unhurried: true, ..self.request(next) }, walk).await,
            None => Answer::default(),
        }
    }

    /// Returns when nothing new was heard for a time, or after ten such times.
    async fn settle(&self, depth: Depth) {
        if depth > Depth::Stored {
            sleep(SETTLING).await;
        }
        for _ in 0..=10 {
            let first = self.lab.with_trace(|trace| trace.events.len());
            sleep(QUIET).await;
            if !self
                .lab
                .with_trace(|trace| trace.events[first..].iter().any(|it| self.rehearsal.is_foreground(it)))
            {
                return;
            }
        }
    }

    async fn send_all(
        &self,
        scene: &Scene,
        walk: &Walk,
        seen: &mut Observation,
    ) -> Result<Vec<Sent>, L::Halt> {
        let (lab, mut all) = (self.lab, Vec::new());
        match (&scene.kind, &scene.requests[..]) {
            (SceneKind::Race(_), [first, second]) => {
                all.extend(self.race([first, second], scene, seen).await)
            }
            (SceneKind::Deploy(_), _) => all.push(Box::pin(self.send_during_a_deploy(scene, seen)).await),
            (SceneKind::Lag, requests) => {
                let (catch_up, mut walk) =
                    ((scene.variation != Variation::NoLag).then(|| lab.lag_replicas()), walk.clone());
                let visit = async {
                    for request in requests {
                        all.push((ask(lab, request, &mut walk).await, walk.clone()));
                        sleep(lab.steps()[request.step].think.min(LAG / 2)).await;
                    }
                };
                join(visit, async {
                    sleep(LAG).await;
                    catch_up.map(|it| it())
                })
                .await;
            }
            (SceneKind::PowerLoss(luck), [request]) => {
                let mut walk = walk.clone();
                all.push((ask(lab, request, &mut walk).await, walk));
                lab.reseed(luck.rotate_right(8));
                lab.cut_power();
                seen.hot_journals = self.hot_journals();
                return Ok(all);
            }
            (_, requests) => {
                let (mut first, mut second) = (walk.clone(), self.second.clone().unwrap_or_default());
                for request in requests {
                    if !all.is_empty() {
                        self.settle(Depth::Stored).await;
                    }
                    if request.follows_a_restart {
                        self.restart(false).await?;
                    } else if request.follows_a_reconnection {
                        self.reconnect(scene.depth, walk).await;
                    }
                    let sent =
                        self.submit(request, if request.is_second { &second } else { &first }.clone()).await;
                    // That user may have several steps to take, each with the values of the last.
                    if request.is_second && request.step != self.step {
                        second.clone_from(&sent.1);
                    } else if request.leads_up {
                        first.clone_from(&sent.1);
                    }
                    all.push(sent);
                    lab.release();
                }
            }
        }
        self.settle(scene.depth).await;
        Ok(all)
    }

    fn hot_journals(&self) -> Vec<String> {
        let is_hot = |(machine, database): &&(usize, String)| {
            let journal = format!("{database}{JOURNAL}");
            matches!(self.lab.files(*machine, |path| path == journal).get(&journal), Some(Some((1.., _))))
        };
        self.rehearsal.stores.sqlite.iter().filter(is_hot).map(|(_, database)| database.clone()).collect()
    }

    /// Never returns.
    async fn attend_the_point<T>(&self, scene: &Scene) -> T {
        let lab = self.lab;
        if scene.variation == Variation::Slow && scene.point.is_none() {
            // The pauses grow, so that some leap falls into each stretch of the request, however long that takes.
            for leap in 0..LEAPS {
                sleep(FIRST_LEAP.mul_f64(1.22_f64.powi(leap))).await;
                lab.let_pass(LEAP);
            }
        } else if scene.variation == Variation::Slow
            || matches!(scene.fault(), Some(Fault::Kill | Fault::Delay))
        {
            until(|| lab.caught().is_some()).await;
            if let Some(place) = lab.caught().filter(|_| scene.fault() == Some(Fault::Kill)) {
                lab.kill(&lab.with_trace(|trace| trace.events[place].clone()));
            } else {
                sleep(if scene.fault() == Some(Fault::Delay) { DELAY } else { A_LITTLE_LATER }).await;
                lab.release();
            }
        }
        std::future::pending().await
    }

    /// A fault may cost the user their WebSockets, and a server may store who comes and goes. So the reference runs of such a
    /// trial lose theirs too.
    async fn reconnect(&self, depth: Depth, walk: &Walk) {
        if !self.setting.loses_sockets {
            return;
        }
        self.lab.close_the_sockets().await;
        self.settle(Depth::Stored).await;
        if depth > Depth::Stored {
            self.lab.open_the_sockets(self.step, walk).await;
            self.settle(Depth::Stored).await;
        }
    }

    /// An application is dear to start, and its stores can be read without it.
    async fn start(&self, depth: Depth) -> Result<bool, L::Halt> {
        let has_started = self.lab.start(depth > Depth::Stored).await?;
        if has_started {
            self.lab.close_the_sockets().await;
            self.settle(depth).await;
        }
        Ok(has_started)
    }

    async fn restart(&self, with_stores: bool) -> Result<bool, L::Halt> {
        self.pause_schedulers(false);
        self.lab.stop(with_stores).await?;
        self.start(Depth::Shown).await
    }

    /// True if the application has been restarted.
    async fn come_back(&self, scene: &Scene) -> Result<bool, L::Halt> {
        match &scene.variation {
            Variation::Restart => self.restart(false).await,
            Variation::FullRestart => self.restart(true).await,
            Variation::Losing(assets) => {
                for asset in assets {
                    self.lab.lose(asset).await;
                }
                // An application may read its files only when it starts.
                if assets.iter().any(|it| matches!(it, Asset::File(..))) {
                    self.restart(false).await
                } else {
                    Ok(false)
                }
            }
            _ => self.start(scene.depth).await,
        }
    }
}
