//! Errors and repeats that the twin, or the run before its faults, does not have.

use super::violation::Subject;
use super::{Plot, Weight};
use crate::facts::What;
use crate::run::Id;
use crate::twin::alarm;
use crate::words::units::instant;
use std::collections::BTreeMap;

/// Requests of one shape that it takes to say that they are never the same.
const FEWEST_REQUESTS: usize = 8;

impl Plot<'_> {
    pub(super) fn tell_oddities(&mut self, subject: &Subject<'_>) {
        self.tell_error_replies(subject);
        self.tell_log_lines();
        self.tell_leadership(subject);
        if subject.values.is_empty() {
            self.tell_repeat();
        }
    }

    fn tell_series(&mut self, series: &[Id], weight: Weight) {
        let (run, first) = (self.run, series[0]);
        let until = series.last().filter(|last| run.at(**last) > run.at(first) + 1_000_000);
        let again =
            until.map(|last| format!(" ({} like it, until {})", series.len(), instant(run.at(*last))));
        self.add(run.request_of(first), weight);
        self.add(first, weight).remarking(again.unwrap_or_default());
    }

    /// Those between the system's machines come first: they are nearer the cause than what clients see of them.
    fn tell_error_replies(&mut self, subject: &Subject<'_>) {
        let (run, novelties) = (self.run, self.novelties);
        let is_error = |series: &&Vec<Id>| run.message(series[0]).is_some_and(|it| it.is_error);
        let mut errors = Vec::from_iter(
            novelties.series.iter().filter(is_error).filter(|it| run.at(it[0]) <= self.seen_ns),
        );
        let is_lasting =
            |series: &[Id]| series.last().is_some_and(|last| run.at(*last) + 5_000_000_000 > self.seen_ns);
        errors.sort_by_key(|series| (!is_lasting(series), run.involves_client(series[0]), series[0]));
        // A fault makes requests fail in any system. That matters where the complaint is that they fail.
        let is_outage = subject.is_outage;
        // Where a machine is stuck, errors that have passed are not the reason.
        errors.retain(|series| novelties.lapses.is_empty() || is_lasting(series));
        errors.retain(|series| is_outage || is_lasting(series) && !run.involves_client(series[0]));
        for (series, weight) in
            errors.into_iter().zip(if is_outage { [Weight::Odd, Weight::Step] } else { [Weight::Context; 2] })
        {
            let read = series.iter().position(|id| run.message(*id).is_some_and(|it| it.read_ns.is_some()));
            let series = &series[read.unwrap_or(0)..];
            // The last good reply shows what has changed, if anything has.
            let (first, shape) = (run.request_of(series[0]), run.shape(run.request_of(series[0])));
            let is_alike = |id: &Id| run.events[*id].to == run.events[first].to && run.shape(*id) == shape;
            let is_good =
                |id: &Id| run.reply_to(*id).and_then(|it| run.message(it)).is_some_and(|it| !it.is_error);
            if let Some(good) =
                (0..first).rev().filter(is_good).find(is_alike).filter(|_| is_outage && series.len() > 3)
            {
                self.add(good, Weight::Context);
            }
            self.tell_series(series, weight);
        }
    }

    fn tell_log_lines(&mut self) {
        let (run, novelties) = (self.run, self.novelties);
        let is_in_time =
            |series: &&Vec<Id>| run.at(series[0]) <= self.seen_ns && !run.involves_client(series[0]);
        let mut lines = Vec::from_iter(
            novelties.series.iter().filter(is_in_time).filter(|it| run.printed(it[0]).is_some()),
        );
        // A traceback of a thread that dies is many lines, of which two say what happened.
        let has_error =
            self.beats.iter().any(|(id, beat)| beat.weight >= Weight::Key && run.printed(*id).is_some());
        let is_frame = |line: &str| line.starts_with([' ', '\t']);
        if let Some(frame) =
            lines.iter().map(|it| it[0]).find(|id| !has_error && run.printed(*id).is_some_and(is_frame))
        {
            let burst = run.between(run.at(frame).saturating_sub(20_000_000), run.at(frame) + 100_000_000);
            let burst = Vec::from_iter(burst.filter(|id| {
                run.events[*id].machine == run.events[frame].machine && run.printed(*id).is_some()
            }));
            self.tell_error(&burst, Weight::Odd);
            lines.retain(|series| !burst.contains(&series[0]));
        }
        let first_error_ns =
            self.beats.iter().find(|(id, beat)| beat.weight >= Weight::Key && run.printed(**id).is_some());
        let until_ns = first_error_ns.map_or(u64::MAX, |(id, _)| run.at(*id).saturating_sub(1_000_000));
        let level = |series: &[Id]| run.printed(series[0]).filter(|line| !is_frame(line)).map_or(0, alarm);
        // Without faults, what is printed again and again is routine.
        lines.retain(|series| !run.facts.faults.is_empty() || series.len() <= 3);
        lines.retain(|series| level(series) > 0 && run.at(series[0]) < until_ns);
        lines.sort_by_key(|series| (std::cmp::Reverse(level(series)), series[0]));
        for (series, weight) in lines.into_iter().zip(if has_error {
            &[Weight::Context][..]
        } else {
            &[Weight::Odd, Weight::Step, Weight::Context]
        }) {
            self.tell_series(series, *weight);
        }
    }

    /// The latest lines in which replicas speak of their leader. The twin has their like, but not at these times.
    fn tell_leadership(&mut self, subject: &Subject<'_>) {
        const WORDS: [&str; 6] =
            ["became leader", "is the leader", "is leader", "leads", "leader for", "leader of"];
        let (run, Some(first)) = (self.run, self.run.facts.faults.first()) else { return };
        let says_so = |id: &Id| matches!(run.what(*id), Some(What::Prints(line) | What::Note(line)) if WORDS.iter().any(|it| line.contains(it)));
        let has_replicas = |id: &Id| {
            (0..run.facts.machines.len()).any(|other| run.are_replicas(run.events[*id].machine, other))
        };
        let lines = run
            .between(first.from_ns, self.seen_ns)
            .rev()
            .filter(|id| !subject.operations.is_empty() && says_so(id) && has_replicas(id));
        for (id, weight) in lines.zip([Weight::Odd, Weight::Context]) {
            self.add(id, weight);
        }
    }

    /// The first request between machines that is the same as an earlier one, although those of its shape all differ.
    fn tell_repeat(&mut self) {
        let (run, mut shapes) = (self.run, BTreeMap::<String, BTreeMap<&str, Vec<Id>>>::new());
        for id in run.between(0, self.seen_ns).filter(|id| !run.involves_client(*id)) {
            if let Some(message) = run.message(id).filter(|it| it.is_request) {
                shapes.entry(run.shape(id)).or_default().entry(&message.text).or_default().push(id);
            }
        }
        let differ = |texts: &&BTreeMap<&str, Vec<Id>>| {
            texts.len() >= FEWEST_REQUESTS
                && texts.values().map(Vec::len).sum::<usize>() * 2 <= texts.len() * 3
        };
        let is_to_the_same = |all: &&Vec<Id>| all.len() > 1 && run.events[all[0]].to == run.events[all[1]].to;
        let repeats = shapes.values().filter(differ).flat_map(|texts| texts.values().filter(is_to_the_same));
        let began_ns = run.facts.faults.first().map_or(0, |fault| fault.from_ns);
        let repeats = repeats.filter(|all| run.at(all[1]) >= began_ns);
        let Some(all) = repeats.min_by_key(|all| all[1]) else { return };
        for &id in &all[..2] {
            let end = |id: Id| run.message(id).map(|it| it.from);
            self.add(id, Weight::Odd);
            (0..id)
                .rev()
                .find(|other| end(*other) == end(id))
                .into_iter()
                .for_each(|before| _ = self.add(before, Weight::Step));
        }
        self.add(all[1], Weight::Odd).remarking(" (the same as an earlier request)".into());
    }
}
