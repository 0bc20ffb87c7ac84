//! What scenarios use to start programs.
//!
//! | module | what it holds |
//! |---|---|
//! | `command` | what to run, and on what kind of machine |
//! | `spawn` | from that to a first thread |
//! | `setup` | disks that are prepared once, and kept |
//! | `streams` | standard input and output |
//! | `child` | a program that runs |

mod child;
mod command;
mod setup;
mod spawn;
mod streams;

pub use child::{Child, Output};
pub use command::Command;
pub use setup::{Preparation, Prepared};
pub use spawn::{SpawnError, load_image};
