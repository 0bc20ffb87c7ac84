//! What may have expired when hours have passed: keys with a time to live, records beyond their retention, locks and
//! reservations. No checker knows those lifetimes, so what was promised before is not held against a system afterwards.
//! Pure.

use check::history::Outcome;
use check::workload::Analysis;
use seedstorm_workloads::journal::Entry;
use seedstorm_workloads::spec::Kind;
use serde_json::Value;
use std::collections::HashSet;

/// Anomalies in which something is there that should not be.
pub(crate) const NO_LOSS: [&str; 5] = ["garbage-read", "dirty-read", "duplicate-elements", "G1a", "G1b"];

/// For a workload of this kind, in whose run time has passed at these moments.
pub(super) struct Expiry<'a> {
    pub(super) kind: Kind,
    pub(super) passings_ns: &'a [u64],
}

impl Expiry<'_> {
    fn has_passed(&self, from_ns: u64, to_ns: u64) -> bool {
        self.passings_ns.iter().any(|ns| (from_ns..=to_ns).contains(ns))
    }

    fn is_old(&self, operation: &Entry, function: &str) -> bool {
        operation.call.f == function && self.has_passed(operation.begin_ns, u64::MAX)
    }

    /// The history of a set or a queue, which are judged as a whole, without the promises that may have expired.
    pub(super) fn lenient(&self, history: &[Entry]) -> Vec<Entry> {
        let mut history = history.to_vec();
        match self.kind {
            Kind::Set => self.forget_expired_elements(&mut history),
            Kind::Queue => {
                history.iter_mut().filter(|it| self.is_old(it, "enqueue")).for_each(doubt);
            }
            _ => {}
        }
        history
    }

    /// An old element that a later read lacks is taken out of every read. The others are still checked.
    fn forget_expired_elements(&self, history: &mut [Entry]) {
        let old: HashSet<Value> =
            history.iter().filter(|it| self.is_old(it, "add")).map(|it| it.call.value.clone()).collect();
        let mut expired = HashSet::new();
        for read in
            history.iter().filter(|it| it.call.f == "read" && self.has_passed(0, it.end_ns.unwrap_or(0)))
        {
            if let Outcome::Ok(answer) = &read.outcome {
                let seen: HashSet<&Value> = answer.as_array().into_iter().flatten().collect();
                expired.extend(old.iter().filter(|element| !seen.contains(element)));
            }
        }
        for operation in history {
            match &mut operation.outcome {
                Outcome::Ok(Value::Array(seen)) if operation.call.f == "read" => {
                    seen.retain(|element| !expired.contains(element));
                }
                _ if expired.contains(&operation.call.value) => doubt(operation),
                _ => {}
            }
        }
    }

    /// Whether a read of a counter has more than all adds since time has first passed, so that the count has not expired.
    fn has_old_adds(&self, history: &[Entry], read: &Entry) -> bool {
        let first_ns = self.passings_ns.iter().copied().min().unwrap_or(0);
        let later =
            history.iter().filter(|it| it.call.f == "add" && it.end_ns.is_none_or(|ns| ns >= first_ns));
        let begun = later.filter(|it| it.begin_ns <= read.end_ns.unwrap_or(u64::MAX));
        let most: i64 = begun.filter_map(|it| it.call.value.as_i64()).filter(|amount| *amount > 0).sum();
        matches!(&read.outcome, Outcome::Ok(count) if count.as_i64().is_some_and(|count| count > most))
    }

    /// Drops the findings of other kinds that hold something from before against something from afterwards.
    pub(super) fn excuse(&self, history: &[Entry], found: &mut Analysis) {
        let may_have_expired = |name: &str, at_ns: u64, oldest: Option<u64>| match self.kind {
            Kind::Set | Kind::Bank => false,
            // These rest on all that went before, whichever operations show the flaw.
            Kind::Counter => name != "counter-too-high" && self.has_passed(0, at_ns),
            _ if name == "released-twice" => self.has_passed(0, at_ns),
            _ => oldest.is_some_and(|id| self.has_passed(history[id as usize].begin_ns, at_ns)),
        };
        found.anomalies.retain(|it| {
            let mut reads = it.operations.iter().map(|id| &history[*id as usize]);
            NO_LOSS.contains(&it.kind.as_str())
                || self.kind == Kind::Counter && reads.all(|read| self.has_old_adds(history, read))
                || !may_have_expired(&it.kind, it.at, it.operations.iter().copied().min())
        });
        let evidence = &mut found.search.evidence;
        evidence.retain(|it| !may_have_expired("", it.end_ns(), it.core.iter().map(|it| it.id).min()));
    }
}

/// An acknowledged write becomes one that need not have had an effect.
fn doubt(write: &mut Entry) {
    if matches!(write.outcome, Outcome::Ok(_)) {
        write.outcome = Outcome::Unknown("it may have expired".into());
    }
}
