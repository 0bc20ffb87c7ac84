//! From the schedule to requests: one thread says what is due, and users on goose send it.
//!
//! | file | holds |
//! |---|---|
//! | `pacer` | the thread that turns the schedule into tickets |
//! | `queue` | tickets on their way from the pacer to a user |
//! | `single` | the same request for every arrival |
//! | `request` | writes to RaftMetrics, and what counts as their success |
//! | `traffic` | whether a run sends one of these or a scenario |
//! | `user` | what a user does with its tickets |
//! | `executor`, `log_level` | goose: it runs the users, without a word |

mod executor;
mod log_level;
mod pacer;
mod queue;
mod request;
mod single;
mod traffic;
mod user;

pub(crate) use executor::Executor;
pub(crate) use pacer::{Emission, Order, Paced, Pacer};
pub(crate) use queue::Queue;
pub(crate) use request::Requests;
pub(crate) use traffic::Traffic;
pub(crate) use user::Work;
