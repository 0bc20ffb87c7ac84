//! An explanation as a text of one screen.

use super::{Divergence, Explained, Explanation, Moment, PointOfNoReturn, Sign, SignKind};
use crate::plan::model::{Action, Step};
use crate::plan::{Fault, NOBODY};
use std::fmt;

/// Lines of the evidence.
const MOST_EVIDENCE: usize = 12;
/// Faults that are listed one by one.
const MOST_FAULTS: usize = 8;

fn seconds(ns: u64) -> f64 {
    ns as f64 / 1e9
}

/// `crash of worker-2, 1.200 s after the start of the load, for 0.500 s`.
fn fault_text(fault: &Fault) -> String {
    let (at, lasts) = (fault.at_ms as f64 / 1e3, fault.for_ms as f64 / 1e3);
    let Step { action, when, .. } = fault.into();
    let (kind, machines) = (action.kind().name(), hit(&action));
    let moment = match when {
        Some(when) if when.whole_run => format!("at {when}"),
        Some(when) => format!("at {when}, waiting from {at:.3} s after the start of the load"),
        None => format!("{at:.3} s after the start of the load"),
    };
    format!("{kind} {machines}, {moment}, for {lasts:.3} s")
}

/// Whom a fault hits; of a link, with its sides and its direction.
fn hit(action: &Action) -> String {
    use Action as A;
    match action {
        A::TimePasses { ms } => {
            format!("for everybody by {} h {} min {} s", ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60)
        }
        A::TimePassesUntil { edge, zone, .. } => format!("just before {edge} ({zone})"),
        A::LostReply { from, to, nth }
        | A::HeldRequest { from, to, nth }
        | A::HungConnection { from, to, nth } => {
            let to = if to.is_empty() { "any machine".to_owned() } else { to.join(" or ") };
            format!("of call {nth} from {} to {to}", from.join(" or "))
        }
        A::ErrorReply { node, status, applied, nth } => {
            let when = if *applied { "after" } else { "before" };
            format!("{status} from {node}, {when} its call {nth} takes effect")
        }
        A::ClientCrash { node, nth } => format!("of {node} in its call {nth}"),
        A::FlowTrial { step, how, other, .. } => {
            format!("of {step} with {}", how.words(other.as_deref())).replace(char::is_control, " ")
        }
        A::OpenLoad { percent, .. } | A::Surge { percent } => format!("at {percent} % of the usual rate"),
        A::Repetition { nodes, .. } if nodes.is_empty() => "of requests".to_owned(),
        A::Operation { name, node } if node == NOBODY => format!("{name:?}"),
        A::Operation { name, node } => format!("{name:?} on {node}"),
        A::Preemption { node, stalled_in, .. } if !stalled_in.is_empty() => {
            format!("of {node} in {}", stalled_in.join(", ").replace(char::is_control, " "))
        }
        A::CutOneWay { from, to }
        | A::Clog { from, to }
        | A::SlowLink { from, to, .. }
        | A::LossyLink { from, to, .. }
        | A::ThinLink { from, to, .. }
        | A::BlockedConnects { from, to, .. } => format!("from {} to {}", from.join(", "), to.join(", ")),
        A::CutSymmetric { left, right }
        | A::ResetConnections { left, right }
        | A::ForgottenConnections { left, right }
        | A::Flapping { left, right, .. } => format!("between {} and {}", left.join(", "), right.join(", ")),
        _ => format!("of {}", action.machines().join(", ")),
    }
}

fn list(f: &mut fmt::Formatter<'_>, moments: &[Moment]) -> fmt::Result {
    moments.iter().try_for_each(|moment| writeln!(f, "  {moment}"))
}

impl fmt::Display for Explanation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(f, 0)
    }
}

impl fmt::Display for Explained {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.explanation.write(f, self.untried_faults)?;
        if self.is_out_of_time {
            writeln!(f, "\nThe search ran out of time, so this is what was known by then.")?;
        }
        Ok(())
    }
}

