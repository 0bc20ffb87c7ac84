//! `wait`: a step that goes on until an answer passes its checks. It polls, or on a WebSocket lets messages pass.

use super::call::TIME_MAX;
use super::file::{Entry, Fault};
use crate::browsing::{Exchange, Fetched, Jar, Message, Redirects, Refusal, Witness};
use crate::connection::{Action, Answer, Failure, Protocol, grpc_status};
use std::time::{Duration, Instant};
use toml::Spanned;

const EVERY: Duration = Duration::from_millis(250);

/// How long a step waits for its match.
#[derive(Debug)]
pub(super) struct Wait {
    pub(super) most: Duration,
    /// The pause between polls.
    every: Duration,
}

impl Wait {
    pub(super) fn new(entry: &Entry) -> Result<Option<Self>, Fault> {
        let time = |key: &str, written: &Spanned<String>| {
            let time = humantime::parse_duration(written.get_ref().trim()).ok();
            time.filter(|time| (Duration::from_millis(1)..=TIME_MAX).contains(time)).ok_or_else(|| {
                Fault::at(written, format!("`{key}` must be a time from 1ms to a day; for example \"2s\""))
            })
        };
        match (&entry.wait, &entry.every) {
            (None, None) => Ok(None),
            (None, Some(every)) => Err(Fault::at(every, "`every` needs a limit; add `wait = \"10s\"`")),
            (Some(most), every) => {
                let every = every.as_ref().map_or(Ok(EVERY), |every| time("every", every))?;
                Ok(Some(Self { most: time("wait", most)?, every }))
            }
        }
    }

    /// Gives the first answer that `matches`, or else the last one. The message is left as it was last sent.
    pub(super) async fn fetch<'a>(
        &self,
        (exchange, arrival): (&mut Exchange<'a, '_>, &mut impl Witness),
        (message, redirects): (&mut Message<'a>, Redirects),
        sent: Instant,
        mut matches: impl FnMut(&Answer, &Jar) -> Result<(), Refusal>,
    ) -> Fetched {
        let is_socket = message.address.target.protocol == Protocol::WebSocket;
        let left = || self.most.saturating_sub(sent.elapsed());
        let mut request = message.clone();
        loop {
            let usual = is_socket.then(|| exchange.connections.replace_timeout(left()));
            let fetched = exchange.fetch(message, redirects, Instant::now()).await;
            if let Some(usual) = usual {
                exchange.connections.replace_timeout(usual);
            }
            let result = fetched.answer.as_ref().map_err(Refusal::clone).and_then(|answer| {
                // With other cookies, the next message would be awaited on another socket.
                if !is_socket {
                    exchange.jar.store(message, answer);
                }
                matches(answer, exchange.jar)
            });
            let ends_with = |refusal| Fetched { answer: Err(refusal), diverted_by: fetched.diverted_by };
            let refusal = match result {
                Err(refusal) if may_match_later(refusal.failure, is_socket) => refusal,
                _ => return fetched,
            };
            if left().is_zero() || refusal.failure == Failure::Timeout {
                let last = refusal.reason.filter(|_| refusal.failure != Failure::Timeout);
                let last = last.map(|reason| format!(": {reason}")).unwrap_or_default();
                return ends_with(Refusal::new(
                    refusal.failure,
                    format!("no match within {:?}{last}", self.most),
                ));
            }
            if is_socket
                && !exchange.connections.can_receive(&message.address.target, message.turn.as_deref())
            {
                return ends_with(Refusal::new(Failure::Transport, "the WebSocket ended before a match"));
            }
            if !arrival.think(if is_socket { Duration::ZERO } else { self.every.min(left()) }).await {
                return ends_with(Failure::Unanswered.into());
            }
            if is_socket {
                request.body = None;
                request.turn.iter_mut().for_each(|turn| turn.to_mut().action = Action::Use);
            } else if message.address.target.network().is_some() {
                // A simulated pause is exact, so it may end just as the server closes an idle connection.
                exchange.connections.hang_up();
            }
            message.clone_from(&request);
        }
    }
}

/// Whether it says "not yet". To poll on after any other failure would hide the errors of the service.
fn may_match_later(failure: Failure, is_socket: bool) -> bool {
    match failure {
        Failure::Unexpected => true,
        Failure::Timeout => is_socket,
        Failure::Status(200..=299 | 404 | 409 | 425) => !is_socket,
        Failure::Grpc(code) => {
            matches!(code, grpc_status::NOT_FOUND | grpc_status::FAILED_PRECONDITION)
        }
        _ => false,
    }
}
