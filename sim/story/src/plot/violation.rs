//! The violation itself, and the operations that it names.

use super::{Plot, WIDTH, Weight};
use crate::facts::{Operation, Violation};
use crate::operations::written;
use crate::run::{Id, Source};
use crate::trail::Value;
use crate::words::units::{clip, instant};
use reports::record::Clues;
use reports::story::Tone;

/// Operations that get a line.
const MOST_OPERATIONS: usize = 5;

/// What a violation is about.
pub(super) struct Subject<'a> {
    pub(super) operations: Vec<&'a Operation>,
    pub(super) values: Vec<Value>,
    /// Whether the first of them is a write that was lost.
    pub(super) is_loss: bool,
    /// Whether it is about no operation, value or crash, but about a service that is away.
    pub(super) is_outage: bool,
}

impl<'a> Plot<'a> {
    pub(super) fn tell_violation(&mut self, violation: &Violation) -> Subject<'a> {
        let window = self.findings.first().map_or(&[][..], |it| &it.violation.window);
        let (run, mut named) = (self.run, self.run.named_by(violation, window));
        let all = &run.facts.operations;
        self.seen_ns = violation.at_ns.unwrap_or(run.facts.end_ns);
        let lost = named
            .first()
            .and_then(|place| written(&all[*place]))
            .filter(|_| violation.checker == "lost-write");
        if let (Some(first), [_, read]) = (lost.and_then(|value| self.first_to_lack(value)), &mut named[..]) {
            (*read, self.seen_ns) = (first, all[first].end_ns.unwrap_or(self.seen_ns));
        }
        // Whoever wrote what a register's reads saw, or should have seen, belongs to the contradiction.
        if let Some(finding) = self.findings.first() {
            let writers =
                finding.clues.values.iter().filter_map(|value| self.trails.writers.get(value).copied());
            let unnamed = Vec::from_iter(writers.filter(|writer| !named.contains(writer)).take(2));
            named.splice(..0, unnamed);
        }
        let skipped = named.len().saturating_sub(MOST_OPERATIONS);
        let last =
            Vec::from_iter(named[skipped..].iter().filter_map(|place| self.tell_operation(*place))).pop();
        match (lost.filter(|_| named.len() == 2), last) {
            (Some(value), Some(read)) => {
                let (asked, shown) = (clip(&run.text(read), WIDTH / 2), run.reply_to(read).unwrap_or(read));
                let value = run.quote(|| self.trails.tokens.name(value)).unwrap_or_else(|| value.to_string());
                self.beats.remove(&read);
                self.add(shown, Weight::Frame).saying(format!("{asked}: {value} is missing")).tone =
                    Some(Tone::Violation);
            }
            _ => self.tell_evidence(0),
        }
        if let (None, Some(request)) = (lost, last) {
            self.tell_consultation(request);
        }
        let others =
            run.facts.violations.iter().enumerate().filter(|(_, other)| other.checker != violation.checker);
        others.take(1).for_each(|(place, _)| self.tell_evidence(place));

