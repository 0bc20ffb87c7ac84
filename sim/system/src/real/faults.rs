//! Injects faults into processes and links, each from its time to its end.

use super::cluster::{CLIENTS_ADDRESS, Cluster, ipv4};
use super::means::Means;
use super::network::{Link, Trouble};
use crate::driver::patience::until;
use crate::driver::{Driver, Host, Spell};
use crate::system::OBSERVER;
use futures::future::try_join_all;
use seedstorm_load::FaultLog;
use seedstorm_plan::CLIENTS;
use seedstorm_plan::model::{Action, Step, Stop};
use std::collections::BTreeSet;
use std::io;
use std::time::{Duration, Instant};

pub(super) const LEADER: &str = "@leader";

/// A machine by its index; the one after the last is that of the clients.
type Side = BTreeSet<usize>;

/// Without the time that programs take to stop.
pub(super) fn end_of(Step { at_ms, for_ms, action, .. }: &Step) -> Duration {
    let down_ms = match action {
        Action::RollingRestart { nodes, down_ms } | Action::RollingTerminate { nodes, down_ms } => {
            nodes.len() as u64 * down_ms
        }
        _ => 0,
    };
    Duration::from_millis(at_ms + for_ms + down_ms)
}

pub(super) fn is_client(name: &str) -> bool {
    name == CLIENTS || name.strip_prefix("client-").is_some_and(|number| number.parse::<u8>().is_ok())
}

fn pairs(from: &Side, to: &Side, both_ways: bool) -> BTreeSet<(usize, usize)> {
    let there = from.iter().flat_map(|from| to.iter().map(|to| (*from, *to))).filter(|(from, to)| from != to);
    there.flat_map(|(from, to)| [(from, to), if both_ways { (to, from) } else { (from, to) }]).collect()
}

/// Each keeps so many neighbours on both sides that with itself they are a majority.
fn strangers_in_ring(ring: &[usize]) -> BTreeSet<(usize, usize)> {
    let (size, places) = (ring.len(), Side::from_iter(0..ring.len()));
    let is_far = |(one, other): &(usize, usize)| {
        one.abs_diff(*other).min(size - one.abs_diff(*other)) > (size / 2).div_ceil(2)
    };
    pairs(&places, &places, false)
        .into_iter()
        .filter(is_far)
        .map(|(one, other)| (ring[one], ring[other]))
        .collect()
}

impl Cluster {
    /// Whom a name means now.
    fn find(&self, name: &str) -> Vec<usize> {
        match name {
            LEADER => Vec::from_iter(self.notes.lock().leaders.latest()),
            _ if is_client(name) => vec![self.nodes.len()],
            _ => self.system.named(name),
        }
    }

    fn side(&self, names: &[impl AsRef<str>]) -> Side {
        names.iter().flat_map(|name| self.find(name.as_ref())).collect()
    }

    fn names(&self, side: &Side) -> Vec<String> {
        side.iter()
            .map(|index| self.system.machines.get(*index).map_or("clients", |it| &it.name).to_owned())
            .collect()
    }

    /// False, and sooner, if the load is over.
    pub(super) async fn wait_until(&self, moment: Instant) -> bool {
        tokio::time::timeout_at(moment.into(), until(|| self.is_load_over())).await.is_err()
    }

    pub(super) async fn wait(&self, length: Duration) -> bool {
        self.wait_until(Instant::now() + length).await
    }

    /// `begin` is that of the load.
    pub(super) async fn inject(
        &self,
        fault: &Step,
        begin: Instant,
        log: &FaultLog,
        driver: &Driver<'_, impl Host>,
    ) -> io::Result<()> {
        if !self.wait_until(begin + Duration::from_millis(fault.at_ms)).await {
            return Ok(());
        }
        let (from_ns, machines) = (self.history.now_ns(), self.names(&self.side(&fault.action.machines())));
        let done = self.carry_out(fault, log, driver).await;
        let (kind, to_ns) = (fault.kind(), self.history.now_ns());
        self.spells.lock().push(Spell { kind, machines, from_ns, to_ns });
        done
    }

