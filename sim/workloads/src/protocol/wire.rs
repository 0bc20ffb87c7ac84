//! Opens a TCP connection for a codec without I/O, under TLS if the workload says so.

use super::engine::dial;
use super::{Failure, Settings, Target, Wire};
use crate::spec::Protocol;
use bytes::BytesMut;
use postgres_protocol::message::frontend;
use std::net::SocketAddr;

pub(super) async fn open(machine: &Target, port: u16, settings: &Settings) -> Result<Wire, Failure> {
    let stream = dial(SocketAddr::new(machine.host, port)).await.map_err(Failure::refused)?;
    let mut wire = Wire::new(Box::new(stream));
    let Some(engine) = settings.tls() else { return Ok(wire) };
    prepare_for_tls(&mut wire, settings.protocol).await?;
    Ok(Wire::new(Box::new(engine.encrypt(Box::new(wire.into_stream()), machine).await?)))
}

/// PostgreSQL is asked for TLS in plain text, and NATS greets in it.
async fn prepare_for_tls(wire: &mut Wire, protocol: Protocol) -> Result<(), Failure> {
    let is_offered = match protocol {
        Protocol::Postgres => {
            let mut request = BytesMut::new();
            frontend::ssl_request(&mut request);
            wire.send(&request).await?;
            wire.receive(|received| Ok::<_, &str>(received.first().map(|answer| *answer == b'S'))).await?
        }
        Protocol::Nats => {
            let offers = |info: &BytesMut| String::from_utf8_lossy(info).contains("\"tls_");
            wire.receive(|received| Ok::<_, &str>(received.ends_with(b"\n").then(|| offers(received))))
                .await?
        }
        Protocol::Http | Protocol::Grpc | Protocol::Resp => true,
    };
    if is_offered { Ok(()) } else { Err(Failure::refused("the server does not offer TLS")) }
}
