//! What a user does with its tickets: has their requests sent over connections of its own, one ticket at a time.

use super::closed_loop::ClosedLoop;
use super::queue::{Queue, Taken};
use super::traffic::{Belongings, Traffic};
use crate::measurement::{Arrival, Recorder, Told};
use goose::goose::GooseUser;
use std::borrow::Cow;
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::time::Duration;

/// What users share.
pub(crate) struct Work {
    pub(crate) queue: Arc<Queue>,
    pub(crate) closed_loop: Option<Arc<ClosedLoop>>,
    pub(crate) traffic: Arc<Traffic>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) request_timeout: Duration,
    pub(crate) most_events: Option<NonZeroUsize>,
    /// Goose is to hear of each request, for a report of its own.
    pub(crate) tell_goose: bool,
}

impl Work {
    /// Serves tickets until the queue is closed, and tells goose's user of each request, if there is one.
    pub(crate) async fn serve(&self, number: usize, mut user: Option<&mut GooseUser>) {
        let mut own = Belongings::new(number, self.request_timeout, self.most_events);
        let mut next = self.queue.take().await;
        while let Some(Taken { ticket, waited }) = next {
            let mut arrival = Arrival::new(&self.recorder, ticket, waited);
            let is_closed = self.recorder.is_closed(&ticket);
            if is_closed {
                self.recorder.never_sent(&ticket);
            } else {
                arrival.told = user.is_some().then(Vec::new);
                self.traffic.serve(&mut arrival, &mut own).await;
                arrival.end();
            }
            if let Some((user, told)) = user.as_mut().zip(arrival.told) {
                for request in told {
                    tell(user, self.traffic.label(request.kind), &request).await;
                }
            }
            // A user that comes back too late for its step must not join the next: that has its own first tickets.
            let closed_loop = self.closed_loop.as_ref().filter(|_| !self.recorder.is_closed(&ticket));
            next = match closed_loop.and_then(|closed_loop| closed_loop.next()) {
                Some(ticket) => {
                    // A request that fails without waiting for anything would keep the thread from all other users.
                    tokio::task::coop::consume_budget().await;
                    Some(Taken { ticket, waited: true })
                }
                None => self.queue.take().await,
            };
        }
        own.finish().await;
    }
}

/// Goose puts a name into its HTML and Markdown as it is, so this is percent-encoded.
const MARKUP: [char; 9] = ['<', '>', '"', '\'', '`', '|', '[', ']', '\n'];

fn without_markup(path: &str) -> Cow<'_, str> {
    if !path.contains(MARKUP) {
        return path.into();
    }
    let encoded =
        |it: char| if MARKUP.contains(&it) { format!("%{:02X}", u32::from(it)) } else { it.to_string() };
    path.chars().map(encoded).collect::<String>().into()
}

/// Enters a request into goose's metrics.
async fn tell(user: &mut GooseUser, (method, path): (&str, &str), request: &Told) {
    let Told { took, status, result, .. } = *request;
    let error = result.err().map(|failure| failure.to_string());
    let path = without_markup(path);
    let told =
        user.record_custom_request_duration(method, &path, took, result.is_ok(), status, error.as_deref());
    // Goose refuses names that are empty, which these are not, and hears nothing more when it is ending.
    let _heard = told.await;
}
