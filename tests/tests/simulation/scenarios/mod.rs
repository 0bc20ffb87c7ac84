//! Scenarios of `cargo storm`, for a few seeds each, with their load, faults and judges.
//!
//! | module, in reading order | what it holds |
//! |---|---|
//! | [`swept`] | sweeps of a scenario, for the tests of each |
//! | [`every`] | one seed of each scenario |
//! | [`storm`] | the main scenario: it holds, and the storm is one |
//! | [`raft3d`] | Raft3D |
//! | [`metricstream`] | MetricStream |
//! | [`distri`] | Distri |
//! | [`analytics`] | Distributed Analytics |
//! | [`queues`] | MetricStream's message queues |
//! | [`serving_modes`] | a node alone, in each of the modes of the scaling journey |
//! | [`kinds`] | every kind of fault, alone |
//! | [`beyond`] | damage beyond the atlas, and who does not belong |
//! | [`long_lives`] | hours with few operations |
//! | [`abuse`] | a long life among hostile clients |
//! | [`schedules`] | clients on a schedule of the load generator |
//! | [`operator`] | changes of members, backups and upgrades under faults |
//! | [`restored`] | what every system holds, read from a back-up |

mod abuse;
mod analytics;
mod beyond;
mod distri;
mod every;
mod kinds;
mod long_lives;
mod metricstream;
mod operator;
mod queues;
mod raft3d;
mod restored;
mod schedules;
mod serving_modes;
mod storm;
mod swept;
