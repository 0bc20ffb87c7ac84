//! The fault `repetition`. A copy of the run repeats requests or an outage while all other clients wait, and follows
//! whatever grows until it levels off, reaches its limit, or has cost enough.

use super::trail::{Census, Key, Trail};
use crate::driver::{Driver, Found};
use crate::simulation::arrivals::Hush;
use crate::simulation::context::Context;
use rt::time::{Instant, sleep};
use seedstorm::guest::census::{self, Resource};
use seedstorm::guest::inspect::usage;
use seedstorm_workloads::{Client, Wish};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The requests of the first window, and of each outage at most.
const REQUESTS: [u64; 2] = [60, 300];
/// So many things are more than a pool holds: after requests, and after outages.
const FEWEST: [u64; 2] = [300, 24];
/// A lead is followed for so many system calls, and five times as far if its limit is that near.
const CALLS: u64 = 400_000;
/// Before a count.
const SETTLING: Duration = Duration::from_secs(2);
/// Before the last one. Idle connections and threads mostly end within two minutes.
const QUIET: Duration = Duration::from_secs(150);
/// So many requests that used to work end a window.
const FAILURES: u64 = 10;
/// With no more room than this, a limit is reached.
const LEAST_ROOM: u64 = 3;
const MOST_LEAKS: usize = 3;
const WALL_TIMES: u32 = 5;

/// The machines that are away, for how long, and whether they are killed.
pub(in crate::simulation) type Outage<'a> = (&'a [usize], Duration, bool);

/// What the copy tells the run.
#[derive(Default, Serialize, Deserialize)]
struct Report {
    leaks: Vec<Leak>,
    repetitions: u64,
    /// A program has ended, and not at a limit.
    has_trouble: bool,
}

#[derive(Serialize, Deserialize)]
struct Leak {
    machine: usize,
    what: String,
    request: Option<String>,
    function: Option<String>,
    evidence: String,
    is_at_its_limit: bool,
}

struct Repeater<'a> {
    context: &'a Context,
    outage: Option<Outage<'a>>,
    client: Client,
    rate: u64,
    sent: u64,
    served: BTreeSet<String>,
    failures: u64,
    troubles: usize,
    /// They have grown along with a leak.
    explained: BTreeSet<Key>,
    report: Report,
}

fn calls_so_far() -> u64 {
    usage().iter().map(|machine| machine.calls).sum()
}

fn name(resource: Resource) -> &'static str {
    match resource {
        Resource::Descriptors => "descriptors",
        Resource::Connections => "connections",
        Resource::Threads => "threads",
        Resource::Zombies => "zombies",
        Resource::TemporaryFiles => "temporary files",
        Resource::Memory => "memory",
    }
}

impl Context {
    pub(in crate::simulation) async fn repeat_and_count(&self, outage: Outage<'_>) -> bool {
        let outage = Some(outage).filter(|(machines, ..)| !machines.is_empty());
        self.stage.world().allow_wall_time(WALL_TIMES);
        let Ok(Some(report)) = self.stage.detour(Box::pin(self.look_for_leaks(outage))).await else {
            self.omit(
                "a search for leaks did not come to its end, perhaps for lack of memory or time".into(),
            );
            return false;
        };
        let Some(Report { leaks, repetitions, has_trouble }) = report else { return false };
        self.notes().count("leak", repetitions, 0);
        let driver = Driver::new(self);
        for Leak { machine, what, request, function, evidence, is_at_its_limit } in leaks {
            let mut found = Found { machine: Some(machine), ..driver.found("leak", evidence) };
            let signature = &mut found.signature;
            (signature.machine, signature.error) =
                (Some(self.system.machines[machine].group.clone()), Some(what));
            (signature.request, signature.function) = (request, function);
            match is_at_its_limit {
                true => driver.unless_known(driver.violation(found)).unwrap_or_else(|halt| self.halt(halt)),
                false => driver.warn(found),
            }
        }
        // The usual checkers see it when it happens in the run itself. Other techniques have the outages.
        if has_trouble && outage.is_none() {
            self.stage.world().allow_wall_time(WALL_TIMES);
            Box::pin(self.look_for_leaks(outage)).await;
        }
        true
    }

