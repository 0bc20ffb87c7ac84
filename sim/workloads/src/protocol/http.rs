//! HTTP/1.1, and gRPC in its syntax. A reply is its body.

use super::relayed::Relay;
use super::{Failure, Message, Reason, Redirect, Reply, Settings, Sign, Target};
use crate::reply::{brief, parse, text};
use crate::spec::Protocol;
use bytes::Bytes;
use check::reply::Reading;
use http::{HeaderValue, Request, Response, StatusCode};
use rt::http::{Client, ClientOptions, RequestError};
use seedstorm_load::connection::Answer;
use seedstorm_protocols::stores::LARGEST_REPLY;
use serde_json::Value;
use std::net::SocketAddr;
use std::time::Duration;

/// Whoever listens has a limit of their own.
const PATIENT: Duration = Duration::from_secs(86_400);

pub(crate) struct Http {
    client: Client,
    /// In place of that, for TLS and gRPC. It cannot listen.
    relay: Option<Relay>,
    is_encrypted: bool,
    address: SocketAddr,
    authorization: Option<String>,
    pub(super) redirect: Option<Redirect>,
}

impl From<RequestError> for Failure {
    fn from(error: RequestError) -> Self {
        if error.may_have_arrived() { Failure::unknown(error) } else { Failure::refused(error) }
    }
}

/// The header `authorization` for the workload's `user`.
pub(crate) fn basic_login(Settings { user, password, .. }: &Settings) -> Option<String> {
    let login = format!("{}:{}", user.as_ref()?, password.as_deref().unwrap_or_default());
    Some(format!("Basic {}", data_encoding::BASE64.encode(login.as_bytes())))
}

impl Http {
    pub(super) fn new(machine: &Target, port: u16, settings: &Settings) -> Result<Self, Failure> {
        let is_encrypted = settings.tls().is_some();
        let engine = settings.engine.as_ref().filter(|_| is_encrypted || settings.protocol == Protocol::Grpc);
        let link =
            engine.map(|engine| engine.link(settings.protocol, (machine, port), Vec::new())).transpose()?;
        Ok(Http {
            client: Client::new(ClientOptions::default()),
            relay: link.map(|link| Relay::new(link, settings.timeout)),
            is_encrypted,
            address: SocketAddr::new(machine.host, port),
            authorization: basic_login(settings),
            redirect: None,
        })
    }

    fn request(
        &self,
        Message { spec, words, headers, body, redirect }: &Message<'_>,
    ) -> Result<Request<Bytes>, Failure> {
        let method =
            spec.method.as_deref().unwrap_or(if body.is_some() { "POST" } else { "GET" }).to_uppercase();
        let path = redirect.path.as_ref().unwrap_or(&words[0]);
        let mut request = Request::builder().method(method.as_str()).uri(path.replace(' ', "%20"));
        let name = redirect.host.as_ref().filter(|host| !host.contains(':'));
        if let Some(name) = name.filter(|_| headers.iter().all(|(header, _)| *header != "host")) {
            request = request.header("host", format!("{name}:{}", self.address.port()));
        }
        // Some servers refuse a write that does not state its length, even if that is 0.
        let length = (body.is_none() && method.starts_with('P')).then_some(("content-length", "0"));
        let own =
            self.authorization.as_deref().map(|login| ("authorization", login)).into_iter().chain(length);
        for (name, value) in own.chain(headers.iter().map(|(name, value)| (*name, value.as_str()))) {
            // As text, `http` would refuse all that is not ASCII.
            request = request.header(name, value.as_bytes());
        }
        request.body(body.clone().unwrap_or_default().into()).map_err(Failure::refused)
    }

    fn note_redirect(&mut self, message: &Message<'_>, status: StatusCode, location: Option<&[u8]>) {
        let is_redirect = matches!(status.as_u16(), 307 | 308) && message.may_follow(status.as_str(), "");
        let location = location.filter(|_| is_redirect).and_then(|it| str::from_utf8(it).ok());
        self.redirect = location.and_then(|location| Redirect::of_location(location, self.is_encrypted));
    }

    pub(super) async fn ask(&mut self, message: &Message<'_>, limit: Duration) -> Result<Reply, Failure> {
        let request = self.request(message)?;
        let response = match &mut self.relay {
            Some(relay) => relay.send(message, request).await?,
            None => answer(&self.client.send(&self.address.to_string(), request, limit).await?),
        };
        let status = StatusCode::from_u16(response.status).map_err(Failure::unknown)?;
        let body = if self.relay.is_some() {
            response.decoded().map_err(Failure::unknown)?
        } else {
            (&response.body).into()
        };
        self.note_redirect(message, status, response.headers("location").next());
        check_status(message, status, &body)?;
        let value = match status {
            StatusCode::NOT_FOUND => Some(Value::Null),
            _ => (!body.is_empty()).then(|| parse(&body)),
        };
        Ok(Reply { value, response: Some(response), ..Reply::default() })
    }

    /// A message is a line of the body, or the data of a server-sent event.
    pub(super) async fn listen(
        &mut self,
        message: &Message<'_>,
        heard: &mut Vec<Value>,
    ) -> Result<(), Failure> {
        let (head, mut body) =
            self.client.open(&self.address.to_string(), self.request(message)?, PATIENT).await?.into_parts();
        self.note_redirect(message, head.status, head.headers.get("location").map(HeaderValue::as_bytes));
        check_status(message, head.status, b"")?;
        let has_events = head
            .headers
            .get("content-type")
            .is_some_and(|it| it.as_bytes().starts_with(b"text/event-stream"));
        let prefix: &[u8] = if has_events { b"data:" } else { b"" };
        let (mut line, mut received) = (Vec::new(), 0);
        while let Some(piece) = body.next(PATIENT).await? {
            received += piece.len();
            if received > LARGEST_REPLY {
                return Ok(());
            }
            for part in piece.split_inclusive(|byte| *byte == b'\n') {
                line.extend_from_slice(part);
                if line.ends_with(b"\n") {
                    heard.extend(std::mem::take(&mut line).strip_prefix(prefix).map(parse));
                }
            }
        }
        heard.extend(line.strip_prefix(prefix).map(parse));
        Ok(())
    }
}

fn answer(response: &Response<Bytes>) -> Answer {
    let bare = Answer::new(response.status().as_u16(), response.body().to_vec());
    response.headers().iter().fold(bare, |answer, (name, value)| {
        answer.with_header(name.as_str(), &String::from_utf8_lossy(value.as_bytes()))
    })
}

fn check_status(message: &Message<'_>, status: StatusCode, body: &[u8]) -> Result<(), Failure> {
    let is_listed = message.spec.status.as_ref().map(|expected| expected.0.contains(&status.as_u16()));
    let (usual, text) = match (is_listed, Reading::of_http(status.as_u16())) {
        // What the body of a success says is checked with that of the other protocols.
        (Some(true), _) | (None, Reading::Acknowledged) => (Reading::Acknowledged, String::new()),
        (_, Reading::Acknowledged) => (Reading::Unknown, format!("{status}: {}", text(&parse(body)))),
        (_, usual) => (usual, format!("{status}: {}", text(&parse(body)))),
    };
    match message.spec.overrides().apply(usual, status.as_str(), &text) {
        Reading::Acknowledged => Ok(()),
        reading => {
            let reason = message.reason(status.as_str(), &text);
            let text = if body.is_empty() {
                status.to_string()
            } else {
                format!("{status}: {}", brief(&parse(body)))
            };
            Err(Failure::of(reading, Reason { text, sign: Some(Sign::Http(status.as_u16())), ..reason }))
        }
    }
}
