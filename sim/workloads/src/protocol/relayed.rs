//! A request of HTTP that goes through the load engine, which puts it under TLS or makes a gRPC call of it.

use super::engine::{Link, in_keys};
use super::{Failure, Message, Sign};
use bytes::Bytes;
use http::Request;
use seedstorm_load::connection::{self, Address, Answer, Connections};
use std::time::{Duration, Instant};

pub(super) struct Relay {
    connections: Connections,
    address: Address,
}

impl Relay {
    pub(super) fn new(link: Link, timeout: Duration) -> Self {
        Relay { connections: Connections::new(timeout), address: link.address }
    }

    pub(super) async fn send(
        &mut self,
        message: &Message<'_>,
        request: Request<Bytes>,
    ) -> Result<Answer, Failure> {
        #[allow(clippy::disallowed_methods, reason = "on a lent network, the engine does not look at it")]
        let now = Instant::now();
        let bytes = self.spell(&request);
        self.connections.ask(&self.address.target, &bytes, now).await.map_err(|failure| {
            let text = format!("{failure}: {}", in_keys(self.connections.reason().unwrap_or_default()));
            match failure {
                connection::Failure::Grpc(code) => {
                    message.error(failure.reading(), &code.to_string(), text).shown_by(Sign::Grpc(code))
                }
                _ => Failure::of(failure.reading(), text),
            }
        })
    }

    /// The engine takes every request as the bytes of HTTP/1.1.
    fn spell(&self, request: &Request<Bytes>) -> Vec<u8> {
        let mut bytes = format!("{} {} HTTP/1.1\r\n", request.method(), request.uri()).into_bytes();
        let length = request.body().len().to_string();
        let usual = [("host", &self.address.host), ("content-length", &length)].into_iter();
        let usual = usual.filter(|(name, value)| !request.headers().contains_key(*name) && *value != "0");
        let own = request.headers().iter().map(|(name, value)| (name.as_str(), value.as_bytes()));
        for (name, value) in usual.map(|(name, value)| (name, value.as_bytes())).chain(own) {
            bytes.extend([name.as_bytes(), b": ", value, b"\r\n"].concat());
        }
        [&bytes[..], b"\r\n", request.body()].concat()
    }
}
