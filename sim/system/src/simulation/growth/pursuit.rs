//! Follows whatever grows until it levels off, reaches its limit, or has cost enough.

use super::repeater::Repeater;
use super::trail::{Census, Key, Trail};
use rt::time::sleep;
use seedstorm::guest::census::{self, Resource};
use seedstorm::guest::inspect::usage;
use seedstorm_workloads::Wish;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Of the first window.
const REQUESTS: u64 = 60;
/// So many things are more than a pool holds: after requests, and after outages.
const FEWEST: [u64; 2] = [300, 24];
/// A lead is followed for so many system calls, and five times as far if its limit is that near.
const CALLS: u64 = 400_000;
/// Memory is followed no further, since the host has to give it.
const MOST_BYTES: u64 = 100 << 20;
/// Before the last count. Idle connections and threads mostly end within two minutes.
const QUIET: Duration = Duration::from_secs(150);
/// With no more room than this, a limit is reached.
const LEAST_ROOM: u64 = 3;
/// No data is so many times as large as the request that has brought it.
const MOST_OVERHEAD: u64 = 200;
const MOST_LEADS: usize = 3;

#[derive(Serialize, Deserialize)]
pub(super) struct Leak {
    pub(super) machine: usize,
    pub(super) what: String,
    pub(super) request: Option<String>,
    pub(super) function: Option<String>,
    pub(super) evidence: String,
    pub(super) is_at_its_limit: bool,
}

pub(super) struct Pursuit<'a> {
    pub(super) repeater: Repeater<'a>,
    pub(super) leaks: Vec<Leak>,
    /// Before the first request.
    first: Census,
    /// They have levelled off, or have grown along with a leak.
    settled: BTreeSet<Key>,
    /// Of all requests so far.
    sent_bytes: Arc<AtomicU64>,
    /// The requests may bring data.
    may_write: bool,
}

/// What is known of a count that grows.
struct Lead {
    key: Key,
    request: Option<String>,
    /// What most of the things are, and the function that has made them.
    origin: Option<(Option<String>, Option<String>)>,
    /// Those that its last window has sent.
    requests: u64,
}

fn calls_so_far() -> u64 {
    usage().iter().map(|machine| machine.calls).sum()
}

impl<'a> Pursuit<'a> {
    pub(super) async fn new(mut repeater: Repeater<'a>, sent_bytes: Arc<AtomicU64>) -> Self {
        let (first, (leaks, settled, may_write)) = (repeater.census().await, Default::default());
        Pursuit { first, repeater, leaks, settled, sent_bytes, may_write }
    }

    pub(super) async fn search_all(&mut self, widest: Wish<'_>, counts_memory: bool) {
        // The reads of a flow need what its other steps make.
        self.repeater.send_many(widest, REQUESTS).await;
        if self.repeater.outage.is_none() && widest == Wish::Any {
            self.may_write = true;
            self.search(widest, counts_memory).await;
            self.may_write = false;
            // What is too little for a write may still be a leak of a read.
            let leaks = &self.leaks;
            self.settled
                .retain(|key| key.0 != Resource::Memory || leaks.iter().any(|it| it.machine == key.1));
        }
        self.search(Wish::Read, counts_memory).await;
        // A quick leak is at its limit before it has left a trail.
        if self.repeater.is_broken() && !self.repeater.has_trouble() && self.leaks.is_empty() {
            let mut trail = Trail::new(0, self.first.clone(), |key| key.0 != Resource::Memory);
            trail.add(self.repeater.repetitions(), self.repeater.census().await, false);
            let full = trail
                .leads
                .iter()
                .filter(|key| trail.stock(**key, 0).room.is_some_and(|it| it <= LEAST_ROOM));
            if let Some(key) = full.copied().max_by_key(|key| trail.growth(*key)) {
                self.judge(&trail, Lead { key, request: None, origin: None, requests: 0 }, widest).await;
            }
        }
    }

