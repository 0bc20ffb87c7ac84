//! A request as a gRPC call: the path names the method, the headers are metadata, and the bodies are JSON.
//!
//! Calls go over the shared HTTP/2 connections rather than a channel of tonic's, which would not tell a call that
//! never left from one whose outcome is unknown.

mod any;
mod call;
mod method;
mod reflection;
pub(crate) mod status;

use super::Progress;
use super::address::Target;
use super::answer::Answer;
use super::failure::Failure;
use super::pool::Seat;
use super::problem::Problem;
use super::request::Parts;
use call::{call, frame, messages};
use prost_reflect::{DynamicMessage, MethodDescriptor};
use serde_json::value::RawValue;

/// One attempt.
pub(super) async fn ask(
    kept: &mut Option<Seat>,
    target: &Target,
    request: &[u8],
    progress: &mut Progress,
) -> Result<Answer, Problem> {
    let (method, frames) = encode(kept, target, request).await?;
    let answer = call(kept, target, &Parts::of(request), frames, progress).await?;
    if answer.status != 200 {
        return Ok(answer);
    }
    Ok(Answer { body: to_json(&method, &answer)?, ..answer })
}

/// The method of a request, and its body as framed messages. The first to ask fetches the descriptors.
pub(super) async fn encode(
    kept: &mut Option<Seat>,
    target: &Target,
    request: &[u8],
) -> Result<(MethodDescriptor, Vec<u8>), Problem> {
    let parts = Parts::of(request);
    let descriptors = &target.origin.0.descriptors;
    let pool = descriptors.get_or_try_init(|| Box::pin(reflection::fetch(kept, target, &parts))).await?;
    let invalid = |reason| Problem::new(Failure::Invalid, reason);
    let method = method::method(pool, &String::from_utf8_lossy(parts.path)).map_err(invalid)?;
    let frames = from_json(&method, parts.body).map_err(|error| invalid(misfit(&method, &error)))?;
    Ok((method, frames))
}

/// No body is the empty message; an array is the messages of a stream.
fn from_json(method: &MethodDescriptor, body: &[u8]) -> serde_json::Result<Vec<u8>> {
    let texts = match body.trim_ascii() {
        [] => {
            let mut frames = Vec::new();
            frame(&DynamicMessage::new(method.input()), &mut frames);
            return Ok(frames);
        }
        body @ [b'[', ..] if method.is_client_streaming() => {
            let items: Vec<&RawValue> = serde_json::from_slice(body)?;
            items.into_iter().map(|item| item.get().as_bytes()).collect()
        }
        body => vec![body],
    };
    let mut frames = Vec::new();
    for text in texts {
        let mut json = serde_json::Deserializer::from_slice(text);
        frame(&DynamicMessage::deserialize(method.input(), &mut json)?, &mut frames);
        json.end()?;
    }
    Ok(frames)
}

fn misfit(method: &MethodDescriptor, error: &serde_json::Error) -> String {
    let mut error = error.to_string();
    // serde quotes a string that it did not expect, and that may be a password.
    if let Some((first, last)) = error.find('"').zip(error.rfind('"')) {
        error.replace_range(first..=last, seedstorm_template::secrets::MASK);
    }
    let input = method.input();
    let fields: Vec<_> = input.fields().map(|field| field.json_name().to_owned()).collect();
    let fields = if fields.is_empty() { "none".to_owned() } else { fields.join(", ") };
    format!("the body is not a {} in JSON: {error}; its fields: {fields}", input.full_name())
}

/// The reply, or the array of a stream's replies.
fn to_json(method: &MethodDescriptor, answer: &Answer) -> Result<Vec<u8>, Problem> {
    let undecodable = |reason: String| Problem::new(Failure::Undecodable, reason);
    let (messages, output) = (messages(answer)?, method.output());
    let is_stream = method.is_server_streaming();
    if !is_stream && messages.len() != 1 {
        return Err(undecodable(format!("the reply has {} messages instead of one", messages.len())));
    }
    let mut json = Vec::from_iter(is_stream.then_some(b'['));
    for (place, message) in messages.into_iter().enumerate() {
        json.extend((place > 0).then_some(b','));
        let message = DynamicMessage::decode(output.clone(), message)
            .map_err(|error| undecodable(format!("the reply is not a {}: {error}", output.full_name())))?;
        json.extend(
            any::to_json(message)
                .map_err(|error| undecodable(format!("the reply has no JSON form: {error}")))?,
        );
        // A message of no bytes has all its fields in JSON.
        if json.len() > super::BODY_BYTES_MAX {
            return Err(Problem::new(Failure::TooLong, "the reply is longer than 16 MiB as JSON"));
        }
    }
    json.extend(is_stream.then_some(b']'));
    Ok(json)
}
