//! Addresses on loopback for a server that starts later, for one that starts again, and for nobody.
//!
//! A server that lives as long as its test needs none of these: it binds port 0, and says what it got.

/// A `127.0.0.1:port` that is reserved until this process ends. See [`loadgen::reserve_address`].
///
/// # Panics
/// If there is none.
pub fn free_address() -> String {
    // Each reservation is an open file, and a whole suite has hundreds.
    let _limit = rt::process::file_handles();
    loadgen::reserve_address().expect("a free port")
}
