//! A program that has met a disk error, between the end of the faults and its restart.
//!
//! It may refuse whatever it is asked until an operator has restarted it. But it must answer, and one that serves as if
//! nothing had happened is restarted by nobody.

use super::{Driver, Halt, Host};
use crate::system::Load;
use check::history::Outcome;
use rt::time::{Instant, sleep};
use seedstorm_workloads::journal::Entry;
use std::time::Duration;

const GLANCE: Duration = Duration::from_millis(50);
/// A machine that nobody has asked anything within this time is not waited for.
const UNASKED: Duration = Duration::from_secs(5);
/// For clients to come back, and then for them to show that all their writes succeed.
const SETTLING: Duration = Duration::from_secs(1);
const TRIAL: Duration = Duration::from_secs(2);

/// A machine as the network sees it.
pub(crate) struct Signs {
    /// How often it has sent anything to another, since it was last stopped.
    pub(crate) sends: u64,
    /// It has not accepted a client's connection, or not read a request.
    pub(crate) has_unread: bool,
    /// The connections that their clients have given up, and that it has not closed.
    pub(crate) abandoned: usize,
}

impl<H: Host> Driver<'_, H> {
    /// Returns as soon as the machine shows a sign of life, or turns out not to be asked. The error is that it hangs.
    pub(crate) async fn wait_for_an_answer(
        &self,
        index: usize,
        look: impl Fn() -> Signs,
    ) -> Result<(), Halt> {
        let (first, began, limit) = (look(), Instant::now(), self.recovery());
        // It may be waiting for a machine that need not come back.
        let is_any_gone =
            self.is_any_down() || (0..self.system.machines.len()).any(|it| self.host.is_damaged(it));
        if first.sends == 0 || is_any_gone {
            return Ok(());
        }
        let mut unasked = began;
        while began.elapsed() < limit || unasked.elapsed() < limit / 2 {
            sleep(GLANCE).await;
            let now = look();
            let is_asked = now.has_unread || now.abandoned > first.abandoned;
            if now.sends != first.sends || !is_asked && began.elapsed() > UNASKED {
                return Ok(());
            } else if !is_asked {
                unasked = Instant::now();
            }
        }
        let name = &self.system.machines[index].name;
        let evidence = format!(
            "{name} hangs after a disk error: it has answered nothing, not even with an error\n\
             Its disk has worked again for {limit:?}, and its clients are waiting.{}",
            self.last_lines(name)
        );
        self.unless_known(self.violation_on(Some(index), "recovery", evidence))
    }

    /// Whether nothing would make an operator restart it: it is ready, and all writes succeed. Only a machine that
    /// serves a workload alone can show that, since others may be serving in its place.
    pub(crate) async fn serves_as_before(&self, index: usize) -> bool {
        let loads = &self.system.loads;
        if self.may_refuse(index) || loads.iter().all(|load| load.targets != [index]) {
            return false;
        }
        sleep(SETTLING).await;
        let from_ns = self.host.now_ns();
        sleep(TRIAL).await;
        let has_written = |load: &Load| {
            self.host.with_history(load, |history| {
                let is_ok = |it: &&Entry| matches!(it.outcome, Outcome::Ok(_));
                let writes = || history.iter().filter(|it| it.begin_ns >= from_ns && it.call.is_write());
                // One that has only just begun says nothing.
                let is_recent = |it: &&Entry| it.begin_ns >= from_ns.midpoint(self.host.now_ns());
                let is_under_way = |it: &&Entry| it.end_ns.is_none() && is_recent(it);
                writes().any(|it| is_ok(&it)) && writes().all(|it| is_ok(&it) || is_under_way(&it))
            })
        };
        match &self.system.machines[index].ready {
            _ if !loads.iter().all(has_written) => false,
            Some(probe) => self.ask(index, probe).await.is_ok(),
            None => true,
        }
    }
}
