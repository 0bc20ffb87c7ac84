//! Plays a scene. That takes the same course on a detour as in the run itself.

use super::rehearsal::{Rehearsal, Role};
use super::scene::{Answer, Depth, Scene, Sight, Variation, is_logged_out};
use super::stores::Stores;
use super::user::{Request, User, is_unserved};
use crate::driver::patience::{Backoff, until};
use crate::driver::{Driver, Halt, Host};
use crate::simulation::wiretap::Heard;
use crate::states::{Source, of_body};
use futures::future::join;
use rt::time::{Instant, sleep, sleep_until, timeout};
use seedstorm::plan::{TrialKind, WorldKnobs};
use seedstorm_template::secrets::MASK;
use seedstorm_workloads::flows::Walk;
use serde_json::json;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::Duration;

/// A request that says nothing for so long waits for a lock, and a system that does is at rest.
const QUIET: Duration = Duration::from_millis(400);
/// For work in the background. All scenes are looked at after twice this time, so that the same timers have fired.
const SETTLING: Duration = Duration::from_secs(8);
const A_LITTLE_LATER: Duration = Duration::from_millis(2300);
const A_DAY: Duration = Duration::from_secs(25 * 3600);
const LAG: Duration = Duration::from_secs(2);

pub(super) const MOST_READS: usize = 40;
const CRASH_LOOP: u64 = 4;

/// The moment before a step.
pub(super) struct Setting<'a> {
    pub(super) user: &'a User<'a>,
    pub(super) rehearsal: &'a Rehearsal,
    pub(super) stores: &'a Stores,
    pub(super) step: usize,
    pub(super) walk: Walk,
    /// The steps that have led to it.
    pub(super) before: Vec<usize>,
}

/// A request's answer, and what the user has after it.
type Sent = (Answer, Walk);

