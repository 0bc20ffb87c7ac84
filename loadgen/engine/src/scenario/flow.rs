//! `[[flow]]`: steps that one user sends in order, with values and cookies of its own.

use super::call::{Call, Setting, When, bounded};
use super::file::{self, Fault};
use super::order::{Known, in_order};
use super::session::Session;
use super::visit::{Memory, Visit};
use crate::browsing::{Exchange, Jar, Message, Witness};
use crate::connection::{Answer, Connections, Failure};
use crate::measurement::Extent;
use std::collections::BTreeMap;
use std::ops::Range;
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
}

/// The flows that a user is logged in to, by the kind of their first request.
#[derive(Default)]
pub struct Logins(BTreeMap<usize, (Memory, Jar)>);

impl Flow {
    /// Adds its steps to `load`. `known` is what the setup leaves.
    pub(super) fn new(
        written: &Spanned<file::Flow>,
        setting: &Setting<'_>,
        mut known: Known,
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
        let first = load.len();
        load.extend(in_order(steps, When::Flow, setting, &mut known)?);
        Ok(Self { name: name.clone(), weight: bounded(weight.as_ref())?, steps: first..load.len(), once })
    }

    pub(super) fn extent(&self, load: &[Call]) -> Extent {
        let before_last = &load[self.steps.start..self.steps.end - 1];
        Extent {
            requests: self.steps.len() as u32,
            think: before_last.iter().map(|step| *step.think.end()).sum(),
        }
    }

    /// Sends the steps until one fails. `first_kind` is that of the scenario's first request.
    pub(super) async fn serve<'a>(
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
        for number in self.steps.clone().skip(skipped) {
            let call = &session.scenario.load[number];
            let message = session.message(call, &mut visit);
            let check = |message: &Message<'_>, answer: &Answer, jar: &mut Jar| {
                jar.store(message, answer);
                let found = session.examine(call, (message, answer), jar, &mut visit)?;
                found.into_iter().for_each(|(name, value)| visit.set(name, value));
                Ok(())
            };
            let handling = session.handling(number);
            match exchange.serve((&mut *arrival, first_kind + number), message, handling, check).await {
                Ok(()) if number + 1 == self.steps.start + self.once => memory = Some(visit.memory()),
                Ok(()) => {}
                // The service has forgotten the user, or sends it to a page where the step's check fails.
                Err(Failure::Status(300..=399 | 401 | 403) | Failure::Unexpected) => return,
                Err(_) => break,
            }
            if number + 1 < self.steps.end && !arrival.think(visit.draw(&call.think)).await {
                return arrival.cut_short();
            }
        }
        if let Some(mut memory) = memory {
            visit.refresh(&mut memory);
            logins.insert(key, (memory, jar));
        }
    }
}
