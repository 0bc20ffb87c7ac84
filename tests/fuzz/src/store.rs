//! What a store puts around its data: the head of its file, blocks with checksums, rows of logs.
//!
//! Leaves out redb's pages within the blocks, which tests of `nodes/replica/src/store` damage.

use crate::{Target, comes_back, peers};
use replica::format::FORMAT;
use replica::{codec, fuzz};
use rt::disk::File;
use std::io;

/// The decoders.
pub const TARGETS: &[Target] = &[
    Target { name: "store_head", run: read_head, seeds: heads },
    Target { name: "store_blocks", run: read_blocks, seeds: damages },
    Target { name: "log_row", run: read_log_row, seeds: log_rows },
];

const BLOCK: usize = 4096;
/// redb's header, and two pages.
static CONTENT: [u8; 3 * BLOCK] = [0xff; 3 * BLOCK];
/// A byte of redb's header and a bit of it: while that is clear, redb verifies pages itself, and all blocks pass.
const GOD_BYTE: usize = 9;
const TWO_PHASES: u8 = 4;

fn read_head(bytes: &[u8]) {
    if let Some((marker, needs)) = fuzz::decode_head(bytes) {
        // Missing words count as zeros.
        let words = &bytes[..bytes.len().min(32) / 8 * 8];
        assert!(fuzz::encode_head(marker, needs).starts_with(words), "a damaged head is accepted");
    }
    // The same with the right checks.
    let Ok((marker, needs)) = postcard::from_bytes::<(u64, u32)>(bytes) else { return };
    let read = fuzz::decode_head(&fuzz::encode_head(marker, needs));
    assert_eq!(read, (needs <= FORMAT).then_some((marker, needs)));
}

fn heads() -> Vec<Vec<u8>> {
    vec![fuzz::encode_head(0, 0), fuzz::encode_head(300, FORMAT), codec::to_bytes(&(300_u64, FORMAT))]
}

thread_local! {
    static STORE: (File, Vec<u8>) = store().unwrap_or_else(|error| panic!("there is no file: {error}"));
}

/// An unlinked file for all inputs, and its bytes while it is intact.
fn store() -> io::Result<(File, Vec<u8>)> {
    // In memory if possible: every input rewrites the file, and many cut it, which a disk's journal makes
    // slow.
    let name = tempfile::NamedTempFile::new_in("/dev/shm").or_else(|_| tempfile::NamedTempFile::new())?;
    let file = rt::disk::open(name.path())?;
    fuzz::write_blocks(file.clone(), &CONTENT)?;
    Ok((file, std::fs::read(name.path())?))
}

/// A file is longer than inputs are, so an input is its damage: two bytes of the length that it is cut to, then
/// repeatedly two of an offset and one of bits to flip there.
fn read_blocks(bytes: &[u8]) {
    let Some((length, mut flips)) = bytes.split_first_chunk::<2>() else { return };
    STORE.with(|(file, intact)| {
        let mut damaged = intact.clone();
        while let [low, high, bits, rest @ ..] = flips {
            damaged[usize::from(u16::from_le_bytes([*low, *high])) % intact.len()] ^= *bits;
            flips = rest;
        }
        damaged.truncate(usize::from(u16::from_le_bytes(*length)));
        let cut = if damaged.len() < intact.len() { file.set_len(damaged.len() as u64) } else { Ok(()) };
        let written = cut.and_then(|()| file.write_at(0, &damaged));
        written.unwrap_or_else(|error| panic!("cannot write the file: {error}"));
        match fuzz::read_blocks(file.clone()) {
            Ok(read) if read[GOD_BYTE] & TWO_PHASES == 0 => {}
            Ok(read) => assert!(read[BLOCK..] == CONTENT[BLOCK..read.len()], "a damaged block is served"),
            Err(error) => assert!(damaged != *intact, "an intact file is refused: {error}"),
        }
    });
}

/// None, a cut, and a bit of the marker, of a checksum, of redb's header and of a page.
fn damages() -> Vec<Vec<u8>> {
    let flip = |at: usize| vec![0xff, 0xff, at as u8, (at >> 8) as u8, TWO_PHASES];
    let flips = [8, 40, BLOCK + GOD_BYTE, 2 * BLOCK + 7].map(flip);
    [vec![0xff, 0xff], vec![1, 0x30]].into_iter().chain(flips).collect()
}

fn with_checksum(body: &[u8]) -> Vec<u8> {
    [&crc32c::crc32c(body).to_le_bytes()[..], body].concat()
}

fn read_log_row(bytes: &[u8]) {
    let right = with_checksum(bytes.get(4..).unwrap_or_default());
    assert!(right == bytes || fuzz::log_row(bytes).is_none(), "a wrong checksum is accepted");
    comes_back(&right, fuzz::log_row);
}

fn log_rows() -> Vec<Vec<u8>> {
    vec![with_checksum(&codec::encode_entry(&peers::entry()))]
}
