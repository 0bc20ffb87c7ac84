//! A flows workload: the application is its own specification. Reference runs show which states a step may leave, and a
//! race or a fault must leave one of those. `docs/flows.md` is the manual.
//!
//! | module | what it holds |
//! |---|---|
//! | `preparation`, `origin`, `rehearsal`, `review` | before the faults: where the steps come from, what each does, and what is wrong with them |
//! | `naming` | what the name of a step says about it |
//! | `user`, `stores` | sending steps, and reading what they have stored |
//! | `trial`, `edges` | the scenes of one `flow_trial` |
//! | `scene`, `staging`, `references` | one of those, playing it, and its reference runs |
//! | `judge`, `evidence` | whether it has done damage, and that in words |
//! | `reproducer` | the same scene for real processes |

mod edges;
mod evidence;
mod judge;
mod naming;
mod origin;
mod preparation;
mod references;
mod rehearsal;
mod reproducer;
mod review;
mod scene;
mod staging;
mod stores;
mod trial;
mod user;
