//! How each request has fared, beyond what the history says of its effect.

use super::Run;
use crate::protocol::{Failure, Sign};
use std::collections::BTreeMap;

/// Of HTTP: a handler has failed, or a gateway's upstream has. A 503 is how followers and busy servers refuse.
const SERVER_ERRORS: [u16; 3] = [500, 502, 504];
/// Of gRPC: `UNKNOWN`, `INTERNAL` and `DATA_LOSS`.
const GRPC_ERRORS: [u8; 3] = [2, 13, 15];

/// What has become of the operations of one function, or of one of a workload's `requests`.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Health {
    /// One has succeeded.
    pub has_succeeded: bool,
    /// The latest has had no reply in time.
    pub is_silent: bool,
    /// The step at which the latest has failed has worked before. A flow may deadlock before it first comes to its end.
    has_step_worked: bool,
    /// The machine on which the latest has ended.
    pub machine: String,
    /// The ids of those that the server has answered with an error of its own.
    pub server_errors: Vec<u64>,
    /// The ids of those that have had no reply in time, after one had succeeded.
    pub silences: Vec<u64>,
    /// The ids of those whose reply claimed success, and broke the check of its step.
    pub wrong_replies: Vec<u64>,
}

impl Health {
    /// It has worked, and is not answered any more. No mistake in a system file explains that.
    pub fn hangs(&self) -> bool {
        (self.has_succeeded || self.has_step_worked) && self.is_silent
    }

    pub(super) fn note(&mut self, id: u64, machine: &str, failure: Option<&Failure>) {
        let sign = failure.map(Failure::reason).filter(|it| !it.is_foreseen).and_then(|it| it.sign);
        self.has_succeeded |= failure.is_none();
        self.has_step_worked = failure.is_some_and(|it| it.reason().has_worked);
        self.is_silent = sign == Some(Sign::Silence);
        machine.clone_into(&mut self.machine);
        match sign {
            Some(Sign::Http(status)) if SERVER_ERRORS.contains(&status) => self.server_errors.push(id),
            Some(Sign::Grpc(code)) if GRPC_ERRORS.contains(&code) => self.server_errors.push(id),
            Some(Sign::WrongReply) => self.wrong_replies.push(id),
            Some(Sign::Silence) if self.has_succeeded => self.silences.push(id),
            _ => {}
        }
    }
}

impl Run {
    /// By the name that the history has for each request.
    #[doc(hidden)]
    pub fn health(&self) -> BTreeMap<String, Health> {
        self.shared.lock().health.clone()
    }
}
