//! Time that passes for everybody, and the dates at which runs begin.

use super::{Setting, clues, crash};
use crate::System;
use crate::kinds::Technique;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Edge, Kind, START_DATE, Zone, date_in_digits};

/// A little more than the usual lifetimes of tokens and sessions. No more than a day passes under running programs: a
/// timer with a fixed rate makes up for every tick that it has missed.
const MINUTES: [u64; 6] = [16, 65, 130, 13 * 60, 25 * 60, 25 * 60];

/// Those that may be months away. A year's end is a month's end too.
const FAR_EDGES: [Edge; 7] = [
    Edge::YearEnd,
    Edge::WinterTime,
    Edge::MonthEnd,
    Edge::SummerTime,
    Edge::LeapDay,
    Edge::YearEnd,
    Edge::WinterTime,
];

/// For how long the load goes on after an edge.
const AFTER_MS: u64 = 2500;
/// 20 December 2021: after every set-up, and with all edges but 29 February in the year that follows.
const EARLIEST_MS: u64 = 1_639_958_400_000;

/// Built-in clients log in once, so they could not go on with a token that has expired.
pub(super) fn would_expire_a_token(system: &System) -> bool {
    system.faults.is_plain && system.loads.iter().any(|load| load.workload.extracts_in_its_setup())
}

pub(super) fn is_fair(system: &System) -> bool {
    !would_expire_a_token(system) && !system.faults.without.contains(&Kind::TimePasses.name())
}

/// Under programs that keep running, so that all they have fetched expires and the day that they know ends.
pub(super) fn a_day_and_midnight(rng: &mut Rng, setting: &Setting<'_>) -> Vec<Step> {
    let (at_ms, before_ms) = (setting.early_ms(rng) / 2, rng.between(1000, 1500));
    let day = Action::TimePasses { ms: 25 * 3_600_000 };
    let zone = zone(rng, setting.system, Edge::Midnight, 0.0);
    let midnight = Action::TimePassesUntil { edge: Edge::Midnight, zone, before_ms };
    vec![Step::new(at_ms, AFTER_MS, day), Step::new(2 * at_ms + 500, before_ms + AFTER_MS, midnight)]
}

/// Once or twice, so that what was renewed expires again, and sometimes with a restart afterwards.
pub(super) fn for_hours(rng: &mut Rng, setting: &Setting<'_>) -> Vec<Step> {
    let (mut faults, mut at_ms) = (Vec::new(), 0);
    for _ in 0..rng.between(1, 2) {
        at_ms += setting.early_ms(rng);
        let ms = rng.pick(&MINUTES).map_or(1, |minutes| minutes * 60_000);
        faults.push(Step::new(at_ms, AFTER_MS, Action::TimePasses { ms }));
    }
    faults.extend(restart(rng, setting, at_ms));
    faults
}

/// Until a few seconds before an edge. The fault lasts beyond that, and so the load does.
pub(super) fn until_an_edge(rng: &mut Rng, setting: &Setting<'_>) -> Vec<Step> {
    let (system, at_ms) = (setting.system, setting.early_ms(rng));
    let may_go_far =
        (setting.may_crash() || !system.faults.is_plain) && !clues::may_make_certificates(system);
    let far = Some(FAR_EDGES[(setting.turn / 3 % FAR_EDGES.len() as u64) as usize]).filter(|_| may_go_far);
    let (edge, mut before_ms) = (far.unwrap_or(Edge::Midnight), rng.between(1000, 2500));
    let (mut faults, machines) = (Vec::new(), setting.timekeepers());
    if far.is_some() && setting.may_crash() && !machines.is_empty() {
        // The system is switched off for those months, and needs a while to start.
        faults.push(crash(&machines, at_ms, 100));
        before_ms += rng.between(1000, 3500);
    }
    let action = Action::TimePassesUntil { edge, zone: zone(rng, system, edge, 0.15), before_ms };
    faults.push(Step::new(at_ms, before_ms + AFTER_MS, action));
    faults.extend(restart(rng, setting, at_ms + before_ms));
    faults
}

/// When the time of a fault has passed, or its edge has come.
pub(super) fn over_ms(fault: &Step) -> u64 {
    match fault.action {
        Action::TimePassesUntil { before_ms, .. } => fault.at_ms + before_ms + 200,
        Action::TimePasses { .. } => fault.at_ms + 200,
        _ => 0,
    }
}

/// In one seed of four, a machine has to read what it has written on both sides of this moment.
fn restart(rng: &mut Rng, setting: &Setting<'_>, after_ms: u64) -> Option<Step> {
    let machine = *rng.pick(&setting.timekeepers())?;
    let at_ms = (after_ms + rng.between(500, 2000)).min(setting.input.duration_ms);
    (setting.may_crash() && rng.chance(0.25)).then(|| crash(&[machine], at_ms, rng.between(100, 800)))
}

/// A program may have a zone that the file does not show, which is guessed at with the chance `of_a_guess`.
fn zone(rng: &mut Rng, system: &System, edge: Edge, of_a_guess: f64) -> Zone {
    let is_of_summer = matches!(edge, Edge::SummerTime | Edge::WinterTime);
    match clues::zone(system) {
        Some(named) if is_of_summer || rng.chance(0.6) => named,
        None if is_of_summer || rng.chance(of_a_guess) => {
            if rng.chance(0.5) {
                Zone::Berlin
            } else {
                Zone::NewYork
            }
        }
        _ => Zone::Utc,
    }
}

/// The knob for all seeds of a family whose faults begin at `age_ms`: they begin so shortly before an edge that it comes
/// among those faults. Every second family keeps the date of its seed, so that a bug at midnight does not hide the others.
pub(crate) fn start_date(system: &System, family: u64, age_ms: u64) -> Option<(String, u64)> {
    let mut shares = system.faults.shares.iter();
    if family.is_multiple_of(2) || !shares.any(|it| it.technique == Technique::Time && it.only.is_none()) {
        return None;
    }
    let mut rng = Rng::named(family, Purpose::Plan, START_DATE);
    let edge = match FAR_EDGES[(family / 2) as usize % FAR_EDGES.len()] {
        Edge::LeapDay if clues::may_make_certificates(system) => Edge::MonthEnd,
        edge => edge,
    };
    // The next month's end from there is that of the year.
    let from_ms = EARLIEST_MS + if edge == Edge::MonthEnd { rng.between(14, 300) * 86_400_000 } else { 0 };
    // A wrong guess would cost the whole family its edge.
    let edge_ms = edge.next_ms(zone(&mut rng, system, edge, 0.0), from_ms)?;
    Some((START_DATE.to_owned(), date_in_digits(edge_ms - age_ms - rng.between(3000, 7000))?))
}
