//! Time that passes for everybody, and the dates at which runs begin.

use super::{Company, Draft, Draw, clues};
use crate::System;

use rt::sim::rng::{Purpose, Rng};
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Edge, Kind, START_DATE, Zone, date_in_digits};

/// No more than about a day passes at a time under running programs: a timer with a fixed rate makes up for every tick
/// that it has missed.
const PASSING_MS: (u64, u64) = (5 * 60_000, 25 * 3_600_000);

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
const AFTER_MS: u64 = 1200;
/// 20 December 2021: after every set-up, and with all edges but 29 February in the year that follows.
const EARLIEST_MS: u64 = 1_639_958_400_000;

/// A program cannot be expected to survive it in the middle of a start, or of other trouble.
pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let (target, system, mix) = (draw.target, &*draw.target.system, &draw.target.system.faults.mix);
    if clues::would_expire_a_token(system) || mix.without.contains(&Kind::TimePasses) {
        return None;
    }
    let may_go_far =
        (mix.survives(Kind::Crash) || !system.faults.is_plain) && !clues::may_make_certificates(system);
    let (is_far, far) = (draw.hand.deal(&[false, true])? && may_go_far, draw.hand.deal(&FAR_EDGES)?);
    let mut draft = Draft::default();
    if is_far && draw.allows(Kind::TimePassesUntil) {
        // The system is switched off for those months, and needs a while to start.
        let off =
            mix.survives(Kind::Crash).then(|| Step::new(0, 100, Action::Crash { nodes: target.own.clone() }));
        let start_ms = draw.settling_ms() + draw.survey.return_ms;
        draft = Draft::of(off).beside(0, until(draw, far, start_ms));
    }
    // Under programs that keep running, so that all they have fetched expires, twice, and the day that they know ends.
    let hours =
        Step::new(draw.early_ms() / 2, 300, Action::TimePasses { ms: draw.size(PASSING_MS.0, PASSING_MS.1) });
    let last = Draft::of([hours]).then(0, until(draw, Edge::Midnight, 0));
    // Only a survey tells when the system has started again.
    let has_room = draw.survey.fault.is_some() && draft.end_ms() + last.span_ms <= target.limit_ms();
    if draft.steps.is_empty() || has_room {
        draft = draft.then(0, last);
    }
    draft
        .steps
        .iter()
        .any(|it| it.kind() != Kind::Crash && draw.allows(it.kind()))
        .then_some(Draft { company: Company::Afterwards, ..draft })
}

/// Until a moment before an edge. The fault lasts beyond that, and so the load does.
fn until(draw: &mut Draw<'_>, edge: Edge, least_ms: u64) -> Draft {
    let (zone, before_ms) =
        (zone(&mut draw.rng, &draw.target.system, edge, 0.1), least_ms + draw.magnitude(300, 1500));
    Draft::of([Step::new(0, before_ms + AFTER_MS, Action::TimePassesUntil { edge, zone, before_ms })])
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
    if family.is_multiple_of(2)
        || system.date_of_its_recording().is_some()
        || !system.faults.mix.has_all_of("calendar")
    {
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
    Some((START_DATE.to_owned(), date_in_digits(edge_ms - age_ms - rng.between(1500, 5000))?))
}
