//! A flows workload in a simulation. `sim/trials` decides what is played and what it shows; here are the forks, the taps
//! and the faults. `docs/flows.md` is the manual.
//!
//! | module | what it holds |
//! |---|---|
//! | `origin`, `links`, `preparation` | where the steps come from, the links that a replay shows, their rehearsal, and the way to the step on trial |
//! | `lab`, `user`, `stores` | what a trial can do to the system, how it sends a step, and how its stores are reached |
//! | `stacks`, `repository` | the stack at a statement, and where its files are |
//! | `trial` | one `flow_trial`, and its findings in the run's record |
//! | `reproducer` | the same scene for real processes |

mod lab;
mod links;
mod origin;
mod preparation;
mod repository;
mod reproducer;
mod stacks;
mod stores;
mod trial;
mod user;
