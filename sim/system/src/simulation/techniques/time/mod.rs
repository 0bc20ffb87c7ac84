//! Clocks that step, hours that pass, and edges of the calendar.
//!
//! | module | what it holds |
//! |---|---|
//! | `steps` | wall clocks that are set, as NTP and leap seconds do it |
//! | `passing` | time that passes for everybody, and the dates at which runs begin |
//! | `clues` | what a file tells of how its system depends on time |

mod clues;
pub(crate) mod passing;
mod steps;

use super::Setting;
use crate::System;
use crate::system::Machine;
use rt::sim::rng::Rng;
use seedstorm::plan::Kind;
use seedstorm::plan::model::{Action, Step};

pub(super) fn draw(rng: &mut Rng, setting: &Setting<'_>) -> Vec<Step> {
    let system = setting.system;
    let (may_step, may_pass) = (!clues::promises_a_lifetime(system), passing::is_fair(system));
    let mut faults = match setting.turn % 6 {
        0 if may_pass => passing::a_day_and_midnight(rng, setting),
        1 | 4 if may_pass => passing::until_an_edge(rng, setting),
        3 if may_pass => passing::for_hours(rng, setting),
        5 if may_step && setting.may_crash() => return steps::behind_after_a_restart(rng, setting),
        _ => Vec::new(),
    };
    // A short campaign has few seeds for time, so steps use the rest of each. They come last, since a write that they lose
    // would be taken for expired if time passed afterwards.
    if may_step {
        let from_ms = faults.iter().map(passing::over_ms).max().unwrap_or(0);
        faults.extend(steps::while_busy(rng, setting, from_ms));
    }
    faults
}

pub(super) fn omissions(system: &System) -> Vec<String> {
    let all = [
        clues::promises_a_lifetime(system)
            .then_some("no clock was stepped, because the file promises how long something lasts"),
        passing::would_expire_a_token(system)
            .then_some("no hours passed, because clients keep a token from their set-up"),
        clues::may_make_certificates(system)
            .then_some("no months passed, because certificates of the system might expire"),
    ];
    all.into_iter().flatten().map(str::to_owned).collect()
}

impl Setting<'_> {
    /// The user's own machines, as far as faults hit them.
    fn timekeepers(&self) -> Vec<&Machine> {
        let is_hit = |it: &&Machine| !it.is_external && self.input.machines.contains(&it.name);
        self.system.machines.iter().filter(is_hit).collect()
    }

    fn may_crash(&self) -> bool {
        self.system.faults.groups.iter().any(|kinds| kinds.contains(&Kind::Crash.name()))
    }

    /// A moment in the first fifth of the faults' time, so that the load goes on after it.
    fn early_ms(&self, rng: &mut Rng) -> u64 {
        rng.between(0, self.input.duration_ms / 5)
    }
}

fn crash(machines: &[&Machine], at_ms: u64, for_ms: u64) -> Step {
    let nodes = machines.iter().map(|it| it.name.clone()).collect();
    Step::new(at_ms, for_ms, Action::Crash { nodes })
}
