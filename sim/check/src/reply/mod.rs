//! What a reply says about its request: acknowledged, certainly without effect, or unknown.
//!
//! The clients of workloads and the load generator both read replies here. A wrong "no effect" and a wrong
//! "acknowledged" are each a false alarm, so whatever a protocol does not promise is unknown.

use serde_json::Value;

/// What a reply says about the effect of its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reading {
    /// It has taken effect.
    Acknowledged,
    /// No effect: the server works, and has said no, as to a conflict or a condition that does not hold.
    Declined,
    /// No effect: there is no such thing, or no such route.
    Missing,
    /// No effect: it was turned away, and another server may do better.
    Refused,
    /// It may have taken effect, or may still.
    Unknown,
}

/// Errors with which Redis turns a command away before it runs it.
const BEFORE_RUNNING: [&str; 14] = [
    "ASK",
    "BUSY",
    "CLUSTERDOWN",
    "CROSSSLOT",
    "DENIED",
    "EXECABORT",
    "LOADING",
    "MASTERDOWN",
    "MISCONF",
    "MOVED",
    "NOAUTH",
    "NOREPLICAS",
    "READONLY",
    "TRYAGAIN",
];

impl Reading {
    /// Is it certain that the request had no effect?
    pub fn is_without_effect(self) -> bool {
        matches!(self, Self::Declined | Self::Missing | Self::Refused)
    }

    /// Of an HTTP status, by RFC 9110. These are unknown, although they blame the client:
    ///
    /// - 406: frameworks choose the type of the response after the handler has run.
    /// - 408 and 499: gateways make them of a call that was cancelled half-way.
    /// - 429: gateways make it of gRPC's `RESOURCE_EXHAUSTED`, which etcd answers to a write that it has applied.
    /// - Those that are not registered, such as a load balancer's 460 for a connection that broke.
    ///
    /// So are 301 to 303, which lead to the result of a write as well as to a login page.
    pub fn of_http(status: u16) -> Self {
        match status {
            200..=299 => Self::Acknowledged,
            404 | 410 => Self::Missing,
            409 | 412 | 423 => Self::Declined,
            307 | 308 | 400..=403 | 405 | 407 | 411 | 413..=417 | 421 | 422 | 424..=426 | 428 | 431 | 451 => {
                Self::Refused
            }
            _ => Self::Unknown,
        }
    }

    /// Of the body of a reply that claims success. Many an API, and all of GraphQL, reports its errors there.
    pub fn of_body(body: &Value) -> Self {
        fn is_empty(error: &Value) -> bool {
            match error {
                Value::Null => true,
                Value::Bool(is_set) => !is_set,
                Value::Number(code) => code.as_f64() == Some(0.0),
                Value::String(text) => ["", "0", "f", "false", "no"].contains(&&*text.to_lowercase()),
                Value::Array(errors) => errors.iter().all(is_empty),
                Value::Object(fields) => fields.values().all(is_empty),
            }
        }
        if is_empty(&body["error"]) && is_empty(&body["errors"]) { Self::Acknowledged } else { Self::Unknown }
    }

    /// The same for a write that has no condition. To a `cas` or a lock, `"ok": false` would be a plain no.
    pub fn of_write(body: &Value) -> Self {
        let says_no = ["ok", "success"].iter().any(|key| body[key] == false || body[key] == 0);
        let status = body["status"].as_str().unwrap_or_default().to_lowercase();
        if says_no || ["error", "fail", "failed"].contains(&&*status) {
            Self::Unknown
        } else {
            Self::of_body(body)
        }
    }

    /// Of a gRPC status. `RESOURCE_EXHAUSTED` (8) and, in tonic, `OUT_OF_RANGE` (11) also stand for a reply that
    /// turned out too large, and `UNAVAILABLE` (14) for a connection that broke.
    pub fn of_grpc(code: u8) -> Self {
        match code {
            0 => Self::Acknowledged,
            // NOT_FOUND
            5 => Self::Missing,
            // ALREADY_EXISTS, FAILED_PRECONDITION, ABORTED
            6 | 9 | 10 => Self::Declined,
            // INVALID_ARGUMENT, PERMISSION_DENIED, UNIMPLEMENTED, UNAUTHENTICATED
            3 | 7 | 12 | 16 => Self::Refused,
            _ => Self::Unknown,
        }
    }

