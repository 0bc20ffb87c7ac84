//! The built-in clients of an open loop: as many as the rate needs.

use super::patience::until;
use crate::system::Load;
use parking_lot::Mutex;
use rt::time::Instant;
use seedstorm_workloads::spec::Kind;
use seedstorm_workloads::{Client, Run};
use std::collections::VecDeque;
use std::time::Duration;

/// Above the numbers of the file's clients, and of those that make the final reads.
const FIRST_SPARE: u32 = 201;
/// How long a spare client keeps its connection unused. A stall makes hundreds of them, and a server that limits its
/// connections would turn everybody else away.
const KEPT_OPEN: Duration = Duration::from_secs(1);

/// The file's clients take turns, so that all machines are asked. Spare ones are made while all of those are busy.
pub(crate) struct Pool {
    regulars: u32,
    /// A client that holds a lock or a lease must act again.
    all_take_turns: bool,
    idle: Mutex<Idle>,
}

#[derive(Default)]
struct Idle {
    in_turn: VecDeque<(u32, Client)>,
    /// With the time since which each has been idle, the longest first.
    spare: VecDeque<(Instant, (u32, Client))>,
    /// Spare ones that have hung up.
    retired: Vec<(u32, Client)>,
    made: u32,
}

impl Idle {
    fn retire_spares(&mut self, after: Duration) {
        let count = self.spare.partition_point(|(since, _)| since.elapsed() >= after);
        for (_, (process, mut client)) in self.spare.drain(..count) {
            client.hang_up();
            self.retired.push((process, client));
        }
    }
}

impl Pool {
    pub(crate) fn new(load: &Load, regulars: u32) -> Self {
        Pool {
            regulars: regulars.max(load.workload.fewest_clients().into()),
            all_take_turns: matches!(load.workload.kind, Kind::Mutex | Kind::Lease),
            idle: Mutex::default(),
        }
    }

    /// With its number.
    pub(crate) fn take(&self, run: &Run) -> (u32, Client) {
        let idle = &mut *self.idle.lock();
        idle.retire_spares(KEPT_OPEN);
        let Idle { in_turn, spare, retired, made } = idle;
        let any_spare = || spare.pop_back().map(|(_, client)| client).or_else(|| retired.pop());
        let known = (*made >= self.regulars).then(|| in_turn.pop_front().or_else(any_spare));
        known.flatten().unwrap_or_else(|| {
            let process = made.checked_sub(self.regulars).map_or(*made + 1, |spares| FIRST_SPARE + spares);
            *made += 1;
            (process, Client::new(run, process))
        })
    }

    pub(crate) fn put_back(&self, process: u32, client: Client) {
        let idle = &mut *self.idle.lock();
        match process < FIRST_SPARE || self.all_take_turns {
            true => idle.in_turn.push_back((process, client)),
            false => idle.spare.push_back((Instant::now(), (process, client))),
        }
    }

    pub(crate) fn busy(&self) -> usize {
        let idle = self.idle.lock();
        idle.made as usize - idle.in_turn.len() - idle.spare.len() - idle.retired.len()
    }

    /// Afterwards no client has a connection, which leaves room for those of the final reads.
    pub(crate) async fn wait_until_idle(&self) {
        until(|| self.busy() == 0).await;
        let idle = &mut *self.idle.lock();
        idle.retire_spares(Duration::ZERO);
        idle.in_turn.iter_mut().for_each(|(_, client)| client.hang_up());
    }
}
