//! What is seen of a scene. Plain data, and all that the judge knows.

use crate::lab::Worker;
use crate::state::{Cells, State, cells_of, count_results, count_rows};
use seedstorm_load::connection::Failure;
use seedstorm_load::walk::Reply;
use seedstorm_protocols::pattern::without_numbers;
use seedstorm_protocols::trace::Event;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// What has come of a request. It has no `Debug`: what was sent may be secret.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Answer {
    pub(crate) sent_ns: u64,
    pub(crate) at_ns: u64,
    /// The path and the body of the request.
    pub(crate) sent: [String; 2],
    pub(crate) headers: Vec<(String, String)>,
    /// The values that the request has from earlier replies.
    pub(crate) linked: Vec<String>,
    /// The values that the reply has given, each with its number.
    pub(crate) given: Vec<(usize, String)>,
    pub(crate) status: Option<u16>,
    /// Where it redirects to, without the query and without ids.
    pub(crate) location: Option<String>,
    pub(crate) is_success: bool,
    /// It is a redirect to a page that was not seen.
    pub(crate) is_unconfirmed: bool,
    pub(crate) has_timed_out: bool,
    /// Its status, or how it has failed.
    pub(crate) words: String,
    pub(crate) cells: Cells,
    pub(crate) rows: usize,
    /// The length of the list that the reply consists of.
    pub(crate) results: Option<usize>,
}

impl Answer {
    pub(crate) fn of(reply: Option<Reply>, [sent_ns, at_ns]: [u64; 2]) -> Self {
        let Some(Reply { sent, headers, status, location, body, failure, .. }) = reply else {
            return Answer { sent_ns, at_ns, words: "not sent".into(), ..Answer::default() };
        };
        let mut cells = cells_of(&body);
        cells.extend(location.as_deref().map(|it| ("(location)".to_owned(), without_numbers(it))));
        Answer {
            sent_ns,
            at_ns,
            sent,
            headers,
            status,
            location: location.map(|it| without_numbers(it.split('?').next().unwrap_or_default())),
            is_success: failure.is_none(),
            has_timed_out: matches!(failure, Some((Failure::Timeout, _))),
            words: failure.map_or_else(|| status.unwrap_or_default().to_string(), |(_, words)| words),
            cells,
            rows: count_rows(&body),
            results: count_results(&body),
            ..Answer::default()
        }
    }

    pub(crate) fn is_a_server_error(&self) -> bool {
        self.status.is_some_and(|status| status >= 500)
    }

    /// Whether it is a success of the same kind as the `usual` one. A refusal may have a 200, or be another redirect.
    pub(crate) fn is_like(&self, usual: &Answer) -> bool {
        let is_a_page = self.location.is_some();
        self.is_success
            && (self.status, &self.location) == (usual.status, &usual.location)
            && (is_a_page
                || !self.columns().is_disjoint(&usual.columns())
                || self.cells.len() == usual.cells.len())
    }

    /// Whether the application has said no on purpose, and not for the rate of requests or for want of a login.
    pub(crate) fn is_a_refusal_after(&self, usual: &Answer) -> bool {
        !self.is_like(usual) && self.status.is_some_and(|it| it < 500 && ![401, 429].contains(&it))
    }

    pub(crate) fn columns(&self) -> BTreeSet<&String> {
        self.cells.iter().map(|(column, _)| column).collect()
    }
}

/// How the application turns away a request without credentials.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Refusal {
    pub(crate) status: Option<u16>,
    pub(crate) location: Option<String>,
    /// If its status is that of a success: the columns that only it has, or else those that it lacks.
    pub(crate) has: BTreeSet<String>,
    pub(crate) lacks: BTreeSet<String>,
}

impl Refusal {
    /// `None` unless the reply to the `anonymous` request differs in kind from the `usual` one.
    pub(crate) fn between(usual: &Answer, anonymous: &Answer) -> Option<Self> {
        let mut refusal = Refusal {
            status: Some(anonymous.status?),
            location: anonymous.location.clone(),
            ..Refusal::default()
        };
        if (usual.status, &usual.location) == (anonymous.status, &anonymous.location) {
            let only = |one: &Answer, other: &Answer| {
                (&one.columns() - &other.columns()).into_iter().cloned().collect()
            };
            refusal.has = only(anonymous, usual);
            if refusal.has.is_empty() {
                refusal.lacks = only(usual, anonymous);
            }
        }
        (!refusal.fits(usual)).then_some(refusal)
    }

    pub(crate) fn fits(&self, answer: &Answer) -> bool {
        let columns = answer.columns();
        // One step may follow the redirect to the login, and another stop at it. Only the place is the same for both.
        let is_the_same_detour =
            self.is_explicit() && is_a_redirect(self.status) != is_a_redirect(answer.status);
        (self.status == answer.status || self.location.is_some() && is_the_same_detour)
            && self.location == answer.location
            && self.has.iter().all(|it| columns.contains(it))
            && !self.lacks.iter().any(|it| columns.contains(it))
    }

    /// Whether HTTP itself calls it a refusal or a detour, so that it means the same for every request.
    pub(crate) fn is_explicit(&self) -> bool {
        (self.location.is_some() || matches!(self.status, Some(401 | 403 | 419)))
            && self.has.is_empty()
            && self.lacks.is_empty()
    }
}