    /// Adds a count after so many more repetitions. False if there were fewer.
    async fn extend(&mut self, trail: &mut Trail, wish: Wish<'_>, times: u64) -> bool {
        let bytes = self.sent_bytes.load(Ordering::Relaxed);
        let is_whole = self.repeater.repeat(wish, times).await;
        let census = self.repeater.census().await;
        // A program that has ended holds nothing.
        if !self.repeater.has_trouble() {
            trail.add(self.repeater.repetitions(), census, is_whole);
        }
        if self.may_write {
            trail.excuse_memory(MOST_OVERHEAD * (self.sent_bytes.load(Ordering::Relaxed) - bytes));
        }
        is_whole
    }

    fn first_window(&self) -> u64 {
        if self.repeater.outage.is_some() { 1 } else { REQUESTS }
    }

    /// Two windows, which are all that a sound system costs.
    async fn begin(&mut self, wish: Wish<'_>, counts_memory: bool) -> Option<Trail> {
        self.repeater.repeat(wish, self.first_window()).await.then_some(())?;
        let census = self.repeater.census().await;
        let is_wanted =
            |key: &Key| (counts_memory || key.0 != Resource::Memory) && !self.settled.contains(key);
        let mut trail = Trail::new(self.repeater.repetitions(), census, is_wanted);
        for times in [1, 2] {
            self.extend(&mut trail, wish, times * self.first_window()).await.then_some(())?;
        }
        Some(trail).filter(|it| !it.leads.is_empty())
    }

    async fn search(&mut self, wish: Wish<'_>, counts_memory: bool) {
        let context = self.repeater.context;
        for _ in 0..MOST_LEADS {
            let Some(trail) = self.begin(wish, counts_memory).await else { return };
            let Some(key) = trail.leads.first().copied() else { return };
            census::trace(context.stage.world(), context.machine(key.1), key.0);
            let is_of_requests = self.repeater.outage.is_none();
            let request = if is_of_requests { self.repeater.blame(wish, key).await } else { None };
            // Alone, a request may lack what the others make for it.
            let mut alone = None;
            if let Some(named) =
                request.as_deref().filter(|_| self.repeater.failures.len() > 1).map(Wish::Named)
            {
                alone = self
                    .begin(named, counts_memory)
                    .await
                    .filter(|it| it.leads.contains(&key))
                    .zip(Some(named));
            }
            let (was_narrowed, leaks) = (alone.is_some(), self.leaks.len());
            let (trail, wish) = alone.unwrap_or((trail, wish));
            self.follow(trail, wish, Lead { key, request: request.clone(), origin: None, requests: 0 }).await;
            self.settled.insert(key);
            if !was_narrowed && self.leaks.len() == leaks {
                return;
            }
        }
    }

    async fn follow(&mut self, mut trail: Trail, wish: Wish<'_>, mut lead: Lead) {
        let (context, began_calls) = (self.repeater.context, calls_so_far());
        let (world, mut times) = (context.stage.world(), 4 * self.first_window());
        loop {
            let sent = self.repeater.sent;
            let is_whole = self.extend(&mut trail, wish, times).await;
            lead.origin.get_or_insert_with(|| census::origin(world));
            (times, lead.requests) = (2 * times, self.repeater.sent - sent);
            let Some(key) = trail.leads.first().copied() else { return };
            if key != lead.key {
                census::trace(world, context.machine(key.1), key.0);
                lead = Lead { key, request: None, origin: None, ..lead };
            }
            let ([growth, _], room) = (trail.step(key, 0), trail.stock(key, 0).room);
            let is_enough = match key.0 {
                Resource::Memory if self.repeater.outage.is_some() => trail.is_evident(key, 0),
                Resource::Memory => trail.windows() >= 4 && trail.growth(key) >= MOST_BYTES,
                _ => false,
            };
            let is_near = key.0 != Resource::Memory && room.is_some_and(|room| room < growth * 8);
            if !is_whole
                || is_enough
                || calls_so_far() - began_calls > if is_near { 5 * CALLS } else { CALLS }
            {
                return self.judge(&trail, lead, wish).await;
            }
        }
    }

