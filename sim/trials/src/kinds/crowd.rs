//! More copies of a request arrive at once than it has connections or threads, and are held so that they overlap.

use super::{Kind, OF_SERVICE, once};
use crate::judge::{Alarm, Asked, Judge, MANY_COPIES, seconds};
use crate::observation::{Answer, Observation};
use crate::scene::{Scene, Strain};
use seedstorm_protocols::trace::{Act, Event};
use std::collections::BTreeSet;

/// PostgreSQL looks for a deadlock after a second, and few pools give up sooner.
const STANDSTILL_NS: u64 = 900_000_000;
/// A crowd that makes so many times the calls of the same requests in turn has missed a cache together.
const STAMPEDE: usize = 5;

pub(super) const KIND: Kind = Kind {
    title: "crowd",
    lack: "the step only logs in",
    turns: |step| once(!step.is_login, 0),
    scenes: |judge, spec| judge.strains(&Strain::Crowd { copies: spec.copies() }),
    judge,
    ..OF_SERVICE
};

/// The longest time in which requests wait, and none of them sends a statement or is answered.
fn standstill_ns(judge: &Judge<'_>, seen: &Observation) -> u64 {
    let answers = seen.service.copies.iter().map(|it| it.at_ns);
    let end_ns = answers.clone().max().unwrap_or(0);
    let said = seen.events.iter().filter(|it| judge.rehearsal().is_foreground(it)).map(|it| it.at_ns);
    let first = seen.service.copies.first().map(|it| it.sent_ns.max(seen.released_ns));
    let times = answers.chain(said).chain(first).filter(|it| (seen.released_ns..=end_ns).contains(it));
    Vec::from_iter(BTreeSet::from_iter(times)).windows(2).map(|it| it[1] - it[0]).max().unwrap_or(0)
}

fn failed(seen: &Observation) -> Vec<&Answer> {
    seen.service
        .copies
        .iter()
        .filter(|it| !it.is_served() || !it.is_taken_on() && it.took_ns() >= STANDSTILL_NS)
        .collect()
}

/// The shape that the crowd sends far more often than the same requests do in turn, with both counts.
fn stampede<'o>(seen: &'o Observation, calm: &Observation) -> Option<(&'o str, [usize; 2])> {
    let count = |events: &[Event], shape: &str| events.iter().filter(|it| it.shape() == shape).count();
    let shapes = BTreeSet::from_iter(
        seen.events.iter().filter(|it| it.act == Act::Send && it.statement.does_work).map(Event::shape),
    );
    let counted = shapes.into_iter().map(|it| (it, [seen, calm].map(|own| count(&own.events, it))));
    counted.filter(|(_, [now, usual])| *usual > 0 && *now >= STAMPEDE * usual).max_by_key(|it| it.1[0])
}

fn judge(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    let (seen, name, copies) = (judge.see(scene)?, judge.name_of(scene), scene.copies());
    let fix = "take only one connection or lock at a time, and give each wait for one a timeout.";
    if let Some(alarm) = judge.breakdown(scene, format!("{copies} `{name}` at once"), fix)? {
        return Ok(vec![alarm]);
    }
    let failures = failed(&seen);
    let Some(first) = failures.iter().min_by_key(|it| matches!(it.status, Some(429 | 503))) else {
        let held =
            seen.events.iter().filter(|it| it.at_ns < seen.released_ns && judge.rehearsal().is_sql(&it.peer));
        let has_no_pool =
            BTreeSet::from_iter(held.map(|it| it.connection)).len() >= copies && copies < MANY_COPIES;
        return if has_no_pool {
            self::judge(judge, &scene.under(Strain::Crowd { copies: MANY_COPIES }))
        } else {
            Ok(Vec::new())
        };
    };
    let calm = judge.see(&scene.control())?;
    if !failed(&calm).is_empty() {
        return Ok(Vec::new());
    }
    let (still_ns, effect) =
        (standstill_ns(judge, &seen), format!("{} of them get {}", failures.len(), first.gist()));
    let (checker, words) = match stampede(&seen, &calm) {
        Some((shape, [now, usual])) => (
            "stampede",
            format!("send `{shape}` {now} times, where one after the other sends it {usual}, and {effect}"),
        ),
        None if still_ns >= STANDSTILL_NS + 2 * standstill_ns(judge, &calm) => (
            "starvation",
            format!("starve each other: nothing moves for {}, and {effect}", seconds(still_ns)),
        ),
        // To shed load is right, and what two requests do to each other is a race.
        None if matches!(first.status, Some(429 | 503))
            || !failed(&*judge.see(&scene.under(Strain::Crowd { copies: 2 }))?).is_empty() =>
        {
            return Ok(Vec::new());
        }
        None => ("overwhelmed", format!("are neither queued nor shed, and {effect}")),
    };
    Ok(vec![Alarm::degraded(scene, checker, name, format!("{copies} `{name}` at once {words}"))])
}
