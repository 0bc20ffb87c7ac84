//! Turns what the workload's checker says of a history into findings.

use super::expiry::Expiry;
use super::findings::{Found, Origin};
use check::history::Outcome;
use check::linearizability::Evidence;
use check::workload::{Analysis, Checker, Malformed};
use reports::cycle::Link;
use reports::model::WindowOperation;
use reports::record::Clues;
use seedstorm_template::secrets::cut;
use seedstorm_workloads::Workload;
use seedstorm_workloads::journal::{Entry, checkable, jepsen_lines_for};
use serde_json::Value;
use std::borrow::Cow;
use std::collections::BTreeSet;

/// A history that is to be checked.
pub(crate) struct Review<'a> {
    pub(crate) workload: &'a Workload,
    /// An operation's id is its index.
    pub(crate) history: &'a [Entry],
    /// When the last round of final reads began.
    pub(crate) final_reads_ns: Option<u64>,
    /// The moment from which findings count their times.
    pub(crate) origin_ns: u64,
    /// The moments after which what was promised before may have expired.
    pub(crate) passings_ns: Vec<u64>,
    /// From the beginning to the end of each operation that restores a back-up.
    pub(crate) rewinds_ns: Vec<(u64, u64)>,
}

impl Review<'_> {
    fn checker(&self, is_complete: bool) -> Option<Checker> {
        let mut checker = self.workload.checker.clone()?;
        (checker.final_reads_from, checker.is_unfinished) = (self.final_reads_ns, !is_complete);
        Some(checker)
    }

    fn seconds(&self, ns: u64, decimals: usize) -> String {
        format!("{:.decimals$} s", (ns as f64 - self.origin_ns as f64) / 1e9)
    }

    fn machine(&self, id: u64) -> Option<&str> {
        self.history[id as usize].call.node.as_deref()
    }

    /// The history, in which nothing is certain that a restore may have undone.
    fn lasting(&self) -> Cow<'_, [Entry]> {
        let mut history = Cow::Borrowed(self.history);
        for (from_ns, to_ns) in &self.rewinds_ns {
            let overlaps =
                |it: &&mut Entry| it.begin_ns <= *to_ns && it.end_ns.is_some_and(|ns| ns >= *from_ns);
            let done = history
                .to_mut()
                .iter_mut()
                .filter(overlaps)
                .filter(|it| matches!(it.outcome, Outcome::Ok(_)));
            done.for_each(|it| it.outcome = Outcome::Unknown("a restore may have undone it".into()));
        }
        history
    }

    fn analyse(&self, checker: &Checker) -> Result<Analysis, Malformed> {
        let check = |history: &[Entry]| {
            checker.check_on_machines(&checkable(history), &|ns| self.seconds(ns, 3), &|id| self.machine(id))
        };
        let history = self.lasting();
        if self.passings_ns.is_empty() {
            return check(&history);
        }
        let expiry = Expiry { kind: self.workload.kind, passings_ns: &self.passings_ns };
        let mut found = check(&expiry.lenient(&history))?;
        expiry.excuse(&history, &mut found);
        Ok(found)
    }

    /// True if the final reads lack writes that may still arrive.
    pub(crate) fn may_be_lagging(&self) -> bool {
        self.checker(true).is_some_and(|checker| self.analyse(&checker).is_ok_and(|found| found.is_behind))
    }

    /// The lines of `history.jsonl`, from which `seedstorm check` reaches the same [`Review::findings`].
    pub(crate) fn lines(&self, is_complete: bool) -> Vec<String> {
        jepsen_lines_for(&self.lasting(), self.checker(is_complete).as_ref())
    }

    /// With as many decimals as it takes to tell its moments apart.
    fn in_words(&self, checker: &Checker, evidence: &Evidence) -> String {
        let moments: BTreeSet<u64> = evidence.core.iter().flat_map(|it| [it.begin_ns, it.end_ns]).collect();
        let rounded: BTreeSet<String> = moments.iter().map(|ns| self.seconds(*ns, 3)).collect();
        let decimals = if rounded.len() == moments.len() { 3 } else { 9 };
        evidence.in_words_with(
            |ns| self.seconds(ns, decimals),
            |it| checker.whose(it.client, it.begin_ns, self.machine(it.id)),
        )
    }

    /// With the reason why it is no pass even without any. A history that is not `complete` lacks its final reads.
    pub(crate) fn findings(&self, is_complete: bool) -> (Vec<Found>, Option<String>) {
        let Some(checker) = self.checker(is_complete) else { return (Vec::new(), None) };
        let Analysis { anomalies, ruled_out, mut undecided, remarks, search, .. } =
            match self.analyse(&checker) {
                Ok(analysis) => analysis,
                Err(error) => {
                    let doubt = format!("the client's operations do not fit the workload's kind: {error}");
                    return (Vec::new(), Some(doubt));
                }
            };
        let (history, mut all) = (self.history, Vec::new());
        let mut note =
            |checker: &str, at_ns: u64, evidence: String, mut window: Vec<WindowOperation>, clues| {
                for moment in window.iter_mut().flat_map(|it| [&mut it.begin_ns, &mut it.end_ns]) {
                    *moment = moment.saturating_sub(self.origin_ns);
                }
                let at_ns = at_ns.saturating_sub(self.origin_ns);
                all.push(Found {
                    window,
                    clues,
                    origin: Origin::History,
                    ..Found::new(checker, at_ns, evidence)
                });
            };
        for evidence in &search.evidence {
            let window = evidence.core.iter().map(|it| drawn(&history[it.id as usize], None)).collect();
            let seen = evidence.core.iter().filter_map(|it| match &history[it.id as usize].outcome {
                Outcome::Ok(answer) => answer.as_u64(),
                _ => None,
            });
            let values = seen.chain(evidence.prefix.state.parse().ok()).collect();
            let clues = Clues { gist: Some(evidence.gist()), values, ..Clues::default() };
            note("linearizability", evidence.end_ns(), self.in_words(&checker, evidence), window, clues);
        }
        let levels = ruled_out.iter().map(|level| level.name()).collect::<Vec<_>>().join(", ");
        let levels = if levels.is_empty() { levels } else { format!(" The history rules out {levels}.") };
        for anomaly in &anomalies {
            let window = anomaly
                .operations
                .iter()
                .enumerate()
                .map(|(place, id)| drawn(&history[*id as usize], anomaly.cycle.get(place)));
            let lacking_since_ns = anomaly.lacking_since.map(|ns| ns.saturating_sub(self.origin_ns));
            let clues = Clues { gist: anomaly.gist.clone(), lacking_since_ns, ..Clues::default() };
            note(
                &anomaly.kind,
                anomaly.at,
                format!("{}{levels}", anomaly.explanation),
                window.collect(),
                clues,
            );
        }
        undecided.extend(search.undecided.iter().map(ToString::to_string).chain(remarks));
        (all, (!undecided.is_empty()).then(|| undecided.join("; ")))
    }
}

