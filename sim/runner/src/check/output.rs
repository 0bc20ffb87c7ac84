//! The verdict on a history as text, as JSON, and as a page.

use ::check::jepsen::Log;
use ::check::linearizability::Evidence;
use ::check::workload::{Analysis, Checker, Model};
use reports::cycle::{self, Link};
use reports::html::history::{Anomaly, page};
use reports::verdict::HalfVerdict;
use serde_json::{Value, json};

pub(super) struct Checked {
    pub(super) name: String,
    pub(super) log: Log,
    pub(super) checker: Checker,
    pub(super) found: Analysis,
}

impl Checked {
    pub(super) fn exit_code(&self) -> u8 {
        let Analysis { anomalies, undecided, search, .. } = &self.found;
        match (anomalies.len() + search.evidence.len(), undecided.len() + search.undecided.len()) {
            (0, 0) => 0,
            (0, _) => 2,
            _ => 1,
        }
    }

    fn is_about_linearizability(&self) -> bool {
        use Model::{CasRegister, KeyValue, MultiRegister, Mutex, Register};
        matches!(self.checker.model, Register | CasRegister | KeyValue | MultiRegister | Mutex)
    }

    fn verdict(&self) -> (HalfVerdict, String) {
        let property = match self.is_about_linearizability() {
            true => "linearizable".to_owned(),
            false => {
                format!("a valid {} history ({})", self.checker.model.name(), self.checker.consistency.name())
            }
        };
        let (verdict, words) = match self.exit_code() {
            0 => (HalfVerdict::Held, property),
            1 => (HalfVerdict::Violated, format!("not {property}")),
            _ => (HalfVerdict::Vacuous, "undecided".to_owned()),
        };
        (verdict, format!("{words}, {} operations", self.log.operations.len()))
    }

    fn in_words(&self, evidence: &Evidence) -> String {
        evidence.in_words_with(
            |at| self.log.moment(at),
            |it| self.checker.whose(it.client, it.begin_ns, self.log.machine(it.id)),
        )
    }

    fn anomalies(&self) -> Vec<Anomaly<'_>> {
        let searched = self.found.search.evidence.iter().map(|evidence| Anomaly {
            kind: "linearizability",
            explanation: self.in_words(evidence),
            cycle: Vec::new(),
        });
        let others = self.found.anomalies.iter().map(|anomaly| {
            let links = anomaly.cycle.iter().map(|it| Link {
                id: it.operation,
                transaction: &it.transaction,
                dependency: it.dependency,
                reason: &it.reason,
            });
            Anomaly { kind: &anomaly.kind, explanation: anomaly.explanation.clone(), cycle: links.collect() }
        });
        searched.chain(others).collect()
    }

    fn ruled_out(&self) -> Vec<&'static str> {
        self.found.ruled_out.iter().map(|level| level.name()).collect()
    }

    fn notes(&self) -> Vec<String> {
        let Analysis { undecided, remarks, search, ruled_out, .. } = &self.found;
        let mut notes: Vec<String> =
            search.undecided.iter().map(ToString::to_string).chain(undecided.clone()).collect();
        notes.extend(remarks.iter().map(|remark| format!("warning: {remark}")));
        notes.extend(ruled_out.first().map(|_| format!("ruled out: {}", self.ruled_out().join(", "))));
        if let Some(id) =
            self.found.anomalies.first().and_then(|it| it.operations.last()).filter(|_| !ruled_out.is_empty())
        {
            notes.push(format!("T{id} is the transaction that is invoked in {}", self.log.place(*id)));
        }
        notes
    }

    pub(super) fn text(&self) -> String {
        let (verdict, summary) = self.verdict();
        let mut text = format!("{} {}: {summary}\n", self.name, verdict.label());
        for Anomaly { kind, explanation, cycle } in self.anomalies() {
            text += &match cycle.len() {
                0 => format!("  {kind}: {explanation}\n"),
                _ => format!("  {kind}: each must come before the next\n{}", cycle::text(&cycle)),
            };
        }
        text.extend(self.notes().iter().map(|note| format!("  {note}\n")));
        if verdict == HalfVerdict::Violated {
            text += "next: look at these operations. Either an answer is wrong, or it was recorded wrongly: a timeout is \
                     :info, and only what certainly had no effect is :fail.\n";
        } else if self.checker.model == Model::RwRegister && !self.found.remarks.is_empty() {
            text += "next: if the history has every write, say so with --complete.\n";
        }
        if !self.found.search.undecided.is_empty() {
            let more = self.checker.limits.max_configurations.saturating_mul(10);
            text += &format!(
                "next: try --max-configurations {more}, or record with fewer clients on an object, and fewer timeouts.\n"
            );
        }
        text
    }

    pub(super) fn page(&self) -> String {
        let (verdict, summary) = self.verdict();
        page(&self.name, verdict, &summary, &self.notes(), &self.anomalies())
    }

    pub(super) fn json(&self) -> Value {
        let Analysis { anomalies, undecided, remarks, search, .. } = &self.found;
        let valid = if self.is_about_linearizability() { "linearizable" } else { "valid" };
        let verdict = [valid, "violated", "undecided"][usize::from(self.exit_code())];
        let reasons = search
            .undecided
            .iter()
            .map(|it| (&*it.object, &it.reason))
            .chain(undecided.iter().map(|it| ("", it)));
        json!({
            "verdict": verdict,
            "model": self.checker.model.name(),
            "consistency": self.checker.consistency.name(),
            "operations": self.log.operations.len(),
            "configurations": search.configurations,
            "evidence": Value::from_iter(search.evidence.iter().map(|it| self.evidence(it))),
            "anomalies": anomalies,
            "ruled_out": self.ruled_out(),
            "warnings": remarks,
            "undecided": Value::from_iter(reasons.map(|(object, reason)| json!({ "object": object, "reason": reason }))),
        })
    }

    fn evidence(&self, evidence: &Evidence) -> Value {
        let core = evidence.core.iter().map(|operation| {
            json!({
                "client": operation.client,
                "called_in_line": self.log.line(operation.begin_ns),
                "answered_in_line": self.log.line(operation.end_ns),
                "operation": operation.in_words,
            })
        });
        json!({
            "object": evidence.object,
            "core": core.collect::<Vec<_>>(),
            "is_minimal": evidence.is_minimal,
            "others": evidence.others,
            "after_first_answers": evidence.after,
            "linearizable_up_to_line": self.log.line(evidence.prefix.end_ns),
            "state_there": evidence.prefix.state,
            "in_words": self.in_words(evidence),
        })
    }
}
