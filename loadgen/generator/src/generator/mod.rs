//! From the schedule to requests: one thread says what is due, and users on goose send it.
//!
//! | file | holds |
//! |---|---|
//! | `pacer` | the thread that turns the schedule into tickets |
//! | `closed_loop`, `source` | tickets without a schedule, and the choice between the two |
//! | `queue` | tickets on their way from the pacer to a user |
//! | `single` | the same request for every arrival |
//! | `request` | writes to RaftMetrics, and what counts as their success |
//! | `goose_scenarios` | a caller's goose scenarios, one transaction for each arrival |
//! | `traffic` | whether a run sends one of these, a scenario, or what a driver does |
//! | `user` | what a user does with its tickets |
//! | `executor`, `log_level` | goose: it runs the users, without a word |

mod closed_loop;
mod executor;
mod goose_scenarios;
mod log_level;
mod pacer;
mod queue;
mod request;
mod single;
mod source;
mod traffic;
mod user;

pub(crate) use closed_loop::ClosedLoop;
pub(crate) use executor::Executor;
pub(crate) use pacer::{Emission, Order, Paced, Pacer};
pub(crate) use queue::Queue;
pub(crate) use request::Requests;
pub(crate) use source::Source;
pub(crate) use traffic::Traffic;
pub(crate) use user::Work;
