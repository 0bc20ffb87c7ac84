//! A trial sends each message on a new WebSocket. The earlier messages that it needs there, such as a login or a
//! subscription, are its *openings*: without one of them it does not do what it does on the visit's own socket.

use crate::lab::Lab;
use crate::observation::Answer;
use crate::player::user::{go_on, pause_after};
use seedstorm_load::walk::Walk;
use seedstorm_protocols::trace::Act;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What is compared of a message.
#[derive(PartialEq, Serialize, Deserialize)]
pub(super) struct Outcome {
    is_success: bool,
    columns: BTreeSet<String>,
    /// The shapes of its writes to stores and files.
    writes: BTreeSet<String>,
}

/// By step.
pub(super) type Outcomes = BTreeMap<usize, Outcome>;

async fn send(lab: &impl Lab, step: usize, walk: &mut Walk) -> Outcome {
    lab.with_trace(|trace| trace.take());
    let answer = Answer::of(go_on(lab, step, walk).await, [0; 2]);
    pause_after(lab.steps(), step).await;
    let events = lab.with_trace(|trace| trace.take());
    let writes = events.iter().filter(|event| event.act == Act::Write || !event.statement.writes.is_empty());
    Outcome {
        is_success: answer.is_success,
        columns: answer.columns().into_iter().cloned().collect(),
        writes: writes.map(|event| event.shape().to_owned()).collect(),
    }
}

/// Those of the messages in a visit that keeps its sockets, as a browser does.
pub(super) async fn in_a_session(lab: &impl Lab) -> Outcomes {
    let Some(last) = lab.steps().iter().rposition(|step| step.session.is_some()) else {
        return Outcomes::new();
    };
    let visit = async {
        lab.keep_the_sockets();
        let (mut walk, mut all) = (Walk::default(), Outcomes::new());
        for step in 0..=last {
            all.insert(step, send(lab, step, &mut walk).await);
        }
        all
    };
    lab.fork(Box::pin(visit)).await.ok().flatten().unwrap_or_default()
}

/// Adds to the `openings` what a step needs, before which the user has `walk`.
pub(super) async fn find(
    lab: &impl Lab,
    (step, walk): (usize, &Walk),
    usual: &Outcomes,
    openings: &mut BTreeSet<usize>,
) {
    let session = lab.steps()[step].session;
    let Some(usual) = usual.get(&step).filter(|usual| session.is_some() && usual.is_success) else { return };
    let are_enough = async |openings: &BTreeSet<usize>| {
        let trial = async {
            lab.set_openings(openings);
            send(lab, step, &mut walk.clone()).await
        };
        lab.fork(Box::pin(trial)).await.ok().flatten().is_some_and(|own| {
            own.is_success && own.columns == usual.columns && own.writes.is_superset(&usual.writes)
        })
    };
    let is_a_candidate = |other: &usize| lab.steps()[*other].session == session && !openings.contains(other);
    let candidates = Vec::from_iter((0..step).filter(is_a_candidate));
    if candidates.is_empty() || are_enough(openings).await {
        return;
    }
    // To send all earlier messages again may spoil what the step needs, so the shortest beginning is looked for.
    let mut needed = openings.clone();
    for last in &candidates {
        needed.insert(*last);
        if are_enough(&needed).await {
            for other in candidates.iter().take_while(|other| *other < last) {
                let fewer = &needed - &BTreeSet::from([*other]);
                if are_enough(&fewer).await {
                    needed = fewer;
                }
            }
            *openings = needed;
            return lab.set_openings(openings);
        }
    }
}
