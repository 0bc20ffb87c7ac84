//! What the evidence of a finding says in sentences, as data for its story.

use serde::{Deserialize, Serialize};

/// Its operations are in the window of the violation, and a program's last words in the signature.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Clues {
    /// The evidence in one line, without the names and times of operations.
    pub gist: Option<String>,
    /// The lines that an invariant has printed, or its rows.
    pub output: Vec<String>,
    /// When the first read began that lacks a lost write, if a later one decides.
    pub lacking_since_ns: Option<u64>,
    /// What the reads of a register have seen, and what it held before them.
    pub values: Vec<u64>,
    /// The kind of workload or the invariant that has found it. The checkers that always run have none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check: Option<String>,
    /// The story itself, if the checker has staged all of it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<crate::story::Line>,
    /// The load under which the system has not recovered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub curve: Option<Box<super::Curve>>,
    /// What a trial of a flow has found.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub damage: Option<Box<super::Damage>>,
}

impl Clues {
    /// Those that may quote a program.
    pub fn texts_mut(&mut self) -> impl Iterator<Item = &mut String> {
        let (lines, damage) = (self.lines.iter_mut().map(|line| &mut line.text), self.damage.iter_mut());
        self.gist.iter_mut().chain(&mut self.output).chain(lines).chain(damage.flat_map(|it| it.texts_mut()))
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Clues::default()
    }
}
