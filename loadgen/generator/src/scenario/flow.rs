//! `[[flow]]`: steps that one user sends in order, with values and cookies of its own.

use super::call::{Call, Setting, When, bounded};
use super::file::{self, Fault};
use super::order::{Known, in_order};
use super::session::Session;
use super::sockets;
use super::visit::{Memory, Visit};
use crate::browsing::{Exchange, Jar, Message, Refusal, Witness};
use crate::connection::{Answer, Connections, Failure};
use crate::measurement::Extent;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;
use toml::Spanned;

/// A flow that was found good.
#[derive(Debug)]
pub(super) struct Flow {
    pub(super) name: Option<String>,
    pub(super) weight: u64,
    /// Among the requests of the load.
    pub(super) steps: Range<usize>,
    /// How many of them are a login.
    once: usize,
    /// The values that are there before its first step.
    known: Known,
}

/// The flows that a user is logged in to, by the kind of their first request.
#[derive(Default)]
pub struct Logins(BTreeMap<usize, (Memory, Jar)>);

impl Flow {
    /// Adds its steps to `load`. `known` is what the setup leaves.
    pub(super) fn new(
        written: &Spanned<file::Flow>,
        setting: &Setting<'_>,
        known: Known,
        load: &mut Vec<Call>,
    ) -> Result<Self, Fault> {
        let file::Flow { name, weight, step: steps } = written.get_ref();
        let Some(last) = steps.last() else {
            return Err(Fault::at(written, "a flow needs at least one `[[flow.step]]`"));
        };
        let once = steps.iter().take_while(|step| step.once).count();
        if let Some(step) = steps[once..].iter().chain([last]).find(|step| step.once) {
            let reason = "`once` is for the first steps of a flow, and at least one step must follow them";
            return Err(Fault::at(&step.path, reason));
        }
        if steps[once..].iter().all(|step| step.condition_names().next().is_some()) {
            let reason =
                "an arrival must send something; give this flow a step without `if`, `unless` and `once`";
            return Err(Fault::at(&last.path, reason));
        }
        let first = load.len();
        load.extend(in_order(steps, When::Flow, setting, &mut known.clone())?);
        sockets::assign_turns(steps, &mut load[first..], first)?;
        Ok(Self {
            name: name.clone(),
            weight: bounded(weight.as_ref())?,
            steps: first..load.len(),
            once,
            known,
        })
    }

    /// The longest time that its user thinks.
    pub(super) fn pauses(&self, load: &[Call]) -> Duration {
        let all: Duration =
            load[self.steps.clone()].iter().map(|step| *step.think.end() * step.count as u32).sum();
        all - *load[self.steps.end - 1].think.end()
    }

    pub(super) fn extent(&self, load: &[Call]) -> Extent {
        let steps = &load[self.steps.clone()];
        let waits = steps.iter().filter_map(|step| Some(step.wait.as_ref()?.most * step.count as u32));
        Extent {
            requests: steps.iter().fold(0, |sum: u32, step| sum.saturating_add(step.count as u32)),
            think: self.pauses(load) + waits.sum::<Duration>(),
        }
    }

