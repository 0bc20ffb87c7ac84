//! What this crate reads from disks and peers and shows nobody, for `tests/fuzz`: most functions read bytes, and write
//! what they found again.

pub use crate::store::fuzz::{decode_head, encode_head, log_row, read_blocks, write_blocks};

/// A message of the handshake between nodes, without its length.
pub fn handshake(bytes: &[u8]) -> Option<Vec<u8>> {
    crate::trust::handshake::again(bytes)
}

/// The body of a record of the store's log.
pub fn journal(bytes: &[u8]) -> Option<Vec<u8>> {
    crate::store::record_again(bytes)
}