impl Explanation {
    fn write(&self, f: &mut fmt::Formatter<'_>, untried_faults: u64) -> fmt::Result {
        let finding = self.finding.to_string();
        finding.lines().take(MOST_EVIDENCE).try_for_each(|line| writeln!(f, "{line}"))?;
        if !self.also.is_empty() {
            let also: Vec<&str> = self.also.iter().map(String::as_str).collect();
            writeln!(f, "Also broken: {}", also.join(", "))?;
        }
        match self.faults.len() {
            0 => writeln!(f, "\nIt fails without any fault.")?,
            _ => writeln!(f, "\nFaults:")?,
        }
        for fault in self.faults.iter().take(MOST_FAULTS) {
            writeln!(f, "  {}", fault_text(fault))?;
        }
        if self.faults.len() > MOST_FAULTS {
            writeln!(
                f,
                "  and {} more: `shrink` finds those that are needed",
                self.faults.len() - MOST_FAULTS
            )?;
        }
        match &self.divergence {
            Some(divergence) => write!(f, "\n{divergence}")?,
            None if self.faults.is_empty() => {}
            None if untried_faults > 0 => writeln!(
                f,
                "\nIt is not known whether a single fault decides: {untried_faults} of {} could not be tried.",
                self.faults.len()
            )?,
            None => writeln!(f, "\nNo single fault was found without which it passes.")?,
        }
        match &self.point_of_no_return {
            Some(point) => write!(f, "\n{point}")?,
            None => writeln!(f, "\nIt was not found out when it is too late.")?,
        }
        if !self.signs.is_empty() {
            let (failed, held) = (self.failed, self.held);
            writeln!(
                f,
                "\nSeen more often where it fails ({failed} runs) than where it passes ({held} runs):"
            )?;
        }
        self.signs.iter().try_for_each(|sign| self.write_sign(f, sign))
    }

    fn write_sign(&self, f: &mut fmt::Formatter<'_>, sign: &Sign) -> fmt::Result {
        let share = |some: u64, all: u64| 100 * some / all.max(1);
        let (failed, held) = (share(sign.failed, self.failed), share(sign.held, self.held));
        let kind = match sign.kind {
            SignKind::State => "state",
            SignKind::LogLine => "log line",
        };
        writeln!(f, "  {failed:3} % against {held} %, {kind}: {}", sign.text)
    }
}

impl fmt::Display for Divergence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Divergence { fault, number, before, with, without, after_with, after_without } = self;
        writeln!(f, "What decides: {}.", fault_text(fault))?;
        writeln!(f, "  {}", fault.kind.kind().info().about())?;
        writeln!(f, "The same run without it passes. Both are the same until event {number}:")?;
        list(f, before)?;
        let is_unseen = self.is_unseen();
        writeln!(f, "With the fault, it goes on with")?;
        if !is_unseen {
            writeln!(f, "  {with}")?;
        }
        list(f, after_with)?;
        writeln!(f, "Without it, it goes on with")?;
        match without {
            Some(_) if is_unseen && after_without.is_empty() => {
                writeln!(f, "  nothing but everyday traffic")?;
            }
            Some(_) if is_unseen => {}
            Some(without) => writeln!(f, "  {without}")?,
            None => writeln!(f, "  nothing: the run ends")?,
        }
        list(f, after_without)
    }
}

impl fmt::Display for PointOfNoReturn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let PointOfNoReturn { at_ns, open_ns, continuations, between } = self;
        let Some(open_ns) = open_ns else {
            writeln!(
                f,
                "It fails with any seed: {continuations} runs with other latencies, disk delays and random"
            )?;
            return writeln!(f, "numbers all did: timing does not matter.");
        };
        writeln!(f, "Too late at {:.3} s: whatever is drawn from then on, it fails.", seconds(*at_ns))?;
        writeln!(
            f,
            "All {continuations} runs that went on from there with other latencies, disk delays and random"
        )?;
        writeln!(
            f,
            "numbers did; of those that did so from {:.3} s on, at least one passed.",
            seconds(*open_ns)
        )?;
        if between.is_empty() {
            return Ok(());
        }
        writeln!(f, "In between:")?;
        list(f, between)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_of_a_link_has_a_direction() {
        let (from, to) = (vec!["a".to_owned()], vec!["b".to_owned(), "c".to_owned()]);
        assert_eq!(hit(&Action::CutOneWay { from: from.clone(), to }), "from a to b, c");
        assert_eq!(hit(&Action::Crash { nodes: from }), "of a");
    }
}
