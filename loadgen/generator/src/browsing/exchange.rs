//! A request with its redirects, and its entry in the results.

use super::{Jar, Message, Reader, Router};
use crate::connection::{Answer, Connections, Failure};
use crate::measurement::{Arrival, Outcome};
use futures::future::BoxFuture;
use std::fmt;
use std::time::{Duration, Instant};

/// As many as browsers follow.
const REDIRECTS_MAX: usize = 20;

/// Which redirects are followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Redirects {
    Never,
    /// Not to another host: nobody asked for load on it.
    SameHost,
    Anywhere,
}

/// Why a request counts as failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Refusal {
    pub(crate) failure: Failure,
    /// What the class does not say. It goes into reports, so it quotes no body and no header.
    pub(crate) reason: Option<String>,
}

impl Refusal {
    pub(crate) fn new(failure: Failure, reason: impl Into<String>) -> Self {
        Self { failure, reason: Some(reason.into()) }
    }

    /// Of an answer whose status was not expected.
    pub(crate) fn of_status(answer: &Answer) -> Self {
        let reason = location(answer).map(|_| "a redirect, which is not followed".to_owned());
        Self { failure: Failure::of_status(answer), reason }
    }

    /// Refuses server-sent events that end in an error.
    pub(crate) fn check_the_events(answer: &Answer) -> Result<(), Self> {
        match answer.ends_in_an_error() {
            true => Err(Self::new(Failure::Unexpected, "its server-sent events end in an error")),
            false => Ok(()),
        }
    }

    /// Of the latest request on these connections.
    pub(crate) fn of_connection(failure: Failure, connections: &Connections) -> Self {
        Self { failure, reason: connections.reason().map(str::to_owned) }
    }
}

impl From<Failure> for Refusal {
    fn from(failure: Failure) -> Self {
        Self { failure, reason: None }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.failure)?;
        self.reason.iter().try_for_each(|reason| write!(f, " ({reason})"))
    }
}

/// Who learns of the requests of one arrival, each by its kind.
pub(crate) trait Witness: Send {
    /// A request is sent now. Returns the time.
    fn send(&mut self, kind: usize) -> Instant;

    fn answered(&mut self, kind: usize, outcome: &Outcome<'_>);

    /// Pauses. False if nothing more is to be sent.
    fn think(&self, time: Duration) -> BoxFuture<'_, bool>;

    /// Some of its requests were not sent for that reason.
    fn cut_short(&mut self);
}

impl Witness for Arrival<'_> {
    fn send(&mut self, kind: usize) -> Instant {
        Arrival::send(self, kind)
    }

    fn answered(&mut self, kind: usize, outcome: &Outcome<'_>) {
        Arrival::answered(self, kind, outcome);
    }

    fn think(&self, time: Duration) -> BoxFuture<'_, bool> {
        Box::pin(Arrival::think(self, time))
    }

    fn cut_short(&mut self) {
        Arrival::cut_short(self);
    }
}

/// What one user sends with.
pub(crate) struct Exchange<'a, 'u> {
    pub(crate) router: &'a Router,
    pub(crate) connections: &'u mut Connections,
    pub(crate) jar: &'u mut Jar,
}

/// The end of a chain of redirects.
pub(crate) struct Fetched {
    pub(crate) answer: Result<Answer, Refusal>,
    /// The status of the first redirect to something else, such as a result or a login page. What follows it is no
    /// answer to the request itself.
    pub(crate) diverted_by: Option<u16>,
}

