//! Calls, answers and queues under an open load, second by second.

use super::load::BASELINE_NS;
use crate::driver::traffic::{Share, Shortfall, Traffic};
use crate::simulation::arrivals::SECOND_NS;
use crate::simulation::context::Context;
use reports::record::Second;
use seedstorm::guest::{census, work};
use std::collections::BTreeMap;

/// A caller and its callee, by their indices.
type Hop = [usize; 2];

/// Trends are those of so many seconds.
const TREND_S: usize = 10;

/// Calls and answers count from the beginning of the load.
pub(super) struct Reading {
    at_ns: u64,
    calls: BTreeMap<Hop, u64>,
    answers: Vec<u64>,
    /// The threads and the sockets of all machines, and the connections that wait to be accepted.
    queue: u64,
}

pub(super) struct Gauges(pub(super) Vec<Reading>);

/// The hop whose calls have grown most, with its calls a second before the faults and now.
#[derive(Clone, Copy)]
pub(super) struct Amplifier {
    pub(super) hop: Hop,
    pub(super) before: u64,
    pub(super) now: u64,
}

impl Context {
    pub(super) fn read_the_gauges(&self) -> Reading {
        let world = self.stage.world();
        let machines = Vec::from_iter((0..self.system.machines.len()).map(|index| self.machine(index)));
        let hop = |(caller, ip)| {
            let callee = machines.iter().position(|it| world.host(*it).1 == ip)?;
            Some([machines.iter().position(|it| *it == caller)?, callee])
        };
        let queue = |machine| {
            let sockets = world.sockets(machine);
            let listeners = sockets.iter().filter(|it| it.state == rt::sim::net::SocketState::Listening);
            listeners.map(|it| it.receive_queue).sum::<usize>()
                + sockets.len()
                + census::threads(world, machine)
        };
        Reading {
            at_ns: world.now_ns(),
            calls: work::calls().into_iter().filter_map(|(ends, count)| Some((hop(ends)?, count))).collect(),
            answers: machines.iter().map(|machine| work::effort(*machine).answers).collect(),
            queue: machines.iter().copied().map(queue).sum::<usize>() as u64,
        }
    }
}

impl Reading {
    fn calls_on(&self, hop: Hop) -> u64 {
        self.calls.get(&hop).copied().unwrap_or(0)
    }

    fn calls_to(&self, callee: usize) -> u64 {
        self.calls.iter().filter(|([_, to], _)| *to == callee).map(|(_, count)| count).sum()
    }
}

impl Gauges {
    fn trend(&self) -> &[Reading] {
        &self.0[self.0.len().saturating_sub(TREND_S + 1)..]
    }

    /// The calls to a machine of late, and its answers.
    fn balance(&self, machine: usize) -> [u64; 2] {
        let [first, .., last] = self.trend() else { return [0; 2] };
        let calls = last.calls_to(machine).saturating_sub(first.calls_to(machine));
        [calls, last.answers[machine] - first.answers[machine]]
    }

    pub(super) fn falls_behind(&self, machine: usize) -> bool {
        let [calls, answers] = self.balance(machine);
        answers * 10 < calls * 9
    }

    /// A queue gets shorter, or one of these machines answers more than it is asked.
    pub(super) fn is_draining(&self, dependencies: &[usize], after_s: u64) -> bool {
        // A slow fall shows only over a long time. The first half of that may still be of the faults.
        let late = &self.0[self.0.len().saturating_sub(TREND_S.max(after_s as usize / 2))..];
        let least =
            |part: Option<&[Reading]>| part.into_iter().flatten().map(|it| it.queue).min().unwrap_or(0);
        let [earlier, later] = [late.chunks(TREND_S / 2).next(), late.rchunks(TREND_S / 2).next()].map(least);
        let catches_up = |[calls, answers]: [u64; 2]| answers * 20 > calls * 21 + 100;
        later + 5 + earlier / 50 < earlier || dependencies.iter().any(|it| catches_up(self.balance(*it)))
    }

    pub(super) fn amplifier(&self, faults_ns: u64) -> Option<Amplifier> {
        let calm = &self.0[..self.0.partition_point(|it| it.at_ns <= faults_ns)];
        let rate = |readings: &[Reading], hop| match readings {
            [first, .., last] => {
                last.calls_on(hop).saturating_sub(first.calls_on(hop)) / (readings.len() as u64 - 1)
            }
            _ => 0,
        };
        let hops = self.0.last()?.calls.keys();
        let all =
            hops.map(|hop| Amplifier { hop: *hop, before: rate(calm, *hop), now: rate(self.trend(), *hop) });
        all.filter(|it| it.now * 2 >= it.before * 3 + 2)
            .max_by_key(|it| (self.falls_behind(it.hop[1]), it.now - it.before))
    }

    pub(super) fn seconds(&self, traffic: &Traffic, shortfall: &Shortfall, hop: Option<Hop>) -> Vec<Second> {
        let second = |pair: &[Reading]| {
            let (period, end) = (traffic.during(pair[0].at_ns..pair[0].at_ns + SECOND_NS), &pair[1]);
            // A request is known by its name only when it has ended, so its arrivals are taken to be as before.
            let of = shortfall.before.of * SECOND_NS / BASELINE_NS;
            let own = |name| Share { served: period.by_request.get(name).map_or(0, |it| it.served), of };
            let share = shortfall.request.as_ref().filter(|_| traffic.has_several()).map_or(period.all, own);
            Second {
                offered: share.of,
                served: share.served,
                open: period.open,
                calls: hop.map_or(0, |hop| end.calls_on(hop).saturating_sub(pair[0].calls_on(hop))),
                unanswered: hop.map_or(0, |[_, to]| end.calls_to(to).saturating_sub(end.answers[to])),
            }
        };
        self.0.windows(2).map(second).collect()
    }
}
