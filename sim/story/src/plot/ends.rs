//! The error of a program that ends.

use super::{Plot, Weight};
use crate::compat::Ending;
use crate::dumps::error_of;
use crate::facts::{Violation, What};
use crate::run::Id;

/// The machine from which the harness probes all the time.
const OBSERVER: &str = "observer";

impl Plot<'_> {
    pub(super) fn tell_ends(&mut self, violation: &Violation) {
        let run = self.run;
        let is_end = |id: &Id| {
            let ending = run.what(*id).and_then(What::exit).map(|exit| exit.ending);
            (ending == Some(Ending::Badly) || ending == Some(Ending::Well) && violation.checker == "no-stop")
                && !run.involves_client(*id)
        };
        // A child may have crashed long before any fault, and its finding has the very moment of that.
        let is_of_a_child = violation.checker == "no-crash";
        let ends = run.between(0, self.seen_ns + u64::from(is_of_a_child)).filter(is_end);
        let ends = Vec::from_iter(ends.filter(|id| is_of_a_child || self.novelties.has(*id)));
        let is_about_an_end = is_of_a_child || violation.checker == "no-stop";
        if let Some(&end) = if is_about_an_end { ends.last() } else { ends.first() } {
            let weight = if is_about_an_end { Weight::Key } else { Weight::Step };
            self.add(end, if is_about_an_end { Weight::Context } else { weight });
            self.tell_error_before(end, weight);
        }
    }

    /// The error that a program has printed in the life that ends here, and the last thing that it was told.
    fn tell_error_before(&mut self, end: Id, weight: Weight) {
        let (run, machine) = (self.run, self.run.events[end].machine);
        let is_start = |id: &Id| {
            run.events[*id].machine == machine && matches!(run.what(*id), Some(What::Starts { .. }))
        };
        let start = (0..end).rev().find(is_start).unwrap_or(0);
        // A line without a line break is recorded just after the end.
        let last = run.between(0, run.at(end) + 1_000_000).end;
        let printed = Vec::from_iter(
            (start..last).filter(|id| run.events[*id].machine == machine && run.printed(*id).is_some()),
        );
        let error = self.tell_error(&printed, weight).unwrap_or(end);
        // It may have read only a part, and need not read in the order of sending.
        let last_read = |id: Id| {
            let part = run.read_before(id, error)?;
            let is_routine = run.name(run.events[id].machine) == OBSERVER && run.parts_in_words(id).is_none();
            (!is_routine).then_some((part.at_ns, part.fact, id))
        };
        let heard =
            (start..error).filter(|id| run.events[*id].to == Some(machine)).filter_map(last_read).max();
        // What it heard long before has little to do with it.
        if let Some((.., heard)) =
            heard.filter(|(read_ns, ..)| run.at(error).saturating_sub(*read_ns) < 100_000_000)
        {
            // A stream answers a request of long ago.
            let asked = Some(run.request_of(heard)).filter(|id| run.at(heard) - run.at(*id) < 1_000_000_000);
            self.add(asked.unwrap_or(heard), Weight::Odd.min(weight));
        }
    }

    /// Gives the first line of the error among these lines.
    pub(super) fn tell_error(&mut self, printed: &[Id], weight: Weight) -> Option<Id> {
        let run = self.run;
        let lines = Vec::from_iter(printed.iter().filter_map(|id| run.printed(*id)));
        let finding = self.findings.first().filter(|_| weight >= Weight::Key);
        let reason = finding.and_then(|it| it.signature.error.as_deref()).and_then(|words| {
            printed.iter().rfind(|id| run.printed(**id).is_some_and(|line| line.contains(words)))
        });
        reason.into_iter().for_each(|id| _ = self.add(*id, weight));
        let Some(error) = error_of(&lines) else {
            // A line without a line break is recorded when its program has ended, however old it is.
            let whole = printed.iter().rfind(|id| run.events[**id].thread.is_some());
            let last = reason.or(whole).or(printed.last()).copied().filter(|_| weight >= Weight::Key);
            return last.inspect(|last| _ = self.add(*last, weight));
        };
        let is_news = |place: &String| !lines[error.headline].contains(place.as_str());
        let place = error.place.filter(is_news).map(|place| format!(" (in {place})"));
        self.add(printed[error.headline], weight).remarking(place.unwrap_or_default());
        // The rest of its message, without the frames that the place stands for.
        let message = (error.headline + 1..)
            .take_while(|line| error.lines.contains(line) && !lines[*line].starts_with([' ', '\t']));
        for line in message {
            self.add(printed[line], weight.min(Weight::Odd));
        }
        Some(printed[error.headline])
    }
}