impl<'a> Exchange<'a, '_> {
    /// Sends a message from `now` on, and follows redirects, all within one timeout. The message is left as it was last
    /// sent. The cookies of the last answer are the caller's to keep.
    pub(crate) async fn fetch(
        &mut self,
        message: &mut Message<'a>,
        redirects: Redirects,
        now: Instant,
    ) -> Fetched {
        let (mut followed, mut diverted_by) = (0, None);
        let answer = loop {
            let bytes = message.bytes(self.jar);
            let target = &message.address.target;
            let result = match &message.turn {
                // The box keeps the future of a plain request small.
                Some(turn) => Box::pin(self.connections.take_a_turn(turn, (target, &bytes), now)).await,
                None => self.connections.ask(target, &bytes, now).await,
            };
            let answer = match result {
                Ok(answer) => answer,
                Err(Failure::Grpc(code)) if message.statuses.contains(&u16::from(code)) => {
                    let body = serde_json::json!({ "code": code, "message": self.connections.reason() });
                    Answer::new(code.into(), body.to_string())
                }
                Err(failure) => break Err(Refusal::of_connection(failure, self.connections)),
            };
            let Some(location) = location(&answer).filter(|_| redirects != Redirects::Never) else {
                break Ok(answer);
            };
            followed += 1;
            let asked = message.path.clone();
            let next = match followed {
                ..=REDIRECTS_MAX => self.redirect(message, &answer, &location, redirects),
                _ => Err(format!("more than {REDIRECTS_MAX} redirects")),
            };
            if !matches!(answer.status, 307 | 308) || resource(&asked) != resource(&message.path) {
                diverted_by.get_or_insert(answer.status);
            }
            if let Err(reason) = next {
                break Err(Refusal::new(Failure::Status(answer.status), reason));
            }
        };
        Fetched { answer, diverted_by }
    }

    /// Sends a request of an arrival, checks its answer, and records what came of it. `message` is an error if it could
    /// not be made. Without a `reader`, nobody asks whether it took effect.
    pub(crate) async fn serve(
        &mut self,
        (arrival, kind): (&mut impl Witness, usize),
        message: Result<Message<'a>, Refusal>,
        (redirects, reader): (Redirects, Option<&Reader>),
        check: impl FnOnce(&Message<'a>, &Answer, &mut Jar) -> Result<(), Refusal>,
    ) -> Result<(), Failure> {
        let sent = arrival.send(kind);
        let attempt = match message {
            Ok(mut message) => {
                let fetched = self.fetch(&mut message, redirects, sent).await;
                Ok((message, fetched))
            }
            Err(refusal) => Err(refusal),
        };
        self.record((arrival, kind), (sent, attempt), reader, check)
    }

    /// The second half of [`Exchange::serve`], for an attempt that has ended just now.
    pub(crate) fn record(
        &mut self,
        (arrival, kind): (&mut impl Witness, usize),
        (sent, attempt): (Instant, Result<(Message<'a>, Fetched), Refusal>),
        reader: Option<&Reader>,
        check: impl FnOnce(&Message<'a>, &Answer, &mut Jar) -> Result<(), Refusal>,
    ) -> Result<(), Failure> {
        let mut outcome = Outcome::after(sent);
        let result = match attempt {
            Ok((message, fetched)) => {
                // Before the answer is checked: what that takes is not the target's.
                outcome.time.end = Instant::now();
                outcome.first_byte = self.connections.first_byte();
                outcome.events = self.connections.events();
                let answer = fetched.answer.as_ref().map_err(Refusal::clone);
                outcome.status = answer.as_ref().ok().map(|answer| answer.status);
                let result = answer.and_then(|answer| check(&message, answer, self.jar));
                outcome.reading = reader.map(|reader| reader.read(&fetched, result.as_ref().err()));
                result
            }
            Err(refusal) => {
                outcome.reading = Some(refusal.failure.reading());
                Err(refusal)
            }
        };
        outcome.result = result.as_ref().copied().map_err(|refusal| refusal.failure);
        outcome.reason = result.as_ref().err().and_then(|refusal| refusal.reason.as_deref());
        arrival.answered(kind, &outcome);
        outcome.result
    }

    /// Turns a message into the one that a redirect asks for, as a browser does.
    fn redirect(
        &mut self,
        message: &mut Message<'a>,
        answer: &Answer,
        location: &str,
        redirects: Redirects,
    ) -> Result<(), String> {
        self.jar.store(message, answer);
        let before = message.address.target.clone();
        self.router.aim(message, location).map_err(|reason| format!("the redirect's location: {reason}"))?;
        let after = &message.address.target;
        if *after != before && !self.router.is_own(&message.address) {
            if redirects == Redirects::SameHost && after.host != before.host {
                let host = &after.host;
                return Err(format!("a redirect to {host}; `follow_redirects = true` sends load there too"));
            }
            message.become_anonymous();
        }
        match (answer.status, message.method) {
            (301 | 302, "POST") => message.become_get(),
            (303, method) if method != "HEAD" => message.become_get(),
            _ => {}
        }
        Ok(())
    }
}

/// A path and its query. Servers redirect to add or drop a slash at the end of the path.
fn resource(path: &str) -> (&str, &str) {
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    (path.trim_end_matches('/'), query)
}

/// Where a redirect leads.
fn location(answer: &Answer) -> Option<String> {
    let is_redirect = matches!(answer.status, 301..=303 | 307 | 308);
    let location = is_redirect.then(|| answer.headers("location").next()).flatten()?;
    Some(String::from_utf8_lossy(location).into_owned())
}
