//! Trials: an application is its own specification. Reference runs show which states a step may leave, and a race or a
//! fault must leave one of those. It is internal to Seedstorm, and `docs/design.md` explains it.
//!
//! Experiments decide what is a write, a login, data or noise. No name of the application's decides a verdict.
//!
//! | module | what it holds |
//! |---|---|
//! | `lab` | what trials need of a simulation: forks, taps and faults |
//! | `experiments`, `rehearsal`, `review`, `subjects`, `incidental`, `jobs`, `traffic` | the visit without faults: what each step does and causes, what is wrong with the steps, and which are tried |
//! | `sweep`, `restarts` | the steps that stand for others in the sweep, and the data that no restart touches |
//! | `scene`, `player`, `observation` | one course of events, playing it, and what was seen |
//! | `setting`, `prelude` | the state from which the scenes start, and the requests that lead there |
//! | `kinds` | one file and one row for each kind of trial |
//! | `state`, `judge` | what an application holds and shows, and whether a scene has damaged that. Both are pure |
//! | `overlap` | whether the requests of a race have overlapped at all |
//! | `spec`, `trial` | what a plan says of a trial, and playing the scenes that the judge asks for |
//! | `finding`, `recipe` | damage in words and lines of source, and as a plan for real processes |

mod experiments;
mod finding;
#[cfg(test)]
mod fixtures;
mod incidental;
mod jobs;
mod judge;
mod kinds;
mod lab;
mod observation;
mod overlap;
mod player;
mod prelude;
mod recipe;
mod rehearsal;
mod restarts;
mod review;
mod scene;
mod setting;
mod spec;
mod state;
mod subjects;
mod sweep;
mod traffic;
mod trial;

pub use experiments::{find_stores, rehearse, rehearse_aside};
pub use finding::{Finding, unmasked};
pub use judge::{Divergence, LENIENCIES, Leniency};
pub use kinds::{
    Column, PlannedTrial, checker, columns, is_of_service, may_find_nothing, planned_trials, title,
};
pub use lab::{Asset, Call, Dumped, Lab, Sample, Stack, Stocks, StoreLocations, Worker};
pub use player::Users;
pub use player::user::{go_on, pause_after};
pub use recipe::Recipe;
pub use rehearsal::{PAUSE, Rehearsal};
pub use review::{Mistake, Remarks, Source};
pub use scene::{Fault, InjectionPoint, Request, Scene};
pub use setting::{Prelude, Setting};
pub use spec::{Points, Role, TrialSpec};
pub use state::State;
pub use subjects::{Subject, fingerprint};
pub use trial::{Ending, Recording, Trial};
