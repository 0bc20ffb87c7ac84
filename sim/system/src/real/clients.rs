//! The built-in clients, and whether the system carries their load after the faults as it did before.

use super::history::{Done, History};
use crate::driver::traffic::{OVERLOAD, Traffic};
use crate::driver::{Driver, Halt, Host, Pool, Spell};
use crate::system::Load;
use parking_lot::Mutex;
use seedstorm_load::Options;
use seedstorm_plan::{Group, model::Property};
use seedstorm_workloads::{Accounts, Client, Ending, Run, Users, Visit};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};

const SECOND_NS: u64 = 1_000_000_000;
/// Of the periods that are compared.
const PERIOD_NS: u64 = 3 * SECOND_NS;
/// A backlog gets three times as long as the faults have lasted, and at least this.
const SHORTEST_TAIL_NS: u64 = 8 * SECOND_NS;

pub(super) struct BuiltIn {
    /// It is made when the jobs have ended, from this seed.
    pub(super) run: OnceLock<Run>,
    pub(super) seed: u64,
    pub(super) pool: Pool,
    history: Arc<History>,
    traffic: Mutex<Traffic>,
    /// Those of its flow.
    steps: usize,
    users: OnceLock<Users>,
    /// Those that wait for their next step, and how many have begun.
    visits: Mutex<Vec<Visit>>,
    begun: AtomicU64,
}

impl BuiltIn {
    pub(super) fn new(options: &Options, history: Arc<History>, load: &Load, regulars: u8) -> Self {
        let (pool, steps) = (Pool::new(load, regulars.into()), load.workload.flow().len());
        let (run, traffic, users, visits, begun) = Default::default();
        BuiltIn { run, seed: options.seed, pool, history, traffic, steps, users, visits, begun }
    }

    /// Before anybody else sends the flow.
    pub(super) async fn find_users(&self, accounts: Accounts, unwanted: &[String]) -> Option<&Users> {
        let users = Client::new(self.run.get()?, 1).find_users_without(accounts, unwanted).await;
        // A workload without a flow has neither.
        (users.have_steps() || !users.left_out.is_empty()).then(|| self.users.get_or_init(|| users))
    }

    pub(super) fn users(&self) -> Option<&Users> {
        self.users.get()
    }

    /// One operation of the load. In a flow, that is the next step of the visit that was answered last. In any other order,
    /// the visits that began during a stall would go on in lockstep, and send one kind of request at a time.
    pub(super) async fn arrive(&self) -> Option<Done> {
        let Some((run, users)) = self.run.get().zip(self.users.get()) else { return self.act().await };
        self.traffic.lock().offer(self.history.now_ns(), self.pool.busy());
        let ((process, mut client), mut has_succeeded) = (self.pool.take(run), None);
        // The last steps of a visit may have conditions that do not hold.
        for may_go_on in [true, false] {
            let waiting = may_go_on.then(|| self.visits.lock().pop()).flatten();
            let visit;
            (has_succeeded, visit) = client
                .go_on(users, waiting.unwrap_or_else(|| users.begin(self.begun.fetch_add(1, Relaxed))))
                .await;
            self.visits.lock().extend(visit);
            if has_succeeded.is_some() {
                break;
            }
        }
        client.take_sent().into_iter().for_each(|sent| self.traffic.lock().end(self.history.now_ns(), sent));
        // A server that turns everybody away would carry any load, so a refusal is an error.
        let is_refused = has_succeeded == Some(false) && client.ending() == Ending::Served;
        let ending = if is_refused { Ending::Refused } else { client.ending() };
        let acted = self.history.last_of(process).map(|done| Done { ending, ..done });
        self.pool.put_back(process, client);
        acted
    }

    /// One operation.
    pub(super) async fn act(&self) -> Option<Done> {
        let run = self.run.get()?;
        self.traffic.lock().offer(self.history.now_ns(), self.pool.busy());
        let (process, mut client) = self.pool.take(run);
        // A step to which its flow has given no value is not sent.
        for _ in 0..self.steps.max(1) {
            client.act().await;
            if let Some(sent) = client.take_sent() {
                self.traffic.lock().end(self.history.now_ns(), sent);
                break;
            }
        }
        let acted = self.history.last_of(process).map(|done| Done { ending: client.ending(), ..done });
        self.pool.put_back(process, client);
        acted
    }

    /// When the load has ended. Nothing can be run again without its faults here, so what is doubtful is a warning.
    pub(super) fn check_the_traffic(
        &self,
        host: &impl Host,
        load: &Load,
        has_a_schedule: bool,
    ) -> Result<(), Halt> {
        let (spells, driver, traffic) = (host.spells(), Driver::new(host), self.traffic.lock());
        let outlasts = |it: &Spell| Group::FailedCalls.has(it.kind) || it.kind.has(Property::Operated);
        let triggers =
            spells.iter().map(|it| (it.from_ns, it.to_ns)).chain(traffic.surge().filter(|_| has_a_schedule));
        let all = triggers.reduce(|one, other| (one.0.min(other.0), one.1.max(other.1)));
        let Some((from_ns, to_ns)) = all.filter(|_| !spells.iter().any(outlasts)) else { return Ok(()) };
        // Operations that were open at the end of the load have ended since.
        let end_ns = traffic.last_offer_ns();
        let until = |ns: u64| traffic.during(ns.saturating_sub(PERIOD_NS)..ns);
        let (before, last, tail_ns) = (until(from_ns), until(end_ns), end_ns.saturating_sub(to_ns));
        let is_comparable = before.is_carried() && last.all.of * 10 <= before.all.of * 11;
        if !is_comparable || tail_ns < PERIOD_NS {
            let clause = "`overload` was not checked: that needs a load which is carried for 3 s before the faults, and \
                          goes on for 3 s after them at no higher rate";
            host.notes().record.omissions.insert(clause.into());
            return Ok(());
        }
        host.notes().count(OVERLOAD, last.all.of, tail_ns);
        let Some(shortfall) = last.shortfall(&before) else { return Ok(()) };
        let earlier = until(end_ns - PERIOD_NS);
        let is_draining =
            last.all.percent() > earlier.all.percent() + 10 || last.open * 10 < earlier.open * 9;
        let may_be_starting = spells.iter().any(|it| it.kind.stop().is_some());
        let has_had_its_time = tail_ns >= SHORTEST_TAIL_NS.max(3 * (to_ns - from_ns)) && !may_be_starting
            || u128::from(tail_ns) >= host.system().faults.recovery.as_nanos();
        let is_stuck = last.has_a_backlog(&before) && !is_draining && has_had_its_time;
        let why = if is_stuck {
            "the backlog is not draining"
        } else {
            "a longer load may show whether that lasts"
        };
        let (at_ns, rate) = (end_ns - host.origin_ns(), before.all.of * SECOND_NS / PERIOD_NS);
        let found = shortfall.finding(at_ns, rate, tail_ns / SECOND_NS, why).about(host.system(), load);
        drop(traffic);
        if is_stuck {
            return driver.unless_known(driver.violation(found));
        }
        driver.warn(found);
        Ok(())
    }
}
