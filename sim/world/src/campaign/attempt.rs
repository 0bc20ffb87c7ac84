//! A task until its result can be reported: it is run, a failure is run again, and that second run leaves the files.

use super::order::{Answer, Order, Room, Wish, saved};
use super::task::{FOR_EVER, slot};
use super::unrepeated::{changed_between, note};
use super::{SweepOptions, Task, WorkerSlot, failure_files};
use crate::Run;
use crate::plan::shortcuts::REUSE_STARTS;
use crate::shortcuts::reconcile;
use crate::stage::BOOT_TIMES;
use crate::stuck;
use reports::model::{SeedResult, SeedVerdict};
use rt::sim::stopwatch::FITTED;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant, SystemTime};

/// A worker gives a run up this long before it would be killed, to say what the run was doing.
const LAST_WORDS: Duration = Duration::from_secs(3);
/// Of a run that used up its wall time, events are kept for this long: all of them would fit into no memory.
const SAMPLE: Duration = Duration::from_secs(2);

/// Says of a failure whether its second run has to begin at the start, and not at a snapshot.
pub(super) type IsNew<'a> = &'a (dyn Fn(&SeedResult) -> bool + Sync);

/// The result of the next task; `None` when there are to be no more.
pub(super) fn run_next(
    options: &SweepOptions,
    began: Instant,
    slot: &mut Option<WorkerSlot>,
    task: impl FnOnce() -> Task,
) -> Option<Answer> {
    (!is_over(options, began)).then(|| run(options, slot, &task(), &|_| true, None))?
}

pub(super) fn is_over(options: &SweepOptions, began: Instant) -> bool {
    options.lasts.is_some_and(|lasts| began.elapsed() >= lasts) || options.cancel.load(Ordering::Relaxed)
}

/// `None` if it was cancelled in the middle: it shows nothing then. The `deadline` is for the first run alone, so no
/// failure is lost for lack of time.
pub(super) fn run(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: &Task,
    is_new: IsNew<'_>,
    deadline: Option<SystemTime>,
) -> Option<Answer> {
    match place_to_a_verdict(options, slot, Task { artifacts: None, ..task.clone() }, deadline) {
        Ok(found) if found.is_overdue || found.result.verdict == SeedVerdict::Held => Some(found),
        Ok(found) => {
            let _shown = super::status::Confirming::of(&found.result);
            // A flow has many causes. Their second runs share a boot, which is another than that of their first.
            let from_start = !task.plan.is_a_trial() && is_new(&found.result);
            let in_its_place = found.in_its_place.clone();
            let task =
                Task { plan: in_its_place.clone().unwrap_or_else(|| task.plan.clone()), ..task.clone() };
            Some(Answer { in_its_place, ..run_again(options, slot, &task, found, from_start)? })
        }
        Err(reason) => Some(with_plan(options, task, task.harness_fault(reason?)).into()),
    }
}

/// The same for a trial, which passes with what it [suspects](crate::scenario::Coverage::suspect).
pub(super) fn scout(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: &Task,
    deadline: Option<SystemTime>,
) -> Option<Answer> {
    let order = Order { scouts: true, deadline, ..Order::of(Task { artifacts: None, ..task.clone() }) };
    match place(options, slot, order) {
        Ok(found) if found.is_overdue || found.result.verdict == SeedVerdict::Held => Some(found),
        Err(None) => None,
        // A program has ended, say. What is reported of that must be what a replay shows, and a replay does not scout.
        Ok(found) if found.result.verdict == SeedVerdict::Violated => {
            run(options, slot, task, &|_| false, None)
        }
        _ => run(options, slot, task, &|_| false, deadline),
    }
}

/// The verdict on an aim that a scout has suspected, from one run with fresh starts. That also leaves the files, so it has
/// another boot than the scout. `None` if it was cancelled, or has not ended by the `deadline`.
pub(super) fn confirm(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: &Task,
    deadline: Option<SystemTime>,
) -> Option<Answer> {
    let named = replayed_from_its_case(options, task.clone());
    match place(options, slot, Order { may_pass: true, deadline, ..Order::of(named) }) {
        Ok(found) if found.is_overdue => None,
        Ok(mut found) if found.result.verdict != SeedVerdict::HarnessFault => {
            if failure_files::among(&found.result.artifacts, failure_files::CASE).is_none() {
                found.result.replay.clone_from(&task.replay);
            }
            Some(Answer { is_replayed: true, ..found })
        }
        Err(None) => None,
        // Keeping every event may have exceeded the limits.
        _ => run(options, slot, task, &|_| false, deadline).filter(|found| !found.is_overdue),
    }
}

