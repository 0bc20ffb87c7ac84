//! Why one attempt at a request failed: the class, the words, and whether another attempt is in order.

use super::failure::Failure;
use super::tls;
use std::fmt::Display;
use std::io;

/// What a failed attempt says about the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Retry {
    Never,
    /// The server certainly did not process the request.
    Unprocessed,
    /// A kept connection ended before a byte of the answer. As a rule the server closed it as idle, just as the
    /// request was on its way; but it may also have died of the request.
    Stale,
}

/// A failure with its reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Problem {
    pub(super) failure: Failure,
    pub(super) reason: String,
    pub(super) retry: Retry,
}

impl Problem {
    /// The reason may hold a server's words, so it is cut to one line that cannot steer a terminal.
    pub(super) fn new(failure: Failure, reason: impl Display) -> Self {
        // What is wrong with a request comes with the list of what would be right.
        let length_max = if failure == Failure::Invalid { 4_000 } else { 300 };
        let printable = |letter: char| if letter.is_control() { ' ' } else { letter };
        let reason = reason.to_string().chars().take(length_max).map(printable).collect();
        Self { failure, reason, retry: Retry::Never }
    }

    /// Of an open connection. Under TLS 1.3 only the first read learns that the client's certificate was refused.
    pub(super) fn broken(error: &io::Error) -> Self {
        if tls::refuses_client(error) { tls::problem(error) } else { Self::new(Failure::Transport, error) }
    }

    pub(super) fn with_retry(self, retry: Retry) -> Self {
        Self { retry, ..self }
    }

    /// The same, where the request had not left yet.
    pub(super) fn before_sending(self) -> Self {
        if self.failure == Failure::Transport { Self { failure: Failure::Connect, ..self } } else { self }
    }

    /// The reason, with the class where it does not speak for itself.
    pub(super) fn into_sentence(self) -> String {
        match self.failure {
            Failure::Connect | Failure::Invalid => self.reason,
            failure => format!("{failure}: {}", self.reason),
        }
    }
}