    /// Whether it stays when all is quiet, and is not of the reads that have gone with an outage.
    async fn stays(&mut self, trail: &Trail, Lead { key, requests, .. }: &Lead, wish: Wish<'_>) -> bool {
        let amount = |census: Census| census.get(key).map_or(0, |it| it.amount);
        sleep(QUIET).await;
        let before = amount(self.repeater.census().await);
        if self.repeater.is_broken() {
            self.repeater.try_again(wish).await;
        } else if self.repeater.outage.is_some() {
            self.repeater.send_many(wish, requests / 2).await;
            if amount(self.repeater.census().await) > before + trail.step(*key, 0)[0] / 4 {
                return false;
            }
        }
        before >= trail.first(*key) + trail.growth(*key) / 2
    }

    async fn judge(&mut self, trail: &Trail, lead: Lead, wish: Wish<'_>) {
        let (key, has_trouble) = (lead.key, self.repeater.has_trouble());
        let is_evident = trail.is_evident(key, FEWEST[usize::from(self.repeater.outage.is_some())]);
        let may_have_broken_it = key.0 != Resource::Memory && trail.growth(key) >= FEWEST[1];
        let counts = |repeater: &Repeater<'_>| is_evident || may_have_broken_it && repeater.is_broken();
        if !(counts(&self.repeater)
            && (has_trouble || self.stays(trail, &lead, wish).await)
            && counts(&self.repeater))
        {
            return;
        }
        // After the end of a program, the last count is the one before that window.
        let most_room = LEAST_ROOM + if has_trouble { 4 * trail.step(key, 0)[0] } else { 0 };
        let is_full = may_have_broken_it && trail.stock(key, 0).room.is_some_and(|room| room <= most_room);
        let is_at_its_limit = is_full && self.repeater.is_broken();
        let (context, (what, function)) = (self.repeater.context, lead.origin.unwrap_or_default());
        let mut evidence = self.sentences(trail, key, lead.request.as_deref(), is_full);
        evidence.extend(what.map(|what| format!("\nMost of them are: {what}")));
        evidence.extend(function.as_ref().map(|place| format!("\nThey were made in: {place}")));
        evidence.extend(
            is_at_its_limit.then(|| context.notes().last_lines(&context.system.machines[key.1].name)),
        );
        self.settled.extend(&trail.leads);
        let (what, request) = (key.0.name().to_owned(), lead.request);
        self.leaks.push(Leak { machine: key.1, what, request, function, evidence, is_at_its_limit });
    }

    fn sentences(&self, trail: &Trail, key: Key, request: Option<&str>, is_full: bool) -> String {
        let Repeater { context, outage, rate, .. } = self.repeater;
        let (machines, stock, [step, window]) =
            (&context.system.machines, trail.stock(key, 0), trail.step(key, 0));
        let cause = match (outage, request) {
            (Some((away, length, _)), _) => {
                let names = Vec::from_iter(away.iter().map(|index| &*machines[*index].name)).join(", ");
                format!("each outage of {names} for {length:?}")
            }
            (None, Some(request)) => format!("each `{request}`"),
            (None, None) => "its requests".to_owned(),
        };
        let outlook = match stock.room.and_then(|room| (room * window).checked_div(step)) {
            _ if self.repeater.has_trouble() => "Then a program has ended.".to_owned(),
            _ if self.repeater.is_broken() && is_full => "That is its limit, and requests fail.".to_owned(),
            _ if self.repeater.is_broken() => "Since then, requests fail.".to_owned(),
            Some(left) if outage.is_some() => format!("{left} more would reach its limit."),
            Some(left) => {
                let time = humantime::format_duration(Duration::from_secs(left / rate));
                format!("{left} more would reach its limit, in {time} at {rate} a second.")
            }
            None => "Nothing limits that but the disk.".to_owned(),
        };
        let amount =
            |it: u64| if key.0 == Resource::Memory { format!("{} MiB", it >> 20) } else { it.to_string() };
        format!(
            "{} leaks {} with {cause}, from {} to {} in {} repetitions. {outlook}",
            machines[key.1].name,
            key.0.name(),
            amount(trail.first(key)),
            amount(stock.amount),
            trail.repetitions()
        )
    }
}
