//! Oracle: a documented question has the documented answer.
//!
//! Law: what an API answers to a documented parameter is what its documentation says for the data that were written.
//!
//! Source: the quick starts and OpenAPI documents of the systems. Whoever asks works the right answer out from these and
//! from what it wrote, and not from the server's code.
//!
//! Does not check that there is an answer, or how soon: who gets none compares nothing.

use crate::violation::{Findings, Judge, Violation};

/// A question, what was answered, and what is right.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Compared {
    /// The request, as a person would type it.
    pub question: String,
    /// What was answered.
    pub answer: String,
    /// What the documentation says.
    pub expected: String,
}

/// Judges all of them.
///
/// ```
/// use check::oracle::{Compared, judge_answers};
/// let compared = |answer: &str| Compared { question: "GET /sum".into(), answer: answer.into(), expected: "3".into() };
/// assert!(judge_answers(&[compared("3")]).is_empty());
/// assert_eq!(judge_answers(&[compared("3"), compared("4")])[0].evidence, "GET /sum returned 4, expected 3");
/// ```
pub fn judge_answers(compared: &[Compared]) -> Vec<Violation> {
    let mut findings = Findings::new(Judge::Oracle);
    for Compared { question, answer, expected } in compared.iter().filter(|it| it.answer != it.expected) {
        findings.add(None, || format!("{question} returned {answer}, expected {expected}"));
    }
    findings.into_vec()
}
