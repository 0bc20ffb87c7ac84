//! What a trial of a flow has found, in the terms of the application.

use crate::model::CodePlace;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Of the statements of two requests, side by side.
const WIDTH: usize = 92;

/// The damage, the lines that cause it, and the usual fix. `Display` gives all of it as the evidence of a violation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Damage {
    /// One sentence with the user's own values.
    pub headline: String,
    /// The step that was on trial.
    pub step: String,
    /// What is damaged, without values. Causes are told apart by it.
    pub what: String,
    /// The higher, the worse. Damage that is only in a log has 0.
    pub rank: u8,
    /// A sentence with the evidence for that rank.
    pub why: String,
    /// The line that sends the deciding statement, and for a race the read that has gone stale.
    pub sources: Vec<Source>,
    /// One, or two that race.
    pub requests: Vec<String>,
    /// In their order.
    pub statements: Vec<Statement>,
    /// The requests of the reference run that is nearest to what was found.
    pub reference: String,
    /// From that run.
    pub differences: Vec<Difference>,
    /// Sentences about the state before the requests, or about the settings of a store.
    pub remarks: Vec<String>,
    /// What usually mends this pattern.
    pub fix: String,
}

/// Where the application sends a statement.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Source {
    /// The part that the statement has in the damage, such as `The stale read`.
    pub role: String,
    /// The application's own line, and then up to three of its callers.
    pub frames: Vec<Frame>,
}

/// A line of the application.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Frame {
    /// From the root of the repository if it is there, and else as the program has it.
    pub file: String,
    /// From 1.
    pub line: u32,
    /// Empty if it has no name.
    pub function: String,
    /// The line itself, if its file can be read.
    pub text: String,
    /// So a pull request can show it.
    pub is_in_the_repository: bool,
}

/// A statement without its values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Statement {
    /// The place of its request among [`Damage::requests`].
    pub request: usize,
    /// It may be only a mark, such as `[is held]`.
    pub text: String,
    /// The hold or the fault is here.
    pub is_marked: bool,
}

/// A row that only one run has, or a value in a row that both have.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Difference {
    /// A table, a read, or calls to an external machine.
    pub place: String,
    /// Some values that the row is known by.
    pub row: String,
    /// Empty if the whole row differs.
    pub column: String,
    /// `None` if the reference run lacks the row.
    pub expected: Option<String>,
    /// `None` if the row is missing.
    pub found: Option<String>,
}

impl Damage {
    /// How the line of the evidence begins by which a `[[known]]` entry can set a whole cause aside.
    pub const LABEL: &str = "Damaged: ";

    /// That line. It names the function and its file, or else the step, so that it fits no other defect with the same damage.
    pub fn label(&self) -> String {
        let place = match self.line().filter(|it| !it.function.is_empty()) {
            _ if self.is_minor() => String::new(),
            Some(line) => format!(", in {} of {}", line.function, line.file),
            None => format!(", after `{}`", self.step),
        };
        format!("{}{}{place}.", Self::LABEL, self.what)
    }

    /// Whether all of it is in a log.
    pub fn is_minor(&self) -> bool {
        self.rank == 0
    }

    /// The line that sends the deciding statement.
    pub fn line(&self) -> Option<&Frame> {
        self.sources.first()?.frames.first()
    }

    /// Those that may quote a program.
    pub(super) fn texts_mut(&mut self) -> impl Iterator<Item = &mut String> {
        let lines = self.sources.iter_mut().flat_map(|it| &mut it.frames).map(|it| &mut it.text);
        let values =
            self.differences.iter_mut().flat_map(|Difference { place, row, column, expected, found }| {
                [place, row, column].into_iter().chain(expected).chain(found)
            });
        [
            &mut self.headline,
            &mut self.step,
            &mut self.what,
            &mut self.why,
            &mut self.reference,
            &mut self.fix,
        ]
        .into_iter()
        .chain(self.requests.iter_mut().chain(&mut self.remarks))
        .chain(self.statements.iter_mut().map(|it| &mut it.text))
        .chain(lines.chain(values))
    }

    /// Each statement in the column of its request.
    fn columns(&self) -> Vec<String> {
        let half = if self.requests.len() > 1 { WIDTH / 2 } else { WIDTH };
        let cell = |text: &str| crate::format::clip(text, half - 1);
        let head = String::from_iter(self.requests.iter().map(|it| format!("{:half$}", cell(it))));
        let line =
            |it: &Statement| format!("{:indent$}{}", "", cell(&it.text), indent = it.request.min(1) * half);
        let head = (self.requests.len() > 1 && !self.statements.is_empty()).then_some(head);
        head.into_iter().chain(self.statements.iter().map(line)).collect()
    }
}

impl Frame {
    /// For the forms that point into a repository.
    pub fn place(&self) -> Option<CodePlace> {
        self.is_in_the_repository.then(|| CodePlace { file: self.file.clone(), line: self.line })
    }
}

/// `shop/orders.py:88 in pay`.
impl fmt::Display for Frame {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}:{}{}{}",
            self.file,
            self.line,
            if self.function.is_empty() { "" } else { " in " },
            self.function
        )
    }
}

impl Difference {
    /// `amount is 8, not 13`, or `one more: id 2`.
    pub fn words(&self) -> String {
        let words = match (&self.found, &self.expected) {
            (Some(found), Some(expected)) if found == expected => format!("{} differs", self.column),
            (Some(found), Some(expected)) => format!("{} is {found}, not {expected}", self.column),
            (Some(_), None) => format!("one more: {}", self.row),
            (None, Some(_)) => format!("one less: {}", self.row),
            (None, None) => self.row.clone(),
        };
        words.trim_end_matches([':', ' ']).to_owned()
    }

    /// The values of one row stand below its name.
    fn lines(all: &[Difference]) -> Vec<String> {
        let line = |parts: [&str; 2]| crate::format::clip(parts.join(": ").trim_matches([':', ' ']), WIDTH);
        let of_a_row = |own: &[Difference]| match own[0].column.is_empty() {
            true => vec![line([&own[0].place, &own[0].words()])],
            false => {
                let values = own.iter().map(|it| format!("    {}", it.words()));
                [line([&own[0].place, &own[0].row])].into_iter().chain(values).collect()
            }
        };
        let is_one_row = |one: &Difference, other: &Difference| {
            !one.column.is_empty()
                && !other.column.is_empty()
                && (&one.place, &one.row) == (&other.place, &other.row)
        };
        all.chunk_by(is_one_row).flat_map(of_a_row).collect()
    }
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.headline)?;
        for Source { role, frames } in &self.sources {
            let Some((own, callers)) = frames.split_first() else { continue };
            write!(f, "\n{role}: {own}")?;
            Some(&own.text).filter(|it| !it.is_empty()).iter().try_for_each(|it| write!(f, "\n  | {it}"))?;
            callers.iter().try_for_each(|it| write!(f, "\n  called from {it}"))?;
        }
        let against = format!("Found against expected ({})", self.reference);
        for (title, lines) in
            [("Statements", self.columns()), (&against, Difference::lines(&self.differences))]
        {
            lines.first().iter().try_for_each(|_| write!(f, "\n{title}:"))?;
            lines.iter().try_for_each(|line| write!(f, "\n  | {}", line.trim_end()))?;
        }
        self.remarks.iter().try_for_each(|it| write!(f, "\n{it}"))?;
        write!(f, "\n{} {}\nThe usual fix: {}", self.label(), self.why, self.fix)
    }
}
