//! One gRPC call on HTTP/2: metadata, framed messages, and the status.

use super::status;
use crate::connection::Progress;
use crate::connection::address::Target;
use crate::connection::answer::Answer;
use crate::connection::failure::Failure;
use crate::connection::fields::is;
use crate::connection::http2;
use crate::connection::pool::Seat;
use crate::connection::problem::Problem;
use crate::connection::request::{Parts, without_secrets};
use http::Method;
use http::header::{CONTENT_TYPE, HeaderValue, TE};
use prost::Message;

/// Headers that are about the JSON, or that would let the server compress.
const LEFT_OUT: [&str; 8] = [
    "accept",
    "accept-encoding",
    "content-encoding",
    "content-length",
    "content-type",
    "expect",
    "grpc-accept-encoding",
    "grpc-encoding",
];

/// Sends all `frames` to the path of `parts`, and reads all replies. The answer has status 200 only if the call's
/// status is OK; another HTTP status is that of a proxy, or of a server that knows no gRPC.
pub(super) async fn call(
    kept: &mut Option<Seat>,
    target: &Target,
    parts: &Parts<'_>,
    frames: Vec<u8>,
    progress: &mut Progress,
) -> Result<Answer, Problem> {
    let mut head = parts.head(http2::scheme(target), |name| !LEFT_OUT.iter().any(|other| is(name, other)))?;
    *head.method_mut() = Method::POST;
    head.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/grpc"));
    head.headers_mut().insert(TE, HeaderValue::from_static("trailers"));
    let (answer, trailers) = http2::exchange(kept, target, head, frames.into(), progress).await?;
    match status::code_in(&trailers) {
        Some(status::OK) => Ok(Answer { status: 200, ..answer }),
        Some(code) => {
            Err(Problem::new(Failure::Grpc(code), without_secrets(&status::message_in(&trailers), parts)))
        }
        None if answer.status >= 300 => Ok(answer),
        None => Err(Problem::new(Failure::Undecodable, "the answer has no grpc-status, so it is not gRPC")),
    }
}

/// Appends a message: a byte that says it is not compressed, its length, and itself.
pub(super) fn frame(message: &impl Message, frames: &mut Vec<u8>) {
    let bytes = message.encode_to_vec();
    frames.push(0);
    frames.extend((bytes.len() as u32).to_be_bytes());
    frames.extend(bytes);
}

/// The messages in the body of an answer.
pub(super) fn messages(answer: &Answer) -> Result<Vec<&[u8]>, Problem> {
    if answer.is_cut {
        return Err(Problem::new(Failure::TooLong, "the replies of one call are longer than 16 MiB"));
    }
    let (mut messages, mut rest) = (Vec::new(), &answer.body[..]);
    while !rest.is_empty() {
        let framed = match rest.split_first_chunk() {
            Some((&[0, a, b, c, d], rest)) => {
                rest.split_at_checked(u32::from_be_bytes([a, b, c, d]) as usize)
            }
            _ => None,
        };
        let (message, after) = framed.ok_or_else(|| {
            Problem::new(Failure::Undecodable, "a reply is cut short, or compressed unasked")
        })?;
        messages.push(message);
        rest = after;
    }
    Ok(messages)
}
