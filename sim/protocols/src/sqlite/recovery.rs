//! What SQLite does with a rollback journal or a write-ahead log when it opens a database, which it does only on a disk.

use crate::stores::table::StoreError;

const LARGEST: usize = 512 << 20;
const JOURNAL_MAGIC: [u8; 8] = [0xd9, 0xd5, 0x05, 0xf9, 0x20, 0xa1, 0x63, 0xd7];
/// Its last bit is set if the checksums read words as big-endian.
const WAL_MAGIC: usize = 0x377f_0682;

/// Pages by their numbers, in the order in which they are written, and the size of the database afterwards.
struct Patch<'a> {
    pages: Vec<(usize, &'a [u8])>,
    size: usize,
}

/// One file that needs no others.
pub(super) fn recovered(database: &[u8], wal: &[u8], journal: &[u8]) -> Result<Vec<u8>, StoreError> {
    let patches = [rollback(journal), commits(wal)];
    if database.len() > LARGEST || patches.iter().flatten().any(|patch| patch.size > LARGEST) {
        return Err(StoreError::Unreadable(format!("it is larger than {} MiB", LARGEST >> 20)));
    }
    let mut image = database.to_vec();
    // Beside an empty database, both files are left over from another.
    for Patch { pages, size } in patches.into_iter().flatten().filter(|_| !database.is_empty()) {
        image.resize(size, 0);
        for (number, page) in pages {
            if let Some(place) = image.chunks_exact_mut(page.len()).nth(number - 1) {
                place.copy_from_slice(page);
            }
        }
    }
    // These two bytes would have SQLite look for the log.
    if let Some(versions @ [2, 2]) = image.get_mut(18..20) {
        versions.fill(1);
    }
    Ok(image)
}

fn rollback(journal: &[u8]) -> Option<Patch<'_>> {
    let header_at = |at: usize| journal.get(at..at + 28).filter(|it| it.starts_with(&JOURNAL_MAGIC));
    let first = header_at(0)?;
    let (sector, page_size) = (block_size(word(first, 20), 32)?, block_size(word(first, 24), 512)?);
    let (mut patch, mut at) = (Patch { pages: Vec::new(), size: word(first, 16) * page_size }, 0);
    while let Some(header) = header_at(at) {
        at += sector;
        // A journal that is never synced announces as many records as there can be.
        for _ in 0..word(header, 8) {
            let Some(record) = journal.get(at..at + page_size + 8) else { return Some(patch) };
            let (number, page) = (word(record, 0), &record[4..4 + page_size]);
            let samples: usize =
                page.iter().skip(page_size % 200).step_by(200).map(|it| usize::from(*it)).sum();
            if number == 0 || (word(header, 12) + samples) & 0xffff_ffff != word(record, 4 + page_size) {
                return Some(patch);
            }
            patch.pages.push((number, page));
            at += record.len();
        }
        at = at.next_multiple_of(sector);
    }
    Some(patch)
}

fn commits(wal: &[u8]) -> Option<Patch<'_>> {
    let (header, frames) =
        wal.split_at_checked(32).filter(|(header, _)| word(header, 0) & !1 == WAL_MAGIC)?;
    let (page_size, is_big_endian) = (block_size(word(header, 8), 512)?, header[3] & 1 == 1);
    let is_stored = |sums: [u32; 2], stored: &[u8]| sums.map(u32::to_be_bytes).as_flattened() == stored;
    let mut sums =
        Some(checksum([0, 0], &header[..24], is_big_endian)).filter(|it| is_stored(*it, &header[24..]))?;
    let (mut pages, mut last_commit) = (Vec::new(), None);
    for (head, page) in frames.chunks_exact(24 + page_size).map(|frame| frame.split_at(24)) {
        sums = checksum(checksum(sums, &head[..8], is_big_endian), page, is_big_endian);
        if word(head, 0) == 0 || head[8..16] != header[16..24] || !is_stored(sums, &head[16..]) {
            break;
        }
        pages.push((word(head, 0), page));
        if word(head, 4) > 0 {
            last_commit = Some((pages.len(), word(head, 4) * page_size));
        }
    }
    let (count, size) = last_commit?;
    pages.truncate(count);
    Some(Patch { pages, size })
}

fn checksum([mut first, mut second]: [u32; 2], bytes: &[u8], is_big_endian: bool) -> [u32; 2] {
    for pair in bytes.as_chunks().0 {
        let words =
            if is_big_endian { u64::from_be_bytes(*pair).rotate_left(32) } else { u64::from_le_bytes(*pair) };
        first = first.wrapping_add(words as u32).wrapping_add(second);
        second = second.wrapping_add((words >> 32) as u32).wrapping_add(first);
    }
    [first, second]
}

fn block_size(size: usize, least: usize) -> Option<usize> {
    (size.is_power_of_two() && (least..=1 << 16).contains(&size)).then_some(size)
}

fn word(bytes: &[u8], at: usize) -> usize {
    bytes[at..at + 4].iter().fold(0, |word, byte| word << 8 | usize::from(*byte))
}
