//! What the programs of a simulation send each other, as a failure's story reads it.

use crate::Target;
use seedstorm_protocols::Dialogue;
use seedstorm_story::facts::{Bytes, End, Fact, Facts, What};
use seedstorm_story::wire::{messages, preview};

/// The decoders.
pub const TARGETS: &[Target] = &[
    Target { name: "connection", run: read, seeds: || CONNECTIONS.map(Vec::from).into() },
    Target { name: "dialogue", run: follow, seeds: || CONNECTIONS.map(Vec::from).into() },
];

/// The two ends write in turn, the client first, and this byte stands between their writes.
const TURN: u8 = b'|';
/// What follows this byte in a write was not kept.
const GAP: u8 = b'^';

const CONNECTIONS: [&[u8]; 12] = [
    b"POST /a?token=b HTTP/1.1\r\nCookie: a=b\r\nContent-Length: 2\r\n\r\n{}|\
      HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n||2\r\nb^c\r\n||0\r\n\r\n",
    b"GET / HTTP/1.1\r\n\r\n|HTTP/1.1 101 OK\r\nUpgrade: websocket\r\n\r\n\x81\x02hi|\x81\x81abcde",
    b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\x16\x01\x04\0\0\0\x01\x83\x44\x81\x63\x5f\x10application/grpc\
      \0\0\x0a\0\x01\0\0\0\x01\0\0\0\0\x05\x12\x03\x0a\x01k|\0\0\x01\x01\x05\0\0\0\x01\x88",
    b"*2\r\n$4\r\nAUTH\r\n$2\r\npw\r\nSUBSCRIBE a\r\n|%1\r\n+a\r\n*1\r\n:1\r\n>2\r\n$9\r\nsubscribe\r\n_\r\n",
    b"PSYNC ? -1\r\n|+FULLRESYNC a 0\r\n$2\r\nab*1\r\n$4\r\nPING\r\n",
    b"\0\0\0\x10\0\x03\0\0user\0a\0\0|R\0\0\0\x08\0\0\0\x03|p\0\0\0\x07pw\0|Z\0\0\0\x05I|\
      Q\0\0\0\x2bINSERT INTO t (password) VALUES ('a');\0|E\0\0\0\x0fSERROR\0Ma\0\0Z\0\0\0\x05E",
    b"\0\0\0\x09\0\x03\0\0\0|Z\0\0\0\x05I|P\0\0\0\x15\0SELECT $1\0\0\x01\0\0\0\x15\
      B\0\0\0\x16\0\0\0\x01\0\x01\0\x01\0\0\0\x02\0\x07\0\x01\0\x01D\0\0\0\x06P\0E\0\0\0\x09\0\0\0\0\0S\0\0\0\x04|\
      1\0\0\0\x042\0\0\0\x04T\0\0\0\x1a\0\x01v\0\0\0\0\0\0\0\0\0\x06\xa4\0\0\0\0\0\0\0\x01\
      D\0\0\0\x14\0\x01\0\0\0\x0a\0\x01\0\0\0\0\0\x02\0\x07C\0\0\0\x06S\0Z\0\0\0\x05I",
    b"AMQP\0\0\x09\x01\x01\0\x01\0\0\0\x0a\0\x3c\0\x28\0\0\0\x01q\0\xce\x03\0\x01\0\0\0\x01a\xce|\
      \x01\0\x01\0\0\0\x11\0\x3c\0\x3c\0........\0\0\x01q\xce\x08\0\0\0\0\0\0\xce",
    b"|220 a\r\n|EHLO b\r\n|250-a\r\n250 b\r\n|AUTH PLAIN\r\n|334 \r\n|cHc=\r\n|235 a\r\n|DATA\r\n|354 a\r\n|a\r\n.\r\nBDAT 1 LAST\r\na",
    b"|INFO {}\r\n|SUB i 1\r\nHPUB a i 12 13\r\nNATS/1.0\r\n\r\nb\r\nPING\r\n|MSG i 1 1\r\nc\r\nPONG\r\n",
    b"|\x17\0\0\0\x0a9\0....12345678\0\xff\xff.\x02\0\xff\xff|\x04\0\0\x01\0\x82\0\0||\
      \x0e\0\0\0\x16DELETE FROM t|\x0c\0\0\x01\0\x07\0\0\0.......|\x05\0\0\0\x17\x07\0\0\0\x07\0\0\0\x03COMMIT",
    b"\x3f\0\0\0\x01\0\0\0\0\0\0\0\xdd\x07\0\0\0\0\0\0\0\x13\0\0\0\x02insert\0\x02\0\0\0t\0\0\
      \x01\x16\0\0\0d\0\x10\0\0\0\x03a\0\x08\0\0\0\x0ab\0\0\0|\
      \x22\0\0\0\x02\0\0\0\x01\0\0\0\xdd\x07\0\0\0\0\0\0\0\x0d\0\0\0\x10ok\0\x01\0\0\0\0",
];

/// Every statement has a shape of one short line.
fn follow(bytes: &[u8]) {
    let mut dialogue = Dialogue::default();
    for (turn, write) in bytes.split(|byte| *byte == TURN).enumerate() {
        if turn % 2 == 1 {
            dialogue.received(write);
        } else if let Some(statement) = dialogue.sent(write) {
            assert!(statement.shape.chars().count() <= 160 && !statement.shape.contains(char::is_control));
        }
    }
}

/// Every byte is in one message, which is one line and answers only an earlier request.
fn read(bytes: &[u8]) {
    let fact = |(turn, write): (usize, &[u8])| {
        let kept = write.split(|byte| *byte == GAP).next().unwrap_or_default().to_vec();
        let end = End { connection: 0, is_client: turn % 2 == 0 };
        let what = What::Sends { end, bytes: Bytes { length: write.len() as u64, kept } };
        Fact { at_ns: turn as u64 * 8_000_000, machine: turn % 2, thread: None, what }
    };
    let facts = Vec::from_iter(bytes.split(|byte| *byte == TURN).enumerate().map(fact));
    let sent = bytes.len() + 1 - facts.len();
    let all = messages(&Facts { facts, ..Facts::default() });
    assert_eq!(all.iter().map(|message| message.length).sum::<u64>(), sent as u64);
    for (place, message) in all.iter().enumerate() {
        assert!(!message.text.contains(char::is_control) && !message.kind.contains(char::is_control));
        assert!(message.answers.is_none_or(|request| request < place && all[request].is_request));
    }
    let short = preview(bytes, 40);
    assert!(short.chars().count() <= 40 && !short.contains(char::is_control), "{short:?}");
}