    async fn look_for_leaks(&self, outage: Option<Outage<'_>>) -> Option<Report> {
        let (load, run, widest) = self.unchecked_requests()?;
        let (context, rate, troubles) = (self.clone(), self.rate_of(load), self.notes().troubles());
        let outage = outage.map(|(machines, length, kills)| (machines.to_vec(), length, kills));
        // Data takes memory, so that counts only while nobody writes.
        let others_write =
            self.system.tests.is_some() || self.system.loads.iter().any(|it| it.client.is_some());
        let search = async move {
            let mut repeater = Repeater {
                context: &context,
                outage: outage.as_ref().map(|(machines, length, kills)| (&machines[..], *length, *kills)),
                client: Client::new(&run, 1),
                rate,
                sent: 0,
                served: BTreeSet::new(),
                failures: 0,
                troubles,
                explained: BTreeSet::new(),
                report: Report::default(),
            };
            sleep(SETTLING).await;
            // The reads of a flow need what its other steps make.
            repeater.send_many(widest, REQUESTS[0]).await;
            if outage.is_none() && widest == Wish::Any {
                repeater.search(widest, false).await;
            }
            repeater.search(Wish::Read, !others_write).await;
            repeater.report
        };
        let before = std::mem::replace(&mut *self.shared.hush.lock(), Hush::All);
        let report = self.on(self.client_machine(load, 1), search).await;
        *self.shared.hush.lock() = before;
        report
    }
}

