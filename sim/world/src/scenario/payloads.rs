//! Takes what programs have sent, stored and printed out of an [`Outcome`]; see [`super::Program::payloads`].
//!
//! That happens where a run ends, so no file, report or message that is made of it can have them. The facts of the run
//! keep its messages, writes and lines: a story follows values through them, and leaves them out by itself.

use super::results::laws;
use super::{Outcome, Program};
use reports::causes::LAST_WORDS;
use reports::marks::is_entry;
use reports::model::ViolationReport;
use reports::record::{Damage, Obstacle, RunRecord, Signature};
use reports::recording::{MomentKind, What};

/// Keeps payloads out unless it is empty or `0`.
pub(crate) const NO_PAYLOADS: &str = "SEEDSTORM_NO_PAYLOADS";
/// Stands where something is missing.
const LEFT_OUT: &str = " [payload left out]";
/// Checkers whose evidence goes on with what a program has answered.
const QUOTING: [&str; 2] = ["recovery", "starts-again"];
/// In the evidence of an assertion, what precedes the values that the program has given it.
const DETAILS: &str = " Details: ";

pub(super) fn are_wanted() -> bool {
    std::env::var_os(NO_PAYLOADS).is_none_or(|value| value.is_empty() || value == "0")
}

pub(super) fn leave_out(outcome: &mut Outcome, program: &Program) {
    let result = &mut outcome.result;
    result.amend(leave_out_of_record);
    result.law = laws(result).into_iter().next().unwrap_or_default();
    result.logged.clear();
    // An entry for `[[known]]` tells a failure by a line or an answer of the program.
    result.reached.retain(|key, _| !is_entry(key));
    outcome.remarks.iter_mut().for_each(|remark| *remark = first_clause(remark));
    outcome.history.clear();
    outcome.recording.events.retain(|event| event.what.output().is_none());
    for event in &mut outcome.recording.events {
        match &mut event.what {
            What::Operation { text, .. } => *text = name_of(text),
            // A scenario in Rust has only its own notes.
            What::Moment { kind: MomentKind::Mark, text } if program.system_file.is_some() => {
                *text = first_clause(text);
            }
            _ => {}
        }
    }
}

fn leave_out_of_record(record: &mut RunRecord) {
    let conceal = |signature: &mut Signature| signature.error = signature.error.as_deref().map(hashed);
    for finding in &mut record.findings {
        conceal(&mut finding.signature);
        (finding.clues.gist, finding.clues.output) = Default::default();
        if let Some(damage) = &mut finding.clues.damage {
            leave_out_of_damage(damage);
            finding.violation.evidence = damage.to_string();
        } else {
            leave_out_of_violation(&mut finding.violation);
        }
    }
    for warning in &mut record.warnings {
        conceal(&mut warning.signature);
        warning.text = first_clause(&warning.text);
    }
    let quoting =
        record.no_result.iter_mut().filter(|it| !matches!(it.kind, Obstacle::Stuck | Obstacle::OutOfTime));
    quoting.for_each(|it| it.reason = first_clause(&it.reason));
    record.offers.clear();
}

/// What is left has the step, the places in the source, and the rank.
fn leave_out_of_damage(damage: &mut Damage) {
    let Damage { step, what, rank, mut sources, .. } = std::mem::take(damage);
    sources.iter_mut().flat_map(|it| &mut it.frames).for_each(|it| it.text.clear());
    let (headline, fix) = (format!("`{step}` does damage{LEFT_OUT}"), LEFT_OUT.trim().to_owned());
    *damage = Damage { headline, step, what: hashed(&what), rank, sources, fix, ..Damage::default() };
}

/// Causes are told apart by a program's last words, for which a hash does as well.
fn hashed(words: &str) -> String {
    format!("a line with the hash {:08x}", guest::fingerprint_of_bytes(words.as_bytes()) as u32)
}

fn leave_out_of_violation(ViolationReport { judge, evidence, window, .. }: &mut ViolationReport) {
    let reason = evidence.rsplit_once(LAST_WORDS).map(|(_, words)| hashed(words));
    *evidence = match QUOTING.contains(&judge.as_str()) {
        true => first_clause(evidence),
        false => until(evidence, &["\n", DETAILS]),
    };
    evidence.extend(reason.map(|hash| format!("{LAST_WORDS}{hash}")));
    window.iter_mut().for_each(|operation| operation.text = name_of(&operation.text));
}

/// What the harness says of its own, before it quotes a program.
pub(super) fn first_clause(text: &str) -> String {
    until(text, &["\n", ": ", "; "])
}

fn until(text: &str, ends: &[&str]) -> String {
    match ends.iter().filter_map(|end| text.find(end)).min() {
        Some(end) => format!("{}{LEFT_OUT}", &text[..end]),
        None => text.to_owned(),
    }
}

/// Of an operation in words, its number and its client, or else its first word.
fn name_of(text: &str) -> String {
    let named = text.split_once(": ").filter(|(name, _)| name.starts_with("operation "));
    let word = || text.split(|letter: char| !letter.is_ascii_alphabetic()).next().unwrap_or_default();
    format!("{}{LEFT_OUT}", named.map_or_else(word, |(name, _)| name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::results::finding;

    fn without_payloads(judge: &str, evidence: &str) -> ViolationReport {
        let (judge, evidence) = (judge.to_owned(), evidence.to_owned());
        let mut found = ViolationReport { judge, evidence, ..ViolationReport::default() };
        leave_out_of_violation(&mut found);
        found
    }

    #[test]
    fn last_words_still_tell_causes_apart() {
        let ending =
            |words| without_payloads("no-stop", &format!("db ended\n  | {words}{LAST_WORDS}{words}"));
        let [one, again, other] = ["card 4111", "card 4111", "card 5500"].map(ending);
        assert!(one.evidence.starts_with("db ended [") && !one.evidence.contains("card"), "{one:?}");
        assert!(finding(&one).law() == finding(&again).law() && finding(&one).law() != finding(&other).law());
    }

    #[test]
    fn answers_and_details_are_cut_off() {
        let said = |judge, evidence| without_payloads(judge, evidence).evidence;
        assert_eq!(said("recovery", "db is not ready: 500 card 4111"), "db is not ready [payload left out]");
        assert_eq!(said("always: x", "it failed. Details: {\"card\":4111}"), "it failed. [payload left out]");
        assert_eq!(said("lost-write", "1 write lost: 13"), "1 write lost: 13");
        assert_eq!(
            name_of("operation 3 of client 1: {put:4111} → ok"),
            "operation 3 of client 1 [payload left out]"
        );
        assert_eq!(name_of("put 4111: ok"), "put [payload left out]");
    }
}
