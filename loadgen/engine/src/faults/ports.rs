//! Free addresses for processes that may be killed and started again.
//!
//! They lie below the range of ports that Linux lends to outgoing connections: a process that comes back must
//! find its own free again.

use std::io;
use std::net::TcpListener;
use std::sync::atomic::{AtomicU32, Ordering};

const FIRST: u32 = 10_000;
/// Linux lends ports from 32,768 on.
const COUNT: u32 = 22_000;

/// A `127.0.0.1:port` that was free a moment ago, and that this process gives only once.
///
/// # Errors
/// If there is none.
pub fn free_address() -> io::Result<String> {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    for _ in 0..COUNT {
        // Programs that run at the same time begin at different places.
        let turn = std::process::id().wrapping_mul(631).wrapping_add(NEXT.fetch_add(1, Ordering::Relaxed));
        let address = format!("127.0.0.1:{}", FIRST + turn % COUNT);
        if TcpListener::bind(&address).is_ok() {
            return Ok(address);
        }
    }
    Err(io::ErrorKind::AddrNotAvailable.into())
}
