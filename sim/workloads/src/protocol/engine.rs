//! The load engine's client, on the sockets of `rt`. TLS, gRPC and load scenarios are spoken through it.

use super::{Failure, Target};
use crate::spec::Protocol;
use futures::future::BoxFuture;
use rt::net::TcpStream;
use seedstorm_load::connection::{Address, Client, Network, Socket};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tracing::Dispatch;
use tracing::instrument::WithSubscriber;

/// The engine's advice names its options, and what stands for them here.
const OPTIONS: [(&str, &str); 6] = [
    ("--cacert", "`tls.cacert`"),
    ("--insecure", "`tls = true`"),
    ("--cert", "`tls.cert`"),
    ("--key", "`tls.key`"),
    ("--protoset FILE", "`protoset = \"FILE\"`"),
    (" (--http2)", ""),
];
const OF_THE_DATE: &str = ". A simulated server judges it by a date of about 2022";

/// The certificates and descriptors of a workload.
pub(crate) struct Engine {
    pub(crate) client: Client,
    pub(crate) is_encrypted: bool,
    pub(crate) server_name: Option<String>,
}

/// A client of the engine, its network, and the address of one machine.
pub(crate) struct Link {
    pub(crate) client: Client,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) address: Address,
}

impl Engine {
    fn name_of<'a>(&'a self, machine: &'a Target) -> &'a str {
        self.server_name.as_deref().unwrap_or(&machine.name)
    }

    /// To a port of `machine`. Of all other hosts it reaches only the `others`.
    pub(crate) fn link(
        &self,
        protocol: Protocol,
        (machine, port): (&Target, u16),
        others: Vec<Target>,
    ) -> Result<Link, Failure> {
        let name = self.name_of(machine);
        let own = Target { name: name.to_owned(), host: machine.host };
        let network: Arc<dyn Network> = Arc::new(Machines([vec![own], others].concat()));
        let client = self.client.on(network.clone());
        let scheme = if protocol == Protocol::Grpc { "grpc" } else { "http" };
        let url = format!("{scheme}{}://{name}:{port}", if self.is_encrypted { "s" } else { "" });
        let address = client.address(&url.parse().map_err(Failure::refused)?).map_err(Failure::refused)?;
        Ok(Link { client, network, address })
    }

    pub(super) async fn encrypt(
        &self,
        socket: Box<dyn Socket>,
        machine: &Target,
    ) -> Result<Box<dyn Socket>, Failure> {
        self.client.encrypt(socket, self.name_of(machine)).await.map_err(|it| Failure::refused(in_keys(&it)))
    }
}

/// The engine's words, for somebody who has written a system file.
pub(crate) fn in_keys(text: &str) -> String {
    let text = OPTIONS.iter().fold(text.to_owned(), |text, (option, key)| text.replace(option, key));
    let is_about_its_own = text.contains("wants a client certificate that it trusts");
    text + if is_about_its_own { OF_THE_DATE } else { "" }
}

/// The address of the machine with this name or address.
pub(crate) fn address_among<'a>(
    mut machines: impl Iterator<Item = &'a Target>,
    host: &str,
) -> Option<IpAddr> {
    let is_it = |it: &&Target| {
        host.parse() == Ok(it.host) || it.name.eq_ignore_ascii_case(host.trim_end_matches('.'))
    };
    machines.find(is_it).map(|machine| machine.host)
}

pub(super) async fn dial(address: SocketAddr) -> io::Result<Box<dyn Socket>> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(Box::new(stream))
}

/// A network that has these hosts and no others.
struct Machines(Vec<Target>);

impl Network for Machines {
    fn dial(&self, host: &str, port: u16) -> BoxFuture<'static, io::Result<Box<dyn Socket>>> {
        let found = address_among(self.0.iter(), host);
        let found = found.ok_or_else(|| io::Error::other(format!("{host:.80} is no machine of the system")));
        Box::pin(async move { dial(SocketAddr::new(found?, port)).await })
    }

    fn spawn(&self, task: BoxFuture<'static, ()>) {
        // Every frame of HTTP/2 would stand between the programs' lines in a trace.
        drop(rt::task::spawn(task.with_subscriber(Dispatch::none())));
    }

    fn sleep(&self, time: Duration) -> BoxFuture<'static, ()> {
        Box::pin(rt::time::sleep(time))
    }
}
