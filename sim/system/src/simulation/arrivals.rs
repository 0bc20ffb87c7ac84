//! Open loops: requests that begin by a schedule, whether or not earlier ones are answered.

use super::context::Context;
use crate::driver::patience::until;
use crate::driver::traffic::Traffic;
use crate::driver::{Host, Phase, Pool};
use crate::system::Load;
use parking_lot::Mutex;
use reports::record::Rate;
use rt::time::{Instant, sleep_until};
use seedstorm_load::schedule::Schedule;
use seedstorm_workloads::journal::Entry;
use seedstorm_workloads::spec::Arrivals;
use seedstorm_workloads::{Run, Wish};
use std::sync::Arc;
use std::time::Duration;

pub(super) const SECOND_NS: u64 = 1_000_000_000;
/// Of a workload with open arrivals.
const MOST_OPEN: usize = 1000;
/// Clients pause at random, so fewer operations say little about their rate.
const FEWEST_FOR_A_RATE: u64 = 200;

/// Whose clients wait, while others send in their place.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Hush {
    #[default]
    Nobody,
    Load(usize),
    All,
}

/// Requests at a rate. One that arrives while `most_open` are open is not sent.
#[derive(Clone)]
pub(super) struct Stream {
    pub(super) load: usize,
    pub(super) run: Run,
    /// `None` for the workload's own operations.
    pub(super) wish: Option<Wish<'static>>,
    pub(super) rate: u64,
    pub(super) most_open: usize,
    pub(super) traffic: Arc<Mutex<Traffic>>,
}

impl Load {
    pub(super) fn is_open(&self) -> bool {
        self.spec.arrivals == Some(Arrivals::Open)
    }
}

/// A run holds the world's recorders, and so must not outlive its clients in what outlives the world.
pub(super) struct Sharing<'a>(&'a Context);

impl Drop for Sharing<'_> {
    fn drop(&mut self) {
        self.0.shared.run.lock().take();
    }
}

impl Context {
    pub(super) fn share(&self, load: &Load, run: &Run) -> Option<Sharing<'_>> {
        self.system.unchecked_load().filter(|it| it.index == load.index)?;
        *self.shared.run.lock() = Some(run.clone());
        Some(Sharing(self))
    }

    /// Requests of which no checker has to know.
    pub(super) fn unchecked_requests(&self) -> Option<(&Load, Run, Wish<'static>)> {
        let load = self.system.unchecked_load()?;
        Some((load, self.shared.run.lock().as_ref()?.beside(), load.workload.unchecked()?))
    }

    /// That of its clients, which may have been lowered.
    pub(super) fn rate_of(&self, load: &Load) -> u64 {
        self.shared.tally.lock().rates.get(&load.index).copied().unwrap_or(load.workload.rate).into()
    }

    pub(super) async fn wait_while_hushed(&self, load: Option<usize>) {
        until(|| ![Hush::All, load.map_or(Hush::All, Hush::Load)].contains(&self.shared.hush.lock())).await;
    }

    /// Until `is_over`, and then until no request is open.
    pub(super) async fn offer(&self, stream: Stream, is_over: impl Fn(&Context) -> bool + Send + 'static) {
        let (load, context) = (&self.system.loads[stream.load], self.clone());
        // Faults may name any of them.
        self.client_machine(load, self.clients(load));
        let pool = Arc::new(Pool::new(load, self.clients(load)));
        let pace = async move {
            let second = Schedule::constant(stream.rate as f64, Duration::ZERO, Duration::from_secs(1));
            let (due, mut began) = (Vec::from_iter(second.arrivals()), Instant::now());
            'seconds: loop {
                for due in &due {
                    sleep_until(began + *due).await;
                    if stream.wish.is_none() {
                        let since = Instant::now();
                        context.rest_in_a_lull().await;
                        context.wait_while_hushed(Some(stream.load)).await;
                        began += since.elapsed();
                    }
                    if is_over(&context) {
                        break 'seconds;
                    }
                    context.arrive(&stream, &pool);
                }
                began += second.length();
            }
            pool.wait_until_idle().await;
        };
        self.on(self.client_machine(load, 1), pace).await;
    }

    fn arrive(&self, stream: &Stream, pool: &Arc<Pool>) {
        stream.traffic.lock().offer(self.now_ns(), pool.busy());
        if pool.busy() >= stream.most_open {
            return;
        }
        let (process, mut client) = pool.take(&stream.run);
        let (world, pool) = (self.stage.world().clone(), pool.clone());
        let (wish, traffic) = (stream.wish, stream.traffic.clone());
        drop(rt::spawn(async move {
            match wish {
                Some(wish) => {
                    let sent = client.send(wish).await;
                    sent.into_iter().for_each(|sent| traffic.lock().end(world.now_ns(), sent));
                }
                None => client.act().await,
            }
            pool.put_back(process, client);
        }));
    }

    /// Those of `arrivals = "open"`, until the final phase.
    pub(super) async fn run_open_clients(&self, load: &Load, run: &Run) {
        let (run, rate, traffic) = (run.clone(), load.workload.rate.into(), Arc::default());
        let stream = Stream { load: load.index, run, wish: None, rate, most_open: MOST_OPEN, traffic };
        self.offer(stream, |context| context.phase() == Phase::Final).await;
    }

    /// Of the workloads that name a rate, from the beginning of the plan until its first fault.
    pub(super) fn note_the_rates(&self, histories: &[Vec<Entry>]) {
        let Some(from_ns) = self.shared.tally.lock().load_ns else { return };
        let healed_ns = self.notes().healed_ns;
        let to_ns = self.spells().iter().map(|it| it.from_ns).min().unwrap_or(healed_ns).max(from_ns);
        for (load, history) in self.system.loads.iter().zip(histories) {
            let (offered, has_a_rate) = (u64::from(load.workload.rate), load.workload.is_rate_chosen());
            if !(has_a_rate || load.is_open()) || offered * (to_ns - from_ns) < FEWEST_FOR_A_RATE * SECOND_NS
            {
                continue;
            }
            let sent = history.iter().filter(|it| (from_ns..to_ns).contains(&it.begin_ns)).count() as u64;
            let delivered = (sent * SECOND_NS + (to_ns - from_ns) / 2) / (to_ns - from_ns);
            let remark = format!("{offered} operations a second were offered, and {delivered} delivered");
            self.notes().remarks.insert(self.system.about(load, &remark));
            self.notes().record.rates.push(Rate { workload: load.name.clone(), offered, delivered });
            // Shrinking takes clients away.
            if delivered * 5 < offered * 4 && self.clients(load) >= load.workload.clients.into() {
                let why = match load.is_open() {
                    true => &format!("because {MOST_OPEN} operations were open"),
                    false => "because they wait for their answers; `arrivals = \"open\"` keeps to it",
                };
                self.omit(self.system.about(load, &format!("the clients sent far less than `rate`, {why}")));
            }
        }
    }
}
