//! The built-in clients: as many as the rate needs.

use super::history::{Done, History};
use crate::driver::patience::until;
use crate::system::Load;
use parking_lot::Mutex;
use seedstorm_workloads::spec::Kind;
use seedstorm_workloads::{Client, Run};
use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// Above the numbers of the file's clients, and of those that make the final reads.
const FIRST_SPARE: u32 = 201;
/// How long a spare client keeps its connection unused. A stall makes hundreds of them, and a server that limits its
/// connections would turn everybody else away.
const KEPT_OPEN: Duration = Duration::from_secs(1);

/// The file's clients take turns, so that all machines are asked. Spare ones are made while all of those are busy.
pub(super) struct Pool {
    /// It is made when the jobs have ended, from this seed.
    pub(super) run: OnceLock<Run>,
    pub(super) seed: u64,
    history: Arc<History>,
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
    pub(super) fn new(seed: u64, history: Arc<History>, load: &Load, regulars: u8) -> Self {
        Pool {
            run: OnceLock::new(),
            seed,
            history,
            regulars: regulars.max(load.workload.fewest_clients()).into(),
            all_take_turns: matches!(load.workload.kind, Kind::Mutex | Kind::Lease),
            idle: Mutex::default(),
        }
    }

    fn take(&self, run: &Run) -> (u32, Client) {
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

    /// One operation.
    pub(super) async fn act(&self) -> Option<Done> {
        let (process, mut client) = self.take(self.run.get()?);
        client.act().await;
        let acted = self.history.last_of(process).map(|done| Done { ending: client.ending(), ..done });
        let idle = &mut *self.idle.lock();
        match process < FIRST_SPARE || self.all_take_turns {
            true => idle.in_turn.push_back((process, client)),
            false => idle.spare.push_back((Instant::now(), (process, client))),
        }
        acted
    }

    /// Afterwards no client has a connection, which leaves room for those of the final reads.
    pub(super) async fn wait_until_idle(&self) {
        let is_idle =
            |idle: &Idle| idle.in_turn.len() + idle.spare.len() + idle.retired.len() == idle.made as usize;
        until(|| is_idle(&self.idle.lock())).await;
        let idle = &mut *self.idle.lock();
        idle.retire_spares(Duration::ZERO);
        idle.in_turn.iter_mut().for_each(|(_, client)| client.hang_up());
    }
}
