//! The system's programs on simulated machines, and what they print.

use super::context::Context;
use crate::driver::{Driver, Next, Phase, ProgramEnd};
use seedstorm::guest::{Exit, inspect};
use seedstorm::plan::Kind;
use seedstorm::stage::AfterExit;

const REFUSAL_NS: u64 = 1_000_000_000;

/// How often a machine has been stopped, and the time; from a listener.
pub(super) fn deaths_and_time(machine: &str) -> (u32, u64) {
    let ask = |world: &rt::sim::World| Some((world.deaths(world.machine_named(machine)?), world.now_ns()));
    rt::sim::with_current(|world| ask(world)).flatten().unwrap_or_default()
}

impl Context {
    pub(super) fn read_logs(&self) {
        let (system, shared) = (self.system.clone(), self.shared.clone());
        inspect::on_output(move |line| {
            let (deaths, now_ns) = deaths_and_time(line.machine);
            shared.notes.lock().hear(&system, line.machine, line.text, deaths, now_ns);
        });
    }

    /// A program that is started beside a wrong clock does right to exit until that is mended. Only a file that names its
    /// `kinds` promises more.
    fn may_refuse_its_clock(&self, index: usize) -> bool {
        if !self.system.faults.is_plain || self.phase() != Phase::Faults {
            return false;
        }
        let (name, now_ns) = (&self.system.machines[index].name, self.stage.world().now_ns());
        let spans = self.stage.nemesis().fault_log().spans;
        let of =
            |kind: Kind| spans.iter().filter(move |it| it.kind == kind.name() && it.machines.contains(name));
        // It may have read its clock some time before it exits.
        let mut offsets = of(Kind::ClockOffset).filter(|it| it.to_ns.saturating_add(REFUSAL_NS) >= now_ns);
        offsets
            .any(|offset| of(Kind::Crash).any(|crash| (offset.from_ns..=offset.to_ns).contains(&crash.to_ns)))
    }

    pub(super) fn start_machine(&self, index: usize) {
        let machine = &self.system.machines[index];
        let (starter, context) = (self.clone(), self.clone());
        let id = self.stage.supervised_in_turn(
            &machine.name,
            machine.host,
            move || starter.next_start(index),
            move |child, exit| {
                let name = &context.system.machines[index].name;
                context.notes().note_end(name, child.titles(), &child.overtaken_lines());
                let end = ProgramEnd {
                    is_success: exit.success(),
                    has_crashed: matches!(exit, Exit::Crashed(_)),
                    has_company: child.has_company(),
                    // After a disk error, the stage restarts it without asking.
                    is_excused: !matches!(exit, Exit::Crashed(_)) && context.may_refuse_its_clock(index),
                    ending: child.epitaph(exit),
                };
                match Driver::new(&context).after_exit(index, end) {
                    Next::Leave => AfterExit::Leave,
                    Next::Watch => AfterExit::Watch,
                    Next::Restart => AfterExit::Restart,
                    Next::Finish => AfterExit::Finish,
                }
            },
        );
        machine.aliases.iter().for_each(|alias| self.stage.world().add_alias(id, alias));
        if self.stage.machines().len() == self.system.machines.len() {
            self.appoint_nemesis();
            self.observer();
        }
    }
}
