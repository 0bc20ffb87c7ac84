//! A request may commit a new row, and then read "the latest" for its reply. If a rival comes in between, both users get
//! the rival's entry. The stores are right, so only the two replies show it.

use super::{PlannedScene, lock_gap};
use crate::judge::{Asked, Judge, allowed};
use crate::observation::{Answer, Observation};
use crate::scene::{Fault, InjectionPoint, Request, Scene};
use crate::state::{Change, as_a_cell};
use seedstorm_protocols::trace::{Act, Event};

/// Whether a reply has something of its own that the `other` lacks: a value for later steps, or a text of its request.
fn has_its_own(answer: &Answer, other: &Answer) -> bool {
    let was_sent = |value: &str| {
        let text = value.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
        text.is_some_and(|text| !text.is_empty() && answer.sent.concat().contains(text))
    };
    answer.given.iter().any(|(_, value)| other.given.iter().all(|(_, own)| own != value))
        || answer.cells.difference(&other.cells).any(|(_, value)| was_sent(value))
}

/// Whether a `change` replaces a text that only the first of two replies has.
fn overwrites_the_first(change: &Change, [first, second]: [&Answer; 2]) -> bool {
    let own = || first.cells.difference(&second.cells).map(|(_, value)| value);
    change.is_partly_in(|[_, old]| old.starts_with('"') && own().any(|value| *value == as_a_cell(old)))
}

/// How many of the names and values of a changed row a reply has.
fn likeness(change: &Change, answer: &Answer) -> usize {
    let has_the_name = |name: &&String| {
        answer.cells.iter().any(|(column, _)| column.rsplit([' ', '.']).next() == Some(name))
    };
    let has_the_value = |value: &String| answer.cells.iter().any(|(_, own)| own == value);
    change.got.as_ref().map_or(0, |row| {
        row.keys().filter(has_the_name).count()
            + row.values().map(|it| as_a_cell(it)).filter(has_the_value).count()
    })
}

/// Whether the second of two `answers` is about a row that its `effect` overwrites, and not about one that it adds. A new
/// entry may overwrite a text too, as a post does the latest title of its forum.
fn is_an_edit(effect: &[Change], answers: [&Answer; 2]) -> bool {
    let likest = |holds: &dyn Fn(&Change) -> bool| {
        effect.iter().filter(|change| holds(change)).map(|change| likeness(change, answers[1])).max()
    };
    likest(&|change| overwrites_the_first(change, answers)) >= likest(&|change| change.wanted.is_none())
}

/// Whether each request of an order adds a row, and gets a reply of its own. After two edits of one row, both users may
/// rightly see the last, even if each edit adds to a history. A list that grows is no entry either.
fn makes_two_entries(judge: &Judge<'_>, order: &[Request]) -> Asked<bool> {
    let [first, second] = order else { return Ok(false) };
    let answers = &judge.reference(order, judge.memory.depth)?.get().answers;
    let adds_a_row = |before, request| -> Asked<bool> {
        Ok(judge.effect_of(before, request)?.iter().any(|change| change.wanted.is_none()))
    };
    Ok(answers.iter().all(|answer| answer.is_success)
        && has_its_own(&answers[0], &answers[1])
        && has_its_own(&answers[1], &answers[0])
        && answers[1].rows == judge.reference(&order[1..], judge.memory.depth)?.answers[0].rows
        && adds_a_row(None, first)?
        && adds_a_row(Some(first), second)?
        && !is_an_edit(&judge.effect_of(Some(first), second)?, [&answers[0], &answers[1]]))
}

/// The race whose first request is held at the first read after its last commit.
pub(super) fn scene(judge: &Judge<'_>, requests: &[Request]) -> Asked<Option<PlannedScene>> {
    if !makes_two_entries(judge, requests)? {
        return Ok(None);
    }
    let (rehearsal, alone) = (judge.rehearsal(), judge.reference(&requests[..1], judge.memory.depth)?);
    let race = Scene::new(requests.to_vec(), Fault::Hold, None);
    let run = lock_gap::with_reads_of_files(judge, &race.at(judge.memory.depth), alone.get())?;
    let events = &run.events[..run.events.partition_point(|event| event.at_ns < run.answers[0].at_ns)];
    // A connection of SQLite that is closed may still sync its log and remove it.
    let commits = |event: &Event| {
        event.statement.commits || event.act == Act::Write && rehearsal.is_in_a_journal(event)
    };
    let Some(commit) = events.iter().rposition(commits) else { return Ok(None) };
    let Some(read) = (commit + 1..events.len()).find(|place| rehearsal.reads_data(&events[*place], events))
    else {
        return Ok(None);
    };
    // A read of a file is known by the write before it, since only some runs hear reads.
    let point = match events[read].is_a_file_read() {
        true => InjectionPoint {
            then: Some(events[read].shape().to_owned()),
            ..InjectionPoint::at(events, commit)
        },
        false => InjectionPoint::at(events, read),
    };
    let at = format!("{}: {}", rehearsal.name(requests[0].step), point.words());
    Ok(Some(PlannedScene { at, scene: Scene { point: Some(point), ..race }, is_likely: false }))
}

/// Whether both requests of a race have got the same reply, although each serial order gives them an entry each.
pub(super) fn have_one_entry(judge: &Judge<'_>, race: &Scene, seen: &Observation) -> Asked<bool> {
    let [one, other] = &seen.answers[..] else { return Ok(false) };
    let are_the_same = one.is_success
        && other.is_success
        && one.cells == other.cells
        && !has_its_own(one, other)
        && !has_its_own(other, one);
    if !are_the_same {
        return Ok(false);
    }
    for order in allowed(race, &[]) {
        if !makes_two_entries(judge, &order)? {
            return Ok(false);
        }
    }
    Ok(true)
}
