//! The store's own encodings, for [`crate::fuzz`]. Leaves out redb's pages.

use super::blocks::{BLOCK, Blocks, MAGIC, check};
use super::head::{read_head, sealed};
use super::log_table::{decode_log_row, encode_log_row};
use crate::format::FORMAT;
use rt::disk::File;
use std::io;

/// A row of a log, read and written again.
pub fn log_row(bytes: &[u8]) -> Option<Vec<u8>> {
    decode_log_row(1, 1, bytes).ok().map(|entry| encode_log_row(&entry))
}

/// The head of a store with this marker, which needs this cluster format.
pub fn encode_head(marker: u64, needs: u32) -> Vec<u8> {
    [MAGIC, marker, check(marker), sealed(needs)].map(u64::to_le_bytes).concat()
}

/// Marker and format in the head of a store that this version may open.
pub fn decode_head(bytes: &[u8]) -> Option<(u64, u32)> {
    read_head(bytes, FORMAT).ok()
}

/// Writes whole blocks to `file`, with their checksums.
///
/// # Errors
/// If they are not whole, or the disk fails.
pub fn write_blocks(file: File, content: &[u8]) -> io::Result<()> {
    let blocks = Blocks::create(file)?;
    blocks.set_len(content.len() as u64)?;
    blocks.write(0, content)?;
    blocks.sync()
}

/// Reads all blocks of `file`, and scrubs them.
///
/// # Errors
/// If it is damaged, or of a newer version.
pub fn read_blocks(file: File) -> io::Result<Vec<u8>> {
    let blocks = Blocks::open(file, FORMAT)?;
    let mut content = vec![0; blocks.len() as usize];
    let read = blocks.read(0, &mut content);
    // Its verdict must not hide a read that served damage.
    let _ = blocks.scrub(blocks.len() / BLOCK as u64);
    read.map(|()| content)
}
