//! The facts of a campaign that belong to none of its seeds.

use crate::model::SeedResult;
use serde::{Deserialize, Serialize};

/// What a campaign's verdict rests on, beside the records of its seeds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct CampaignRecord {
    /// The cases of `--cases` and `--state`, which have run before the seeds.
    pub cases: Vec<KeptCase>,
    /// The directory of `--cases`, in which a new failure is to be kept.
    pub cases_directory: Option<String>,
    /// A warning fails the campaign.
    pub denies_warnings: bool,
    /// The hash of its system file, which all shards must share.
    pub system_file: Option<String>,
}

/// A case that was run again as a regression test.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeptCase {
    /// Its path.
    pub file: String,
    /// What came of it.
    pub outcome: CaseOutcome,
    /// The evidence for that, as a clause.
    pub reason: String,
    /// The run that has failed, or else the case's own. `None` if it cannot be run.
    pub result: Option<SeedResult>,
}

/// What came of a kept case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CaseOutcome {
    /// It fails, or a plan near it does. So does the campaign.
    Fails,
    /// It passes, with evidence that its bug would have shown.
    Fixed,
    /// `[[known]]` entries cover all that it finds.
    SetAside,
    /// It has shown nothing either way, which makes the campaign inconclusive.
    Unproven,
    /// It does not fit the system any more, and was left out.
    Outdated,
}