        let operations = Vec::from_iter(named.iter().map(|place| &all[*place]));
        let mut values = Vec::from_iter(operations.iter().filter_map(|it| written(it)).map(Value::Number));
        values.retain(
            |value| matches!(value, Value::Number(number) if self.trails.writers.contains_key(number)),
        );
        for finding in self.findings {
            values.extend(self.trails.values_in(&finding.clues.output.join("\n")));
        }
        let is_outage = operations.is_empty()
            && values.is_empty()
            && !["no-stop", "no-crash"].contains(&&*violation.checker);
        Subject { operations, values, is_loss: lost.is_some(), is_outage }
    }

    /// The read that decides comes after a long wait for a late write. The first to lack the value is nearer the cause,
    /// unless the system has gone on working on it, or the fault was still to come.
    fn first_to_lack(&self, value: u64) -> Option<usize> {
        let since_ns = self.findings.first()?.clues.lacking_since_ns?;
        let faults = &self.run.facts.faults;
        let fault = self.novelties.deciding.and_then(|place| faults.get(place)).or(faults.first());
        fault.is_none_or(|fault| fault.from_ns <= since_ns).then_some(())?;
        let trail = self.trails.follow(self.run, &Value::Number(value));
        trail.last().is_none_or(|last| self.run.at(last.event) <= since_ns).then_some(())?;

        self.run
            .facts
            .operations
            .iter()
            .position(|it| it.is_ok == Some(true) && written(it).is_none() && it.begin_ns == since_ns)
    }

    /// Gives the event of its last request, or its own if it has no messages that can be read.
    fn tell_operation(&mut self, place: usize) -> Option<Id> {
        let (run, operation) = (self.run, &self.run.facts.operations[place]);
        let requests = run.requests_of(operation);
        self.related.extend(requests.iter().flat_map(|id| [Some(*id), run.reply_to(*id)]).flatten());
        let own = run.find(Source::Operation(place))?;
        let shown = if (1..=2).contains(&requests.len()) { requests.clone() } else { vec![own] };
        for id in &shown {
            self.add(*id, Weight::Key);
        }
        // Base64 and binary requests do not show their values.
        let is_hidden = |value: u64| !shown.iter().any(|id| run.text(*id).contains(&value.to_string()));
        if let Some(value) = written(operation).filter(|value| run.payloads && is_hidden(*value)) {
            self.add(shown[0], Weight::Key).remarking(format!(" (the value {value})"));
        }
        for (number, id) in requests.iter().enumerate().filter(|_| requests.len() > 2) {
            let is_outer = number == 0 || number + 1 == requests.len();
            self.add(*id, if is_outer { Weight::Odd } else { Weight::Context });
        }
        if let Some(reply) = shown
            .last()
            .and_then(|id| run.reply_to(*id))
            .filter(|_| operation.is_ok == Some(true) && written(operation).is_some())
        {
            self.add(reply, Weight::Context).remarking(" (acknowledged)".into());
        }
        shown.last().copied()
    }

    /// Whom a replica has asked before it gave the reply that does not fit.
    fn tell_consultation(&mut self, request: Id) {
        let run = self.run;
        let (Some(server), Some(reply)) = (run.events[request].to, run.reply_to(request)) else { return };
        let is_peer = |other: usize| run.are_replicas(server, other);
        let read_ns = |id: Id| run.message(id).and_then(|it| it.read_ns);
        let Some(heard_ns) = read_ns(request).filter(|ns| *ns <= run.at(reply)) else { return };
        let during = run.between(heard_ns, run.at(reply));
        let mut sent = during
            .filter(|id| run.events[*id].machine == server && run.events[*id].to.is_some_and(is_peer))
            .peekable();
        if sent.peek().is_none() && (0..run.facts.machines.len()).any(is_peer) {
            let (who, at) = (run.name(server), instant(run.at(request)));
            self.notes.push(format!(
                "{who} sent nothing to another replica between reading the request of {at} and its reply."
            ));
        }
        let is_answered = |id: &Id| run.reply_to(*id).and_then(read_ns).is_some_and(|ns| ns <= run.at(reply));
        sent.rfind(is_answered).into_iter().for_each(|id| _ = self.add(id, Weight::Odd));
    }

    fn tell_evidence(&mut self, place: usize) {
        let violation = &self.run.facts.violations[place];
        let Some(id) = self.run.find(Source::Violation(place)) else { return };
        let evidence = self
            .run
            .quote(|| gist(violation, self.findings.get(place).map(|it| &it.clues)))
            .map(|gist| format!(": {}", clip(&gist, WIDTH * 3 / 2)));
        self.add(id, Weight::Frame).saying(format!("{}{}", violation.checker, evidence.unwrap_or_default()));
    }
}

/// The evidence without what other lines tell: the last words of programs, and the names and times of operations.
fn gist(violation: &Violation, clues: Option<&Clues>) -> String {
    match clues {
        Some(Clues { gist: Some(gist), .. }) => gist.clone(),
        Some(Clues { output, .. }) if !output.is_empty() => {
            Vec::from_iter(output.iter().map(|line| line.trim())).join("; ")
        }
        _ => violation.evidence.lines().next().unwrap_or_default().to_owned(),
    }
}
