//! Scenes that ask whether the application keeps serving. They look at answers and their times, and at no state.

use super::user::{ask, pause_before, until};
use super::{AN_HOUR, Player, QUIET, Sent};
use crate::lab::Lab;
use crate::observation::{Answer, Observation, Service};
use crate::scene::{Depth, Fault, Request, Scene, Strain, Variation};
use futures::future::{join, join_all};
use rt::time::{Instant, sleep, timeout};
use seedstorm_load::walk::Walk;
use seedstorm_protocols::trace::Act;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A circuit breaker may stay open for a minute.
pub(crate) const RECOVERY: Duration = Duration::from_secs(90);
/// Between two copies, so that no backlog of a listener overflows.
const STAGGER: Duration = Duration::from_millis(2);
/// The calls of a crowd are held at first, and then go in step. Together that is shorter than the usual timeouts.
const GATHERING: Duration = Duration::from_millis(150);
const TICK: Duration = Duration::from_millis(5);
const TICKS: usize = 60;
const BREATH: Duration = Duration::from_millis(100);
/// After so many repetitions, what is made at its first use is there.
pub(crate) const WARM: usize = 2;
/// For so long after a request has failed, its further calls are counted.
pub(crate) const AFTERMATH: Duration = Duration::from_secs(40);
/// Idle connections and threads mostly end within this time.
const IDLING: Duration = Duration::from_secs(130);
/// A request is held for so long after its machine was asked to end, or at most after another has begun to start.
const STOPPING: Duration = Duration::from_millis(700);
const STARTING: Duration = Duration::from_secs(8);
const MOST_BYSTANDERS: usize = 3;

