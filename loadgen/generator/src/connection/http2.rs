//! A request as a stream of an HTTP/2 connection, which users share (see `pool`).

use super::Progress;
use super::address::Target;
use super::answer::Answer;
use super::events;
use super::failure::Failure;
use super::fields;
use super::pool::Seat;
use super::problem::{Problem, Retry};
use super::request::{Parts, wants_close};
use bytes::Bytes;
use h2::Reason;
use http::{HeaderMap, Request};
use std::future::poll_fn;
use std::io;
use std::time::Instant;

/// After so many, a request gets a connection of its own. A server that takes only a few requests on each connection
/// would refuse most users again and again.
const SHARED_ATTEMPTS: usize = 2;

/// One attempt at an HTTP request.
pub(super) async fn ask(
    kept: &mut Option<Seat>,
    target: &Target,
    request: &[u8],
    progress: &mut Progress,
) -> Result<Answer, Problem> {
    let parts = Parts::of(request);
    let head = parts.head(scheme(target), |_| true)?;
    // HTTP/2 has no such header; what it asks for is a connection that serves nobody else.
    let mut own;
    let kept = if wants_close(request) {
        own = Some(Seat::alone(target).await?);
        &mut own
    } else {
        kept
    };
    let (answer, _) = exchange(kept, target, head, Bytes::copy_from_slice(parts.body), progress).await?;
    Ok(answer)
}

pub(super) fn scheme(target: &Target) -> &'static str {
    if target.wire.tls { "https" } else { "http" }
}

/// Sends a request. With the answer come its trailers, or its headers again if it has none.
pub(super) async fn exchange(
    kept: &mut Option<Seat>,
    target: &Target,
    head: Request<()>,
    body: Bytes,
    progress: &mut Progress,
) -> Result<(Answer, HeaderMap), Problem> {
    let mut seat = match kept.take().and_then(Seat::if_usable) {
        Some(seat) => seat,
        None if progress.attempts >= SHARED_ATTEMPTS => Seat::alone(target).await?,
        None => Seat::shared(target).await?,
    };
    let was_used = seat.begin();
    let result = stream(&mut seat, head, body, progress).await;
    let error = match result {
        Ok(reply) => {
            seat.end();
            *kept = Some(seat);
            return Ok(reply);
        }
        Err(error) => error,
    };
    let problem = problem(&error);
    // h2 gives the error of a GOAWAY only to the streams beyond the last that the server takes.
    let is_refused =
        error.is_remote() && (error.is_go_away() || error.reason() == Some(Reason::REFUSED_STREAM));
    if error.is_reset() && !is_refused {
        seat.end();
        *kept = Some(seat);
        return Err(problem);
    }
    seat.retire();
    Err(match progress.first_byte {
        None if is_refused => {
            Problem { failure: Failure::Declined, ..problem }.with_retry(Retry::Unprocessed)
        }
        None if !progress.sent => problem.before_sending().with_retry(Retry::Unprocessed),
        None if was_used && error.is_io() => problem.with_retry(Retry::Stale),
        _ => problem,
    })
}

async fn stream(
    seat: &mut Seat,
    head: Request<()>,
    body: Bytes,
    progress: &mut Progress,
) -> Result<(Answer, HeaderMap), h2::Error> {
    poll_fn(|context| seat.sender.poll_ready(context)).await?;
    let (response, mut upload) = seat.sender.send_request(head, body.is_empty())?;
    progress.sent = true;
    if !body.is_empty() {
        // h2 sends it as the windows allow. If the server has ended the stream already, the response says how.
        let _queued = upload.send_data(body, true);
    }
    let (head, mut body) = response.await?.into_parts();
    let mut answer = Answer::new(head.status.as_u16(), Vec::new());
    if !body.is_end_stream() {
        progress.first_byte = Some(Instant::now());
    }
    let has_events =
        head.headers.get("content-type").is_some_and(|it| events::are_announced_by(it.as_bytes()));
    let mut has_enough = false;
    while !has_enough && let Some(piece) = body.data().await {
        let piece = piece?;
        answer.append(&piece);
        body.flow_control().release_capacity(piece.len())?;
        has_enough = has_events && progress.events.read(&answer.body);
    }
    let mut lines = fields::written(&head.headers);
    let trailers = if has_enough { None } else { body.trailers().await? };
    lines.extend(trailers.iter().flat_map(fields::written));
    answer.lines = lines.into();
    Ok((answer, trailers.unwrap_or(head.headers)))
}

fn problem(error: &h2::Error) -> Problem {
    match error.get_io() {
        // h2's name for any end of the connection under an open stream.
        Some(error) if error.kind() == io::ErrorKind::BrokenPipe => {
            Problem::new(Failure::Transport, "the server closed the connection before the end of its answer")
        }
        Some(error) => Problem::broken(error),
        None => Problem::new(Failure::Transport, format!("HTTP/2: {error}")),
    }
}