pub(super) fn drawn(operation: &Entry, link: Option<&check::anomaly::Link>) -> WindowOperation {
    let &Entry { client, id, begin_ns, end_ns, ref call, ref outcome } = operation;
    let mut text = call.f.clone();
    for (before, value) in
        [("", &call.value), ("key ", &call.key)].into_iter().filter(|(_, value)| !value.is_null())
    {
        text += &format!(" {before}{}", cut(&value.to_string(), 80));
    }
    text.extend(call.node.iter().map(|node| format!(" on {node}")));
    match outcome {
        Outcome::Ok(Value::Array(all)) if all.len() > 12 => text += &format!(": {} elements", all.len()),
        Outcome::Ok(answer) if *answer != call.value || answer.is_null() => {
            text += &format!(": {}", cut(&answer.to_string(), 80))
        }
        Outcome::Ok(_) => {}
        Outcome::Rejected(reason) | Outcome::Unknown(reason) => text += &format!(": {reason}"),
    }
    let link = link.map(|it| Link {
        id,
        transaction: &it.transaction,
        dependency: it.dependency,
        reason: &it.reason,
    });
    WindowOperation {
        client,
        id,
        begin_ns,
        end_ns: end_ns.unwrap_or(begin_ns),
        text: link.map_or(text, |link| link.text()),
    }
}
