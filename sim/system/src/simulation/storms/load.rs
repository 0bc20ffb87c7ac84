//! The faults `open_load` and `surge`. The first lasts until the system has recovered from all others, or will not.

use super::gauges::{Amplifier, Gauges};
use crate::driver::traffic::{OVERLOAD, Period, Shortfall};
use crate::driver::{Driver, Found, Halt, Host};
use crate::simulation::arrivals::{Hush, SECOND_NS, Stream};
use crate::simulation::context::{Context, Watched};
use crate::system::Load;
use futures::future::join;
use reports::record::Curve;
use rt::time::sleep;
use seedstorm::guest::work::{self, Effort};
use seedstorm::plan::Kind;
use std::sync::Arc;
use std::time::Duration;

/// Percentages are of the workload's rate, or of this.
const HIGHEST_RATE: u64 = 200;
/// With two descriptors for each, a server stays below the usual limit of 1,024.
const MOST_OPEN: [usize; 2] = [300, 150];
/// No answer costs more.
const HIGHEST_PRICE_NS: u64 = 50_000_000;
pub(super) const BASELINE_NS: u64 = 2 * SECOND_NS;
/// The system has recovered if it carries the load for so long.
const PERIOD_S: u64 = 3;
/// From so long after the faults, a dependency that falls behind ends a run. Its confirmation waits for longer.
const EARLIEST_S: u64 = 12;
/// A circuit breaker may stay open for a minute.
const LEAST_PATIENCE_S: u64 = 70;
/// For a backlog that is draining.
const MOST_PATIENCE_S: u64 = 300;
/// From each of its seconds on, a run may take so many times its limit of wall time.
const WALL_TIMES: u32 = 5;

/// An open load under way.
struct Watch<'a> {
    context: &'a Context,
    stream: &'a Stream,
    gauges: Gauges,
    began_ns: u64,
    /// From the first of the other faults to the end of the last.
    faults_ns: [u64; 2],
    halt: Option<Halt>,
}

impl Context {
    /// Requests that no checker has to know of, at `percent` of what the clients of a workload send.
    fn stream(&self, percent: u64, most_open: usize) -> Option<Stream> {
        let (load, run, wish) = self.unchecked_requests()?;
        let (usual, since_ns) = (self.rate_of(load), self.now_ns().saturating_sub(BASELINE_NS));
        // Those of a slow system send less. Clients that have only just begun show nothing.
        let sent = self.with_history(load, |all| {
            let earlier = all.partition_point(|it| it.begin_ns < since_ns);
            (earlier > 0).then(|| (all.len() - earlier) as u64 * SECOND_NS / BASELINE_NS)
        });
        let usual = sent.filter(|sent| (1..usual * 6 / 10).contains(sent)).unwrap_or(usual);
        let rate = (usual.min(HIGHEST_RATE) * percent / 100).max(1);
        Some(Stream { load: load.index, run, wish: Some(wish), rate, most_open, traffic: Arc::default() })
    }

    pub(in crate::simulation) async fn surge(&self, percent: u64, length: Duration) -> bool {
        let Some(stream) = self.stream(percent, MOST_OPEN[1]) else { return false };
        let end_ns = self.now_ns() + length.as_nanos() as u64;
        self.offer(stream, move |context| context.now_ns() >= end_ns).await;
        true
    }

