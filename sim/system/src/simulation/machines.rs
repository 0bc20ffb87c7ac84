//! The system's programs on simulated machines, and what they print.

use super::context::Context;
use crate::driver::{Driver, Next, ProgramEnd};
use seedstorm::guest::{Exit, inspect};
use seedstorm::stage::AfterExit;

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

    pub(super) fn start_machine(&self, index: usize) {
        let machine = &self.system.machines[index];
        let (command, context) = (self.command_on(machine, &machine.process.words), self.clone());
        self.stage.supervised(&machine.name, command, move |child, exit| {
            let end = ProgramEnd {
                is_success: exit.success(),
                has_crashed: matches!(exit, Exit::Crashed(_)),
                has_company: child.has_company(),
                // The stage restarts those without asking.
                is_excused: false,
                ending: child.epitaph(exit),
            };
            match Driver::new(&context).after_exit(index, end) {
                Next::Leave => AfterExit::Leave,
                Next::Watch => AfterExit::Watch,
                Next::Restart => AfterExit::Restart,
                Next::Finish => AfterExit::Finish,
            }
        });
        if index + 1 == self.system.machines.len() {
            self.appoint_nemesis();
            self.observer();
        }
    }
}