/// Runs a task, and again without its [shortcuts](crate::shortcuts) if its verdict could rest on those. The `deadline` is
/// for the first run.
pub(super) fn place_to_a_verdict(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: Task,
    deadline: Option<SystemTime>,
) -> Result<Answer, Option<String>> {
    let mut found = match place(options, slot, Order { deadline, ..Order::of(task.clone()) }) {
        // A worker that has died cannot tell whether it has reused a start.
        Err(Some(_)) if task.plan.has(&REUSE_STARTS) => {
            let plan = task.plan.without(&[REUSE_STARTS]);
            let found = place_to_a_verdict(options, slot, Task { plan: plan.clone(), ..task }, deadline)?;
            return Ok(Answer { in_its_place: found.in_its_place.clone().or(Some(plan)), ..found });
        }
        found => found?,
    };
    let plain = options.scenario.plan_without_shortcuts(&task.plan, &found.result, found.shortcuts);
    let plain = plain.filter(|_| !found.is_overdue);
    if let Some(plain) = &plain {
        let again = place(options, slot, Order::of(Task { plan: plain.clone(), ..task.clone() }))?;
        let first = std::mem::replace(&mut found, again);
        let note = reconcile(
            [&task.plan, plain],
            (&first.result, first.evidence),
            (&found.result, &mut found.evidence),
        );
        found.evidence.notes.extend(note);
    }
    let tidy = |plan: &crate::Plan| found.shortcuts.without_the_others(plan, &found.result);
    let in_its_place = Some(tidy(plain.as_ref().unwrap_or(&task.plan))).filter(|it| *it != task.plan);
    Ok(Answer { in_its_place, plan: found.plan.as_ref().map(tidy), ..found })
}

/// Sees that a failure of stock programs repeats, and has any failure leave its files. One run does both.
pub(super) fn run_again(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: &Task,
    mut found: Answer,
    from_start: bool,
) -> Option<Answer> {
    // A trial has written down the aim at which it fails.
    let aimed = found.plan.clone().filter(crate::Plan::is_a_trial).unwrap_or_else(|| task.plan.clone());
    let named = replayed_from_its_case(options, Task { plan: aimed, ..task.clone() });
    let mut kept =
        named.artifacts.is_some().then(|| record(options, slot, &named, &found.result, from_start)).flatten();
    // A plan that shrinking only tries has no replay line, and is reported to nobody.
    if found.evidence.has_programs && found.result.verdict == SeedVerdict::Violated && !task.replay.is_empty()
    {
        let unrepeated =
            |first: &Answer, again: &Answer| Run::from(&first.result).unrepeated(&Run::from(&again.result));
        found.is_replayed = kept.as_ref().is_some_and(|kept| {
            (!kept.is_branch || task.plan.is_a_trial()) && unrepeated(&found, kept).is_none()
        });
        // Keeping every event may have exceeded the limits, so a run without them has the last word.
        if kept.as_ref().is_none_or(|kept| unrepeated(&found, kept).is_some()) {
            let reason = match attempt(options, slot, &Task { artifacts: None, ..task.clone() }) {
                Ok(again) if unrepeated(&found, &again).is_none() => None,
                Ok(mut again) if found.is_branch => {
                    let note = note(options, slot, task, [&found, &again]);
                    again.evidence.notes.insert(note);
                    let has_held = again.result.verdict == SeedVerdict::Held;
                    return if has_held { Some(again) } else { run_again(options, slot, task, again, true) };
                }
                Ok(again) => unrepeated(&found, &again).map(|reason| match changed_between(&found, &again) {
                    Some(path) => format!("{path} has changed on the host, and {reason}"),
                    None => reason,
                }),
                Err(reason) => Some(format!("a failure could not be replayed: {}", reason?)),
            };
            found.is_replayed = true;
            if reason.is_none() && kept.as_ref().is_some_and(|kept| kept.is_branch) {
                kept = record(options, slot, &named, &found.result, true);
            }
            found.result = reason.map_or(found.result, |reason| task.harness_fault(reason));
        }
    }
    // If nothing else can be had, the file is to have the faults that were drawn.
    let written = found.plan.take().map(|plan| Task { plan, ..named.clone() });
    found.result = match kept {
        Some(kept) => {
            let is_the_same = (&kept.result.event_hash, kept.result.verdict)
                == (&found.result.event_hash, found.result.verdict);
            kept.result
                .story()
                .filter(|_| is_the_same)
                .iter()
                .for_each(|story| found.result.set_story(story));
            SeedResult { artifacts: kept.result.artifacts, ..found.result }
        }
        None => with_plan(options, written.as_ref().unwrap_or(&named), found.result),
    };
    if failure_files::among(&found.result.artifacts, failure_files::CASE).is_some() {
        found.result.replay = named.replay;
    }
    Some(found)
}

