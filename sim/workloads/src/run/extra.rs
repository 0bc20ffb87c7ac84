//! Load beside that of a run's own clients. Only its service counts, so it is in no history.

use super::{COUNTS_OF_A_WORKLOAD, Client, Run, Shared, listed};
use crate::Workload;
use crate::journal::{Call, Journal};
use crate::spec::Kind;
use check::history::Outcome;
use parking_lot::Mutex;
use serde_json::Value;
use std::sync::Arc;

/// Which operations a client may send.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Wish<'a> {
    /// Any, in their usual order.
    Any,
    /// Those that change nothing.
    Read,
    /// The one of the workload's `requests` with this name.
    Named(&'a str),
}

/// An operation that is over.
#[derive(Clone, Debug)]
pub struct Sent {
    /// As a history calls it.
    pub request: String,
    /// It was answered, if only with a no or with 429.
    pub is_served: bool,
}

struct Unrecorded;

impl Journal for Unrecorded {
    fn invoke(&self, _: u32, _: Call) -> u64 {
        0
    }

    fn complete(&self, _: u64, _: Outcome<Value>) {}
}

#[doc(hidden)]
impl Workload {
    /// The operations that its checker, if it has one, need not know of.
    pub fn unchecked(&self) -> Option<Wish<'static>> {
        match self.kind {
            Kind::Queue | Kind::Mutex | Kind::Watch | Kind::Lease | Kind::Driver => None,
            Kind::Availability | Kind::Flows => Some(Wish::Any),
            _ => Some(Wish::Read),
        }
    }
}

#[doc(hidden)]
impl Run {
    /// One with what the set-up of this one has left, and with values that this one will not use.
    #[must_use]
    pub fn beside(&self) -> Run {
        let own = self.shared.lock();
        let shared = Shared {
            values: own.values.clone(),
            cookies: own.cookies.clone(),
            members: own.members.clone(),
            machines: own.machines.clone(),
            last_value: own.last_value + COUNTS_OF_A_WORKLOAD as i64,
            counter: own.counter + COUNTS_OF_A_WORKLOAD / 2,
            has_seen_data: true,
            listed: vec![listed::Record::default(); own.listed.len()],
            ..Shared::default()
        };
        Run { journal: Arc::new(Unrecorded), shared: Arc::new(Mutex::new(shared)), ..self.clone() }
    }
}

#[doc(hidden)]
impl Client {
    /// Its last operation, once. A step of a flow that has lacked a value is none.
    pub fn take_sent(&mut self) -> Option<Sent> {
        self.sent.take()
    }

    /// `None` if it has no such operation to send.
    pub async fn send(&mut self, wish: Wish<'_>) -> Option<Sent> {
        let workload = self.run.workload.clone();
        self.sent = None;
        match wish {
            _ if !workload.listed.is_empty() => {}
            Wish::Read => drop(workload.unchecked().and(Some(self.look()))?.await),
            _ => self.act().await,
        }
        for _ in 0..workload.listed.len() {
            let index = self.turns % workload.listed.len();
            let (title, step) = (&workload.listed[index].title, workload.flow.get(index));
            let is_read = step.map_or(title == "read" || title.starts_with("GET "), |it| it.is_safe());
            self.turns += 1;
            if wish == Wish::Any || wish == Wish::Read && is_read || wish == Wish::Named(title) {
                let _unrecorded = self.send_listed(index).await;
            }
            if self.sent.is_some() {
                break;
            }
        }
        self.take_sent()
    }
}