    /// Sends the steps until one fails, and then closes the sockets that are no part of its login. `first_kind` is that of
    /// the scenario's first request.
    pub(super) async fn serve<'a>(
        &self,
        user: (&'a Session, Visit<'a>),
        (arrival, first_kind): (&mut impl Witness, usize),
        connections: &mut Connections,
        logins: &mut Logins,
    ) {
        self.send_the_steps(user, (arrival, first_kind), connections, logins).await;
        let kept = if logins.0.contains_key(&(first_kind + self.steps.start)) { self.once } else { 0 };
        connections.sessions.close(|session| (self.steps.start + kept..self.steps.end).contains(&session));
    }

    async fn send_the_steps<'a>(
        &self,
        (session, mut visit): (&'a Session, Visit<'a>),
        (arrival, first_kind): (&mut impl Witness, usize),
        connections: &mut Connections,
        Logins(logins): &mut Logins,
    ) {
        let key = first_kind + self.steps.start;
        let (mut memory, mut jar) = match logins.remove(&key) {
            Some((memory, jar)) => (Some(memory), jar),
            None => (None, session.jar()),
        };
        memory.iter().for_each(|memory| visit.recall(memory));
        let skipped = if memory.is_some() { self.once } else { 0 };
        let mut exchange = Exchange { router: &session.router, connections, jar: &mut jar };
        // It is taken only if another request follows.
        let mut pause = None;
        'steps: for number in self.steps.clone().skip(skipped) {
            let call = &session.scenario.load[number];
            for _ in 0..call.count {
                if !self.is_sent(call, session, &mut visit) {
                    break;
                }
                if let Some(pause) = pause
                    && !arrival.think(pause).await
                {
                    return arrival.cut_short();
                }
                let witness = (&mut *arrival, first_kind + number);
                match self.send(number, (session, &mut visit), witness, &mut exchange).await {
                    Ok(()) => pause = Some(visit.draw(&call.think)),
                    // The service has forgotten the user, or sends it to a page where the step's check fails.
                    Err(Failure::Status(300..=399 | 401 | 403) | Failure::Unexpected) => return,
                    // Its login may have opened the socket.
                    Err(Failure::Connect | Failure::Transport) if call.turn.is_some() => return,
                    Err(_) => break 'steps,
                }
            }
            if number + 1 == self.steps.start + self.once {
                memory = Some(visit.memory());
            }
        }
        if let Some(mut memory) = memory {
            visit.refresh(&mut memory);
            logins.insert(key, (memory, jar));
        }
    }

    /// Whether only a step that was skipped would have given this value.
    fn lacks(&self, name: usize, visit: &Visit<'_>) -> bool {
        !self.known[name] && !visit.is_set(name)
    }

    pub(super) fn is_sent(&self, call: &Call, session: &Session, visit: &mut Visit<'_>) -> bool {
        call.conditions.iter().all(|condition| {
            if self.lacks(condition.name, visit) {
                return condition.holds(None);
            }
            session.settle(&[condition.name], Duration::ZERO, visit);
            condition.holds(Some(visit.context.values[condition.name].as_str()))
        })
    }

    /// Sends one step once. With all its polls, it counts as one request.
    async fn send<'a>(
        &self,
        number: usize,
        (session, visit): (&'a Session, &mut Visit<'a>),
        (arrival, kind): (&mut impl Witness, usize),
        exchange: &mut Exchange<'a, '_>,
    ) -> Result<(), Failure> {
        let (call, (redirects, reader)) = (&session.scenario.load[number], session.handling(number));
        let message = match call.uses.iter().find(|name| self.lacks(**name, visit)) {
            Some(name) => {
                let name = session.scenario.names.name(*name);
                let reason =
                    format!("the step that extracts `{name}` was skipped; give this one its condition");
                Err(Refusal::new(Failure::Invalid, reason))
            }
            None => session.message(call, visit),
        };
        let sent = arrival.send(kind);
        let attempt = match (message, &call.wait) {
            (Ok(mut message), Some(wait)) => {
                let matches = |answer: &Answer, jar: &Jar| {
                    call.expected.check(answer, jar, &mut visit.context).map(drop)
                };
                // The box keeps the future of a plain step small.
                let fetched = Box::pin(wait.fetch(
                    (&mut *exchange, &mut *arrival),
                    (&mut message, redirects),
                    sent,
                    matches,
                ))
                .await;
                Ok((message, fetched))
            }
            (Ok(mut message), None) => {
                let fetched = exchange.fetch(&mut message, redirects, sent).await;
                Ok((message, fetched))
            }
            (Err(refusal), _) => Err(refusal),
        };
        let check = |message: &Message<'_>, answer: &Answer, jar: &mut Jar| {
            jar.store(message, answer);
            let found = session.examine(call, (message, answer), jar, visit)?;
            found.into_iter().for_each(|(name, value)| visit.set(name, value));
            Ok(())
        };
        exchange.record((arrival, kind), (sent, attempt), reader, check)
    }
}