    async fn carry_out(
        &self,
        fault: &Step,
        log: &FaultLog,
        driver: &Driver<'_, impl Host>,
    ) -> io::Result<()> {
        let (action, lasts) = (&fault.action, Duration::from_millis(fault.for_ms));
        let (means, hit) =
            (Means::of(action).ok_or(io::ErrorKind::Unsupported)?, self.side(&action.machines()));
        let names = match means {
            // Only its links tell whom it hits.
            Means::Links(_) => None,
            Means::Operator if hit.is_empty() => Some(vec![OBSERVER.to_owned()]),
            _ => Some(self.names(&hit)),
        };
        let _active = names.map(|names| log.begin(action.kind().name(), names));
        match means {
            Means::Links(trouble) => self.disturb(action, trouble, lasts, log).await,
            Means::Operator => driver
                .operate_for_certain(action, &Vec::from_iter(hit), lasts)
                .await
                .map_err(io::Error::other),
            Means::Stop => self.keep_down(action, &hit, lasts).await,
            Means::Rolling(down) => {
                let order = Vec::from_iter(action.machines().into_iter().flat_map(|name| self.find(name)));
                for index in &order {
                    self.keep_down(action, &[*index].into(), down).await?;
                    if !self.wait(lasts / order.len() as u32).await {
                        break;
                    }
                }
                Ok(())
            }
            Means::Pause => {
                hit.iter().try_for_each(|index| self.nodes[*index].pause())?;
                self.wait(lasts).await;
                hit.iter().try_for_each(|index| self.nodes[*index].resume())
            }
            Means::Shim(setting) => {
                try_join_all(hit.iter().map(|index| self.intercept(setting, *index, lasts))).await.map(drop)
            }
        }
    }

    async fn keep_down(&self, action: &Action, hit: &Side, lasts: Duration) -> io::Result<()> {
        let politely = action.kind().stop() == Some(Stop::Orderly);
        try_join_all(hit.iter().map(|index| self.stop(*index, politely))).await?;
        self.wait(lasts).await;
        hit.iter().for_each(|index| self.restart(*index));
        Ok(())
    }

    /// The machines that a fault of links is about, and its links.
    fn links(&self, action: &Action) -> (Side, BTreeSet<(usize, usize)>) {
        use Action as A;
        let (one, other, both_ways) = match action {
            A::CutSymmetric { left, right }
            | A::Flapping { left, right, .. }
            | A::Bridge { left, right, .. } => (left, right, true),
            A::CutOneWay { from, to } | A::Clog { from, to } => (from, to, false),
            A::SlowLink { from, to, .. } | A::LossyLink { from, to, .. } => (from, to, false),
            A::MajoritiesRing { nodes } => {
                let ring: Vec<usize> = nodes.iter().flat_map(|name| self.find(name)).collect();
                return (ring.iter().copied().collect(), strangers_in_ring(&ring));
            }
            _ => {
                let hit = self.side(&action.machines());
                let links = pairs(&hit, &(0..self.nodes.len()).collect(), true);
                return (hit, links);
            }
        };
        let (one, other) = (self.side(one), self.side(other));
        (&one | &other, pairs(&one, &other, both_ways))
    }

    async fn disturb(
        &self,
        action: &Action,
        trouble: Trouble,
        lasts: Duration,
        log: &FaultLog,
    ) -> io::Result<()> {
        let (hit, links) = self.links(action);
        let address =
            |index: usize| self.system.machines.get(index).map_or(CLIENTS_ADDRESS, |it| ipv4(it.host));
        let links: Vec<Link> =
            links.into_iter().map(|(from, to)| Link { from: address(from), to: address(to) }).collect();
        // Without a link it hits nobody, and the report says so.
        let _active =
            log.begin(action.kind().name(), if links.is_empty() { Vec::new() } else { self.names(&hit) });
        let end = Instant::now() + lasts;
        let spell = match action {
            Action::Flapping { period_ms, .. } => Duration::from_millis(*period_ms) / 2,
            _ => lasts,
        };
        let spend = async || self.wait_until(end.min(Instant::now() + spell)).await && Instant::now() < end;
        loop {
            self.network.disturb(&links, trouble)?;
            let goes_on = spend().await;
            self.network.mend(&links, trouble)?;
            if !(goes_on && spend().await) {
                return Ok(());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn in_a_ring_everybody_keeps_a_majority() {
        assert!(strangers_in_ring(&[0, 1, 2]).is_empty());
        let cut = strangers_in_ring(&[4, 3, 2, 1, 0]);
        assert!(cut.len() == 10 && cut.contains(&(4, 2)) && !cut.contains(&(4, 0)), "{cut:?}");
    }
}
