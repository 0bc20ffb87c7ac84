//! The built-in clients: as many as the rate needs, from the workload's set-up to its final reads.

use super::cluster::{Cluster, Halt};
use super::history::{Done, History};
use crate::common::patience::{Backoff, until};
use crate::system::Load;
use futures::future::join_all;
use parking_lot::Mutex;
use seedstorm_workloads::spec::Kind;
use seedstorm_workloads::{Client, Ending, Run, Target};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// Above the numbers of the file's clients, and of those that make the final reads.
const FIRST_SPARE: u32 = 201;
/// Between two operations of a client that only waits for service.
const PAUSE: Duration = Duration::from_millis(20);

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
    pub(super) fn new(cluster: &Cluster, load: &Load, regulars: u8, seed: u64) -> Self {
        let machines = load.targets.iter().map(|index| &cluster.system.machines[*index]);
        let targets = machines.map(|it| Target { name: it.name.clone(), host: it.host }).collect();
        Pool {
            run: Run::new(load.workload.clone(), targets, seed, cluster.history.clone()),
            history: cluster.history.clone(),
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

    /// Acts until a write has succeeded and something was read back. Gives what is still wrong after `limit`.
    pub(super) async fn wait_for_service(&self, limit: Duration) -> Option<String> {
        let end = Instant::now() + limit;
        let try_on = async |_| {
            while self.run.complaint().is_some() && Instant::now() < end {
                let is_served = self.act().await.is_some_and(|done| done.ending == Ending::Served);
                sleep(if is_served { PAUSE } else { PAUSE * 10 }).await;
            }
        };
        join_all((0..self.regulars).map(try_on)).await;
        self.run.complaint()
    }

    pub(super) async fn wait_until_idle(&self) {
        let is_idle = |idle: &Idle| idle.in_turn.len() + idle.spare.len() == idle.made as usize;
        until(|| is_idle(&self.idle.lock())).await;
    }

    pub(super) async fn set_up(&self, limit: Duration) -> Result<(), Halt> {
        let (mut client, backoff) = (Client::new(&self.run, 0), Backoff::new(limit));
        while let Err(failure) = client.set_up().await {
            if !backoff.again().await {
                let reason = format!("the workload's set-up did not succeed within {limit:?}: {failure}");
                return Err(Halt::Inconclusive(reason));
            }
        }
        Ok(())
    }

    /// For ever. Its outcome is not checked.
    pub(super) async fn work_in_background(&self) {
        let mut client = Client::new(&self.run, 0);
        loop {
            sleep(Duration::from_secs(1)).await;
            let _ = client.work_in_background().await;
        }
    }
}
