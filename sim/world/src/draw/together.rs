//! Trouble that comes together, and trouble that comes alone.
//!
//! Faults that are drawn one by one seldom meet, and much goes wrong only where two do: an orderly stop on a full
//! disk, a start beside a wrong clock, a loss of power right after a sync has failed. And they seldom leave the rest
//! in peace for long enough to see what the others owe their clients when one machine is away.

use super::kind::{self, Places};
use super::{DrawInput, Strategy, coincidence, drawn};
use crate::plan::{Fault, FaultKind, Kind};
use rt::sim::rng::{Purpose, Rng};

/// How likely it is that one machine is away for long, and nothing else happens,
const ALONE: f64 = 0.15;
/// that one place has all the trouble of a seed,
const ONE_PLACE: f64 = 0.2;
/// and that a fault follows the one before it on the same machine.
const FOLLOWS: f64 = 0.3;

/// What keeps a machine away.
const AWAY: [Kind; 9] = [
    Kind::Isolate,
    Kind::CutSymmetric,
    Kind::CutOneWay,
    Kind::Clog,
    Kind::Crash,
    Kind::PowerLoss,
    Kind::Terminate,
    Kind::Pause,
    Kind::StalledDisk,
];

/// What follows most often: a start afterwards shows what the first fault has left behind.
const STOPS: [Kind; 4] = [Kind::Crash, Kind::PowerLoss, Kind::PowerLossAtWrite, Kind::Terminate];
const STOP_FOLLOWS: f64 = 0.7;
/// What a machine may meet that was damaged, and joins anew.
const JOINING: [Kind; 4] = [Kind::DiskFull, Kind::Crash, Kind::Isolate, Kind::Pause];
const JOINING_FOLLOWS: f64 = 0.4;

/// Faults of a seed as [`super::draw`] gives them, of which some follow each other on one machine; in some seeds all
/// hit one place, in some there is only one, which lasts, and some are about one coincidence of faults. A guided
/// campaign draws as the swarm does.
///
/// ```
/// use seedstorm::draw::{DrawInput, FaultProfile, Strategy, draw_together};
/// let input = DrawInput {
///     machines: vec!["a".into(), "b".into(), "c".into()],
///     clients: Vec::new(),
///     selectors: Vec::new(),
///     duration_ms: 20_000,
///     max_faults: 10,
///     kinds: FaultProfile::Disk.kinds(),
/// };
/// assert!((0..100).any(|seed| draw_together(Strategy::Swarm, seed, &input).len() == 1));
/// ```
///
/// # Panics
/// As [`super::draw`] does.
pub fn draw_together(strategy: Strategy, seed: u64, input: &DrawInput) -> Vec<Fault> {
    if let Some(alone) = alone(seed, input) {
        return vec![alone];
    }
    if let Some(faults) = coincidence::again_and_again(seed, input) {
        return faults;
    }
    let place = one_place(seed, input);
    let mut faults = drawn(strategy, seed, input, place.as_deref());
    follow(seed, &mut faults, input);
    faults.sort_by_key(|fault| fault.at_ms);
    faults
}

/// A machine, or a selector.
fn some_place(rng: &mut Rng, input: &DrawInput) -> Option<String> {
    let selector = rng.chance(0.5).then(|| rng.pick(&input.selectors)).flatten();
    selector.or_else(|| rng.pick(&input.machines)).cloned()
}

fn alone(seed: u64, input: &DrawInput) -> Option<Fault> {
    let mut rng = Rng::named(seed, Purpose::Plan, "alone");
    let kinds: Vec<Kind> = AWAY.into_iter().filter(|kind| input.has(*kind)).collect();
    let kind = rng.pick(&kinds).copied().filter(|_| rng.chance(ALONE) && input.machines.len() > 2)?;
    let place = some_place(&mut rng, input)?;
    let at_ms = rng.between(input.duration_ms / 20, input.duration_ms / 3);
    let for_ms = rng.between(8000, 14_000);
    Some(Fault { at_ms, for_ms, kind: kind::draw(&mut rng, kind, Places::of(input).only(&place)) })
}

fn one_place(seed: u64, input: &DrawInput) -> Option<String> {
    let mut rng = Rng::named(seed, Purpose::Plan, "one place");
    if rng.chance(ONE_PLACE) { some_place(&mut rng, input) } else { None }
}