impl Repeater<'_> {
    fn census(&self) -> Census {
        let (context, away) = (self.context, self.outage.map_or(&[][..], |it| it.0));
        let machines = context.system.machines.iter().enumerate();
        let own = machines.filter(|(index, it)| !it.is_external && !away.contains(index));
        let of = |index| census::take(context.stage.world(), context.machine(index)).into_iter();
        own.flat_map(|(index, _)| of(index).map(move |(resource, stock)| ((resource, index), stock)))
            .collect()
    }

    fn has_trouble(&self) -> bool {
        self.context.notes().troubles() > self.troubles
    }

    fn is_broken(&self) -> bool {
        self.failures >= FAILURES || self.has_trouble()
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
        self.failures += u64::from(!sent.is_served && self.served.contains(&sent.request));
        self.served.extend(sent.is_served.then(|| sent.request.clone()));
        Some(sent.request)
    }

    async fn send_many(&mut self, wish: Wish<'_>, most: u64) -> u64 {
        let first = self.sent;
        while self.sent < first + most && !self.is_broken() && self.send(wish).await.is_some() {}
        self.sent - first
    }

    /// The request that alone adds to a count, if there is one.
    async fn blame(&mut self, wish: Wish<'_>, key: Key) -> Option<String> {
        let (world, machine) = (self.context.stage.world(), self.context.machine(key.1));
        let amount = || census::take(world, machine).get(&key.0).map_or(0, |it| it.amount.cast_signed());
        let mut changes = BTreeMap::<_, i64>::new();
        for _ in 0..REQUESTS[1] {
            let before = amount();
            let request = self.send(wish).await?;
            self.client.hang_up();
            sleep(SETTLING / 40).await;
            *changes.entry(request).or_default() += amount() - before;
        }
        let (all, is_alone): (i64, _) = (changes.values().sum(), changes.len() == 1);
        let most = changes.into_iter().max_by_key(|(_, change)| *change)?;
        (is_alone || most.1 > 0 && most.1 * 5 >= all * 4).then_some(most.0)
    }

    async fn cause_an_outage(&mut self, (machines, length, kills): Outage<'_>) {
        let (context, world, began) = (self.context, self.context.stage.world(), Instant::now());
        let ids = || machines.iter().map(|index| context.machine(*index));
        ids().for_each(|id| _ = if kills { world.crash(id) } else { world.pause(id) });
        let last = self.sent + REQUESTS[1];
        while began.elapsed() < length && self.sent < last && self.send(Wish::Read).await.is_some() {}
        sleep(length.saturating_sub(began.elapsed())).await;
        ids().for_each(|id| if kills { world.start(id) } else { _ = world.resume(id) });
        let limit = Instant::now() + context.system.faults.recovery;
        loop {
            sleep(SETTLING).await;
            self.failures = 0;
            self.send_many(Wish::Read, FAILURES).await;
            if self.failures == 0 || Instant::now() > limit || self.has_trouble() {
                self.failures *= FAILURES;
                return;
            }
        }
    }

    /// Adds a count after so many more repetitions. False if there were fewer.
    async fn extend(&mut self, trail: &mut Trail, wish: Wish<'_>, most: u64) -> bool {
        let mut done = 0;
        self.failures = 0;
        match self.outage {
            None => done = self.send_many(wish, most).await,
            Some(outage) => {
                while done < most && !self.is_broken() {
                    self.cause_an_outage(outage).await;
                    done += 1;
                }
            }
        }
        self.client.hang_up();
        sleep(SETTLING).await;
        self.report.repetitions += done;
        let is_whole = done == most && !self.is_broken();
        // A program that has ended holds nothing.
        if !self.has_trouble() {
            trail.add(done, self.census(), is_whole);
        }
        is_whole
    }

    /// Two windows, which are all that a sound system costs.
    async fn begin(&mut self, wish: Wish<'_>, is_wanted: impl Fn(&Key) -> bool) -> Option<Trail> {
        let first = if self.outage.is_some() { 1 } else { REQUESTS[0] };
        let mut warm_up = Trail::new(Census::new(), |_| false);
        self.extend(&mut warm_up, wish, first).await.then_some(())?;
        let mut trail = Trail::new(self.census(), |key| is_wanted(key) && !self.explained.contains(key));
        for window in [first, 2 * first] {
            self.extend(&mut trail, wish, window).await.then_some(())?;
        }
        Some(trail).filter(|it| !it.leads.is_empty())
    }

    async fn search(&mut self, wish: Wish<'_>, counts_memory: bool) {
        while self.report.leaks.len() < MOST_LEAKS && !self.is_broken() {
            let is_wanted = |key: &Key| counts_memory || key.0 != Resource::Memory;
            let Some(trail) = self.begin(wish, is_wanted).await else { break };
            let Some(key) = trail.leads.first().copied() else { break };
            let request = if self.outage.is_none() { self.blame(wish, key).await } else { None };
            // Alone, a request may lack what the others make for it.
            let mut alone = None;
            if let Some(named) = request.as_deref().filter(|_| self.served.len() > 1).map(Wish::Named) {
                alone =
                    self.begin(named, is_wanted).await.filter(|it| it.leads.contains(&key)).zip(Some(named));
            }
            let (trail, wish) = alone.unwrap_or((trail, wish));
            if !self.follow(trail, wish, (key, request.clone())).await {
                break;
            }
        }
        self.report.has_trouble =
            self.has_trouble() && self.report.leaks.iter().all(|it| !it.is_at_its_limit);
    }

    /// False if there is no more to look for.
    async fn follow(
        &mut self,
        mut trail: Trail,
        wish: Wish<'_>,
        (first, request): (Key, Option<String>),
    ) -> bool {
        let (world, began_calls) = (self.context.stage.world(), calls_so_far());
        let fewest = FEWEST[usize::from(self.outage.is_some())];
        let (mut key, mut origin) = (first, (None, None));
        for number in 0u64.. {
            let Some(lead) = trail.leads.first().copied() else { return false };
            let ([growth, window], room) = (trail.step(lead, 0), trail.stock(lead, 0).room);
            let is_counted = lead.0 != Resource::Memory;
            let is_near = is_counted && room.is_some_and(|room| room < growth * 8);
            let has_cost_enough = calls_so_far() - began_calls > if is_near { 5 * CALLS } else { CALLS };
            let is_proven = !is_counted && trail.is_evident(lead, fewest);
            if has_cost_enough || is_proven || self.is_broken() {
                break;
            }
            let is_traced = number == 0 || lead != key;
            if is_traced {
                census::trace(world, self.context.machine(lead.1), lead.0);
            }
            key = lead;
            let is_whole = self.extend(&mut trail, wish, 2 * window).await;
            origin = if is_traced { census::origin(world) } else { origin };
            if !is_whole {
                break;
            }
        }
        let is_leak = trail.leads.first() == Some(&key);
        let leak = if is_leak { self.judge(&trail, key, wish, fewest).await } else { None };
        let Some(mut leak) = leak else { return false };
        let (what, place) = origin;
        leak.request = request.filter(|_| key == first);
        leak.evidence = self.cause(leak.request.as_deref(), key) + &leak.evidence;
        leak.evidence.extend(what.map(|what| format!("\nMost of them are: {what}")));
        leak.evidence.extend(place.as_ref().map(|place| format!("\nThey were made in: {place}")));
        leak.evidence.extend(
            leak.is_at_its_limit
                .then(|| self.context.notes().last_lines(&self.context.system.machines[key.1].name)),
        );
        let goes_on = !leak.is_at_its_limit;
        self.explained.extend(&trail.leads);
        self.report.leaks.push(Leak { function: place, ..leak });
        goes_on
    }

    fn cause(&self, request: Option<&str>, (resource, machine): Key) -> String {
        let machines = &self.context.system.machines;
        let cause = match (self.outage, request) {
            (Some((away, length, _)), _) => {
                let names = Vec::from_iter(away.iter().map(|index| &*machines[*index].name)).join(", ");
                format!("each outage of {names} for {length:?}")
            }
            (None, Some(request)) => format!("each `{request}`"),
            (None, None) => "its requests".to_owned(),
        };
        format!("{} leaks {} with {cause}", machines[machine].name, name(resource))
    }

    /// What follows the cause in its evidence. `None` unless it is a leak.
    async fn judge(&mut self, trail: &Trail, key: Key, wish: Wish<'_>, fewest: u64) -> Option<Leak> {
        let (stock, growth, was_broken) = (trail.stock(key, 0), trail.growth(key), self.is_broken());
        let [step, window] = trail.step(key, 0);
        let is_counted = key.0 != Resource::Memory;
        // After the end of a program, the last count is the one before that window.
        let most_room = if self.has_trouble() { 2 * step + LEAST_ROOM } else { LEAST_ROOM };
        let is_full = is_counted && was_broken && stock.room.is_some_and(|room| room <= most_room);
        (trail.is_evident(key, fewest) || is_counted && was_broken && growth >= FEWEST[1]).then_some(())?;
        if !self.has_trouble() {
            sleep(QUIET).await;
            (self.census().get(&key)?.amount >= trail.first(key) + growth / 2).then_some(())?;
            self.failures = 0;
            self.send_many(wish, if was_broken { REQUESTS[0] } else { 0 }).await;
        }
        (trail.is_evident(key, fewest) || self.is_broken()).then_some(())?;
        let amount = |it: u64| if is_counted { it.to_string() } else { format!("{} MiB", it >> 20) };
        let left = stock.room.and_then(|room| (room * window).checked_div(step));
        let outlook = match left {
            _ if self.has_trouble() => "Then a program has ended.".to_owned(),
            _ if self.is_broken() && is_full => "That is its limit, and requests fail.".to_owned(),
            _ if self.is_broken() => "Since then, requests fail.".to_owned(),
            Some(left) if self.outage.is_some() => format!("{left} more would reach its limit."),
            Some(left) => {
                let time = humantime::format_duration(Duration::from_secs(left / self.rate));
                format!("{left} more would reach its limit, in {time} at {} a second.", self.rate)
            }
            None => "Nothing limits that but the disk.".to_owned(),
        };
        let (from, to, times) = (amount(trail.first(key)), amount(stock.amount), trail.repetitions());
        Some(Leak {
            machine: key.1,
            what: name(key.0).to_owned(),
            request: None,
            function: None,
            evidence: format!(", from {from} to {to} in {times} repetitions. {outlook}"),
            is_at_its_limit: is_full && self.is_broken(),
        })
    }
}