impl Setting<'_> {
    pub(super) async fn play(&self, scene: &Scene) -> Result<Sight, Halt> {
        let (user, world, mut sight) = (self.user, self.user.context.stage.world(), Sight::default());
        if scene.variation == Variation::Elsewhen {
            world.hand_over_to(!user.context.stage.seed_in_force(), &WorldKnobs::default().options());
            user.burn_ids(self.stores).await;
            sleep(A_LITTLE_LATER).await;
        }
        if scene.variation == Variation::Afresh {
            self.restart(false).await?;
        }
        let (began, starts) = (Instant::now(), user.context.shared.program_starts.lock().clone());
        user.tap().listen();
        user.tap().trap = scene.aim.clone().map(|aim| (aim, scene.how.unwrap_or(TrialKind::Race)));
        let sent = rt::select! {
            sent = self.send_all(scene, &mut sight) => sent,
            never = self.attend_the_aim(scene) => never,
        };
        (sight.log, sight.caught) = {
            let tap = &mut *user.tap();
            tap.trap = None;
            (tap.log.clone(), tap.caught)
        };
        let mut walks;
        (sight.answers, walks) = sent.into_iter().unzip::<_, _, _, Vec<Walk>>();
        self.come_back(scene).await?;
        self.retry(scene, &mut walks, &mut sight).await;
        if scene.depth == Depth::Aged {
            if scene.variation != Variation::NoRestart {
                self.restart(false).await?;
            }
            world.mend(world.let_time_pass(A_DAY));
            sleep(2 * SETTLING).await;
            self.retry(scene, &mut walks, &mut sight).await;
        }
        if scene.depth > Depth::Stored {
            sleep_until(began + 2 * SETTLING).await;
        }
        let last_ns = sight.answers.last().map_or(0, |it| it.at_ns);
        sight.shapes =
            user.tap().log.iter().filter(|it| it.at_ns > last_ns).map(|it| it.shape.clone()).collect();
        // Reads may write, so they come last.
        sight.state = user.stored(self.stores).await;
        if scene.depth > Depth::Stored {
            if scene.variation == Variation::Elsewhen {
                self.read(scene, walks.clone(), false, &mut Sight::default()).await;
            }
            self.read(scene, walks, true, &mut sight).await;
        }
        let now = user.context.shared.program_starts.lock();
        let looping =
            now.iter().find(|(machine, count)| **count >= starts.get(machine).unwrap_or(&0) + CRASH_LOOP);
        Ok(Sight {
            at_ns: user.now_ns(),
            crash_loop: looping.map(|(it, _)| user.context.system.machines[*it].name.clone()),
            ..sight
        })
    }

    async fn send(&self, request: &Request, mut walk: Walk) -> Sent {
        let sent_ns = self.user.now_ns();
        let reply = self.user.send(request.clone(), &mut walk).await;
        (Answer::of(reply, [sent_ns, self.user.now_ns()]), walk)
    }

    /// The same, and then the page that it redirects to. Only that says whether it has worked.
    async fn submit(&self, request: &Request, walk: Walk) -> Sent {
        let (mut answer, mut walk) = self.send(request, walk).await;
        if answer.status.is_some_and(|status| status / 100 == 3) {
            let page = self.load_the_next_page(request.step, &mut walk).await;
            answer.is_unconfirmed = !page.is_success;
            answer.outline.extend(page.outline);
        }
        (answer, walk)
    }

    async fn load_the_next_page(&self, step: usize, walk: &mut Walk) -> Answer {
        let parts = &self.rehearsal.parts;
        let redirects = parts[step].status.is_some_and(|status| status / 100 == 3);
        // Any page shows the messages that wait for the user.
        let pages = self
            .rehearsal
            .with_role(Role::Read)
            .filter(|it| redirects && walk.values_for(&self.user.steps()[*it]).is_some());
        let Some(next) = pages.min_by_key(|it| (*it < step, it.abs_diff(step))) else {
            return Answer::default();
        };
        let (page, after) = self.send(&next.into(), walk.clone()).await;
        *walk = after;
        page
    }

    fn is_news(&self, heard: &Heard) -> bool {
        !self.rehearsal.background.contains(&heard.shape)
    }

    pub(super) async fn settle(&self, depth: Depth) {
        if depth > Depth::Stored {
            sleep(SETTLING).await;
        }
        self.user.wait_for_quiet(QUIET, |it| self.is_news(it)).await;
    }

    async fn send_all(&self, scene: &Scene, sight: &mut Sight) -> Vec<Sent> {
        let (user, world, mut all) = (self.user, self.user.context.stage.world(), Vec::new());
        match (scene.how, &scene.requests[..]) {
            (Some(TrialKind::Race), [first, second]) => {
                all.extend(self.race([first, second], scene, sight).await)
            }
            (Some(TrialKind::Lag), requests) => {
                let links = if scene.variation == Variation::NoLag {
                    Vec::new()
                } else {
                    user.replica_links(&self.rehearsal.stores)
                };
                let (lag, mut walk) = (world.clog(&links), self.walk.clone());
                let go_on = async {
                    for request in requests {
                        let sent = self.send(request, walk).await;
                        walk = sent.1.clone();
                        all.push(sent);
                        sleep(user.steps()[request.step].think.min(LAG / 2)).await;
                    }
                };
                join(go_on, async {
                    sleep(LAG).await;
                    world.mend(lag)
                })
                .await;
            }
            (Some(TrialKind::PowerLoss), [request]) => all.push(self.send(request, self.walk.clone()).await),
            (_, requests) => {
                for request in requests {
                    if !all.is_empty() {
                        self.settle(Depth::Stored).await;
                    }
                    all.push(self.submit(request, self.walk.clone()).await);
                    user.tap().relent(world);
                }
            }
        }
        if scene.how == Some(TrialKind::PowerLoss) {
            world.hand_over_to(
                user.context.stage.seed_in_force() ^ scene.luck.rotate_right(8),
                &WorldKnobs::default().options(),
            );
            self.machines(true).into_iter().for_each(|it| _ = world.power_loss(user.context.machine(it)));
        } else {
            self.settle(scene.depth).await;
        }
        all
    }

    /// The first is held until the second has ended, or waits too. Without an aim they are sent together.
    async fn race(&self, [first, second]: [&Request; 2], scene: &Scene, sight: &mut Sight) -> [Sent; 2] {
        let (user, has_ended) = (self.user, Cell::new(false));
        let held = async { (self.submit(first, self.walk.clone()).await, has_ended.set(true)).0 };
        let rival = async {
            until(|| scene.aim.is_none() || has_ended.get() || user.tap().caught.is_some()).await;
            let mut sent = std::pin::pin!(self.submit(second, self.walk.clone()));
            let early = rt::select! {
                sent = &mut sent => Some(sent),
                () = self.settle(Depth::Stored) => None,
            };
            sight.released_ns = user.now_ns();
            user.tap().relent(user.context.stage.world());
            match early {
                Some(sent) => sent,
                None => sent.await,
            }
        };
        join(held, rival).await.into()
    }

    /// Never returns.
    async fn attend_the_aim<T>(&self, scene: &Scene) -> T {
        if scene.variation == Variation::Slow {
            until(|| self.user.tap().caught.is_some()).await;
            sleep(A_LITTLE_LATER).await;
            self.user.tap().relent(self.user.context.stage.world());
        }
        if scene.how == Some(TrialKind::Crash) {
            let caught = || {
                let tap = self.user.tap();
                tap.caught.map(|place| tap.log[place].clone())
            };
            until(|| caught().is_some()).await;
            if let Some(Heard { from, connection, .. }) = caught() {
                self.user.context.stage.world().crash(self.user.context.machine(from));
                self.user.context.stage.world().break_off(connection);
            }
        }
        std::future::pending().await
    }

    /// Those of the application.
    fn machines(&self, with_stores: bool) -> Vec<usize> {
        let all = self
            .user
            .context
            .system
            .machines
            .iter()
            .enumerate()
            .filter(|(_, it)| !it.is_external && !it.is_spare);
        all.map(|(index, _)| index)
            .filter(|it| with_stores || !self.user.is_a_store(&self.rehearsal.stores, *it))
            .collect()
    }

    /// Starts what is down, the stores first. An application is dear to start, and its stores can be read without it.
    async fn start(&self, depth: Depth) -> Result<(), Halt> {
        let (context, application) = (self.user.context, self.machines(false));
        let mut order = self.machines(true);
        order.retain(|it| !context.stage.world().is_running(context.machine(*it)));
        order.sort_by_key(|it| application.contains(it));
        for machine in &order {
            let is_needed = depth > Depth::Stored || self.user.tap().store_machines.contains(machine);
            context.shared.held_down.lock().extend((!is_needed).then_some(*machine));
            context.stage.world().start(context.machine(*machine));
            if is_needed {
                // It may need one that comes later.
                let _ = timeout(SETTLING, Driver::new(context).wait_until_ready(*machine)).await;
            }
        }
        if depth > Depth::Stored && !order.is_empty() {
            Driver::new(context).wait_until_all_are_ready().await?;
            self.settle(depth).await;
        }
        Ok(())
    }

    async fn restart(&self, with_stores: bool) -> Result<(), Halt> {
        let (context, application) = (self.user.context, self.machines(false));
        let stores =
            Vec::from_iter(self.machines(with_stores).into_iter().filter(|it| !application.contains(it)));
        context.shared.held_down.lock().extend(&application);
        for machines in [&application, &stores].into_iter().filter(|it| !it.is_empty()) {
            context.restart(machines, Duration::ZERO, || ()).await;
        }
        for store in stores {
            Driver::new(context).wait_until_ready(store).await?;
        }
        application.iter().for_each(|it| _ = context.stage.world().crash(context.machine(*it)));
        context.shared.held_down.lock().clear();
        self.start(Depth::Shown).await
    }

    async fn come_back(&self, scene: &Scene) -> Result<(), Halt> {
        match scene.variation {
            Variation::Restart => self.restart(false).await,
            Variation::FullRestart => self.restart(true).await,
            _ => self.start(scene.depth).await,
        }
    }

    /// The earlier pages that a step has its tokens from.
    pub(super) fn forms_of(&self, step: usize) -> BTreeSet<usize> {
        let steps = self.user.steps();
        let giver = |name| (0..step).rfind(|it| steps[*it].gives.contains(name));
        steps[step].needs.iter().filter_map(giver).filter(|it| steps[*it].is_safe()).collect()
    }

    /// The logins so far, each after its form.
    pub(super) fn login(&self) -> Vec<usize> {
        let logins = self.rehearsal.with_role(Role::Login).filter(|it| *it < self.step);
        logins.flat_map(|login| self.forms_of(login).into_iter().chain([login])).collect()
    }

    async fn log_in(&self, walk: &mut Walk) {
        for number in self.login() {
            self.user.insist(number, walk, &Backoff::new(self.user.context.system.faults.recovery)).await;
        }
    }

    /// As a user would, who logs in again and reloads the form if the first retry fails.
    async fn retry(&self, scene: &Scene, walks: &mut [Walk], sight: &mut Sight) {
        sight.retries.resize(scene.retries.len(), Answer::default());
        for (place, answer) in scene.retries.iter().zip(&mut sight.retries).filter(|it| !it.1.is_success) {
            let (request, mut walk) = (&scene.requests[*place], self.walk.clone());
            for _ in 0..2 {
                (*answer, walks[*place]) = self.submit(request, walk.clone()).await;
                if answer.is_logged_out {
                    self.log_in(&mut walk).await;
                } else if answer.is_success {
                    break;
                }
                for form in self.forms_of(request.step) {
                    self.user.send(form, &mut walk).await;
                }
            }
            self.settle(scene.depth).await;
        }
    }

    /// Each distinct read, the nearest first. One that needs a new id is sent for each request that has got one.
    /// The links that write come after all others, if at all.
    async fn read(&self, scene: &Scene, mut walks: Vec<Walk>, with_links: bool, sight: &mut Sight) {
        let (user, mut reads) = (self.user, Vec::from_iter(self.rehearsal.reads()));
        // To send the step on trial once more would be a retry.
        reads.retain(|it| *it != self.step);
        for (request, walk) in scene.requests.iter().zip(&mut walks) {
            // It takes away the messages that a page shows only once.
            self.load_the_next_page(request.step, walk).await;
        }
        walks.extend(walks.is_empty().then(|| self.walk.clone()));
        reads.sort_by_key(|it| (*it < self.step, it.abs_diff(self.step)));
        let has_restarted = scene.depth == Depth::Aged
            || scene.variation >= Variation::Restart
            || matches!(scene.how, Some(TrialKind::Crash | TrialKind::PowerLoss));
        let is_shaken = has_restarted || matches!(scene.how, Some(TrialKind::Outage | TrialKind::LostReply));
        let (backoff, mut asked) = (
            Backoff::new(if is_shaken { user.context.system.faults.recovery } else { Duration::ZERO }),
            BTreeSet::new(),
        );
        let rounds = [false].into_iter().chain(with_links.then_some(true));
        for (of_links, known) in rounds.flat_map(|round| walks.iter().rev().map(move |it| (round, it))) {
            let own =
                reads.iter().copied().filter(|it| self.rehearsal.parts[*it].is_a_writing_link == of_links);
            let (mut walk, mut may_log_in) = (known.clone(), has_restarted);
            let is_new = |number: &usize| {
                let step = &user.steps()[*number];
                known.values_for(step).is_some_and(|values| {
                    let may_differ = !step.is_safe() || step.path.contains(MASK);
                    asked.insert((&step.path, step.sender, may_differ.then_some(*number), values))
                })
            };
            for number in Vec::from_iter(own.filter(is_new)).into_iter().take(MOST_READS) {
                let mut reply = user.insist(number, &mut walk.clone(), &backoff).await;
                if reply.as_ref().is_some_and(is_logged_out) && std::mem::take(&mut may_log_in) {
                    self.log_in(&mut walk).await;
                    reply = user.insist(number, &mut walk.clone(), &backoff).await;
                }
                let Some(reply) = reply else { continue };
                // Errors have traces and ids of their own.
                let body = reply.status.is_some_and(|status| status < 300).then(|| of_body(&reply.body));
                sight.state.add(
                    Source::Read,
                    &user.name(number),
                    [json!({ "(status)": reply.status, "": body }).to_string()],
                );
                sight.is_logged_out |= is_logged_out(&reply);

                sight.unserved.extend(
                    is_unserved(&reply).then(|| (number, Answer::of(Some(reply), [user.now_ns(); 2]))),
                );
            }
        }
    }
}
