//! What came of a run, with what shows it.

use check::Violation;
use check::linearizability::Judgement;
use reports::causes::LAST_WORDS;
use rt::sim::sites::Broken;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A broken law, with what shows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// Who found it: a judge of `check`, or a law that holds in every run, such as `no-panic`. `None`: the scenario.
    pub judge: Option<String>,
    /// When, in nanoseconds of simulated time; `None` if no single moment can be named.
    pub at_ns: Option<u64>,
    /// A sentence for people.
    pub evidence: String,
    /// The check that raised it, as `src/judge.rs:17`, where its judge has several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
}

impl Finding {
    /// What a law that holds in every run has found.
    pub fn of(judge: &str, at_ns: Option<u64>, evidence: impl Into<String>) -> Self {
        Finding { judge: Some(judge.into()), at_ns, evidence: evidence.into(), place: None }
    }

    /// The broken law, in words that are the same in every run that breaks it: its judge, and the place in the code
    /// that the evidence names, or else that of the check. A program that ends with a reason has that in their place.
    /// A law without a judge is its evidence, but for what has a number in it.
    ///
    /// ```
    /// use seedstorm::Finding;
    /// let panic = Finding::of("no-panic", None, "worker-2, 3.100 s: index 7 is gone (at src/log.rs:17)");
    /// assert_eq!(panic.law(), "no-panic at src/log.rs:17");
    /// assert_eq!(Finding::from("job 17 was done twice".to_owned()).law(), "job was done twice");
    /// ```
    pub fn law(&self) -> String {
        if let Some((judge, (_, words))) = self.judge.as_ref().zip(self.evidence.rsplit_once(LAST_WORDS)) {
            return format!("{judge}: {words}");
        }
        match (&self.judge, self.location()) {
            (None, _) => without_numbers(&self.evidence),
            (Some(judge), Some(location)) => format!("{judge} at {location}"),
            (Some(judge), None) => judge.clone(),
        }
    }

    /// The line of source that the evidence names, or else that of the checker: `src/log.rs:17`.
    pub fn location(&self) -> Option<&str> {
        let mut words = self.evidence.split(|letter: char| letter.is_whitespace() || "()".contains(letter));
        words.rfind(|word| word.contains(".rs:")).or(self.place.as_deref())
    }
}

/// A sentence without the words that have a number in them: what is left is the same in every run.
pub(crate) fn without_numbers(text: &str) -> String {
    let words = text.split_whitespace().filter(|word| !word.contains(|c: char| c.is_ascii_digit()));
    words.collect::<Vec<_>>().join(" ")
}

/// A law of the scenario's own.
impl From<String> for Finding {
    fn from(evidence: String) -> Self {
        Finding { judge: None, at_ns: None, evidence, place: None }
    }
}

impl From<&Violation> for Finding {
    fn from(violation: &Violation) -> Self {
        let Violation { judge, at_ns, evidence, place } = violation;
        Finding { place: Some(place.clone()), ..Finding::of(judge.as_str(), *at_ns, evidence) }
    }
}

/// A condition of `rt::always!` that was false.
impl From<&Broken> for Finding {
    fn from(broken: &Broken) -> Self {
        Finding::of("always", Some(broken.at_ns), broken.to_string())
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(judge) = &self.judge {
            write!(f, "{judge}: ")?;
        }
        f.write_str(&self.evidence)
    }
}

/// What came of a run. A scenario gives one back, or what can become one: a [`Judgement`], a list of
/// [`Violation`]s, or a `Result<(), E>` for a law of its own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verdict {
    /// What must hold did.
    Held,
    /// A law was broken.
    Violated(Vec<Finding>),
    /// It could not be judged; the reasons. Neither held nor violated.
    Undecided(Vec<String>),
    /// The run itself failed.
    Fault(String),
}

impl Verdict {
    /// The laws that were broken, see [`Finding::law`].
    pub fn laws(&self) -> Vec<String> {
        match self {
            Verdict::Violated(findings) => findings.iter().map(Finding::law).collect(),
            _ => Vec::new(),
        }
    }

    /// Both together: the worse one, with the evidence of both if they are alike. A run that failed has still broken
    /// the laws that it broke until then.
    pub fn and(self, other: Verdict) -> Verdict {
        use Verdict::{Fault, Held, Undecided, Violated};
        match (self, other) {
            (Fault(reason), Violated(mut evidence)) | (Violated(mut evidence), Fault(reason)) => {
                evidence.push(reason.into());
                Violated(evidence)
            }
            (Fault(reason), _) | (_, Fault(reason)) => Fault(reason),
            (Violated(mut one), Violated(other)) => {
                one.extend(other);
                Violated(one)
            }
            (Violated(evidence), _) | (_, Violated(evidence)) => Violated(evidence),
            (Undecided(mut one), Undecided(other)) => {
                one.extend(other);
                Undecided(one)
            }
            (Undecided(reasons), _) | (_, Undecided(reasons)) => Undecided(reasons),
            (Held, Held) => Held,
        }
    }
}

/// Held if there are none.
impl From<Vec<Finding>> for Verdict {
    fn from(findings: Vec<Finding>) -> Self {
        if findings.is_empty() { Verdict::Held } else { Verdict::Violated(findings) }
    }
}

impl From<Vec<Violation>> for Verdict {
    fn from(violations: Vec<Violation>) -> Self {
        violations.iter().map(Finding::from).collect::<Vec<_>>().into()
    }
}

impl From<Judgement> for Verdict {
    fn from(judgement: Judgement) -> Self {
        let reasons: Vec<String> = judgement.undecided.iter().map(ToString::to_string).collect();
        let undecided = if reasons.is_empty() { Verdict::Held } else { Verdict::Undecided(reasons) };
        Verdict::from(judgement.violations).and(undecided)
    }
}

/// Held: a scenario that asserts says no more.
impl From<()> for Verdict {
    fn from((): ()) -> Self {
        Verdict::Held
    }
}

/// An error is a law of the scenario's own that was broken.
impl<E: fmt::Display> From<Result<(), E>> for Verdict {
    fn from(result: Result<(), E>) -> Self {
        result.err().into_iter().map(|error| Finding::from(format!("{error:#}"))).collect::<Vec<_>>().into()
    }
}
