//! The typed facts of a run and of a campaign. Features add to them, and [`crate::verdict`] alone decides.
//!
//! Internal: its Rust items may change in any release. Their JSON is part of `report.json`, and stable.
//!
//! | module | what it holds |
//! |---|---|
//! | `run` | the record of one run, and its verdict |
//! | `signature`, `offer` | what tells one cause from another, and its `[[known]]` entry |
//! | `clues` | what a story needs to know of a finding |
//! | `damage`, `grid`, `costs` | what a trial of a flow has found, which trials have run, and what each step costs |
//! | `traffic` | offered and delivered load |
//! | `usage` | what the machines did under a real load, and what limits them |
//! | `campaign` | what belongs to no seed: kept cases, and how strict the campaign is |
//! | `search` | the techniques of a seed, and what each has had in a campaign |
//! | `compat` | how both travel in the frozen types of [`crate::model`] |

mod campaign;
mod clues;
mod compat;
mod costs;
mod damage;
mod grid;
mod offer;
mod run;
mod search;
mod signature;
#[cfg(test)]
mod tests;
mod traffic;
pub mod usage;

pub use campaign::{CampaignRecord, CaseOutcome, KeptCase};
pub use clues::Clues;
pub use compat::LAST_WORDS;
pub use costs::{Cost, StepCost};
pub use damage::{Damage, Difference, Frame, Source, Statement};
pub use grid::{Cell, Grid, Outcome};
pub use offer::{Offer, quoted};
pub use run::{
    AbnormalEnd, Check, DIFFERENCE, Excuse, Finding, NoResult, Obstacle, PlannedFault, RunRecord, Warning,
};
pub use search::{Origin, SearchRecord, Swept, TechniqueTotal};
pub use signature::Signature;
pub use traffic::{Curve, Rate, Second};