fn follow(seed: u64, faults: &mut [Fault], input: &DrawInput) {
    let mut rng = Rng::named(seed, Purpose::Plan, "what follows");
    let known =
        |kinds: [Kind; 4]| -> Vec<Kind> { kinds.into_iter().filter(|kind| input.has(*kind)).collect() };
    let (stops, joining) = (known(STOPS), known(JOINING));
    for number in 1..faults.len() {
        if !rng.chance(FOLLOWS) {
            continue;
        }
        let first = &faults[number - 1];
        let joins = first.kind.damages() && rng.chance(JOINING_FOLLOWS);
        let (kinds, likely) = if joins { (&joining, 1.0) } else { (&stops, STOP_FOLLOWS) };
        let kind = rng.pick(kinds).copied().filter(|_| rng.chance(likely));
        let kind = kind.unwrap_or_else(|| faults[number].kind.kind());
        if let Some(mut next) = next(&mut rng, first, kind, input) {
            if joins {
                // It joins when it has been started again, and that takes some seconds.
                next.at_ms = (first.at_ms + first.for_ms + rng.below(3000)).min(input.duration_ms);
            }
            faults[number] = next;
        }
    }
}

/// A fault on the first machine that `first` names; `None` if that is no machine of the cluster.
fn next(rng: &mut Rng, first: &Fault, kind: Kind, input: &DrawInput) -> Option<Fault> {
    let place = first.kind.machines().first().copied()?;
    if input.clients.iter().any(|client| client == place) {
        return None;
    }
    let mut kind = kind::draw(rng, kind, Places::of(input).only(place));
    // From at once to some seconds later.
    let mut at_ms = first.at_ms + (1 << rng.below(12));
    let after = first.kind.numbers().into_iter().find(|number| number.field == "after");
    if let (FaultKind::PowerLossAtWrite { operations, .. }, Some(after)) = (&mut kind, after) {
        // Soon after the operation that fails: what is to last is written and synced.
        *operations = 2 * after.value + rng.between(1, 12);
        at_ms = first.at_ms;
    }
    Some(Fault { at_ms: at_ms.min(input.duration_ms), for_ms: rng.between(50, 2500), kind })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::draw::FaultProfile;

    fn input() -> DrawInput {
        DrawInput {
            machines: ["a", "b", "c", "d"].map(str::to_owned).to_vec(),
            clients: vec!["x".into()],
            selectors: Vec::new(),
            duration_ms: 20_000,
            max_faults: 12,
            kinds: FaultProfile::Disk.kinds(),
        }
    }

    /// Power goes a few operations after a sync that fails.
    fn is_cut_short(first: &Fault, next: &Fault) -> bool {
        let (FaultKind::SyncError { node, after }, FaultKind::PowerLossAtWrite { node: other, operations }) =
            (&first.kind, &next.kind)
        else {
            return false;
        };
        first.at_ms == next.at_ms && node == other && (2 * after..2 * after + 13).contains(operations)
    }

    #[test]
    fn power_goes_right_after_a_sync_has_failed_in_some_seeds() {
        let is_there = |seed: &u64| {
            let faults = draw_together(Strategy::Swarm, *seed, &input());
            faults.windows(2).any(|pair| is_cut_short(&pair[0], &pair[1]))
        };
        let count = (0..3000).filter(is_there).count();
        assert!(count > 10, "{count} of 3000");
    }

    #[test]
    fn one_place_has_all_the_trouble_of_some_seeds() {
        let mut count = 0;
        for seed in 0..300 {
            let Some(place) = one_place(seed, &input()) else { continue };
            count += 1;
            if coincidence::again_and_again(seed, &input()).is_some() {
                continue;
            }
            for fault in
                draw_together(Strategy::Swarm, seed, &input()).iter().skip_while(|fault| fault.for_ms >= 8000)
            {
                assert_eq!(fault.kind.machines(), [place.as_str()], "seed {seed}");
            }
        }
        assert!((30..90).contains(&count), "{count} of 300");
    }

    #[test]
    fn a_seed_draws_one_plan() {
        assert!((0..100).all(|seed| draw_together(Strategy::Swarm, seed, &input())
            == draw_together(Strategy::Swarm, seed, &input())));
    }
}