    /// Of an error of RESP, by its first word. Any other may come from a script that has written already.
    pub fn of_resp_error(text: &str) -> Self {
        let word = text.split(' ').next().unwrap_or_default();
        if BEFORE_RUNNING.contains(&word) { Self::Refused } else { Self::Unknown }
    }

    /// Of the reply to `WAIT` or `WAITAOF`; `None` for any other command. When their time is up they answer with how
    /// many copies there are, which is no error, and the writes before them stay where they are.
    pub fn of_resp_wait(command: &[String], reply: &Value) -> Option<Self> {
        let (name, wanted) = command.split_first()?;
        let found = match name.to_uppercase().as_str() {
            "WAIT" => vec![reply],
            "WAITAOF" => vec![&reply[0], &reply[1]],
            _ => return None,
        };
        let is_enough = |(found, wanted): (&Value, &String)| {
            found.as_i64().zip(wanted.parse().ok()).is_some_and(|(found, wanted)| found >= wanted)
        };
        Some(if found.into_iter().zip(wanted).all(is_enough) { Self::Acknowledged } else { Self::Unknown })
    }

    /// Of an error of PostgreSQL, about the transaction that it ends. Errors of connections, disks and shutdowns may
    /// come after the commit.
    pub fn of_sqlstate(code: &str) -> Self {
        match code.get(..2) {
            // 40003 is "statement completion unknown".
            Some("23" | "40" | "P0") if code != "40003" => Self::Declined,
            Some("0A" | "22" | "25" | "42") => Self::Refused,
            _ => Self::Unknown,
        }
    }

    /// Of a warning of PostgreSQL. It completes a commit whose wait for the standbys was cancelled.
    pub fn of_postgres_notice(message: &str) -> Self {
        if message.contains("wait for synchronous replication") { Self::Unknown } else { Self::Acknowledged }
    }

    /// Of the status of a NATS message: 404 says that there are no messages, and 503 that nobody listens.
    pub fn of_nats_status(status: u16) -> Self {
        match status {
            404 => Self::Missing,
            503 => Self::Refused,
            _ => Self::Unknown,
        }
    }

    /// Of JetStream's `err_code`: 10037 is "no message found", and 10071 "wrong last sequence".
    pub fn of_jetstream_error(code: u64) -> Self {
        match code {
            10037 => Self::Missing,
            10071 => Self::Declined,
            _ => Self::Unknown,
        }
    }
}

/// What a file says about the replies to a request. A pattern that is a number is a whole status or error code. Any
/// other may also be a part of the reply, in which spaces do not count.
#[derive(Clone, Copy, Debug)]
pub struct Overrides<'a, T> {
    fail: &'a [T],
    unknown: &'a [T],
}

impl<'a, T: AsRef<str>> Overrides<'a, T> {
    /// Replies that match `fail` had no effect, and those that match `unknown` may have had, even if they match both.
    pub fn new(fail: &'a [T], unknown: &'a [T]) -> Self {
        Self { fail, unknown }
    }

    /// The reading of a reply that its protocol reads as `usual`. `code` is empty if it has none.
    pub fn apply(&self, usual: Reading, code: &str, text: &str) -> Reading {
        let matches = |pattern: &T| {
            let pattern = pattern.as_ref().replace(' ', "");
            let is_number = pattern.bytes().all(|byte| byte.is_ascii_digit());
            !pattern.is_empty() && (pattern == code || !is_number && text.replace(' ', "").contains(&pattern))
        };
        if self.unknown.iter().any(matches) {
            Reading::Unknown
        } else if !usual.is_without_effect() && self.fail.iter().any(matches) {
            Reading::Refused
        } else {
            usual
        }
    }
}

#[cfg(test)]
mod tests;
