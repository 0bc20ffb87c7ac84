//! The user of a flow, who sends single steps and pauses between them.

use crate::lab::Lab;
use crate::observation::Answer;
use crate::rehearsal::PAUSE;
use crate::scene::Request;
use rt::time::{Instant, sleep};
use seedstorm_load::Script;
use seedstorm_load::walk::{Reply, Step, Walk};
use std::time::Duration;

/// How often a condition is looked at.
const GLANCE: Duration = Duration::from_millis(50);
/// The pauses of a recording are cut short, so a step that has come too early for some job is sent again for so long.
const LONGEST_PAUSE: Duration = Duration::from_secs(30);
/// The most that is kept of a user's pause between two polls.
const LONGEST_POLL: Duration = Duration::from_secs(10);

pub(crate) async fn until(holds: impl Fn() -> bool) {
    while !holds() {
        sleep(GLANCE).await;
    }
}

/// Waits for another try, longer the more time has gone by. False if the time is up.
pub(super) async fn pause_before(deadline: Instant, began: Instant) -> bool {
    let left = deadline.saturating_duration_since(Instant::now());
    sleep((began.elapsed() / 3).max(GLANCE).min(left)).await;
    !left.is_zero()
}

/// Whether the server has not had its say.
pub(crate) fn is_unserved(reply: &Reply) -> bool {
    reply.failure.is_some() && reply.status.is_none_or(|status| status >= 500 || status == 429)
}

/// Sends one request. The answer has the values that link it to other steps.
pub(crate) async fn ask(lab: &impl Lab, request: &Request, walk: &mut Walk) -> Answer {
    let (step, sent_ns) = (&lab.steps()[request.step], lab.now_ns());
    let linked = walk.values_for(step).into_iter().flatten().cloned().collect();
    let reply = lab.send(request, walk).await;
    let given = step.gives.iter().filter_map(|name| Some((*name, walk.value(step, *name)?.clone())));
    Answer { linked, given: given.collect(), ..Answer::of(reply, [sent_ns, lab.now_ns()]) }
}

/// Sends a request again while the server is not there, until the deadline.
pub(crate) async fn insist(
    lab: &impl Lab,
    request: &Request,
    walk: &mut Walk,
    deadline: Instant,
) -> Option<Reply> {
    let began = Instant::now();
    loop {
        let reply = lab.send(request, walk).await?;
        if !is_unserved(&reply) || !pause_before(deadline, began).await {
            return Some(reply);
        }
    }
}

/// Sends the next step of the flow. A port may be open before the server behind it works.
pub async fn go_on(lab: &impl Lab, step: usize, walk: &mut Walk) -> Option<Reply> {
    let (began, limit) = (Instant::now(), if step == 0 { lab.recovery() } else { Duration::ZERO });
    let may_wait = lab.is_recorded() && !lab.steps()[step].is_safe();
    loop {
        let reply = insist(lab, &Request { is_in_turn: true, ..step.into() }, walk, began + limit).await?;
        let is_early = reply.failure.is_some() && matches!(reply.status, Some(404 | 409 | 423 | 425));
        if !is_early || !may_wait || !pause_before(began + LONGEST_PAUSE, began).await {
            return Some(reply);
        }
    }
}

/// The time that a user has spent on reading is cut short, but not that between two polls.
pub async fn pause_after(steps: &[Step], number: usize) {
    let (step, pause) = (&steps[number], pause_of_a_poll(steps, number));
    sleep(match step.is_safe() {
        true => pause.unwrap_or(step.think.min(PAUSE / 10)),
        false => pause.unwrap_or(step.think.min(Script::THINK_MAX)).max(PAUSE),
    })
    .await;
}

/// A poll is the same read again, or a route three times in a row, or two reads in turn.
pub(crate) fn pause_of_a_poll(steps: &[Step], number: usize) -> Option<Duration> {
    let (step, next) = (&steps[number], steps.get(number + 1)?);
    let recurs = |distance: isize| {
        let other = number.checked_add_signed(distance).and_then(|it| steps.get(it));
        other.is_some_and(|it| {
            it.method == step.method && it.path.split('?').next() == step.path.split('?').next()
        })
    };
    let has_the_period = |it: isize| recurs(it) && (recurs(2 * it) || recurs(-it));
    let is_a_poll = has_the_period(1)
        || step.is_safe() && next.is_safe() && (next.path == step.path || has_the_period(2));
    is_a_poll.then(|| step.think.min(LONGEST_POLL))
}
