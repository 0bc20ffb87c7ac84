//! Why a request counts as failed.

use super::answer::Answer;
use super::grpc::status::{self as grpc_status, RESOURCE_EXHAUSTED};
use check::reply::Reading;
use reports::model::ErrorCount;
use serde_json::Value;
use std::fmt;

/// Why a request did not succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Failure {
    /// No connection: the target never saw it.
    Connect,
    /// Whoever is there speaks no TLS, or shows a certificate that is not trusted.
    Handshake,
    /// No response in time.
    Timeout,
    /// The connection broke before the response was complete.
    Transport,
    /// A check needs a body that is longer than what is kept.
    TooLong,
    /// A response with another status than was expected, as a rule 200.
    Status(u16),
    /// The same, and it says that the node does not lead or reaches no leader.
    NotLeader(u16),
    /// Status 200, but the body does not say `"success": true`.
    Body,
    /// The status was expected, but the body is not as the scenario says.
    Unexpected,
    /// The queue was full when it fell due, so it was never sent.
    Shed,
    /// Still in the queue when the step was closed, so it was never sent.
    NeverSent,
    /// Sent, but not answered when the step was closed.
    Unanswered,
    /// The generator had no file descriptor or local port left, so it was never sent.
    OutOfSockets,
    /// The service answered that it did not do it, in a protocol that has no status.
    Declined,
    /// Something went wrong, and nothing says whether it took effect.
    Unknown,
    /// A check needs a body that is not compressed or encoded as its headers say.
    Undecodable,
    /// The request cannot be said in the target's protocol, so it was never sent.
    Invalid,
    /// A gRPC status other than OK, by its number.
    Grpc(u8),
}

impl Failure {
    /// Of a response whose status was not expected.
    pub(crate) fn of_status(answer: &Answer) -> Self {
        let says_so = |problem: Value| problem["code"] == "no-leader";
        match answer.status {
            421 => Self::NotLeader(421),
            503 if serde_json::from_slice(&answer.body).is_ok_and(says_so) => Self::NotLeader(503),
            status => Self::Status(status),
        }
    }

    /// So many of these, as a report has them.
    pub(crate) fn counted(self, count: u64) -> ErrorCount {
        let (stage, cause) = (self.stage().to_owned(), self.cause().to_owned());
        ErrorCount { class: self.to_string(), stage, cause, count }
    }

    /// How far the request got.
    fn stage(self) -> &'static str {
        match self {
            Self::Shed | Self::NeverSent | Self::OutOfSockets | Self::Invalid => "queue",
            Self::Declined | Self::Undecodable | Self::Grpc(_) => "answer",
            Self::Unknown => "exchange",
            Self::Connect | Self::Handshake => "connect",
            Self::Timeout | Self::Transport | Self::Unanswered => "exchange",
            Self::Status(_) | Self::NotLeader(_) | Self::TooLong | Self::Body | Self::Unexpected => "answer",
        }
    }

    /// What it means to a client. It is `ambiguous` if nothing says whether a write took effect.
    pub(crate) fn cause(self) -> &'static str {
        match self {
            Self::Shed | Self::NeverSent | Self::OutOfSockets | Self::Invalid => "generator",
            Self::Undecodable => "wrong answer",
            Self::Declined => "rejected",
            Self::Unknown => "ambiguous",
            Self::Connect | Self::Handshake => "unreachable",
            Self::Status(429 | 503) | Self::Grpc(RESOURCE_EXHAUSTED) => "shed",
            Self::NotLeader(_) => "not leader",
            Self::Status(400..) | Self::Grpc(_) if !self.may_have_taken_effect() => "rejected",
            Self::Status(400..) | Self::Grpc(_) | Self::Timeout | Self::Transport | Self::Unanswered => {
                "ambiguous"
            }
            Self::Status(_) | Self::TooLong | Self::Body | Self::Unexpected => "wrong answer",
        }
    }

    /// Could the write have taken effect all the same?
    pub(crate) fn may_have_taken_effect(self) -> bool {
        !self.reading().is_without_effect()
    }

    /// What it says about the effect of the request. A success that was not expected acknowledges nothing.
    pub fn reading(self) -> Reading {
        let reading = match self {
            Self::Connect | Self::Handshake | Self::Shed | Self::NeverSent => Reading::Refused,
            Self::OutOfSockets | Self::Declined | Self::Invalid => Reading::Refused,
            Self::Timeout | Self::Transport | Self::TooLong | Self::Unknown => Reading::Unknown,
            Self::Body | Self::Unexpected | Self::Unanswered | Self::Undecodable => Reading::Unknown,
            Self::Grpc(code) => Reading::of_grpc(code),
            Self::Status(status) | Self::NotLeader(status) => Reading::of_http(status),
        };
        if reading.is_without_effect() { reading } else { Reading::Unknown }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Connect => f.write_str("connect"),
            Self::Handshake => f.write_str("TLS handshake"),
            Self::Timeout => f.write_str("timeout"),
            Self::Transport => f.write_str("connection broken"),
            Self::TooLong => f.write_str("response longer than 16 MiB"),
            Self::Status(status) => write!(f, "status {status}"),
            Self::NotLeader(status) => write!(f, "status {status} (not leader)"),
            Self::Body => f.write_str("status 200 without success"),
            Self::Unexpected => f.write_str("unexpected body"),
            Self::Shed => f.write_str("shed by generator"),
            Self::NeverSent => f.write_str("never sent"),
            Self::Unanswered => f.write_str("unanswered"),
            Self::OutOfSockets => f.write_str("generator out of sockets"),
            Self::Declined => f.write_str("declined"),
            Self::Unknown => f.write_str("outcome unknown"),
            Self::Undecodable => f.write_str("undecodable body"),
            Self::Invalid => f.write_str("invalid request"),
            Self::Grpc(code) => write!(f, "gRPC status {}", grpc_status::name(*code)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shed_not_leader_and_ambiguous_are_apart() {
        for (status, body, cause) in [
            (429, "", "shed"),
            (503, r#"{"code":"busy"}"#, "shed"),
            (503, "<html>", "shed"),
            (503, r#"{"code":"no-leader"}"#, "not leader"),
            (421, "", "not leader"),
            (504, "", "ambiguous"),
            (408, "", "ambiguous"),
            (404, "", "rejected"),
            (302, "", "wrong answer"),
        ] {
            let failure = Failure::of_status(&Answer::new(status, body));
            assert_eq!((failure.stage(), failure.cause()), ("answer", cause), "{status} {body}");
        }
        assert_eq!((Failure::Timeout.stage(), Failure::Timeout.cause()), ("exchange", "ambiguous"));
    }
}
