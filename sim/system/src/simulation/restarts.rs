//! The restart of the machines that disk errors have hit, as an operator would do it for a store that has stopped
//! writing, and what is looked at before it.

use super::SystemScenario;
use super::context::Context;
use crate::driver::{Driver, Halt, Signs};
use futures::future::try_join_all;
use rt::sim::net::{Address, SocketState};
use seedstorm::Plan;
use seedstorm::guest::threads;
use seedstorm::plan::{Group, Knob};
use seedstorm::stage::AFTER_DISK_ERROR;

/// The program must answer before it is restarted. Without the knob it is restarted at once.
const MUST_ANSWER: u64 = 1;
/// Also, it is not restarted if it serves as before.
const MAY_GO_ON: u64 = 2;

pub(super) const KNOB: Knob = Knob {
    name: AFTER_DISK_ERROR,
    low: 0,
    high: MAY_GO_ON,
    about: "After a disk error: 0 restarts at once, 1 waits for an answer first, 2 leaves alone what serves",
};

impl SystemScenario {
    /// Most seeds keep the restart, which alone shows what has become of the data on the disk. Invariants see what a
    /// program has left lying about.
    pub(super) fn with_its_restarts(&self, mut plan: Plan) -> Plan {
        let has_errors = plan.faults.iter().any(|fault| Group::FailedCalls.has(fault.kind.kind()));
        if has_errors && !self.system.faults.at_start {
            let may_go_on = !self.system.invariants.is_empty() && plan.seed % 3 == 2;
            plan.knobs.insert(KNOB.name.to_owned(), if may_go_on { MAY_GO_ON } else { MUST_ANSWER });
        }
        plan
    }
}

impl Context {
    /// When the last fault has ended. Afterwards every machine runs.
    pub(super) async fn restart_after_disk_errors(&self) -> Result<(), Halt> {
        let (stage, world) = (&self.stage, self.stage.world());
        let (spans, knob) = (stage.nemesis().fault_log().spans, stage.plan().knobs.get(KNOB.name).copied());
        let is_hit = |name: &String| spans.iter().any(|span| span.has_hit(name, Group::FailedCalls));
        let hit =
            Vec::from_iter(stage.machines().into_keys().filter(is_hit).flat_map(|it| self.system.named(&it)));
        let say = |index: usize, what: &str| {
            let remark = format!("{} {what}", self.system.machines[index].name);
            stage.timeline().note(remark.clone());
            self.notes().remarks.insert(remark);
        };
        let stop = |index: usize| {
            say(index, "is killed and restarted after the faults, because a disk error has hit it");
            world.crash(self.machine(index));
        };
        if knob.is_none_or(|it| it < MUST_ANSWER) {
            hit.into_iter().for_each(stop);
            stage.heal();
            return Ok(());
        }
        stage.heal();
        let attend = async |index: usize| -> Result<(), Halt> {
            let driver = Driver::new(self);
            driver.wait_for_an_answer(index, || self.signs(index)).await?;
            if knob == Some(MAY_GO_ON) && driver.serves_as_before(index).await {
                say(index, "serves as before its disk error, and is not restarted");
            } else {
                stop(index);
                world.start(self.machine(index));
            }
            Ok(())
        };
        try_join_all(hit.into_iter().map(attend)).await.map(drop)
    }

    fn signs(&self, index: usize) -> Signs {
        let (world, machine) = (self.stage.world(), self.machine(index));
        let sockets = world.sockets(machine);
        let port = |address: &Address| if let Address::Ip(it) = address { Some(it.port()) } else { None };
        let listeners = sockets.iter().filter(|it| it.state == SocketState::Listening);
        let ports = Vec::from_iter(listeners.filter_map(|it| port(&it.local)));
        let served = || {
            let of_tcp = sockets.iter().filter(|it| it.kind == rt::sim::net::Kind::Stream);
            of_tcp.filter(|it| port(&it.local).is_some_and(|port| ports.contains(&port)))
        };
        Signs {
            sends: threads::sends(world, machine),
            has_unread: served().any(|it| it.receive_queue > 0),
            abandoned: served().filter(|it| it.state == SocketState::CloseWait).count(),
        }
    }
}
