//! What lies on disks: rows and journals of stores, pieces of snapshots, back-ups, certificates.
//!
//! Checksums stand before nearly all of it. They are made right here: what is behind them is read, too.
//! Leaves out the store's file itself, see [`crate::store`].

use crate::{Target, comes_back};
use platform::backup::{Begin, FileCheck, Group, Parser, Piece, format};
use replica::codec::to_bytes;
use replica::dedup::Dedup;
use replica::envelope::KeyClock;
use replica::store::{GroupRecord, Position, decode_rows};
use replica::{GroupSpec, fuzz};
use rt::tls::{Authorities, Identity, Pem};

/// The decoders.
pub const TARGETS: &[Target] = &[
    Target { name: "group_record", run: read_record, seeds: records },
    Target { name: "journal", run: |bytes| comes_back(bytes, fuzz::journal), seeds: journals },
    Target { name: "snapshot_rows", run: read_rows, seeds: rows },
    Target { name: "key_row", run: read_key_row, seeds: key_rows },
    Target { name: "backup", run: read_backup, seeds: backups },
    Target { name: "certificate", run: read_certificate, seeds: || vec![CERTIFICATE.concat()] },
];

/// A certificate, and its key.
const CERTIFICATE: [&[u8]; 2] =
    [include_bytes!("../../certificates/node.pem"), include_bytes!("../../certificates/node-key.pem")];

fn read_record(bytes: &[u8]) {
    comes_back(bytes, |bytes| {
        // No group has this number: records of the first format would begin like newer ones.
        let record = GroupRecord::decode(bytes).ok().filter(|record| record.spec.group != u64::MAX)?;
        Some(record.encode())
    });
}

fn records() -> Vec<Vec<u8>> {
    let spec = GroupSpec { group: 200, voters: vec![1, 2, 3], learners: vec![4], home: 3 };
    let last = Position { index: 9, term: 3 };
    let plain = GroupRecord { term: 3, vote: 1, commit: 9, applied: last, ..GroupRecord::new(spec) };
    vec![plain.encode(), plain.tombstone(last).encode()]
}

/// A record's body: what is added to a group, with an entry.
fn journals() -> Vec<Vec<u8>> {
    let entry = (0_u8, 2_u64, 5_u64, vec![9_u8, 8, 7], Vec::<u8>::new());
    let part = (3_u64, 2_u64, 1_u64, 5_u64, 4_u64, vec![entry]);
    vec![to_bytes(&vec![part.clone()]), to_bytes(&vec![part.clone(), part])]
}

fn read_rows(bytes: &[u8]) {
    comes_back(bytes, |bytes| Some(to_bytes(&decode_rows(bytes).ok()?)));
}

fn rows() -> Vec<Vec<u8>> {
    vec![to_bytes(&vec![(vec![1_u8, 200], vec![7_u8; 30]), (vec![2], Vec::new())])]
}

/// A row of a remembered idempotency key: its key takes the first nine or ten bytes, its value the rest.
fn read_key_row(bytes: &[u8]) {
    for length in [9, 10] {
        let Some((key, value)) = bytes.split_at_checked(length) else { continue };
        let mut keys = Dedup::new();
        if keys.restore(&(key.to_vec(), value.to_vec())).is_ok() {
            assert_eq!(keys.len(), 1);
            keys.pass(KeyClock { at_ms: u64::MAX, ..KeyClock::default() });
            assert!(keys.is_empty() && keys.size_bytes() == 0, "it is forgotten in the end");
        }
    }
}

fn key_rows() -> Vec<Vec<u8>> {
    let mut keys = Dedup::new();
    keys.remember("k-1", 7, b"answer", 1 << 24, KeyClock::default());
    keys.remember_by_count("k-2", 8, b"");
    let rows = keys.take_changes().into_iter();
    rows.filter_map(|(key, value)| Some([key, value?].concat())).collect()
}

fn read_backup(bytes: &[u8]) {
    let mut file = Parser::of_file();
    file.push(bytes);
    let mut whole = FileCheck::default();
    while let Ok(Some(piece)) = file.next_piece() {
        if whole.take(&piece).is_err() {
            return;
        }
    }
    // A piece with these bytes behind its kind, and the right checksum.
    let Some((kind, content)) = bytes.split_first() else { return };
    let mut piece = vec![*kind];
    piece.extend((content.len() as u32).to_le_bytes());
    let sum = crc32c::crc32c_append(crc32c::crc32c(&piece), content);
    piece.extend(sum.to_le_bytes());
    piece.extend(content);
    comes_back(&piece, |bytes| {
        let mut part = Parser::default();
        part.push(bytes);
        Some(part.next_piece().ok()??.encode())
    });
}

/// A file, and the content of its pieces behind their kinds.
fn backups() -> Vec<Vec<u8>> {
    let begin = Begin {
        cluster: 7,
        format: 6,
        at_ms: 1_764_000_000_000,
        program: "0.1.0".into(),
        groups: vec![0, 1, 2],
    };
    let group = Group { group: 1, at: Position { index: 300, term: 2 } };
    let pieces =
        [Piece::Begin(begin), Piece::Group(group), Piece::Rows(rows().concat().into()), Piece::End(3)];
    let pieces = pieces.map(|piece| piece.encode());
    let file = [format::magic().to_vec(), pieces.concat()].concat();
    // Behind the kind stand four bytes of length, and four of the checksum.
    let contents = pieces.iter().map(|piece| [&piece[..1], &piece[9..]].concat());
    contents.chain([file]).collect()
}

/// A file may hold a certificate and its key.
fn read_certificate(bytes: &[u8]) {
    let file = Pem::new("node.pem", bytes);
    let errors = [Identity::new(&file, &file).err(), Authorities::new(&file).err()];
    for error in errors.into_iter().flatten() {
        assert_eq!(error.file, "node.pem", "{error}");
    }
}
