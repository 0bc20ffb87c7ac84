//! Addresses for servers that start later, or that are killed and started again.
//!
//! A port that was only found free may be anybody's by the time it is needed. So each is reserved, by a socket that is
//! bound to it and never listens. Linux lends such a port to nobody and refuses connections to it, but a server that
//! asks for it with `SO_REUSEADDR` may listen there.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicU32, Ordering};
use tokio::net::TcpSocket;

const FIRST: u32 = 10_000;
/// Linux lends ports from 32,768 on. Below those, neighbouring ports are likely to be free as well.
const COUNT: u32 = 22_000;

/// A `127.0.0.1:port` that is reserved until this process ends, and that refuses connections while nobody listens.
///
/// A server has to bind it with `SO_REUSEADDR`, as the listeners of std and tokio do. Each address keeps one file
/// open. On systems other than Linux, the port is only found free.
///
/// # Errors
/// If there is none.
pub fn reserve_address() -> io::Result<String> {
    let reservation = bind_next_port()?;
    let address = reservation.local_addr()?;
    // Other systems would not let a server share the port.
    if cfg!(target_os = "linux") {
        // Before the bind, this option would have let two reservations share the port.
        reservation.set_reuseaddr(true)?;
        std::mem::forget(reservation);
    }
    Ok(address.to_string())
}

/// A `127.0.0.1:port` that was free a moment ago, and that this process gives only once. Another process may take it
/// first, so prefer [`reserve_address`] for any server that sets `SO_REUSEADDR`.
///
/// # Errors
/// If there is none.
pub fn free_address() -> io::Result<String> {
    Ok(bind_next_port()?.local_addr()?.to_string())
}

fn bind_next_port() -> io::Result<TcpSocket> {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    for _ in 0..COUNT {
        // Programs that run at the same time begin at different places.
        let turn = std::process::id().wrapping_mul(631).wrapping_add(NEXT.fetch_add(1, Ordering::Relaxed));
        let socket = TcpSocket::new_v4()?;
        if socket.bind(SocketAddr::from((Ipv4Addr::LOCALHOST, (FIRST + turn % COUNT) as u16))).is_ok() {
            return Ok(socket);
        }
    }
    Err(io::ErrorKind::AddrNotAvailable.into())
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use std::net::{TcpListener, TcpStream};

    #[test]
    fn an_address_is_kept_for_a_server_and_refuses_connections_until_then() {
        let address: SocketAddr = reserve_address().expect("a free port").parse().expect("an address");
        let rival = TcpSocket::new_v4().expect("a socket").bind(address);
        assert_eq!(rival.expect_err("it is reserved").kind(), io::ErrorKind::AddrInUse);
        let early = TcpStream::connect(address);
        assert_eq!(early.expect_err("nobody listens").kind(), io::ErrorKind::ConnectionRefused);
        let _server = TcpListener::bind(address).expect("a server may listen");
        TcpStream::connect(address).expect("the server listens");
    }
}
