//! Invariants in SQL. One holds if its query gives no rows.

use super::patience::Backoff;
use super::quotes::{clipped, quoted};
use super::{Driver, Halt, Host};
use crate::system::Invariant;
use seedstorm_workloads::{Query, QueryError};
use serde_json::Value;
use std::time::Duration;

const SHOWN_ROWS: usize = 10;
/// Under faults, a connection may be dead without anybody's knowing.
const PATIENCE_UNDER_FAULTS: Duration = Duration::from_secs(5);
/// In units of `recovery`: for how long rows may go on becoming fewer.
const LONGEST: u32 = 30;

impl<H: Host> Driver<'_, H> {
    /// `Ok(Err(_))` if it cannot tell.
    async fn rows(
        &self,
        (invariant, query, machine): (&Invariant, &Query, usize),
        limit: Duration,
    ) -> Result<Result<Vec<Value>, QueryError>, Halt> {
        let (query, host) = (self.notes().outputs.query(query.clone()), self.system.machines[machine].host);
        match self.host.observe(async move { query.rows(host, limit).await }).await {
            Some(Err(error @ QueryError::Malformed(_))) => Err(wrong(invariant, &error)),
            answer => Ok(answer.unwrap_or_else(|| Err(QueryError::Unavailable("no answer".into())))),
        }
    }

    fn judge(&self, invariant: &Invariant, machine: usize, rows: &[Value]) -> Result<(), Halt> {
        self.notes().has_checked = true;
        self.notes().count(&invariant.checker(), 1, 0);
        if rows.is_empty() {
            return Ok(());
        }
        let (name, place) = (&invariant.name, &self.system.machines[machine].name);
        let count = if rows.len() == 1 { "1 row".to_owned() } else { format!("{} rows", rows.len()) };
        let output =
            Vec::from_iter(rows.iter().take(SHOWN_ROWS).map(|row| clipped(&self.hide(&in_words(row)))));
        let evidence = format!("the invariant \"{name}\" on {place} gave {count}:{}", quoted(&output));
        let mut found = self.found(&invariant.checker(), evidence);
        (found.machine, found.clues.output) = (Some(machine), output);
        found.clues.check = Some(invariant.checker());
        self.unless_known(self.violation(found))
    }

    /// While faults last.
    pub(super) async fn query_once(&self, asked: (&Invariant, &Query, usize)) -> Result<(), Halt> {
        let rows = self.rows(asked, PATIENCE_UNDER_FAULTS).await?;
        rows.map_or(Ok(()), |rows| self.judge(asked.0, asked.2, &rows))
    }

    /// Unless the rule must hold always, work in the background may still mend what the rows show, and is waited for.
    pub(super) async fn query_finally(
        &self,
        asked @ (invariant, _, machine): (&Invariant, &Query, usize),
        may_wait: bool,
    ) -> Result<(), Halt> {
        let (limit, name) = (self.recovery(), &invariant.name);
        let (mut backoff, mut fewest, began) = (Backoff::new(limit), usize::MAX, rt::time::Instant::now());
        let last = loop {
            let answer = self.rows(asked, limit).await?;
            match &answer {
                Ok(rows) if rows.is_empty() || !may_wait => break answer,
                Ok(rows) if rows.len() < fewest && began.elapsed() >= limit * LONGEST => {
                    return Err(Halt::Inconclusive(format!(
                        "the rows of the invariant \"{name}\" are still becoming fewer; raise `recovery`"
                    )));
                }
                Ok(rows) if rows.len() < fewest => (backoff, fewest) = (Backoff::new(limit), rows.len()),
                _ => {}
            }
            if !backoff.again().await {
                break answer;
            }
        };
        match last {
            // What is left to do may be the work of the machine that is down.
            Ok(rows) if may_wait && !rows.is_empty() && self.is_any_down() => {
                Err(Halt::Inconclusive("a machine stayed down".into()))
            }
            Ok(rows) => self.judge(invariant, machine, &rows),
            Err(QueryError::Unavailable(reason)) => Err(self.suspect(self.unanswered(&invariant.checker(),
                format!(
                    "the invariant \"{name}\" could not ask {} for {limit:?}: {reason}\nIts `port`, `user`, `password` \
                     and `database` say how to log in.",
                    self.system.machines[machine].name ), ))),
            Err(error) => Err(wrong(invariant, &error)),
        }
    }
}

fn wrong(invariant: &Invariant, error: &QueryError) -> Halt {
    let name = &invariant.name;
    Halt::Inconclusive(format!(
        "the invariant \"{name}\" cannot be checked; correct its `sql` or `database`: {error}"
    ))
}

fn in_words(row: &Value) -> String {
    let columns = row.as_array().into_iter().flatten().map(|column| column.as_str().unwrap_or("NULL"));
    Vec::from_iter(columns).join(", ")
}