    pub(in crate::simulation) async fn keep_the_load_on(
        &self,
        percent: u64,
        (busy, busy_percent): (&[usize], u64),
        least: Duration,
    ) -> bool {
        let stream = self.stream(percent, MOST_OPEN[0]).filter(|_| *self.shared.hush.lock() == Hush::Nobody);
        let Some(stream) = stream else { return false };
        *self.shared.hush.lock() = Hush::Load(stream.load);
        work::count(true);
        let is_over = Arc::new(std::sync::OnceLock::new());
        let watch = async {
            let (began_ns, gauges) = (self.now_ns(), Gauges(vec![self.read_the_gauges()]));
            let faults_ns = self.other_faults_ns().unwrap_or([began_ns + SECOND_NS + BASELINE_NS; 2]);
            let mut watch = Watch { context: self, stream: &stream, gauges, began_ns, faults_ns, halt: None };
            let watched = watch.follow(busy, busy_percent, least).await;
            let lasted_ms = (self.now_ns() - began_ns) / 1_000_000;
            self.shared.tally.lock().watched = Some(Watched { lasted_ms, ..watched });
            work::count(false);
            let _ = is_over.set(());
            watch.halt
        };
        let told = is_over.clone();
        let ((), halt) = join(self.offer(stream.clone(), move |_| told.get().is_some()), watch).await;
        halt.into_iter().for_each(|halt| self.halt(halt));
        *self.shared.hush.lock() = Hush::Nobody;
        true
    }

    /// As planned, of those that have not begun.
    fn other_faults_ns(&self) -> Option<[u64; 2]> {
        let load_ns = self.shared.tally.lock().load_ns?;
        let steps = self.stage.plan().steps().into_iter().filter(|it| it.kind() != Kind::OpenLoad);
        let times = steps.map(|it| [it.at_ms, it.at_ms + it.for_ms].map(|ms| load_ns + ms * 1_000_000));
        times.filter(|[from_ns, _]| *from_ns >= self.now_ns()).reduce(|a, b| [a[0].min(b[0]), a[1].max(b[1])])
    }
}

