//! The record of a workload's operations, in real time.

use check::history::Outcome;
use parking_lot::{MappedMutexGuard, Mutex, MutexGuard};
use reports::model::LoadConsistency;
use seedstorm_template::secrets::Secrets;
use seedstorm_workloads::Ending;
use seedstorm_workloads::journal::{Call, Entry, Journal};
use seedstorm_workloads::spec::Kind;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// Checkers need all of a history in memory, and that of a set is mostly the answers to its reads.
pub(super) fn most_operations(kind: Kind) -> usize {
    if kind == Kind::Set { 1_000_000 } else { 5_000_000 }
}

/// The row of transactions that only read, which do not end an outage.
pub(super) const READING_TRANSACTION: &str = "txn (read-only)";

pub(super) struct History {
    epoch: Instant,
    /// When the load began.
    origin: Arc<OnceLock<Instant>>,
    secrets: Mutex<Secrets>,
    record: Mutex<Record>,
}

#[derive(Default)]
struct Record {
    /// An id is an index.
    entries: Vec<Entry>,
    last_by_process: BTreeMap<u32, u64>,
}

/// An operation that is over, as the load's report wants it.
pub(super) struct Done {
    pub(super) request: String,
    pub(super) time: Range<Instant>,
    pub(super) ending: Ending,
    pub(super) reason: String,
}

impl History {
    pub(super) fn new(secrets: Secrets) -> Self {
        History {
            epoch: Instant::now(),
            origin: Arc::default(),
            secrets: secrets.into(),
            record: Mutex::default(),
        }
    }

    /// In place of those that it began with.
    pub(super) fn hide(&self, secrets: &Secrets) {
        self.secrets.lock().clone_from(secrets);
    }

    /// For another workload, on the same axis of time.
    pub(super) fn beside(&self) -> Self {
        History {
            epoch: self.epoch,
            origin: self.origin.clone(),
            ..History::new(self.secrets.lock().clone())
        }
    }

    fn ns(&self, moment: Instant) -> u64 {
        moment.saturating_duration_since(self.epoch).as_nanos() as u64
    }

    pub(super) fn now_ns(&self) -> u64 {
        self.ns(Instant::now())
    }

    pub(super) fn set_origin(&self, begin: Instant) {
        self.origin.get_or_init(|| begin);
    }

    pub(super) fn origin_ns(&self) -> u64 {
        self.origin.get().map_or(0, |origin| self.ns(*origin))
    }

    /// No operation is recorded while this is held.
    pub(super) fn entries(&self) -> MappedMutexGuard<'_, Vec<Entry>> {
        MutexGuard::map(self.record.lock(), |record| &mut record.entries)
    }

    /// For an operation that may have begun as early as `moment`.
    pub(super) fn invoke_at(&self, moment: Instant, client: u32, mut call: Call) -> u64 {
        if call.f.contains('/') {
            call.f = self.secrets.lock().hide(&call.f);
        }
        let Record { entries, last_by_process } = &mut *self.record.lock();
        let (id, outcome) = (entries.len() as u64, Outcome::Unknown("the run ended first".into()));
        entries.push(Entry { client, id, begin_ns: self.ns(moment), end_ns: None, call, outcome });
        last_by_process.insert(client, id);
        id
    }

    pub(super) fn last_of(&self, process: u32) -> Option<Done> {
        let id = self.record.lock().last_by_process.remove(&process)?;
        self.done(id)
    }

    pub(super) fn done(&self, id: u64) -> Option<Done> {
        let Entry { begin_ns, end_ns, call, outcome, .. } = &self.entries()[id as usize];
        let at = |ns| self.epoch + Duration::from_nanos(ns);
        let (ending, reason) = match outcome {
            Outcome::Ok(_) => (Ending::Served, String::new()),
            Outcome::Rejected(reason) => (Ending::Refused, reason.clone()),
            Outcome::Unknown(reason) => (Ending::Unanswered, reason.clone()),
        };
        let request = if call.f == "txn" && !call.is_write() { READING_TRANSACTION } else { &call.f };
        Some(Done { request: request.to_owned(), time: at(*begin_ns)..at((*end_ns)?), ending, reason })
    }
}

impl Journal for History {
    fn invoke(&self, process: u32, call: Call) -> u64 {
        self.invoke_at(Instant::now(), process, call)
    }

    fn complete(&self, id: u64, mut outcome: Outcome<Value>) {
        if let Outcome::Rejected(reason) | Outcome::Unknown(reason) = &mut outcome {
            *reason = self.secrets.lock().hide(reason);
        }
        let end_ns = Some(self.now_ns());
        let entry = &mut self.entries()[id as usize];
        (entry.end_ns, entry.outcome) = (end_ns, outcome);
    }

    fn redirect(&self, id: u64, machine: &str) {
        self.entries()[id as usize].call.node = Some(machine.to_owned());
    }
}

/// Of a set: what was acknowledged, against what some final read has. `None` without such a read.
pub(super) fn stored_writes(history: &[Entry], final_reads_ns: u64) -> Option<LoadConsistency> {
    let finals = history.iter().filter(|it| it.begin_ns >= final_reads_ns && it.call.f == "read");
    let elements = |read: &Entry| match &read.outcome {
        Outcome::Ok(Value::Array(all)) => Some(BTreeSet::from_iter(all.iter().map(Value::to_string))),
        _ => None,
    };
    let stored = finals.filter_map(elements).reduce(|one, other| &one | &other)?;
    let (mut acknowledged, mut unknown) = (BTreeSet::new(), BTreeSet::new());
    for add in history.iter().filter(|it| it.call.f == "add") {
        match add.outcome {
            Outcome::Ok(_) if add.begin_ns < final_reads_ns => {
                acknowledged.insert(add.call.value.to_string())
            }
            Outcome::Rejected(_) => false,
            _ => unknown.insert(add.call.value.to_string()),
        };
    }
    Some(LoadConsistency {
        acknowledged: acknowledged.len() as u64,
        unknown: unknown.difference(&acknowledged).count() as u64,
        stored: stored.len() as u64,
        held: acknowledged.is_subset(&stored),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_write_without_an_answer_does_not_make_up_for_a_lost_one() {
        let history = History::new(Secrets::default());
        let record = |f: &str, value, outcome| {
            history.complete(
                history.invoke(1, Call { f: f.into(), key: Value::Null, value, node: None }),
                outcome,
            );
        };
        record("add", json!(1), Outcome::Ok(json!(1)));
        record("add", json!(2), Outcome::Unknown("timed out".into()));
        record("add", json!(3), Outcome::Rejected("refused".into()));
        let final_reads_ns = history.now_ns();
        assert_eq!(stored_writes(&history.entries(), final_reads_ns), None);
        record("read", Value::Null, Outcome::Ok(json!([2])));
        let found = stored_writes(&history.entries(), final_reads_ns);
        assert_eq!(found, Some(LoadConsistency { acknowledged: 1, unknown: 1, stored: 1, held: false }));
        // What another machine still has is not lost.
        record("read", Value::Null, Outcome::Ok(json!([1, 2])));
        assert!(stored_writes(&history.entries(), final_reads_ns).is_some_and(|found| found.held));
    }
}
