//! When faults begin. One task injects them all, and takes a turn only where one of them begins, goes on or ends. So a
//! run is the same until a fault's time, whether that fault is changed, dropped or added.

use super::Nemesis;
use super::aim::Ambush;
use super::clients::means_clients;
use crate::plan::model::Step;
use crate::plan::{Fault, THERE};
use crate::script::Stretch;
use rt::time::{self, Instant};
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::{Context, Poll};
use std::time::Duration;

/// Faults that have begun and not ended, the oldest first.
#[derive(Default)]
struct UnderWay<'a>(Vec<Pin<Box<dyn Future<Output = ()> + Send + 'a>>>);

impl UnderWay<'_> {
    /// Ready when all have ended.
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        self.0.retain_mut(|fault| fault.as_mut().poll(cx).is_pending());
        if self.0.is_empty() { Poll::Ready(()) } else { Poll::Pending }
    }

    async fn go_on_until(&mut self, moment: Instant) {
        let mut due = pin!(time::sleep_until(moment));
        poll_fn(|cx| {
            let _ = self.poll(cx);
            due.as_mut().poll(cx)
        })
        .await;
    }

    /// Waits for them, for the end of the load, and for the faults that may still strike until then.
    async fn end(mut self, ambushes: Vec<Ambush>, start: Instant, load_ends: Option<Instant>) {
        poll_fn(|cx| self.poll(cx)).await;
        time::sleep_until(load_ends.unwrap_or(start)).await;
        let mut struck = Vec::new();
        for ambush in ambushes {
            struck.extend(ambush.end(load_ends).await);
        }
        for fault in struck {
            let _ = fault.await;
        }
    }
}

impl Nemesis {
    /// Carries out `faults` and returns when the last one has ended and everything runs again. Those with one `at_ms`
    /// begin in their order. Those that wait [in the whole run](crate::plan::When::whole_run) cannot begin to do so now,
    /// and are left to the stage, which has them from its plan or from [`crate::Stage::with_faults`].
    ///
    /// ```
    /// use rt::sim::{Options, Simulation};
    /// use std::collections::BTreeMap;
    /// use std::sync::Arc;
    /// use seedstorm::{Fault, FaultKind, Nemesis};
    ///
    /// let bit = Simulation::run(7, Options::default(), |world| async move {
    ///     let idle = std::future::pending::<()>;
    ///     let machine = world.add_machine("a", "10.0.0.1".parse().unwrap(), idle);
    ///     let machines = BTreeMap::from([("a".to_owned(), machine)]);
    ///     let nemesis = Nemesis::new(world, machines, Arc::new(|_| None));
    ///     let kind = FaultKind::Crash { nodes: vec!["a".into()] };
    ///     nemesis.carry_out(&[Fault { at_ms: 10, for_ms: 50, kind }]).await;
    ///     nemesis.fault_log().counts["crash"].bit
    /// });
    /// assert_eq!(bit, Ok(1));
    /// ```
    ///
    /// # Panics
    /// If a fault names a machine that is not there, whenever it would begin.
    pub async fn carry_out(&self, faults: &[Fault]) {
        self.carry_out_under_load(faults, None).await;
    }

    /// The same beside a load, and no sooner than that ends.
    pub(crate) async fn carry_out_under_load(&self, faults: &[Fault], load_ends: Option<Instant>) {
        let start = Instant::now();
        rt::sim::edges::count_from(self.world.now_ns());
        let (mut ambushes, nemesis) = (Vec::new(), self.clone());
        let timed = self.take_up(faults, self.world.now_ns(), &mut ambushes);
        // A task, so that faults end even if the caller stops waiting. Its end wakes the caller, which is a turn: so
        // it is the one to wait for the end of the load.
        let task = rt::task::spawn(async move {
            let mut under_way = UnderWay::default();
            nemesis.inject_in_order(timed, &mut under_way, start, load_ends).await;
            under_way.end(ambushes, start, load_ends).await;
        });
        // A task of ours only stops with the whole simulation.
        let _ = task.await;
    }

    /// The same for a plan that is `read` a stretch at a time, each at its beginning.
    pub(crate) async fn carry_out_as_read(&self, mut read: impl FnMut() -> Stretch + Send + 'static) {
        let (start, start_ns, nemesis) = (Instant::now(), self.world.now_ns(), self.clone());
        let at = move |ms| start + Duration::from_millis(ms);
        let task = rt::task::spawn(async move {
            let (mut under_way, mut ambushes) = (UnderWay::default(), Vec::new());
            loop {
                let Stretch { faults, until_ms, duration_ms, settling_ms } = read();
                let has_settled = |(from_ms, calm_ms): (u64, u64)| {
                    let calm = nemesis.calm().map(|calm| calm.min(at(from_ms).elapsed()));
                    let is_long = |calm| calm >= Duration::from_millis(calm_ms);
                    calm.is_some_and(|calm| is_long(calm) || !ambushes.iter().any(Ambush::is_waiting))
                };
                if under_way.0.is_empty() && settling_ms.is_some_and(has_settled) {
                    return under_way.end(ambushes, start, Some(Instant::now())).await;
                }
                let (timed, load_ends) =
                    (nemesis.take_up(&faults, start_ns, &mut ambushes), Some(at(duration_ms)));
                nemesis.inject_in_order(timed, &mut under_way, start, load_ends).await;
                if duration_ms < until_ms {
                    return under_way.end(ambushes, start, load_ends).await;
                }
                under_way.go_on_until(at(until_ms)).await;
            }
        });
        let _ = task.await;
    }

    /// The time since the last fault has ended. `None` while one is under way.
    fn calm(&self) -> Option<Duration> {
        let state = self.state();
        let ended_ns = state.fault_log.spans.last().map_or(0, |span| span.to_ns);
        state.under_way.is_empty().then(|| Duration::from_nanos(self.world.now_ns() - ended_ns))
    }

    /// Has those lie in wait that wait for a stock program, and gives the others in their order.
    fn take_up(&self, faults: &[Fault], start_ns: u64, ambushes: &mut Vec<Ambush>) -> Vec<Step> {
        let mut timed = Vec::new();
        for fault in Step::all_of(faults).iter().filter(|fault| !fault.is_for_the_whole_run()) {
            self.count_as_planned(fault);
            match self.lie_in_wait(fault, start_ns) {
                Some(ambush) => ambushes.push(ambush),
                None => timed.push(fault.clone()),
            }
        }
        timed.sort_by_key(|fault| fault.at_ms);
        timed
    }

    fn count_as_planned(&self, Step { action, when, .. }: &Step) {
        let may_come =
            |name: &&str| *name == THERE && when.is_some() || action.has_sides() && means_clients(name);
        let watched = when.as_ref().and_then(|when| when.on.as_deref());
        for name in action.machines().into_iter().filter(|name| !may_come(name)).chain(watched) {
            self.find(name);
        }
        self.state().fault_log.counts.entry(action.kind().name()).or_default().armed += 1;
    }

    async fn inject_in_order<'a>(
        &'a self,
        faults: Vec<Step>,
        under_way: &mut UnderWay<'a>,
        start: Instant,
        load_ends: Option<Instant>,
    ) {
        for fault in faults {
            under_way.go_on_until(start + Duration::from_millis(fault.at_ms)).await;
            under_way.0.push(Box::pin(async move {
                let there = self.wait_for_point(&fault, load_ends).await;
                if fault.when.is_none() || there.is_some() {
                    self.carry_out_one(&fault, there.as_deref()).await;
                }
            }));
        }
    }
}