impl Watch<'_> {
    fn load(&self) -> &Load {
        &self.context.system.loads[self.stream.load]
    }

    async fn pass_a_second(&mut self) {
        // A storm is dear, and a slow host must not cut its confirmation short.
        self.context.stage.world().allow_wall_time(WALL_TIMES);
        sleep(Duration::from_secs(1)).await;
        self.gauges.0.push(self.context.read_the_gauges());
    }

    fn until(&self, end_ns: u64, length_ns: u64) -> Period {
        self.stream.traffic.lock().during(end_ns.saturating_sub(length_ns)..end_ns)
    }

    fn effort(&self, busy: &[usize]) -> Effort {
        busy.iter().map(|index| work::effort(self.context.machine(*index))).sum()
    }

    async fn follow(&mut self, busy: &[usize], busy_percent: u64, least: Duration) -> Watched {
        let context = self.context;
        self.pass_a_second().await;
        let busy_ns = SECOND_NS * busy_percent / 100;
        let prices =
            busy.iter().filter_map(|it| work::set_price(context.machine(*it), busy_ns, HIGHEST_PRICE_NS));
        let mut watched = Watched { rate: self.stream.rate, price_ns: prices.max(), ..Watched::default() };
        while context.now_ns() < self.faults_ns[0] {
            self.pass_a_second().await;
        }
        let before = self.until(self.faults_ns[0], BASELINE_NS);
        let [early, late] =
            [SECOND_NS, 0].map(|ago| self.until(self.faults_ns[0].saturating_sub(ago), SECOND_NS));
        let is_piling_up = late.open * 2 > early.open * 3 + 4;
        if !before.is_carried() || is_piling_up || self.faults_ns[0] < self.began_ns + BASELINE_NS {
            let clause =
                "an open load was not carried for 2 s before the faults, so it was not checked after them";
            context.omit(context.system.about(self.load(), clause));
            return watched;
        }
        let is_in_force =
            || context.spells().iter().any(|it| it.kind != Kind::OpenLoad && it.to_ns == context.now_ns());
        while context.now_ns() < self.faults_ns[1].max(self.began_ns + least.as_nanos() as u64)
            || is_in_force()
        {
            self.pass_a_second().await;
        }
        let ends = context.spells().into_iter().filter(|it| it.kind != Kind::OpenLoad).map(|it| it.to_ns);
        let end_ns = ends.max().filter(|ns| *ns > self.faults_ns[0]);
        let Some(end_ns) = end_ns else {
            let is_carried = self.until(context.now_ns(), PERIOD_S * SECOND_NS).shortfall(&before).is_none();
            return Watched { is_carried_at_the_end: is_carried, ..watched };
        };
        self.faults_ns[1] = end_ns;
        let earlier = self.effort(busy);
        watched.is_carried_at_the_end = self.wait_for_recovery(&before, watched.price_ns.is_some()).await;
        Watched { effort: self.effort(busy).since(earlier), ..watched }
    }

    async fn wait_for_recovery(&mut self, before: &Period, has_a_price: bool) -> bool {
        let (context, driver, system) = (self.context, Driver::new(self.context), &*self.context.system);
        let is_behind = |index: &usize| system.loads.iter().all(|load| !load.targets.contains(index));
        let dependencies = Vec::from_iter((0..system.machines.len()).filter(is_behind));
        let patience_s = LEAST_PATIENCE_S.max(system.faults.recovery.as_secs());
        loop {
            self.pass_a_second().await;
            let (now_ns, rate) = (context.now_ns(), self.stream.rate);
            let (after_s, last) =
                ((now_ns - self.faults_ns[1]) / SECOND_NS, self.until(now_ns, PERIOD_S * SECOND_NS));
            context.notes().count(OVERLOAD, rate, SECOND_NS);
            let Some(shortfall) = last.shortfall(before) else {
                if after_s > patience_s && !has_a_price {
                    let text = format!("under {rate} requests a second, a backlog took {after_s} s to drain");
                    driver.warn(driver.found("slow-recovery", text).about(system, self.load()));
                }
                if after_s > PERIOD_S {
                    return true;
                }
                continue;
            };
            let (has_a_backlog, is_draining) =
                (last.has_a_backlog(before), self.gauges.is_draining(&dependencies, after_s));
            let amplifier = self.gauges.amplifier(self.faults_ns[0]);
            let is_flooded =
                |it: &Amplifier| dependencies.contains(&it.hop[1]) && self.gauges.falls_behind(it.hop[1]);
            let is_plain = !context.is_patient
                && shortfall.now.percent() < 50
                && amplifier.as_ref().is_some_and(is_flooded);
            let finding = |why| shortfall.finding(now_ns, rate, after_s, why);
            if has_a_backlog && !is_draining && after_s >= if is_plain { EARLIEST_S } else { patience_s } {
                let found =
                    self.with_its_curve(finding("the backlog is not draining"), &shortfall, amplifier);
                self.halt = driver.unless_known(driver.violation(found.about(system, self.load()))).err();
                return false;
            }
            if after_s >= if has_a_backlog { MOST_PATIENCE_S.max(patience_s) } else { patience_s } {
                match last.open <= before.open + 1 {
                    true => driver.warn(finding("the others fail at once").about(system, self.load())),
                    false if has_a_price => context.omit(
                        "a load was not carried again at assumed costs, which was not confirmed".into(),
                    ),
                    false => driver.warn(finding("no lasting backlog was shown").about(system, self.load())),
                }
                return false;
            }
        }
    }

    fn with_its_curve(&self, mut found: Found, shortfall: &Shortfall, amplifier: Option<Amplifier>) -> Found {
        let names = |hop: [usize; 2]| hop.map(|index| self.context.system.machines[index].name.clone());
        if let Some(Amplifier { hop, before, now }) = amplifier {
            let [from, to] = names(hop);
            found.evidence +=
                &format!("\n{from} calls {to} {now} times a second, and did {before} times before.");
        }
        let (hop, traffic) = (amplifier.map(|it| it.hop), self.stream.traffic.lock());
        let request = shortfall.request.as_ref().filter(|_| traffic.has_several());
        found.clues.curve = Some(Box::new(Curve {
            request: request
                .map(|name| self.context.notes().outputs.secrets(&self.context.system).hide(name)),
            hop: hop.map(names),
            faults_ms: self.faults_ns.map(|ns| (ns - self.began_ns) / 1_000_000),
            seconds: self.gauges.seconds(&traffic, shortfall, hop),
            command: None,
        }));
        found
    }
}
