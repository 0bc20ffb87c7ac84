//! The facts of a campaign that belong to none of its seeds.

use super::{Grid, SearchRecord, Warning};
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
    /// What is suspicious about the campaign as a whole.
    pub warnings: Vec<Warning>,
    /// The hash of its system file, which all shards must share.
    pub system_file: Option<String>,
    /// What each technique has had.
    #[serde(skip_serializing_if = "SearchRecord::is_empty")]
    pub search: SearchRecord,
    /// What it has tried of its flows.
    #[serde(skip_serializing_if = "Grid::is_empty")]
    pub grid: Grid,
    /// It has no verdict unless its sweep is finished.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub requires_the_sweep: bool,
    /// No warning or note is folded away.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub shows_all_notes: bool,
}

impl CampaignRecord {
    /// Takes in that of another shard. Of a case that both have run, the worse outcome counts.
    pub(crate) fn merge(&mut self, other: CampaignRecord) {
        self.cases.extend(other.cases);
        self.cases.sort_by(|one, other| (&one.file, one.outcome).cmp(&(&other.file, other.outcome)));
        self.cases.dedup_by(|one, other| one.file == other.file);
        self.warnings.extend(other.warnings);
        self.warnings.sort();
        self.warnings.dedup();
        self.search.merge(other.search);
        self.grid.merge(other.grid);
        self.requires_the_sweep |= other.requires_the_sweep;
        self.shows_all_notes |= other.shows_all_notes;
        self.denies_warnings |= other.denies_warnings;
        self.cases_directory = self.cases_directory.take().or(other.cases_directory);
        self.system_file = self.system_file.take().or(other.system_file);
    }

    /// How many of its cases have this outcome.
    pub(crate) fn count(&self, outcome: CaseOutcome) -> u64 {
        self.cases.iter().filter(|case| case.outcome == outcome).count() as u64
    }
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

/// What came of a kept case, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CaseOutcome {
    /// It fails, or a plan near it does. So does the campaign.
    Fails,
    /// It has shown nothing either way, which makes the campaign inconclusive.
    Unproven,
    /// It does not fit the system any more, and was left out. That is a warning.
    Outdated,
    /// `[[known]]` entries cover all that it finds.
    SetAside,
    /// It passes, with evidence that its bug would have shown.
    Fixed,
}

impl KeptCase {
    /// `kept case cases/log.toml is fixed: …`
    pub fn text(&self) -> String {
        let outcome = match self.outcome {
            CaseOutcome::Fails => "fails",
            CaseOutcome::Unproven => "is inconclusive",
            CaseOutcome::Outdated => "was left out",
            CaseOutcome::SetAside => "is set aside",
            CaseOutcome::Fixed => "is fixed",
        };
        format!("kept case {} {outcome}: {}", self.file, self.reason)
    }

    /// Its run, if that keeps the campaign from passing.
    pub(crate) fn telling_run(&self) -> Option<&SeedResult> {
        self.result.as_ref().filter(|_| self.outcome <= CaseOutcome::Unproven)
    }
}
