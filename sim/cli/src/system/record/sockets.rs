//! The connections of this host's clients, on loopback only.

use anyhow::bail;
use parking_lot::Mutex;
use seedstorm_system::relay::Input;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, Ipv6Addr, Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::thread;

const CHUNK: usize = 64 << 10;
/// Compressed messages cannot be read, so the server does not get the browser's offer.
const COMPRESSION: [&[u8]; 2] = [b"\r\nsec-websocket-extensions:", b"\r\nsec-websocket-suppressed:"];

/// Its port, and the way to it while it is open.
type Client = (u16, Option<Sender<Vec<u8>>>);

/// By connection.
#[derive(Clone, Default)]
pub(super) struct Clients(Arc<Mutex<BTreeMap<u64, Client>>>);

/// For both addresses that `localhost` may mean. A host may lack IPv6.
pub(super) fn listen(port: u16) -> io::Result<Vec<TcpListener>> {
    let first = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
    match TcpListener::bind((Ipv6Addr::LOCALHOST, first.local_addr()?.port())) {
        Err(error) if error.kind() == ErrorKind::AddrInUse => Err(error),
        second => Ok([first].into_iter().chain(second).collect()),
    }
}

/// The same for the port of the workload, without which there is no visit.
pub(super) fn listen_for_the_target(port: u16) -> anyhow::Result<Vec<TcpListener>> {
    match listen(port) {
        Ok(all) => Ok(all),
        Err(error) if error.kind() == ErrorKind::AddrInUse => {
            bail!(
                "port {port} of this host is taken. Stop what listens there, such as `docker compose up`, or choose another with --port"
            )
        }
        Err(error) => bail!("cannot listen on port {port}: {error}. Choose another with --port"),
    }
}

fn without_compression(bytes: &mut [u8]) {
    let [name, other] = COMPRESSION;
    let place = bytes
        .starts_with(b"GET ")
        .then(|| bytes.windows(name.len()).position(|it| it.eq_ignore_ascii_case(name)));
    if let Some(at) = place.flatten() {
        bytes[at..at + name.len()].copy_from_slice(&other[..name.len()]);
    }
}

impl Clients {
    /// From now on. `place` is that of its port among those of the system.
    pub(super) fn accept(&self, listener: TcpListener, place: usize, inputs: Sender<Input>) {
        let clients = self.clone();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                // The client sees a connection that is closed at once.
                drop(clients.attend(stream, place, inputs.clone()));
            }
        });
    }

    fn attend(&self, mut stream: TcpStream, place: usize, inputs: Sender<Input>) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let (mut writer, port, (sender, replies)) =
            (stream.try_clone()?, stream.local_addr()?.port(), channel::<Vec<u8>>());
        let mut all = self.0.lock();
        let number = all.len() as u64;
        all.insert(number, (port, Some(sender)));
        thread::Builder::new().spawn(move || {
            drop(replies.iter().try_for_each(|bytes| writer.write_all(&bytes)));
            drop(writer.shutdown(Shutdown::Both));
        })?;
        thread::Builder::new().spawn(move || {
            let mut buffer = vec![0; CHUNK];
            inputs.send(Input::Open(number, place))?;
            while let Ok(length @ 1..) = stream.read(&mut buffer) {
                without_compression(&mut buffer[..length]);
                inputs.send(Input::Bytes(number, buffer[..length].to_vec()))?;
            }
            inputs.send(Input::End(number))
        })?;
        Ok(())
    }

    pub(super) fn port(&self, connection: u64) -> u16 {
        self.0.lock()[&connection].0
    }

    pub(super) fn send(&self, connection: u64, bytes: &[u8]) {
        // A client may have gone.
        drop(self.0.lock()[&connection].1.as_ref().map(|it| it.send(bytes.to_vec())));
    }

    /// Each of them, once it has got what was sent to it.
    pub(super) fn close(&self, connections: impl std::ops::RangeBounds<u64>) {
        self.0.lock().range_mut(connections).for_each(|(_, client)| client.1 = None);
    }
}
