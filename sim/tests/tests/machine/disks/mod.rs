//! Simulated disks: what is left on them after a crash or a power loss, and how they fail.
//!
//! | module, in reading order | what it holds |
//! |---|---|
//! | [`durability`] | what is left of writes and of names |
//! | [`renames`] | a new file in the place of the old one, and each sync that it needs |
//! | [`faults`] | errors, slowness and damage |
//! | [`crash_points`] | death at a disk operation counted in advance |

mod crash_points;
mod durability;
mod faults;
mod renames;
