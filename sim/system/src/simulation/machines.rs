//! The system's own machines: none ends by itself, and each starts again.

use super::context::{Context, Halt, Phase};
use crate::common::patience::Backoff;
use crate::kinds::DAMAGE;
use crate::spec::OnExit;
use crate::system::{Probe, Question};
use futures::future::try_join_all;
use seedstorm::guest::{Child, Exit, inspect};
use seedstorm::stage::AfterExit;
use std::time::Duration;

const LAST_LINES: usize = 12;
/// A machine without a probe is taken to be up if it is still there after this.
const SETTLING: Duration = Duration::from_secs(1);

/// How often a machine has been stopped; from a listener.
pub(super) fn deaths(machine: &str) -> u32 {
    rt::sim::with_current(|world| world.machine_named(machine).map(|id| world.deaths(id)))
        .flatten()
        .unwrap_or(0)
}

impl Context {
    /// Keeps the last lines of every machine, and answers the probes that look for one.
    pub(super) fn read_logs(&self) {
        let (system, notes) = (self.system.clone(), self.shared_notes());
        inspect::on_output(move |line| {
            let notes = &mut *notes.lock();
            let last = notes.logs.entry(line.machine.to_owned()).or_default();
            last.push_back(line.text.to_owned());
            last.drain(..last.len().saturating_sub(LAST_LINES));
            let Some(machine) = system.machines.iter().find(|machine| machine.name == line.machine) else {
                return;
            };
            let answers = |probe: &Option<Probe>| match probe.as_ref().map(|probe| &probe.question) {
                Some(Question::Log(text)) => {
                    line.text.to_lowercase().contains(&system.secrets.hide(text).to_lowercase())
                }
                _ => false,
            };
            if answers(&machine.ready) {
                notes.announced.insert(machine.name.clone(), deaths(&machine.name));
            }
            if answers(&machine.leads) {
                notes.leader = Some(machine.name.clone());
            }
        });
    }

    pub(super) async fn start_machines(&self) -> Result<(), Halt> {
        for (index, machine) in self.system.machines.iter().enumerate() {
            try_join_all(machine.after.iter().map(|earlier| self.wait_until_ready(*earlier))).await?;
            let (command, context) = (self.command_on(machine, &machine.process.words), self.clone());
            self.stage.supervised(&machine.name, command, move |child, exit| {
                context.after_exit(index, child, exit)
            });
        }
        Ok(())
    }

    fn after_exit(&self, index: usize, child: &Child, exit: &Exit) -> AfterExit {
        let machine = &self.system.machines[index];
        // A daemon's parent ends, too.
        if exit.success() && (machine.on_exit == OnExit::Done || child.has_company()) {
            self.notes()
                .announced
                .extend(machine.ready.is_none().then(|| (machine.name.clone(), deaths(&machine.name))));
            return AfterExit::Leave;
        }
        self.notes().announced.remove(&machine.name);
        if machine.on_exit == OnExit::Restart && !matches!(exit, Exit::Crashed(_)) || self.is_damaged(index) {
            return AfterExit::Restart;
        }
        let (name, epitaph) = (&machine.name, child.epitaph(exit));
        let was_up = self.notes().was_up;
        self.halt(match deaths(name) {
            _ if !was_up => {
                self.doubt("no-stop", format!("{name} ended before the system was ready: {epitaph}"))
            }
            0 => self.violation("no-stop", format!("{name} ended by itself: {epitaph}")),
            _ => self
                .violation("no-stop", format!("{name} was restarted, and then ended by itself: {epitaph}")),
        });
        AfterExit::Leave
    }

    /// A machine that has lost durable data may refuse to run. It still must not serve anything wrong.
    pub(super) fn is_damaged(&self, index: usize) -> bool {
        let spans =
            if self.phase() == Phase::Start { Vec::new() } else { self.stage.nemesis().fault_log().spans };
        spans.iter().any(|span| {
            DAMAGE.contains(&span.kind) && span.machines.contains(&self.system.machines[index].name)
        })
    }

    pub(super) async fn wait_until_all_are_ready(&self) -> Result<(), Halt> {
        let sound = (0..self.system.machines.len()).filter(|index| !self.is_damaged(*index));
        try_join_all(sound.map(|index| self.wait_until_ready(index))).await.map(drop)
    }

    async fn wait_until_ready(&self, index: usize) -> Result<(), Halt> {
        let (machine, limit) = (&self.system.machines[index], self.system.faults.recovery);
        let (name, backoff) = (&machine.name, Backoff::new(limit));
        let reason = loop {
            let answer = match &machine.ready {
                Some(probe) => self.ask(index, probe).await,
                None if machine.on_exit == OnExit::Done => self.has_announced(name, "it has not ended"),
                None => {
                    rt::time::sleep(SETTLING).await;
                    return Ok(());
                }
            };
            match answer {
                Ok(_) => return Ok(()),
                Err(reason) if !backoff.again().await => break format!("{reason}{}", self.last_lines(name)),
                Err(_) => {}
            }
        };
        let was_up = self.notes().was_up;
        Err(match was_up {
            false => {
                self.doubt("starts-again", format!("{name} did not become ready within {limit:?}: {reason}"))
            }
            true => self.violation(
                "starts-again",
                format!("{name} is not ready {limit:?} after the last fault: {reason}"),
            ),
        })
    }
}
