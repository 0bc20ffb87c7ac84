//! What each step of a flow costs without faults. These are counts, so no load on the host changes them.

use super::{CampaignRecord, Signature, Warning};
use crate::format::count;
use crate::model::Report;
use serde::{Deserialize, Serialize};

const COSTLIER: &str = "costlier-step";
/// The checker of a warning that fails its campaign.
const OVER_THE_LIMIT: &str = "cost-limit";
const UNCHECKED: &str = "unchecked-cost";

/// What the application has of its servers and disks for one request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Cost {
    /// Statements, commands and calls, without those that only begin or end a transaction.
    pub statements: u64,
    /// Those that PostgreSQL returns.
    pub rows: u64,
    /// How often it waits for a server.
    pub round_trips: u64,
    /// Of files, on all machines.
    pub syncs: u64,
    /// To the servers and back.
    pub bytes: u64,
}

/// One row of the table.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepCost {
    /// Its name.
    pub step: String,
    /// What it costs.
    #[serde(flatten)]
    pub cost: Cost,
}

impl Cost {
    pub(crate) const NAMES: [&str; 5] = ["statements", "rows", "round trips", "syncs", "bytes"];
    /// Clearly more is half as much again, and at least this.
    const MARGINS: [u64; 5] = [3, 20, 3, 3, 10_000];

    pub(crate) fn counts(self) -> [u64; 5] {
        [self.statements, self.rows, self.round_trips, self.syncs, self.bytes]
    }
}

impl StepCost {
    /// `limit` is the percentage by which its statements may grow.
    fn against(&self, before: Cost, limit: Option<u64>) -> Option<Warning> {
        let [now, then] = [self.cost, before].map(Cost::counts);
        let is_over =
            |percent: &u64| now[0].saturating_mul(100) > then[0].saturating_mul(percent.saturating_add(100));
        let is_clearly_more =
            |it: &usize| now[*it].saturating_sub(then[*it]) >= Cost::MARGINS[*it].max(then[*it] / 2);
        let (checker, place, more) = match limit.filter(is_over) {
            Some(percent) => (OVER_THE_LIMIT, 0, format!("; `max_statement_growth` allows {percent} % more")),
            None => (COSTLIER, (0..now.len()).find(is_clearly_more)?, String::new()),
        };
        let [verb, past] = if matches!(Cost::NAMES[place], "rows" | "bytes") {
            ["moves", "moved"]
        } else {
            ["makes", "made"]
        };
        let text = format!(
            "`{}` {verb} {} {}, and {past} {}{more}",
            self.step,
            count(now[place]),
            Cost::NAMES[place],
            count(then[place])
        );
        Some(Warning {
            signature: Signature { request: Some(self.step.clone()), ..Signature::of(checker) },
            text,
        })
    }
}

/// The steps for which a limit has nothing to compare with.
fn unchecked(now: &[StepCost], before: &[StepCost]) -> Option<Warning> {
    let new = Vec::from_iter(now.iter().filter(|it| before.iter().all(|old| old.step != it.step)));
    let why = match &new[..] {
        [] => return None,
        _ if before.is_empty() => "nothing: give `--baseline` the report of an earlier campaign".to_owned(),
        [only] => format!("nothing of `{}`, which the baseline lacks", only.step),
        [first, ..] => {
            format!("nothing of {} steps that the baseline lacks, such as `{}`", new.len(), first.step)
        }
    };
    Some(Warning {
        signature: Signature::of(UNCHECKED),
        text: format!("`max_statement_growth` has checked {why}"),
    })
}

impl CampaignRecord {
    /// Whether a warning fails the campaign.
    pub(crate) fn denies(&self, warning: &Warning) -> bool {
        self.denies_warnings || warning.signature.checker == OVER_THE_LIMIT
    }
}

impl Report {
    /// Warns of each step that costs clearly more than it does in the `baseline`.
    #[doc(hidden)]
    pub fn compare_costs(&mut self, baseline: Option<&Report>) {
        let Some(simulation) = &mut self.simulation else { return };
        let (grid, before) = (simulation.record().grid, baseline.and_then(|it| it.simulation.as_ref()));
        let before = before.map(|it| it.record().grid.costs);
        if before.is_none() && grid.max_statement_growth.is_none() {
            return;
        }
        let before = before.unwrap_or_default();
        let compare = |now: &StepCost| {
            now.against(before.iter().find(|it| it.step == now.step)?.cost, grid.max_statement_growth)
        };
        let mut warnings = Vec::from_iter(grid.costs.iter().filter_map(compare));
        warnings.extend(grid.max_statement_growth.and_then(|_| unchecked(&grid.costs, &before)));
        simulation.amend(|record| {
            record
                .warnings
                .retain(|it| ![COSTLIER, OVER_THE_LIMIT, UNCHECKED].contains(&&*it.signature.checker));
            record.warnings.extend(warnings);
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_is_named_if_it_costs_clearly_more_and_fails_beyond_its_limit() {
        let said = |[statements, rows]: [u64; 2], limit| {
            let now =
                StepCost { step: "GET /orders".into(), cost: Cost { statements, rows, ..Cost::default() } };
            let warning = now.against(Cost { statements: 3, rows: 100, ..Cost::default() }, limit)?;
            Some((CampaignRecord::default().denies(&warning), warning.text))
        };
        assert_eq!(
            said([41, 100], None),
            Some((false, "`GET /orders` makes 41 statements, and made 3".into()))
        );
        assert_eq!(
            said([3, 150], Some(0)),
            Some((false, "`GET /orders` moves 150 rows, and moved 100".into()))
        );
        assert_eq!([said([5, 149], None), said([6, 1], Some(100)).filter(|it| it.0)], [None, None]);
        assert!(said([4, 1], Some(0)).is_some_and(|it| it.0));
    }
}