impl<L: Lab> Player<'_, L> {
    pub(super) async fn strain(&self, scene: &Scene, strain: &Strain) -> Result<Observation, L::Halt> {
        let (lab, starts, mut seen, mut walk) =
            (self.lab, self.lab.starts(), Observation::default(), self.walk.clone());
        // A read that is tried with the step comes after the steps in between.
        let lead = match strain {
            Strain::MoreData { writes } => writes.clone(),
            _ => (self.step..scene.requests[0].step).map(Request::from).collect(),
        };
        for request in &lead {
            let answer;
            (answer, walk) = self.submit(request, walk.clone()).await;
            seen.service.accepted += usize::from(answer.is_success);
            self.settle(Depth::Stored).await;
        }
        let mut walks = Vec::new();
        if let Strain::Crowd { copies } | Strain::Unanswered { copies, .. } = strain {
            for _ in 0..*copies {
                walks.push(self.with_its_form(&scene.requests[0], &walk).await);
            }
        }
        self.arm(scene);
        match strain {
            Strain::Crowd { .. } => self.send_a_crowd(scene, &walks, &mut seen).await,
            Strain::Again { .. } => self.send_again_and_again(scene, &walk, &mut seen).await,
            Strain::Unanswered { .. } => self.send_in_vain(scene, &walks, &mut seen).await,
            Strain::Later { waits_s } => self.wait_and_send(scene, waits_s, &mut walk, &mut seen).await?,
            Strain::MoreData { .. } => self.count_statements(scene, &walk, &mut seen).await,
        }
        lab.set_trap(None);
        lab.release();
        if strain.copies() > 1 {
            self.await_recovery(scene, walk, &mut seen.service).await?;
        }
        // A page may be long, and only time changes what a reply says.
        if !matches!(strain, Strain::Later { .. }) {
            seen.service.copies.iter_mut().for_each(|answer| answer.cells.clear());
        }
        seen.answers.extend(seen.service.copies.first().cloned());
        Ok(Observation { at_ns: lab.now_ns(), has_a_start: lab.starts() != starts, ..seen })
    }

    /// The reads that have to be served beside the request of a scene, or after it. Those that need a slow server may wait.
    fn bystanders(&self, scene: &Scene, walk: &Walk) -> Vec<usize> {
        let (profiles, step) = (&self.rehearsal.profiles, scene.requests[0].step);
        let calls = &profiles[step].own;
        let is_slow = matches!(scene.fault(), Some(Fault::Silence | Fault::Absence | Fault::Delay));
        let point = scene.point.as_ref().filter(|_| is_slow);
        let slow_call =
            point.and_then(|point| (0..calls.len()).find(|place| point.is_last_of(&calls[..=*place])));
        let needs_it = |read: usize| {
            slow_call.is_some_and(|place| profiles[read].own.iter().any(|own| own.peer == calls[place].peer))
        };
        self.rehearsal
            .bystanders(step, |read| !needs_it(read) && walk.values_for(&self.lab.steps()[read]).is_some())
    }

    async fn with_its_form(&self, request: &Request, walk: &Walk) -> Walk {
        let mut walk = walk.clone();
        if request.reloads {
            self.reload_forms(request.step, &mut walk).await;
        }
        walk
    }

    /// Restarts the machines that work on a request. A server that they call keeps its quotas and its tokens.
    pub(super) async fn restart_those_of(&self, step: usize) -> Result<(), L::Halt> {
        let actors = self.rehearsal.calls(step).map(|it| it.1.actor);
        for machine in BTreeSet::from_iter(actors.chain(self.rehearsal.fronts.iter().copied())) {
            self.lab.stop_one(machine).await;
        }
        self.start(Depth::Shown).await.map(drop)
    }

    /// The injection point counts from here.
    fn arm(&self, scene: &Scene) {
        self.lab.with_trace(|trace| trace.take());
        self.lab.set_trap(scene.point.clone().zip(scene.fault()).filter(|_| !scene.is_control));
    }

    pub(super) fn keep_the_events(&self, seen: &mut Observation) {
        (seen.events, seen.caught) = (self.lab.with_trace(|trace| trace.events.clone()), self.lab.caught());
    }

    async fn send_a_copy(&self, scene: &Scene, number: usize, walk: &Walk) -> Answer {
        ask(self.lab, &scene.requests[0].copy(number), &mut walk.clone()).await
    }

    /// Without its fault, the copies come one after the other.
    async fn send_a_crowd(&self, scene: &Scene, walks: &[Walk], seen: &mut Observation) {
        if scene.is_control {
            for (number, walk) in walks.iter().enumerate() {
                seen.service.copies.push(self.send_a_copy(scene, number, walk).await);
            }
            return self.keep_the_events(seen);
        }
        let copy = async |number: usize| {
            sleep(STAGGER * number as u32).await;
            self.send_a_copy(scene, number, &walks[number]).await
        };
        let conduct = self.keep_calls_in_step(STAGGER * walks.len() as u32);
        (seen.service.copies, seen.released_ns) =
            join(join_all((0..scene.copies()).map(copy)), conduct).await;
        self.keep_the_events(seen);
    }

    /// Gives the moment at which the first calls are let go. The requests take the time of `sending` to go out.
    pub(super) async fn keep_calls_in_step(&self, sending: Duration) -> u64 {
        let lab = self.lab;
        lab.hold_calls(true);
        sleep(GATHERING + sending).await;
        let released_ns = lab.now_ns();
        for tick in (0..TICKS).rev() {
            lab.hold_calls(tick > 0);
            sleep(TICK).await;
        }
        released_ns
    }

    async fn send_again_and_again(&self, scene: &Scene, walk: &Walk, seen: &mut Observation) {
        let (lab, mut before) = (self.lab, None);
        for number in 0..scene.copies() {
            before = before.or_else(|| (number == WARM).then(|| lab.stocks()));
            lab.set_trap(None);
            let walk = self.with_its_form(&scene.requests[0], walk).await;
            self.arm(scene);
            let answer = self.send_a_copy(scene, number, &walk).await;
            if number == 0 {
                self.keep_the_events(seen);
            }
            seen.service.hits += usize::from(!scene.is_control && lab.caught().is_some());
            lab.release();
            sleep(BREATH).await;
            let is_stuck = answer.has_timed_out;
            seen.service.copies.push(answer);
            if is_stuck {
                break;
            }
        }
        lab.set_trap(None);
        sleep(if scene.depth == Depth::Shown { IDLING } else { QUIET }).await;
        let grown = |(key, now): (_, u64)| {
            let earlier = before.as_ref()?.get(&key)?;
            Some((key, now.checked_sub(*earlier).filter(|it| *it > 0)?))
        };
        seen.service.growth = lab.stocks().into_iter().filter_map(grown).collect();
    }

    /// Copies come until one no longer reaches the server, so that a bystander waits for no more than one of them.
    async fn send_in_vain(&self, scene: &Scene, walks: &[Walk], seen: &mut Observation) {
        let (lab, sent, is_full) = (self.lab, Cell::new(0), Cell::new(false));
        let copy = async |number: usize| {
            until(|| sent.get() > number || is_full.get()).await;
            if sent.get() > number {
                Some(self.send_a_copy(scene, number, &walks[number]).await)
            } else {
                None
            }
        };
        // Inside a transaction, the copies may wait for a row instead, each with a connection.
        let holds = self.rehearsal.is_aimed_into_a_transaction(scene);
        let progress = || match holds {
            true => lab.with_trace(|trace| {
                trace.events.iter().filter(|it| self.rehearsal.is_foreground(it)).count()
            }),
            false => lab.attempts().len(),
        };
        let bystanders = async {
            while sent.get() < scene.copies() {
                let before = progress();
                sent.set(sent.get() + 1);
                if timeout(QUIET, until(|| scene.is_control || progress() > before)).await.is_err() {
                    break;
                }
            }
            is_full.set(true);
            (lab.now_ns(), lab.attempts().len(), self.ask_bystanders(scene, &walks[0]).await)
        };
        let (copies, hits, others);
        (copies, (seen.released_ns, hits, others)) =
            join(join_all((0..scene.copies()).map(copy)), bystanders).await;
        let copies = Vec::from_iter(copies.into_iter().flatten());
        if scene.copies() == 1 && (scene.is_control || !copies[0].is_success) {
            sleep(AFTERMATH).await;
        }
        self.keep_the_events(seen);
        seen.service =
            Service { copies, hits, bystanders: others, attempts: lab.attempts(), ..Service::default() };
    }

    async fn ask_bystanders(&self, scene: &Scene, walk: &Walk) -> Vec<(usize, Answer)> {
        let reads = self.bystanders(scene, walk);
        let one = async |step: &usize| {
            let answer =
                ask(self.lab, &Request { is_unhurried: true, ..(*step).into() }, &mut walk.clone()).await;
            (*step, Answer { cells: Default::default(), ..answer })
        };
        join_all(reads.iter().take(MOST_BYSTANDERS).map(one)).await
    }

    /// Sends the step and a bystander until they are served again, or their time is up.
    async fn await_recovery(
        &self,
        scene: &Scene,
        mut walk: Walk,
        service: &mut Service,
    ) -> Result<(), L::Halt> {
        let lab = self.lab;
        if scene.variation == Variation::Restart {
            self.restart_those_of(scene.requests[0].step).await?;
        } else if scene.depth == Depth::Aged {
            self.pass_in_hops(AN_HOUR).await;
            self.settle(Depth::Shown).await;
        }
        if (scene.variation == Variation::Restart || scene.depth == Depth::Aged)
            && self.is_probe_refused(&walk).await
        {
            self.log_in(&mut walk).await;
        }
        let deadline = Instant::now() + RECOVERY.max(lab.recovery());
        let reads = self.bystanders(scene, &walk).into_iter().take(1);
        let reads = reads.map(|read| Request { is_unhurried: true, ..read.into() });
        let own = Some(scene.requests[0].copy(scene.copies()))
            .filter(|it| walk.values_for(&lab.steps()[it.step]).is_some());
        for request in own.into_iter().chain(reads) {
            // A token of a form may work only once, and a key may keep its first answer.
            let (request, began) = (Request { reloads: true, ..request }, Instant::now());
            let answer = loop {
                let answer = ask(lab, &request, &mut self.with_its_form(&request, &walk).await).await;
                if answer.is_taken_on() || !pause_before(deadline, began).await {
                    break answer;
                }
            };
            service.afterwards.push((request.step, Answer { cells: Default::default(), ..answer }));
        }
        Ok(())
    }

    async fn count_statements(&self, scene: &Scene, walk: &Walk, seen: &mut Observation) {
        for request in &scene.requests {
            self.arm(scene);
            seen.service.copies.push(ask(self.lab, request, &mut walk.clone()).await);
            self.keep_the_events(seen);
            let mut counts = BTreeMap::new();
            for event in
                seen.events.iter().filter(|it| it.act == Act::Send && self.rehearsal.is_foreground(it))
            {
                *counts.entry(event.shape().to_owned()).or_default() +=
                    usize::from(event.statement.does_work);
            }
            seen.service.counts.push(counts);
        }
    }

    /// The request is held at its injection point while its machine is asked to end, or while another instance starts.
    pub(super) async fn send_during_a_deploy(&self, scene: &Scene, seen: &mut Observation) -> Sent {
        let (lab, newcomer) =
            (self.lab, self.rehearsal.newcomer().filter(|_| scene.fault() == Some(Fault::Start)));
        if let Some(newcomer) = newcomer {
            lab.set_trap(None);
            lab.stop_one(newcomer).await;
            lab.with_trace(|trace| trace.take());
            lab.set_trap(scene.point.clone().zip(scene.fault()));
        }
        let has_started = Cell::new(false);
        let deploy = async |actor: usize| match newcomer {
            _ if scene.is_control => {}
            // Whoever cannot start is noticed when the scene starts what is down.
            Some(_) => has_started.set(lab.start(true).await.is_ok()),
            None => lab.stop_one(actor).await,
        };
        let hold = async {
            let _ =
                timeout(if newcomer.is_some() { STARTING } else { STOPPING }, until(|| has_started.get()))
                    .await;
            sleep(if newcomer.is_some() { QUIET } else { Duration::ZERO }).await;
            lab.release();
            has_started.set(true);
        };
        let bystanders = async {
            let mut all = Vec::new();
            while newcomer.is_some() && !has_started.get() {
                sleep(QUIET).await;
                all.extend(self.ask_bystanders(scene, &self.walk).await);
            }
            all
        };
        let meanwhile = async {
            let _ = timeout(STARTING, until(|| lab.caught().is_some())).await;
            let actor = lab.caught().map(|place| lab.with_trace(|trace| trace.events[place].actor));
            let Some(actor) = actor else { return (lab.set_trap(None), Vec::new()).1 };
            join(join(deploy(actor), hold), bystanders).await.1
        };
        let sent;
        (sent, seen.service.bystanders) =
            join(self.submit(&scene.requests[0], self.walk.clone()), meanwhile).await;
        sent
    }
}
