//! What a user does with its tickets: sends their requests over connections of its own, and says what came of
//! them.

use super::queue::{Queue, Taken};
use super::traffic::{Sending, Traffic};
use crate::connection::{Connections, Failure};
use crate::measurement::Recorder;
use goose::goose::GooseUser;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// What users share.
pub(crate) struct Work {
    pub(crate) queue: Arc<Queue>,
    pub(crate) traffic: Arc<Traffic>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) request_timeout: Duration,
    /// Goose is to hear of each request, for a report of its own.
    pub(crate) tell_goose: bool,
}

impl Work {
    /// Serves tickets until the queue is closed, and tells goose's user of each request, if there is one.
    pub(crate) async fn serve(&self, mut user: Option<&mut GooseUser>) {
        let mut connections = Connections::new(self.request_timeout);
        while let Some(Taken { ticket, waited }) = self.queue.take().await {
            let Sending { target, bytes, kind } = self.traffic.sending(ticket.seq);
            if self.recorder.is_closed(&ticket) {
                self.recorder.never_sent(&ticket, kind);
                continue;
            }
            let sent = Instant::now();
            self.recorder.sent(&ticket, kind, sent, waited);
            let answer = connections.ask(target, &bytes, sent).await;
            // Before the response is checked: what that takes is not the target's.
            let end = Instant::now();
            let status = answer.as_ref().ok().map(|answer| answer.status);
            let result = answer.and_then(|answer| self.traffic.check(kind, &answer));
            let first_byte = connections.first_byte().unwrap_or(end);
            self.recorder.answered(&ticket, kind, (sent, first_byte, end), result);
            if let Some(user) = &mut user {
                let outcome = Outcome { took: end - sent, status, result };
                tell(user, self.traffic.label(kind), &outcome).await;
            }
        }
    }
}

/// What came of a request.
struct Outcome {
    took: Duration,
    /// None without a response.
    status: Option<u16>,
    result: Result<(), Failure>,
}

/// Enters a request into goose's metrics.
async fn tell(user: &mut GooseUser, (method, path): (&str, &str), outcome: &Outcome) {
    let error = outcome.result.err().map(|failure| failure.to_string());
    let told = user.record_custom_request_duration(
        method,
        path,
        outcome.took,
        outcome.result.is_ok(),
        outcome.status,
        error.as_deref(),
    );
    // Goose refuses names that are empty, which these are not, and hears nothing more when it is ending.
    let _heard = told.await;
}
