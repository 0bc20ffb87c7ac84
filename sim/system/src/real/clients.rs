//! The built-in clients: as many as the rate needs.

use super::history::{Done, History};
use crate::driver::patience::until;
use crate::system::Load;
use parking_lot::Mutex;
use seedstorm_workloads::spec::Kind;
use seedstorm_workloads::{Client, Run};
use std::collections::VecDeque;
use std::sync::Arc;

/// Above the numbers of the file's clients, and of those that make the final reads.
const FIRST_SPARE: u32 = 201;

/// The file's clients take turns, so that all machines are asked. Spare ones are made while all of those are busy.
pub(super) struct Pool {
    pub(super) run: Run,
    history: Arc<History>,
    regulars: u32,
    /// A client that holds a lock or a lease must act again.
    all_take_turns: bool,
    idle: Mutex<Idle>,
}

#[derive(Default)]
struct Idle {
    in_turn: VecDeque<(u32, Client)>,
    spare: Vec<(u32, Client)>,
    made: u32,
}

impl Pool {
    pub(super) fn new(run: Run, history: Arc<History>, load: &Load, regulars: u8) -> Self {
        Pool {
            run,
            history,
            regulars: regulars.max(load.workload.fewest_clients()).into(),
            all_take_turns: matches!(load.workload.kind, Kind::Mutex | Kind::Lease),
            idle: Mutex::default(),
        }
    }

    fn take(&self) -> (u32, Client) {
        let Idle { in_turn, spare, made } = &mut *self.idle.lock();
        let known = (*made >= self.regulars).then(|| in_turn.pop_front().or_else(|| spare.pop()));
        known.flatten().unwrap_or_else(|| {
            let process = made.checked_sub(self.regulars).map_or(*made + 1, |spares| FIRST_SPARE + spares);
            *made += 1;
            (process, Client::new(&self.run, process))
        })
    }

    /// One operation.
    pub(super) async fn act(&self) -> Option<Done> {
        let (process, mut client) = self.take();
        client.act().await;
        let acted = self.history.last_of(process).map(|done| Done { ending: client.ending(), ..done });
        let idle = &mut *self.idle.lock();
        match process < FIRST_SPARE || self.all_take_turns {
            true => idle.in_turn.push_back((process, client)),
            false => idle.spare.push((process, client)),
        }
        acted
    }

    pub(super) async fn wait_until_idle(&self) {
        let is_idle = |idle: &Idle| idle.in_turn.len() + idle.spare.len() == idle.made as usize;
        until(|| is_idle(&self.idle.lock())).await;
    }
}
