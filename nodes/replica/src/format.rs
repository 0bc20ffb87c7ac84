//! What versions agree on: the format that nodes speak and write, and the protocol between them.

/// The newest format of logs, records and commands that this version speaks. Since 2, members can change;
/// since 3, a group holds several state machines side by side; since 4, members live in regions, and partitions
/// keep how far they have taken in other systems' messages; since 5, logs hold the cluster's time, keys are
/// remembered for a time, the cluster has an id of its own, and who joins in another one's place is taken in only
/// if that one was asked; since 6, stores have a journal; since 7, groups refuse what takes more memory than
/// their state may hold, and apps have commands that delete by attributes and cancel what is queued; since 8, they
/// refuse what takes any while a member has no memory left; since 9, series go when their points have; since 10,
/// logs lie in segments of their own.
pub const FORMAT: u32 = 10;

/// The format since which members can change.
pub const MEMBERS: u32 = 2;

/// The format since which a group holds several apps side by side.
pub const SEVERAL_APPS: u32 = 3;

/// The format since which partitions keep how far they have taken in other systems' messages.
pub const QUEUES: u32 = 4;

/// The format since which members live in regions.
pub const REGIONS: u32 = 4;

/// The format since which logs hold the cluster's time, see [`crate::clock`].
pub const CLOCKS: u32 = 5;

/// The format since which the cluster has an id of its own, and the holder of an id is asked before another
/// node takes its place. Who speaks it speaks protocol 2.
pub const TRUST: u32 = 5;

/// The format since which stores have a journal, until [`SEGMENTS`].
pub const JOURNAL: u32 = 6;

/// The format since which the memory that a group's state takes is bounded. Distri's and Raft3D's newest commands
/// came with it.
pub const BUDGETS: u32 = 7;

/// The format since which entries say that a member has no memory left, see [`crate::machine::Room::Full`].
pub const FULL_MEMBERS: u32 = 8;

/// The format since which partitions forget series of which no point is kept.
pub const SERIES_EXPIRE: u32 = 9;

/// The format since which logs lie in segments of their own, and not in redb.
pub const SEGMENTS: u32 = 10;

/// Rises with every change to [`crate::frame`] that an older node would not understand. Since 2, peers prove that
/// they know the cluster's secret.
pub const PROTOCOL: u32 = 2;
