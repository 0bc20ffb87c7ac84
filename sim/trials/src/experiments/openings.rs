//! A rival has a WebSocket of its own, and a user who has lost theirs opens another. The earlier messages that a later one
//! needs there, such as a login or a subscription, are the *openings*: without one of them it does not do what it does on
//! the visit's own socket.

use crate::lab::Lab;
use crate::player::user::{ask, pause_after};
use crate::scene::Request;
use crate::state::Cells;
use rt::time::sleep;
use seedstorm_load::walk::Walk;
use seedstorm_protocols::trace::Act;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::time::Duration;

/// So that a time in an answer is another when the message is sent again.
const BETWEEN_TWO: Duration = Duration::from_secs(2);

/// What is compared of a message.
#[derive(Serialize, Deserialize)]
struct Outcome {
    is_success: bool,
    columns: BTreeSet<String>,
    cells: Cells,
    /// The shapes of its writes to stores and files.
    writes: BTreeSet<String>,
}

/// How far an outcome is from the usual one: whether it is of another kind, and the columns that have other values.
#[derive(Clone, Default, PartialEq)]
struct Distance(bool, BTreeSet<String>);

impl Distance {
    fn is_less_than(&self, other: &Distance) -> bool {
        (self.0, self.1.len()) < (other.0, other.1.len())
    }
}

async fn send(lab: &impl Lab, request: &Request, walk: &Walk) -> Outcome {
    lab.with_trace(|trace| trace.take());
    let answer = ask(lab, request, &mut walk.clone()).await;
    pause_after(lab.steps(), request.step).await;
    let events = lab.with_trace(|trace| trace.take());
    let writes = events.iter().filter(|event| event.act == Act::Write || !event.statement.writes.is_empty());
    Outcome {
        is_success: answer.is_success,
        columns: answer.columns().into_iter().cloned().collect(),
        writes: writes.map(|event| event.shape().to_owned()).collect(),
        cells: answer.cells,
    }
}

/// That on the visit's own socket. It has only the cells that a second try gives too, so no time and no count of messages.
async fn usual(lab: &impl Lab, step: usize, walk: &Walk) -> Option<Outcome> {
    let twice = async {
        let first = send(lab, &step.into(), walk).await;
        sleep(BETWEEN_TWO).await;
        Outcome { cells: &first.cells & &send(lab, &step.into(), walk).await.cells, ..first }
    };
    lab.fork(Box::pin(twice)).await.ok().flatten().filter(|outcome| outcome.is_success)
}

/// What is known after some steps of the visit.
#[derive(Default)]
pub(super) struct Search {
    pub(super) found: BTreeSet<usize>,
    /// The columns that no opening gives their usual values, such as the id of the socket.
    of_one_socket: BTreeSet<String>,
}

impl Search {
    /// Finds what a step needs, before which the user has `walk`.
    pub(super) async fn extend_to(&mut self, lab: &impl Lab, step: usize, walk: &Walk) {
        let Some(session) = lab.steps()[step].session.filter(|_| lab.steps()[step].is_a_message) else {
            return;
        };
        let is_a_candidate = |other: &usize| {
            let earlier = &lab.steps()[*other];
            earlier.session == Some(session) && earlier.is_a_message && !self.found.contains(other)
        };
        let candidates = Vec::from_iter((0..step).filter(is_a_candidate));
        if candidates.is_empty() {
            return;
        }
        let Some(usual) = usual(lab, step, walk).await else { return };
        let distance =
            async |openings: &BTreeSet<usize>| self.distance(lab, (step, walk), &usual, openings).await;
        let (mut best, mut least) = (self.found.clone(), distance(&self.found).await);
        // To send all earlier messages again may spoil what the step needs, so the shortest beginning is looked for.
        let mut beginning = best.clone();
        for last in &candidates {
            if least == Distance::default() {
                break;
            }
            beginning.insert(*last);
            let own = distance(&beginning).await;
            if own.is_less_than(&least) {
                (best, least) = (beginning.clone(), own);
            }
        }
        for other in Vec::from_iter(&best - &self.found).into_iter().rev().skip(1) {
            let fewer = &best - &BTreeSet::from([other]);
            if !least.is_less_than(&distance(&fewer).await) {
                best = fewer;
            }
        }
        self.of_one_socket.extend(least.1);
        self.found = best;
        lab.set_openings(&self.found);
    }

    /// That of the step on a new socket, after these `openings`.
    async fn distance(
        &self,
        lab: &impl Lab,
        (step, walk): (usize, &Walk),
        usual: &Outcome,
        openings: &BTreeSet<usize>,
    ) -> Distance {
        let trial = async {
            lab.set_openings(openings);
            send(lab, &Request { is_rival: true, ..step.into() }, walk).await
        };
        let own = lab.fork(Box::pin(trial)).await.ok().flatten();
        match own.filter(|own| {
            own.is_success && own.columns == usual.columns && own.writes.is_superset(&usual.writes)
        }) {
            Some(own) => {
                let columns =
                    BTreeSet::from_iter(usual.cells.difference(&own.cells).map(|(column, _)| column.clone()));
                Distance(false, &columns - &self.of_one_socket)
            }
            None => Distance(true, BTreeSet::new()),
        }
    }
}