/// A 304 leads nowhere: it confirms the client's copy.
pub(crate) fn is_a_redirect(status: Option<u16>) -> bool {
    status.is_some_and(|status| status / 100 == 3 && status != 304)
}

/// What was seen of the application's service.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Service {
    /// How many requests of the lead have succeeded.
    pub(crate) accepted: usize,
    /// One for each copy of the request. After a wait it is the last of several tries, and the first is kept too.
    pub(crate) copies: Vec<Answer>,
    pub(crate) first_tries: Vec<Answer>,
    /// How many copies have met the fault.
    pub(crate) hits: usize,
    /// When the server of the injection point was called in vain.
    pub(crate) attempts: Vec<u64>,
    /// The reads that were sent during the fault.
    pub(crate) bystanders: Vec<(usize, Answer)>,
    /// The last answers to the steps that were sent after it.
    pub(crate) afterwards: Vec<(usize, Answer)>,
    /// By how much the [stocks](crate::Stocks) have grown.
    pub(crate) growth: Vec<((usize, String), u64)>,
    /// For each request, how often it has sent each shape.
    pub(crate) counts: Vec<BTreeMap<String, usize>>,
}

/// All that was seen of one scene.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Observation {
    /// One for each request, and for each retry.
    pub(crate) answers: Vec<Answer>,
    pub(crate) retries: Vec<Answer>,
    /// The user has wanted to [start over](crate::Scene::starts_over), and was refused.
    #[serde(default)]
    pub(crate) could_not_start_over: bool,
    /// The events before any retry, and the place of the one that was aimed at.
    pub(crate) events: Vec<Event>,
    pub(crate) caught: Option<usize>,
    pub(crate) released_ns: u64,
    /// A request that was sent during the hold got no answer, and a connection still waited to be accepted.
    #[serde(default)]
    pub(crate) has_a_backlog: bool,
    /// When the hold ended, a store owed an answer to a statement that was sent during it.
    #[serde(default)]
    pub(crate) has_a_blocked_statement: bool,
    /// For each request of a race, the worker processes that have served it.
    #[serde(default)]
    pub(crate) workers: [Vec<Worker>; 2],
    /// When a first start was over.
    #[serde(default)]
    pub(crate) ready_ns: u64,
    /// For each leap of the clocks, how many events came before it.
    #[serde(default)]
    pub(crate) leaps: Vec<usize>,
    /// By how much the clocks have leapt while the injection point was held.
    #[serde(default)]
    pub(crate) held_s: u64,
    /// The shapes of all statements after the last reply, to the very end.
    pub(crate) later_shapes: BTreeSet<String>,
    /// The databases of SQLite whose journals are there after a power loss.
    pub(crate) hot_journals: Vec<String>,
    /// The values that reads have given to other reads, by their numbers.
    #[serde(default)]
    pub(crate) links: BTreeMap<usize, String>,
    pub(crate) state: State,
    /// What the repeated reads have shown, round by round.
    pub(crate) rereads: Vec<State>,
    pub(crate) at_ns: u64,
    /// The reads that the server has not served, each with its answer.
    pub(crate) unserved: Vec<(usize, Answer)>,
    /// For each read by its name, whether it was turned away although a login was tried.
    #[serde(default)]
    pub(crate) turned_away: BTreeMap<String, bool>,
    /// A program has started.
    #[serde(default)]
    pub(crate) has_a_start: bool,
    /// A machine whose program keeps ending, although its supervisor starts it again.
    pub(crate) crash_loop: Option<String>,
    #[serde(default)]
    pub(crate) service: Service,
}

impl Observation {
    /// The most by which a reading of the clock in this run may differ from one in the `other`, in seconds.
    pub(crate) fn skew_s(&self, other: &Observation) -> f64 {
        let first_ns = self.answers.iter().chain(&other.answers).map(|answer| answer.sent_ns).min();
        let last_ns = self.at_ns.max(other.at_ns);
        Duration::from_nanos(last_ns.saturating_sub(first_ns.unwrap_or(last_ns))).as_secs_f64()
    }

    /// Whether a read is turned away that the `other` run gets served. Some are turned away in every run, such as those of
    /// a user who logs in later.
    pub(crate) fn is_logged_out_unlike(&self, other: &Observation) -> bool {
        self.turned_away.keys().any(|read| self.has_lost(read, other))
    }

    pub(crate) fn has_lost(&self, read: &str, other: &Observation) -> bool {
        (self.turned_away.get(read), other.turned_away.get(read)) == (Some(&true), Some(&false))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: u16, location: Option<&str>) -> Answer {
        Answer { status: Some(status), location: location.map(str::to_owned), ..Answer::default() }
    }

    #[test]
    fn a_redirect_to_the_login_is_a_refusal_whether_or_not_it_is_followed() {
        for learned in [200, 303] {
            let refusal = Refusal::between(&answer(200, None), &answer(learned, Some("/login"))).unwrap();
            for status in [200, 303] {
                assert!(refusal.fits(&answer(status, Some("/login"))), "{learned} {status}");
                assert!(!refusal.fits(&answer(status, Some("/orders"))), "{learned} {status}");
                assert!(!refusal.fits(&answer(status, None)), "{learned} {status}");
            }
        }
    }
}
