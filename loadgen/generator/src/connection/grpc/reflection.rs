//! Asks a server for its descriptors, by the gRPC server reflection protocol.

use super::call::{call, frame, messages};
use super::status;
use crate::connection::Progress;
use crate::connection::address::Target;
use crate::connection::failure::Failure;
use crate::connection::pool::Seat;
use crate::connection::problem::Problem;
use crate::connection::request::Parts;
use prost::Message;
use prost_reflect::DescriptorPool;
use seedstorm_load_inputs::descriptors::{self, Files};
use std::collections::BTreeSet;

/// The two versions have the same messages.
const V1: &[u8] = b"/grpc.reflection.v1.ServerReflection/ServerReflectionInfo";
const V1_ALPHA: &[u8] = b"/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo";
const UNIMPLEMENTED: Failure = Failure::Grpc(status::UNIMPLEMENTED);
const ADVICE: &str =
    "name its .proto file, or what `protoc --include_imports -o` writes, with --protoset FILE";

/// `ServerReflectionRequest`. The fields are a `oneof`: one is set.
#[derive(Message)]
struct Question {
    #[prost(string, optional, tag = "3")]
    file_by_filename: Option<String>,
    #[prost(string, optional, tag = "4")]
    file_containing_symbol: Option<String>,
    #[prost(string, optional, tag = "7")]
    list_services: Option<String>,
}

/// `ServerReflectionResponse`. One that reports an error has neither field.
#[derive(Message)]
struct Reply {
    #[prost(message, optional, tag = "4")]
    files: Option<FileList>,
    #[prost(message, optional, tag = "6")]
    services: Option<ServiceList>,
}

#[derive(Message)]
struct FileList {
    #[prost(bytes = "vec", repeated, tag = "1")]
    files: Vec<Vec<u8>>,
}

#[derive(Message)]
struct ServiceList {
    #[prost(message, repeated, tag = "1")]
    services: Vec<Service>,
}

#[derive(Message)]
struct Service {
    #[prost(string, tag = "1")]
    name: String,
}

/// The descriptors of all services. The questions carry the metadata of `request`, for servers that want a token.
pub(super) async fn fetch(
    kept: &mut Option<Seat>,
    target: &Target,
    request: &Parts<'_>,
) -> Result<DescriptorPool, Problem> {
    let mut result = fetch_at(kept, target, &Parts { path: V1, ..*request }).await;
    // A proxy that does not know the path says so with an HTTP status.
    let is_absent = |problem: &Problem| matches!(problem.failure, UNIMPLEMENTED | Failure::Status(404));
    if result.as_ref().is_err_and(is_absent) {
        result = fetch_at(kept, target, &Parts { path: V1_ALPHA, ..*request }).await;
    }
    result.map_err(|problem| match problem.failure {
        _ if is_absent(&problem) => {
            Problem::new(Failure::Invalid, format!("the service has no server reflection; {ADVICE}"))
        }
        Failure::Connect | Failure::Handshake | Failure::OutOfSockets | Failure::Declined => problem,
        // Whatever became of the question, the call itself has not left.
        _ => {
            let reason = format!("server reflection failed: {}; {ADVICE}", problem.into_sentence());
            Problem::new(Failure::Invalid, reason)
        }
    })
}

async fn fetch_at(
    kept: &mut Option<Seat>,
    target: &Target,
    parts: &Parts<'_>,
) -> Result<DescriptorPool, Problem> {
    let list = Question { list_services: Some("*".to_owned()), ..Question::default() };
    let listed = ask(kept, target, parts, &list).await?.services.unwrap_or_default().services;
    let of_service =
        |Service { name }| Question { file_containing_symbol: Some(name), ..Question::default() };
    let mut questions: Vec<_> = listed.into_iter().map(of_service).collect();
    let (mut files, mut asked_for) = (Files::new(), BTreeSet::new());
    while !questions.is_empty() {
        for question in &questions {
            for bytes in ask(kept, target, parts, question).await?.files.unwrap_or_default().files {
                let file = descriptors::file(&bytes).map_err(undecodable)?;
                files.insert(file.name().to_owned(), file);
            }
        }
        // Some servers send a file without its imports.
        let unasked = descriptors::missing(&files).into_iter().filter(|name| asked_for.insert(name.clone()));
        questions =
            unasked.map(|name| Question { file_by_filename: Some(name), ..Question::default() }).collect();
    }
    match descriptors::pool(files) {
        (pool, _) if pool.services().any(|service| !service.full_name().starts_with("grpc.reflection.")) => {
            Ok(pool)
        }
        (_, error) => Err(undecodable(error.as_deref().unwrap_or("it describes no service"))),
    }
}

async fn ask(
    kept: &mut Option<Seat>,
    target: &Target,
    parts: &Parts<'_>,
    question: &Question,
) -> Result<Reply, Problem> {
    let mut frames = Vec::new();
    frame(question, &mut frames);
    let answer = match call(kept, target, parts, frames, &mut Progress::default()).await {
        // Some servers end the call, where they should reply with an error.
        Err(problem) if problem.failure == Failure::Grpc(status::NOT_FOUND) => return Ok(Reply::default()),
        result => result?,
    };
    if answer.status != 200 {
        return Err(Problem::new(Failure::Status(answer.status), "the answer is not gRPC"));
    }
    Reply::decode(messages(&answer)?.first().copied().unwrap_or_default()).map_err(undecodable)
}

fn undecodable(error: impl std::fmt::Display) -> Problem {
    Problem::new(Failure::Undecodable, error)
}
