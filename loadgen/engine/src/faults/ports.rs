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
pub fn free_address() -> io::Result<String> {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    for _ in 0..COUNT {
        // Programs that run at the same time begin at different places.
        let turn = std::process::id().wrapping_mul(631).wrapping_add(NEXT.fetch_add(1, Ordering::Relaxed));
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, (FIRST + turn % COUNT) as u16));
        let reservation = TcpSocket::new_v4()?;
        if reservation.bind(address).is_ok() {
            // Other systems would not let a server share the port.
            if cfg!(target_os = "linux") {
                // Before the bind, this option would have let two reservations share the port.
                reservation.set_reuseaddr(true)?;
                std::mem::forget(reservation);
            }
            return Ok(address.to_string());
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
        let address: SocketAddr = free_address().expect("a free port").parse().expect("an address");
        let rival = TcpSocket::new_v4().expect("a socket").bind(address);
        assert_eq!(rival.expect_err("it is reserved").kind(), io::ErrorKind::AddrInUse);
        let early = TcpStream::connect(address);
        assert_eq!(early.expect_err("nobody listens").kind(), io::ErrorKind::ConnectionRefused);
        let _server = TcpListener::bind(address).expect("a server may listen");
        TcpStream::connect(address).expect("the server listens");
    }
}
