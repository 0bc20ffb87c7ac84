//! Why there is no draft.

/// Why there is no draft. No message quotes a value of a command or of a recording, because any may be a secret.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ImportError {
    /// The text of an OpenAPI document cannot be read.
    #[error(transparent)]
    Document(#[from] seedstorm_openapi::Error),
    /// The input is not of the expected format, or is past a limit.
    #[error("{0}")]
    Invalid(String),
    /// Everything was left out, for these reasons.
    #[error("no request can be drafted{}", first_few(.0))]
    Empty(Vec<String>),
}

fn first_few(reasons: &[String]) -> String {
    reasons.iter().take(5).map(|reason| format!("; {reason}")).collect()
}
