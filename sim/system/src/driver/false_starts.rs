//! A program that exits whenever it starts. Its supervisor would start it for as long as anybody waits, and whoever
//! waits would then blame its port.

use super::machines::ProgramEnd;
use super::{Driver, Halt, Host, Phase};
use crate::system::Wait;

/// Equal exits after which nothing will change: if they are the very same, if their numbers differ, as times or progress
/// do, and if another machine may still be at work on what the program needs.
const ENOUGH: [u32; 3] = [3, 8, 30];
/// In the error of a program that may only have come too early.
const WAITING: [&str; 9] = [
    "connect",
    "refused",
    "unavailable",
    "not ready",
    "starting",
    "timed out",
    "timeout",
    "resolve",
    "not exist",
];
/// How a shell ends that cannot run a program.
const NO_PROGRAM: [&str; 2] = ["exited with code 126", "exited with code 127"];

/// The exits of one machine since the run began.
#[derive(Default)]
pub(super) struct FalseStarts {
    /// How many equal ones there were in a row, and the letters by which they are compared.
    count: u32,
    letters: String,
    /// The last, with the program's last lines.
    ending: String,
}

impl<H: Host> Driver<'_, H> {
    /// Counts a supervised exit. An error if the program will never run.
    pub(super) fn note_a_false_start(&self, index: usize, end: &ProgramEnd) -> Result<(), Halt> {
        if end.is_success || self.phase() > Phase::WarmUp || self.host.has_had_faults() {
            return Ok(());
        }
        let (machines, notes) = (&self.system.machines, &mut *self.notes());
        if notes.was_up && !notes.false_starts.contains_key(&index) {
            return Ok(());
        }
        let others = Vec::from_iter(notes.starts.begun.iter().copied().filter(|it| *it != index));
        let is_settled = notes.starts.running_jobs.is_empty()
            && others.iter().all(|it| notes.roster.were_ready.contains(it));
        let is_beside_it = |it: &usize| {
            let is_awaited = machines[index]
                .after
                .iter()
                .any(|wait| matches!(wait, Wait::Ready(own) | Wait::Port(own, _) if own == it));
            !is_awaited && !notes.false_starts.contains_key(it)
        };
        let has_company = others.iter().any(is_beside_it);
        let own = notes.false_starts.entry(index).or_default();
        let letters = end.ending.replace(|it: char| !it.is_alphabetic() && it != ' ', "").to_lowercase();
        let count = if is_settled && letters == own.letters { own.count + 1 } else { 1 };
        let may_wait = !others.is_empty() && WAITING.iter().any(|it| letters.contains(it));
        // The first line has the id of the process.
        let is_the_same = own.ending.lines().skip(1).eq(end.ending.lines().skip(1));
        let enough = ENOUGH[if has_company { 2 } else { usize::from(!is_the_same) }];
        *own = FalseStarts { count, letters, ending: end.ending.clone() };
        if may_wait || count < enough {
            return Ok(());
        }
        let name = &machines[index].name;
        Err(Halt::Inconclusive(format!(
            "{name} exits at its start, {count} times in the same way: {}",
            end.ending
        )))
    }

    /// What has to be said before a machine is blamed for not serving.
    pub(super) fn false_starts(&self) -> Option<String> {
        let notes = self.notes();
        let (index, own) =
            notes.false_starts.iter().filter(|it| it.1.count > 1).max_by_key(|it| it.1.count)?;
        Some(format!(
            "{} exits at its start, again and again: {}",
            self.system.machines[*index].name, own.ending
        ))
    }

    /// A next version whose program cannot be run at all is a mistake in the file.
    pub(super) fn lacks_its_upgrade(&self, index: usize, end: &ProgramEnd) -> Option<Halt> {
        let roster = &self.notes().roster;
        let is_new = roster.upgraded.contains(&index) && !roster.were_ready_upgraded.contains(&index);
        (is_new && NO_PROGRAM.contains(&&*end.summary)).then(|| {
            let name = &self.system.machines[index].name;
            Halt::Inconclusive(format!(
                "the `upgrade` of {name} names a program that cannot be run: {}",
                end.ending
            ))
        })
    }
}
