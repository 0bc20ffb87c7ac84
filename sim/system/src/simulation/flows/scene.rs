//! One course of events from the moment before a step, and what is seen at its end. Plain data.

use super::user::Request;
use crate::simulation::wiretap::{Aim, Heard};
use crate::states::{State, count_rows, outline, without_numbers};
use seedstorm::plan::TrialKind;
use seedstorm_workloads::flows::{Failure, Reply};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Scene {
    /// One after the other, unless they race.
    pub(super) requests: Vec<Request>,
    /// What happens to the first of them; nothing in a reference run.
    pub(super) how: Option<TrialKind>,
    pub(super) aim: Option<Aim>,
    /// Decides what a power loss takes.
    pub(super) luck: u64,
    /// The places of the requests that are then sent again.
    pub(super) retries: Vec<usize>,
    pub(super) variation: Variation,
    pub(super) depth: Depth,
}

/// What a reference run does otherwise than its fellow, to show what does not matter.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Variation {
    #[default]
    None,
    /// Another seed, a later time, later ids, and each read twice.
    Elsewhen,
    /// It is held at its aim, with no other request meanwhile.
    Slow,
    /// The application is restarted first, and so seeds its random generators anew.
    Afresh,
    /// The replicas of a trial of lag keep up.
    NoLag,
    /// A day passes without the restart.
    NoRestart,
    /// The application is restarted in an orderly way at the end.
    Restart,
    /// Its stores are too.
    FullRestart,
}

/// How closely its end is looked at, the cheapest first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Depth {
    /// The stores, as soon as they are quiet.
    #[default]
    Stored,
    /// The reads too, when work in the background has had its time.
    Shown,
    /// The same after a restart and a day.
    Aged,
}

/// What has come of a request. It has no `Debug`: what was sent may be secret.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Answer {
    pub(super) sent_ns: u64,
    pub(super) at_ns: u64,
    /// Its path and its body.
    pub(super) sent: [String; 2],
    pub(super) status: Option<u16>,
    pub(super) is_success: bool,
    /// It is a redirect to a page that was not seen.
    pub(super) is_unconfirmed: bool,
    pub(super) has_timed_out: bool,
    pub(super) is_logged_out: bool,
    /// Its status, or how it has failed.
    pub(super) words: String,
    pub(super) outline: BTreeSet<String>,
    pub(super) rows: usize,
}

/// The server does not know the user, or the token of a form.
pub(super) fn is_logged_out(reply: &Reply) -> bool {
    let is_login = |path: &String| {
        path == "/" && reply.failure.is_some()
            || ["login", "signin", "sign_in", "sign-in", "redirect"].iter().any(|it| path.contains(it))
    };
    matches!(reply.status, Some(401 | 403 | 419)) && reply.failure.is_some()
        || reply.location.as_ref().is_some_and(is_login)
}

impl Answer {
    pub(super) fn of(reply: Option<Reply>, [sent_ns, at_ns]: [u64; 2]) -> Self {
        let Some(reply) = reply else {
            return Answer { sent_ns, at_ns, words: "not sent".into(), ..Answer::default() };
        };
        let is_logged_out = is_logged_out(&reply);
        let Reply { sent, status, location, body, failure } = reply;
        let (is_success, has_timed_out) = (failure.is_none(), matches!(failure, Some((Failure::Timeout, _))));
        let outline = outline(&body).into_iter().chain(location.as_deref().map(without_numbers)).collect();
        let words = failure.map_or_else(|| status.unwrap_or_default().to_string(), |(_, words)| words);
        Answer {
            sent_ns,
            at_ns,
            sent,
            status,
            is_unconfirmed: false,
            rows: count_rows(&body),
            is_success,
            has_timed_out,
            is_logged_out,
            words,
            outline,
        }
    }
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Sight {
    /// One for each request, and for each retry.
    pub(super) answers: Vec<Answer>,
    pub(super) retries: Vec<Answer>,
    /// Up to the reads, with the place of the statement that was aimed at.
    pub(super) log: Vec<Heard>,
    pub(super) caught: Option<usize>,
    pub(super) released_ns: u64,
    /// Those of all statements after the last reply, to the very end.
    pub(super) shapes: BTreeSet<String>,
    pub(super) state: State,
    pub(super) at_ns: u64,
    /// The reads that the server has not served, each with its answer.
    pub(super) unserved: Vec<(usize, Answer)>,

    pub(super) is_logged_out: bool,
    /// A machine whose program keeps ending, although its supervisor starts it again.
    pub(super) crash_loop: Option<String>,
}
