//! The checkers of Jepsen's workloads, for any history in its terms: one from a file ([`crate::jepsen::Log`]), or one
//! that a generator has recorded.
//!
//! Everywhere, a rejected operation had no effect, and an unknown one may take effect at any time after its call.
//!
//! ```
//! use check::jepsen::Log;
//! use check::workload::{Checker, Model};
//!
//! let log = Log::read("0 :invoke :add 7\n0 :ok :add 7\n0 :invoke :read nil\n0 :ok :read []")?;
//! let analysis = Checker::new(Model::Set).check(&log.operations, &|at| log.moment(at))?;
//! assert_eq!(analysis.anomalies[0].kind, "lost-write");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod bank;
mod counter;
pub(crate) mod datum;
mod exact;
mod final_reads;
mod lease;
mod model;
mod multi_register;
mod mutex;
pub(crate) mod operation;
mod pages;
mod queue;
pub(crate) mod registers;
mod set;
#[cfg(test)]
mod tests;
mod txn;
mod watch;

use crate::anomaly::{Anomaly, MOST_EXAMPLES};
use crate::linearizability::{self, Judgement, KeyValue, Limits, Register};
use crate::transactions::{Isolation, Object};
pub use datum::Datum;
pub use model::{Consistency, Model};
use operation::brief;
pub use operation::{Invocation, Malformed, Op};
#[doc(hidden)]
pub use pages::IGNORED_ROWS;
use std::collections::BTreeMap;

/// A model, and what else its checker needs to know.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Checker {
    /// What the history is about.
    pub model: Model,
    /// One of [`Model::consistencies`].
    pub consistency: Consistency,
    /// For the search of the register models.
    pub limits: Limits,
    /// Porcupine's reading: a compare-and-set that failed without an error found another value.
    pub failed_cas_is_answer: bool,
    /// The history has every write. If not, a register's value that nobody wrote is only remarked on, as Elle lets it
    /// pass.
    pub has_every_write: bool,
    /// What the accounts of a bank add up to; else that of the first read.
    pub total: Option<i64>,
    /// A balance may be below zero.
    pub negative_balances: bool,
    /// The release of a lock that is free may succeed, and do nothing.
    pub idle_releases: bool,
    /// When the final reads began. They must have every acknowledged write, whatever the consistency. Without it, those
    /// of a set or a counter are the last read of each machine, if no write began later.
    pub final_reads_from: Option<u64>,
    /// The history ends before its final reads, so nothing can be called lost that may only be late.
    pub is_unfinished: bool,
    /// How long a lease or a lock lasts, on the history's axis.
    pub ttl: Option<u64>,
    /// A read of a set may be only one page of it, as the lists of web applications often are.
    pub may_be_paged: bool,
}

/// What a checker has found.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Analysis {
    /// A few examples of each kind that the promise forbids.
    pub anomalies: Vec<Anomaly>,
    /// The isolation levels that a history of transactions does not have.
    pub ruled_out: Vec<Isolation>,
    /// Why it cannot be called a pass, even without anomalies.
    pub undecided: Vec<String>,
    /// What was noticed, and is allowed.
    pub remarks: Vec<String>,
    /// What the search of a register model has found, beside `anomalies` and `undecided`.
    pub search: Judgement,
    /// The final reads lack writes, and later ones could tell whether those are late or lost.
    pub is_behind: bool,
}

/// A check under way.
struct Check<'a> {
    checker: &'a Checker,
    moment: &'a dyn Fn(u64) -> String,
    machine: &'a dyn Fn(u64) -> Option<&'a str>,
    /// A final read that has gained on those before it, in words.
    progress: Option<String>,
    found: Analysis,
}

impl Checker {
    /// With Jepsen's defaults.
    pub fn new(model: Model) -> Self {
        Checker {
            model,
            consistency: model.consistencies()[0],
            limits: Limits::default(),
            failed_cas_is_answer: false,
            has_every_write: false,
            total: None,
            negative_balances: false,
            idle_releases: false,
            final_reads_from: None,
            is_unfinished: false,
            ttl: None,
            may_be_paged: false,
        }
    }

    /// True if later reads could still clear the system of it, so that it counts only in a history that is complete.
    pub fn may_be_lag(&self, anomaly: &Anomaly) -> bool {
        let is_patient = self.consistency == Consistency::Eventual
            || matches!(self.model, Model::TotalQueue | Model::ListAppend | Model::RwRegister);
        is_patient && ["lost-write", "replicas-differ", "counter-too-low"].contains(&&*anomaly.kind)
    }

    /// Checks operations that are in the order of their calls. `moment` puts a point of their axis into words.
    ///
    /// # Errors
    /// If an operation does not belong to the model.
    pub fn check(&self, history: &[Op], moment: &dyn Fn(u64) -> String) -> Result<Analysis, Malformed> {
        self.check_on_machines(history, moment, &|_| None)
    }

