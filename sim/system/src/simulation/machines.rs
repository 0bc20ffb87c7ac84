//! The system's programs on simulated machines, and what they print.

use super::context::Context;
use crate::driver::{Driver, Found, Next, Phase, ProcessEnd, ProgramEnd};
use reports::record::Excuse;
use seedstorm::guest::{Exit, inspect};
use seedstorm::plan::{Group, Kind};
use seedstorm::stage::AfterExit;
use seedstorm_story::dumps::crashed_function;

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

    /// Has the notes hear of every process of the system that ends badly.
    pub(super) fn watch_ends(&self) {
        let (system, shared) = (self.system.clone(), self.shared.clone());
        inspect::on_end(move |end| {
            let Some(machine) = system.machines.iter().position(|it| it.name == end.machine) else { return };
            let ((deaths, at_ns), notes) = (deaths_and_time(end.machine), &mut *shared.notes.lock());
            let crash = if let Exit::Crashed(crash) = end.exit { Some(crash) } else { None };
            let end = ProcessEnd {
                machine,
                deaths,
                at_ns,
                program: notes.outputs.secrets(&system).hide(&end.program),
                ending: end.exit.summary(),
                report: end.exit.to_string(),
                status: end.exit.shell_code(),
                has_crashed: crash.is_some(),
                function: crash
                    .and_then(|it| crashed_function(&it.backtrace, it.is_raised_again(), it.is_deliberate())),
                is_child: end.is_child,
                started_ns: end.started_ns,
                has_met_a_disk_error: end.has_met_a_disk_error,
            };
            notes.note_process_end(&system, end);
        });
        let (system, shared) = (self.system.clone(), self.shared.clone());
        self.stage.on_giving_up(move |name, ending| {
            let (at_ns, notes) = (deaths_and_time(name).1, &mut *shared.notes.lock());
            let evidence = notes.outputs.secrets(&system).hide(&format!("{name} ended by itself: {ending}"));
            notes.excuse(Found::new("no-stop", at_ns, evidence), Excuse::FailedCall);
        });
    }

    /// A program that is started beside a wrong clock does right to exit until that is mended. Only a file that names its
    /// `kinds` promises more.
    fn may_refuse_its_clock(&self, index: usize) -> bool {
        if !self.system.faults.is_plain || !(Phase::Faults..Phase::Final).contains(&self.phase()) {
            return false;
        }
        let (name, now_ns) = (&self.system.machines[index].name, self.stage.world().now_ns());
        let spans = self.stage.nemesis().fault_log().spans;
        let own = || {
            spans
                .iter()
                .filter(|it| it.machines.contains(name))
                .filter_map(|it| Some((Kind::named(it.kind)?, it)))
        };
        let wrong = own().filter_map(|(kind, span)| match kind {
            Kind::ClockOffset => Some(span.from_ns..span.to_ns),
            Kind::ClockJump => Some(span.from_ns..span.from_ns + self.clock_lag(name).as_nanos() as u64),
            _ => None,
        });
        let starts = || own().filter(|(kind, _)| kind.restart().is_some() || Group::FailedCalls.has(*kind));
        // It reads its clock some time after its start, and may exit some time after that.
        wrong
            .filter(|time| time.end.saturating_add(REFUSAL_NS) >= now_ns)
            .any(|time| starts().any(|(_, it)| it.to_ns + REFUSAL_NS >= time.start))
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
                    excuse: match exit {
                        Exit::Crashed(_) => None,
                        _ if context.has_lost_a_process(index) => Some(Excuse::Killed),
                        _ => context.may_refuse_its_clock(index).then_some(Excuse::WrongClock),
                    },
                    summary: exit.summary(),
                    ending: child.epitaph(exit),
                };
                match Driver::new(&context).after_exit(index, end) {
                    Next::Leave => AfterExit::Leave,
                    Next::Watch => AfterExit::Watch,
                    Next::Restart => AfterExit::Restart,
                    Next::Finish => {
                        // What it has left for others is a set-up, as that of a job is.
                        context.stage.world().sync_volumes(context.machine(index));
                        AfterExit::Finish
                    }
                }
            },
        );
        let kept = self.shared.kept_disks.get().and_then(|kept| kept.disks.get(&index));
        kept.into_iter().for_each(|disk| self.stage.world().restore_disk(id, disk));
        self.connect(machine, id);
        if self.stage.machines().len() == self.system.machines.len() {
            self.appoint_nemesis();
            self.observer();
        }
    }
}
