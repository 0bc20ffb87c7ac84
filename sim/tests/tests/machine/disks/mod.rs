//! Simulated disks: what is left on them after a crash or a power loss, and how they fail.
//!
//! | module, in reading order | what it holds |
//! |---|---|
//! | [`durability`] | what is left of writes and of names |
//! | [`ext4`] | what the default model keeps without a sync, and when |
//! | [`properties`] | what each model may leave of drawn changes |
//! | [`renames`] | a new file in the place of the old one, and each sync that it needs |
//! | [`sparing`] | a power loss that spares some files |
//! | [`inodes`] | space, errors of names, times, the order of listings |
//! | [`faults`] | errors, slowness and damage |
//! | [`crash_points`] | death at a disk operation counted in advance |

mod crash_points;
mod durability;
mod ext4;
mod faults;
mod inodes;
mod properties;
mod renames;
mod sparing;
