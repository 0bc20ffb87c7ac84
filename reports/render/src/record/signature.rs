//! What tells one cause from another. Grouping, shrinking, `[[known]]` and a campaign's state all use it.
//!
//! It has no line numbers, addresses or values of a stock program, so it outlasts a rebuild.

use serde::{Deserialize, Serialize};
use std::fmt;

/// A checker, and whatever else is known of where and how it has failed.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct Signature {
    /// Who has found it.
    pub checker: String,
    /// Its workload, if the file has several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub workload: Option<String>,
    /// The group of the machine that it is about, unless a function or last words say more.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub machine: Option<String>,
    /// The exception or the last words of a program, or else how that has ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// The innermost function of the program's own code, with its file: `append (log.c)`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub function: Option<String>,
    /// The request that has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<String>,
    /// The kind of fault that decides. A single run cannot tell, so only a cause has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<String>,
    /// The name of that fault, if it is an operation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operation: Option<String>,
}

impl Signature {
    /// One that has only its checker.
    pub fn of(checker: &str) -> Self {
        Signature { checker: checker.to_owned(), ..Signature::default() }
    }

    /// Whether a program's end has said why, or where. It is then one cause, whatever faults have led to it.
    pub fn is_exact(&self) -> bool {
        self.function.is_some() || self.error.is_some() && self.machine.is_none()
    }

    /// Its parts beside the checker, each under its key in `[[known]]`.
    pub fn parts(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let Signature { checker: _, workload, machine, error, function, request, fault, operation } = self;
        let parts = [
            ("workload", workload),
            ("machine", machine),
            ("error", error),
            ("function", function),
            ("request", request),
            ("fault", fault),
            ("operation", operation),
        ];
        parts.into_iter().filter_map(|(key, part)| Some((key, part.as_deref()?)))
    }

    /// The part that a single run shows.
    #[must_use]
    pub fn of_one_run(&self) -> Self {
        Signature { fault: None, operation: None, ..self.clone() }
    }
}

/// `no-stop on db in append (log.c): crashed with SIGSEGV`, `lost-write after the operation compact`.
impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.checker)?;
        let parts = [
            (" of the workload ", self.workload.as_ref()),
            (" on ", self.machine.as_ref()),
            (" in ", self.function.as_ref()),
            (" at ", self.request.as_ref()),
            (" after ", self.fault.as_ref().filter(|_| self.operation.is_none())),
            (" after the operation ", self.operation.as_ref()),
            (": ", self.error.as_ref()),
        ];
        parts.into_iter().try_for_each(|(word, part)| part.map_or(Ok(()), |part| write!(f, "{word}{part}")))
    }
}