/// The seed of a system file is not all of its run: only the case has its variables.
fn replayed_from_its_case(options: &SweepOptions, task: Task) -> Task {
    let program = &options.scenario.program;
    let Some(directory) = task.artifacts.as_ref().filter(|_| program.system_file.is_some()) else {
        return task;
    };
    Task {
        replay: program.replay_case_line(&failure_files::case_of(directory, &task.plan), &task.build),
        ..task
    }
}

/// Runs a plan from the start for its record, even after Ctrl-C, which ends a search and not the saving of what it has
/// found. The worker makes it, because that may be another build than this process. Gives the plan as it was run, too.
pub(super) fn record_of(
    options: &SweepOptions,
    task: Task,
    had: &SeedResult,
    wish: Option<Wish>,
) -> Option<Answer> {
    let options = SweepOptions { cancel: Default::default(), ..options.clone() };
    place(
        &options,
        &mut slot(&options),
        Order { records: true, from_start: true, wish, ..Order::again(task, had) },
    )
    .ok()
}

/// Runs a task once more, for the files of the failure that it had. `None` if keeping every event exceeds the limits;
/// the verdict stands all the same.
pub(crate) fn keep_files(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: &Task,
    failed: &SeedResult,
) -> Option<Vec<String>> {
    record(options, slot, task, failed, true).map(|again| again.result.artifacts)
}

fn record(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: &Task,
    failed: &SeedResult,
    from_start: bool,
) -> Option<Answer> {
    let wall_limit = failed.harness_fault.as_deref().is_some_and(stuck::is_out_of_time).then_some(SAMPLE);
    place(options, slot, Order { wall_limit, from_start, ..Order::again(task.clone(), failed) }).ok()
}

/// The result of a task that is run from the start; else why there is none, or `None` if it was cancelled.
pub(super) fn attempt(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: &Task,
) -> Result<Answer, Option<String>> {
    place(options, slot, Order { from_start: true, ..Order::of(task.clone()) })
}

/// What comes of an order, if only that it has no result; `None` if it was cancelled.
pub(super) fn answer_to(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    order: Order,
) -> Option<Answer> {
    let task = order.task.clone();
    place(options, slot, order).map_or_else(|reason| Some(task.harness_fault(reason?).into()), Some)
}

pub(super) fn place(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    order: Order,
) -> Result<Answer, Option<String>> {
    let Some(slot) = slot else { return Ok(order.carry_out(&options.scenario)) };
    let (limits, branches) = (slot.limits(), options.scenario.scenario.branches());
    // A fork watches its own time, so the worker is killed only when that has failed too.
    let (wall, most) = match branches {
        true if limits.wall == FITTED => (FITTED, FOR_EVER),
        true => (limits.wall, limits.wall.saturating_mul(3 * BOOT_TIMES).saturating_add(LAST_WORDS)),
        false => (limits.wall - LAST_WORDS.min(limits.wall / 10), limits.wall),
    };
    let wall_limit = Some(wall.min(order.wall_limit.unwrap_or(FOR_EVER)));
    let room = branches.then_some(Room { memory_bytes: limits.memory_bytes, jobs: options.jobs });
    let answer: Answer = slot.run_within(&Order { wall_limit, room, ..order }, most)?;
    if !answer.is_overdue && !answer.result.harness_fault.as_deref().is_some_and(super::memory::was_too_much)
    {
        slot.note_need();
    }
    if answer.has_hung {
        slot.retire();
    }
    Ok(answer)
}

/// The result with the plan as its only file, where nothing else can be had.
fn with_plan(options: &SweepOptions, task: &Task, result: SeedResult) -> SeedResult {
    let Some(directory) = task.artifacts.as_ref() else { return result };
    let file =
        failure_files::keep_plan(directory, &task.plan, &result, &options.scenario.program, &task.build);
    SeedResult { artifacts: saved(file.map(|file| vec![file])), ..result }
}
