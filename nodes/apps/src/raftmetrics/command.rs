//! What a partition's log holds.

use serde::{Deserialize, Serialize};

/// Longest name in bytes.
pub const MAX_NAME_BYTES: usize = 256;

/// Series a partition holds at most; part of the format, as all replicas must refuse the same ones.
pub const MAX_SERIES: usize = 20_000;
/// What the series of a partition may take in memory. Part of the format, since 7.
pub const MAX_HELD_BYTES: usize = 64 << 20;

/// A change to a partition. Logs hold it as postcard: new variants go to the end.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Command {
    /// Appends a value to a series.
    Record {
        /// Name of the series.
        name: String,
        /// A finite number.
        value: f64,
    },
}

/// A [`Command`] as it is applied: its name stays in the bytes that it is read from.
#[derive(Deserialize)]
pub(super) enum CommandRef<'a> {
    Record { name: &'a str, value: f64 },
}

/// What came of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    /// It is the value with this number in its series, counted from 0.
    Recorded(u64),
    /// The partition holds [`MAX_SERIES`] series or [`MAX_HELD_BYTES`] already. Nothing was done.
    TooManySeries,
    /// A value that is not finite, or bytes that are no command. Nothing was done.
    Invalid,
}