    /// The same where `machine` gives, for the id of an operation, the machine that was asked.
    ///
    /// # Errors
    /// If an operation does not belong to the model.
    pub fn check_on_machines<'m>(
        &self,
        history: &[Op],
        moment: &dyn Fn(u64) -> String,
        machine: &dyn Fn(u64) -> Option<&'m str>,
    ) -> Result<Analysis, Malformed> {
        refuse_strangers(self.model, history)?;
        let machine = &|id| machine(id);
        let mut check = Check { checker: self, moment, machine, progress: None, found: Analysis::default() };
        let of_one_object = match self.model {
            Model::Set | Model::SetFull => Check::set,
            Model::Counter => Check::counter,
            Model::Queue | Model::TotalQueue => Check::queue,
            Model::Mutex => Check::mutex,
            Model::Bank => Check::bank,
            Model::Watch => Check::watch,
            Model::Lease => Check::lease,
            _ => {
                check.as_a_whole(history)?;
                check.excuse_lag();
                return Ok(check.found);
            }
        };
        for operations in group(history, |op| &op.call.key).values() {
            of_one_object(&mut check, operations)?;
        }
        check.excuse_lag();
        check.found.undecided.dedup();
        Ok(check.found)
    }

    /// Whose an operation is: `of client 3 on db-1`. A final read is about its machine, whoever makes it.
    pub fn whose(&self, client: u32, begin: u64, machine: Option<&str>) -> String {
        let is_final = self.final_reads_from.is_some_and(|from| begin >= from);
        match machine.map(operation::clip) {
            Some(machine) if is_final => format!("on {machine}"),
            Some(machine) => format!("of client {client} on {machine}"),
            None if is_final => "of the final reads".to_owned(),
            None => format!("of client {client}"),
        }
    }
}

pub(crate) fn refuse_strangers(model: Model, history: &[Op]) -> Result<(), Malformed> {
    let stranger = history.iter().find(|op| !model.functions().iter().any(|function| op.is(function)));
    let Some((stranger, (last, others))) = stranger.zip(model.functions().split_last()) else {
        return Ok(());
    };
    let allowed = format!("the {} model supports only :{} and :{last}", model.name(), others.join(", :"));
    Err(stranger.bad_function(&allowed))
}

type Groups<'h> = BTreeMap<&'h Datum, Vec<&'h Op>>;

fn group<'h>(operations: impl IntoIterator<Item = &'h Op>, by: fn(&Op) -> &Datum) -> Groups<'h> {
    let mut groups = Groups::new();
    operations.into_iter().for_each(|op| groups.entry(by(op)).or_default().push(op));
    groups
}

/// The operations of one function, by their arguments.
fn by_value<'h>(history: &[&'h Op], function: &str) -> Groups<'h> {
    group(history.iter().copied().filter(|op| op.is(function)), |op| &op.call.value)
}

impl Check<'_> {
    fn as_a_whole(&mut self, history: &[Op]) -> Result<(), Malformed> {
        let Checker { model, limits, failed_cas_is_answer, .. } = *self.checker;
        self.found.search = match model {
            Model::ListAppend => return self.transactions(Object::List, history),
            Model::RwRegister | Model::LongFork => return self.transactions(Object::Register, history),
            Model::MultiRegister => multi_register::judge(history, limits)?,
            Model::KeyValue => {
                let history = registers::of_strings(history)?;
                linearizability::judge(&KeyValue::of(&history), &history, limits)
            }
            _ => {
                let history = registers::of_values(history, failed_cas_is_answer, Datum::clone)?;
                linearizability::judge(&Register::new(), &history, limits)
            }
        };
        Ok(())
    }

    /// `operation 3 of client 1 (add 7, line 3 to line 4)`.
    fn describe(&self, op: &Op) -> String {
        let call = op.call.in_words();
        let end = op.end_ns.map(|end| format!(" to {}", (self.moment)(end))).unwrap_or_default();
        let whose = self.checker.whose(op.client, op.begin_ns, (self.machine)(op.id));
        format!("operation {} {whose} ({call}, {}{end})", op.id, (self.moment)(op.begin_ns))
    }

    /// `explain` gets a description of each of the operations.
    fn report<const N: usize>(
        &mut self,
        kind: &str,
        involved: [&Op; N],
        explain: impl Fn([String; N]) -> String,
    ) {
        if self.found.anomalies.iter().filter(|it| it.kind == kind).count() < MOST_EXAMPLES {
            let at = involved.iter().map(|op| op.end_ns.unwrap_or(op.begin_ns)).max().unwrap_or(0);
            let explanation = explain(involved.map(|op| self.describe(op)));
            let gist = Some(explain(involved.map(|op| format!("`{}`", op.call.in_words()))));
            let anomaly = Anomaly::new(kind, at, involved.map(|op| op.id).into(), explanation);
            self.found.anomalies.push(Anomaly { gist, ..anomaly });
        }
    }

    /// `reader` has seen `value` so many `times`: as many writes of it must have begun, and not have failed.
    fn check_origin(&mut self, writes: &Groups<'_>, value: &Datum, times: usize, reader: &Op) {
        let begun = writes.get(value).into_iter().flatten().filter(|write| write.begin_ns <= reader.done());
        match (begun.clone().filter(|write| !write.has_failed()).take(times).count(), begun.clone().next()) {
            (_, None) => self.report("garbage-read", [reader], |[reader]| {
                let is_retyped = |written: &&Datum| {
                    *written != value && written.integer().is_some_and(|it| Some(it) == value.integer())
                };
                let hint =
                    if writes.keys().any(is_retyped) { " A string is not equal to a number." } else { "" };
                format!("{reader} returned {}, which nobody had written.{hint}", brief(value))
            }),
            (0, Some(write)) => self.report("dirty-read", [write, reader], |[write, reader]| {
                format!("{write} was refused, but {reader} returned its value.")
            }),
            (written, Some(write)) if written < times => {
                self.report("duplicate", [write, reader], |[write, reader]| {
                    format!("the value of {write} was returned {times} times, the last time by {reader}.")
                })
            }
            _ => {}
        }
    }
}

/// `3, 4, 9 and 12 more`.
fn some_of<'h>(values: impl ExactSizeIterator<Item = &'h Datum>) -> String {
    const SHOWN: usize = 5;
    let more = values.len().checked_sub(SHOWN + 1).map(|more| format!(" and {} more", more + 1));
    values.take(SHOWN).map(brief).collect::<Vec<_>>().join(", ") + &more.unwrap_or_default()
}
