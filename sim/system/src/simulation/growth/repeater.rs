//! One client that repeats requests or an outage, and notices when the system stops serving.

use super::trail::{Census, Key};
use crate::simulation::context::Context;
use rt::time::{Instant, sleep};
use seedstorm::guest::census;
use seedstorm_workloads::{Client, Wish};
use std::collections::BTreeMap;
use std::time::Duration;

/// The reads of one outage at most, and the requests that show which one adds to a count.
const REQUESTS: u64 = 300;
/// Before a count.
const SETTLING: Duration = Duration::from_secs(2);
/// A request that used to work is broken after so many failures in a row.
const FAILURES: u64 = 10;

/// The machines that are away, for how long, and whether they are killed.
pub(in crate::simulation) type Outage<'a> = (&'a [usize], Duration, bool);

pub(super) struct Repeater<'a> {
    pub(super) context: &'a Context,
    pub(super) outage: Option<Outage<'a>>,
    pub(super) rate: u64,
    pub(super) sent: u64,
    /// By each request that was ever served, its failures in a row.
    pub(super) failures: BTreeMap<String, u64>,
    outages: u64,
    client: Client,
    troubles: usize,
}

impl<'a> Repeater<'a> {
    pub(super) fn new(context: &'a Context, outage: Option<Outage<'a>>, client: Client, rate: u64) -> Self {
        let troubles = context.notes().troubles();
        Repeater { context, outage, rate, sent: 0, failures: BTreeMap::new(), outages: 0, client, troubles }
    }

    pub(super) fn repetitions(&self) -> u64 {
        if self.outage.is_some() { self.outages } else { self.sent }
    }

    /// At a quiet moment.
    pub(super) async fn census(&mut self) -> Census {
        self.client.hang_up();
        sleep(SETTLING).await;
        let (context, away) = (self.context, self.outage.map_or(&[][..], |it| it.0));
        let machines = context.system.machines.iter().enumerate();
        let own = machines.filter(|(index, it)| !it.is_external && !away.contains(index));
        let of = |index| census::take(context.stage.world(), context.machine(index)).into_iter();
        own.flat_map(|(index, _)| of(index).map(move |(resource, stock)| ((resource, index), stock)))
            .collect()
    }

    /// A program has ended.
    pub(super) fn has_trouble(&self) -> bool {
        self.context.notes().troubles() > self.troubles
    }

    pub(super) fn is_broken(&self) -> bool {
        self.failures.values().any(|count| *count >= FAILURES) || self.has_trouble()
    }

    /// At the workload's rate. Some leaks are of connections, and some of requests on one connection.
    async fn send(&mut self, wish: Wish<'_>) -> Option<String> {
        let began = Instant::now();
        let sent = self.client.send(wish).await?;
        self.sent += 1;
        if self.sent.is_multiple_of(3) {
            self.client.hang_up();
        }
        sleep((Duration::from_secs(1) / self.rate as u32).saturating_sub(began.elapsed())).await;
        if sent.is_served {
            self.failures.insert(sent.request.clone(), 0);
        } else if let Some(count) = self.failures.get_mut(&sent.request) {
            *count += 1;
        }
        Some(sent.request)
    }

    pub(super) async fn send_many(&mut self, wish: Wish<'_>, most: u64) {
        let last = self.sent + most;
        while self.sent < last && !self.is_broken() && self.send(wish).await.is_some() {}
    }

    /// Afterwards it is broken only if a request keeps failing. One that is not sent gets the benefit of the doubt.
    pub(super) async fn try_again(&mut self, wish: Wish<'_>) {
        self.failures.values_mut().for_each(|count| *count = 0);
        self.send_many(wish, self.failures.len() as u64).await;
        if self.failures.values().any(|count| *count > 0) {
            self.send_many(wish, FAILURES * self.failures.len() as u64).await;
        }
    }

    /// False if there were fewer.
    pub(super) async fn repeat(&mut self, wish: Wish<'_>, times: u64) -> bool {
        let last = self.repetitions() + times;
        match self.outage {
            None => self.send_many(wish, times).await,
            Some(outage) => {
                while self.outages < last && !self.is_broken() {
                    self.cause_an_outage(outage).await;
                }
            }
        }
        self.repetitions() == last && !self.is_broken()
    }

    async fn cause_an_outage(&mut self, (machines, length, kills): Outage<'_>) {
        let (context, world, began) = (self.context, self.context.stage.world(), Instant::now());
        let ids = || machines.iter().map(|index| context.machine(*index));
        self.outages += 1;
        ids().for_each(|id| _ = if kills { world.crash(id) } else { world.pause(id) });
        let last = self.sent + REQUESTS;
        while began.elapsed() < length && self.sent < last && self.send(Wish::Read).await.is_some() {}
        sleep(length.saturating_sub(began.elapsed())).await;
        ids().for_each(|id| if kills { world.start(id) } else { _ = world.resume(id) });
        let limit = Instant::now() + context.system.faults.recovery;
        loop {
            sleep(SETTLING).await;
            self.try_again(Wish::Read).await;
            if !self.is_broken() || Instant::now() > limit || self.has_trouble() {
                return;
            }
        }
    }

    /// The request that alone adds to a count, if there is one.
    pub(super) async fn blame(&mut self, wish: Wish<'_>, key: Key) -> Option<String> {
        let (world, machine) = (self.context.stage.world(), self.context.machine(key.1));
        let amount = || census::take(world, machine).get(&key.0).map_or(0, |it| it.amount.cast_signed());
        let (mut changes, last) = (BTreeMap::<_, i64>::new(), self.sent + REQUESTS);
        while self.sent < last && !self.is_broken() && self.failures.len() > 1 {
            let before = amount();
            let request = self.send(wish).await?;
            self.client.hang_up();
            sleep(SETTLING / 40).await;
            *changes.entry(request).or_default() += amount() - before;
        }
        let all: i64 = changes.values().sum();
        let most = changes.into_iter().max_by_key(|(_, change)| *change);
        let only = self.failures.keys().next().filter(|_| self.failures.len() == 1).cloned();
        only.or(most.filter(|(_, change)| *change > 0 && change * 5 >= all * 4).map(|(request, _)| request))
    }
}
