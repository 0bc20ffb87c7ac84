//! A TCP connection for a codec without I/O, under TLS if the workload says so.

use super::engine::dial;
use super::{Failure, Settings, Target};
use crate::spec::Protocol;
use bytes::BytesMut;
use postgres_protocol::message::frontend;
use seedstorm_load::connection::Socket;
use std::net::SocketAddr;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

pub(super) const LARGEST_REPLY: usize = 64 << 20;

pub(crate) struct Wire {
    stream: Box<dyn Socket>,
    received: BytesMut,
}

impl Wire {
    pub(crate) async fn open(machine: &Target, port: u16, settings: &Settings) -> Result<Self, Failure> {
        let stream = dial(SocketAddr::new(machine.host, port)).await.map_err(Failure::refused)?;
        let mut wire = Wire { stream, received: BytesMut::new() };
        let Some(engine) = settings.tls() else { return Ok(wire) };
        wire.prepare_for_tls(settings.protocol).await?;
        Ok(Wire { stream: engine.encrypt(wire.stream, machine).await?, received: BytesMut::new() })
    }

    /// PostgreSQL is asked for TLS in plain text, and NATS greets in it.
    async fn prepare_for_tls(&mut self, protocol: Protocol) -> Result<(), Failure> {
        let is_offered = match protocol {
            Protocol::Postgres => {
                let mut request = BytesMut::new();
                frontend::ssl_request(&mut request);
                self.send(&request).await?;
                self.receive(|received| Ok::<_, &str>(received.first().map(|answer| *answer == b'S'))).await?
            }
            Protocol::Nats => {
                let offers = |info: &BytesMut| String::from_utf8_lossy(info).contains("\"tls_");
                self.receive(|received| Ok::<_, &str>(received.ends_with(b"\n").then(|| offers(received))))
                    .await?
            }
            Protocol::Http | Protocol::Grpc | Protocol::Resp => true,
        };
        if is_offered { Ok(()) } else { Err(Failure::refused("the server does not offer TLS")) }
    }

    pub(super) async fn send(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.stream.write_all(bytes).await.map_err(Failure::unknown)?;
        self.stream.flush().await.map_err(Failure::unknown)
    }

    /// Reads until `decode` takes a message from what has come.
    pub(super) async fn receive<T, E: ToString>(
        &mut self,
        mut decode: impl FnMut(&mut BytesMut) -> Result<Option<T>, E>,
    ) -> Result<T, Failure> {
        let garbled = |error: E| {
            Failure::unknown(format!("the reply is not in this protocol: {:.200}", error.to_string()))
        };
        while self.received.len() <= LARGEST_REPLY {
            if let Some(message) = decode(&mut self.received).map_err(garbled)? {
                return Ok(message);
            }
            self.received.reserve(16 << 10);
            if self.stream.read_buf(&mut self.received).await.map_err(Failure::unknown)? == 0 {
                return Err(Failure::unknown("the server closed the connection"));
            }
        }
        Err(Failure::unknown("the reply is larger than 64 MiB"))
    }
}
