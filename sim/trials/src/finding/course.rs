//! The course of a scene in words: the statements of its requests side by side, and the lines of its story.

use super::{WIDTH, Wording, clip};
use crate::observation::{Answer, Observation};
use crate::scene::{Fault, Scene};
use reports::story::{Line, Tone};
use seedstorm_protocols::trace::{Act, Cause, Event};
use std::collections::BTreeSet;

/// So many statements before the one that was aimed at, and twice as many after it.
const CONTEXT: usize = 7;

impl Wording<'_> {
    /// Those that write, and those that read what is written. While both requests run, connections tell them apart.
    pub(super) fn statements(&self, scene: &Scene, seen: &Observation) -> Vec<String> {
        let Some(caught) = seen.caught else { return Vec::new() };
        let (aimed, rival) = (&seen.events[caught], seen.answers.get(1));
        let last_ns = seen.answers.iter().map(|it| it.at_ns).fold(aimed.at_ns, u64::max);
        let last_ns = if scene.is_once { u64::MAX } else { last_ns };
        let written = BTreeSet::from_iter(seen.events.iter().flat_map(|it| &it.statement.writes));
        let matters = |it: &&Event| {
            let is_needless = !self.setting.rehearsal.is_news(it) && !it.statement.commits
                || it.file().is_some()
                    && (aimed.file().is_none() || !self.setting.rehearsal.is_in_a_data_file(it));
            let is_routine =
                || seen.events.iter().filter(|other| other.shape() == it.shape()).count() > CONTEXT;
            it.at_ns <= last_ns
                && !(scene.is_once && is_routine())
                && !is_needless
                && (it.statement.is_first_write
                    || it.statement.commits
                    || it.act == Act::Callback
                    || it.statement.reads.iter().chain(&it.statement.writes).any(|it| written.contains(it)))
        };
        let line = |is_rival: bool, text: &str| match (rival, clip(text, WIDTH / 2 - 1)) {
            (None, _) => clip(text, WIDTH),
            (_, text) if is_rival => format!("{:half$}{text}", "", half = WIDTH / 2),
            (_, text) => text,
        };
        let said = |it: &Event| {
            let is_during = rival.is_some_and(|rival| (rival.sent_ns..=rival.at_ns).contains(&it.at_ns));
            line(
                is_during
                    && (it.at_ns < seen.released_ns
                        || it.connection != aimed.connection
                        || it.at_ns > seen.answers[0].at_ns),
                &(self.hide)(it.shape()),
            )
        };
        let mut before = Vec::from_iter(seen.events[..caught].iter().filter(matters).map(said));
        before.dedup();
        let names = Vec::from_iter(
            scene
                .requests
                .iter()
                .map(|it| format!("{:half$}", clip(self.name(it.step), WIDTH / 2 - 1), half = WIDTH / 2)),
        );
        let mut lines = Vec::from_iter(rival.map(|_| names.concat()));
        lines.extend(before.drain(before.len().saturating_sub(CONTEXT)..));
        let (meanwhile, after): (Vec<&Event>, Vec<_>) =
            seen.events[caught + 1..].iter().filter(matters).partition(|it| it.at_ns < seen.released_ns);
        let part = |all: Vec<&Event>, most| {
            let mut all = Vec::from_iter(all.into_iter().map(said));
            all.dedup();
            let rest = (all.len() > most).then(|| format!("… and {} more", all.len() - most));
            all.into_iter().take(most).chain(rest)
        };
        lines.extend(rival.map(|_| "[is held]".to_owned()).into_iter().chain(part(meanwhile, 2 * CONTEXT)));
        let mark = if rival.is_some() { String::new() } else { format!("[{}] ", self.kind.words(None)) };
        lines.push(line(false, &format!("{mark}{}", (self.hide)(aimed.shape()))));
        lines.into_iter().chain(part(after, CONTEXT)).collect()
    }

    pub(super) fn story(&self, at: &str, scene: &Scene, seen: &Observation, end: String) -> Vec<Line> {
        let (machines, mut lines) = (&self.setting.machines, Vec::new());
        let mut say = |at_ns, who: &str, text: String, tone| {
            lines.push(Line {
                at_ns,
                who: who.to_owned(),
                text: clip(&(self.hide)(&text), 2 * WIDTH),
                tone,
                entry: None,
            });
        };
        let retries = scene.retries.iter().copied().zip(&seen.retries).map(|it| (it, " again"));
        for ((place, Answer { sent_ns, at_ns, words, .. }), again) in
            seen.answers.iter().enumerate().map(|it| (it, "")).chain(retries)
        {
            let (request, who) = (&scene.requests[place], format!("request {}", place + 1));
            let part = &self.setting.rehearsal.parts[request.step];
            let edit = match &request.body {
                Some(_) if self.setting.prelude.pair.is_some() => " with a higher amount".to_owned(),
                Some(_) => format!(" with {at}"),
                None if request.is_second => " by the second user".to_owned(),
                None if !request.replacements.is_empty() => " with a fresh value".to_owned(),
                None => String::new(),
            };
            say(*sent_ns, &who, format!("{} {}{edit}{again}", part.method, part.path), Tone::Plain);
            say(*at_ns, &who, format!("⇒ {}", clip(words, WIDTH)), Tone::Plain);
        }
        if let Some(aimed) = seen.caught.map(|place| &seen.events[place]) {
            if let Cause::Delivery(place) = aimed.cause
                && let Some(delivery) = seen.events.get(place).filter(|it| it.act == Act::Receive)
            {
                say(
                    delivery.at_ns,
                    &machines[delivery.actor],
                    format!("gets {}", delivery.shape()),
                    Tone::Plain,
                );
            }
            let what = match scene.fault {
                Some(Fault::Outage) => "loses its server before",
                Some(Fault::LostReply) => "gets no reply to",
                Some(Fault::Kill) => "is killed before",
                Some(Fault::Repeat) => "sends this, and later once more:",
                Some(Fault::Overlap) => "gets the callback once more, while it is held before",
                Some(Fault::Delay) => "is held for some seconds before",
                _ => "is held before",
            };
            say(aimed.at_ns, &machines[aimed.actor], format!("{what} {}", aimed.shape()), Tone::Fault);
            if seen.released_ns > 0 {
                say(seen.released_ns, &machines[aimed.actor], "goes on with it".into(), Tone::Fault);
            }
        }
        match scene.fault {
            Some(Fault::PowerLoss(_)) => {
                say(seen.answers[0].at_ns, "all machines", "lose power, and start again".into(), Tone::Fault)
            }
            Some(Fault::Lag) => {
                say(seen.answers[0].sent_ns, "replicas", "hear nothing for a while".into(), Tone::Fault)
            }
            _ if scene.is_once => {
                say(seen.at_ns, "all machines", "have had hours for leases and retries".into(), Tone::Plain)
            }
            _ => {}
        }
        say(seen.at_ns, "", end, Tone::Violation);
        lines.sort_by_key(|line| line.at_ns);
        lines
    }
}
