//! Attacks on ports that speak frames, a length of four bytes and that many more: the peer port, and Distri's
//! byte protocol. Leaves out peers that know the cluster's secret.

use super::wire::{connect, rest, say};
use super::{Attack, Options, Seen, slow};
use crate::draw::Draw;
use rt::time::{self, Instant};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncWriteExt;

/// Giant frames at a time, and the bytes that are sent of each: together more than a small node has.
const GIANTS: usize = 40;
const GIANT_BYTES: u32 = 8 << 20;
/// How long they are kept unfinished.
const HOLD: Duration = Duration::from_secs(1);
const RANDOM: usize = 300;
/// A frame that a handshake may be, and that takes 50 s byte by byte.
const DRIPPED_BYTES: u32 = 1000;

/// How a port writes a length.
type Length = fn(u32) -> [u8; 4];

/// The attacks on the peer port.
pub(super) static PEER: [Attack; 4] = [
    Attack {
        name: "peer-silence",
        done: "50 connections to the peer port that send nothing",
        expected: "the service closes them",
        act: |options| Box::pin(slow::silence(options)),
    },
    Attack {
        name: "peer-giant-frames",
        done: "frames of 32 MiB and of 4 GiB without a greeting, which are never finished",
        expected: "every connection closes no later than its sender does",
        act: |options| Box::pin(giants(options, u32::to_le_bytes, 32 << 20)),
    },
    Attack {
        name: "peer-garbage",
        done: "300 connections with random bytes, half of them in a frame",
        expected: "every connection closes no later than its sender does",
        act: |options| Box::pin(garbage(options, u32::to_le_bytes)),
    },
    Attack {
        name: "peer-slow-frame",
        done: "a greeting that arrives byte by byte",
        expected: "the service closes the connection despite the activity",
        act: |options| Box::pin(slow_frame(options, u32::to_le_bytes)),
    },
];

/// The attacks on Distri's byte protocol.
pub(super) static DISTRI: [Attack; 4] = [
    Attack {
        name: "distri-silence",
        done: "as many idle connections as --connections sets",
        expected: "a later frame is answered",
        act: |options| Box::pin(flood(options)),
    },
    Attack {
        name: "distri-giant-frames",
        done: "frames of 8 MiB and of 4 GiB, which are never finished",
        expected: "every connection closes no later than its sender does",
        act: |options| Box::pin(giants(options, u32::to_be_bytes, GIANT_BYTES + 1)),
    },
    Attack {
        name: "distri-garbage",
        done: "300 connections with random bytes, half of them in a frame",
        expected: "every connection closes no later than its sender does",
        act: |options| Box::pin(garbage(options, u32::to_be_bytes)),
    },
    Attack {
        name: "distri-slow-frame",
        done: "a frame that arrives byte by byte",
        expected: "the service closes the connection despite the activity",
        act: |options| Box::pin(slow_frame(options, u32::to_be_bytes)),
    },
];

/// Silent connections may stay for minutes at Distri's port, as long as they keep nobody out.
async fn flood(options: Arc<Options>) -> Seen {
    // Half of the handles are for both ends, where the service runs in this process.
    let wanted = rt::process::file_handles().map_or(usize::MAX, |handles| handles / 4);
    let mut held = Vec::new();
    for _ in 0..wanted.min(options.connections) {
        // Where one is not taken, all others would wait as long.
        let Ok(stream) = connect(&options).await else { break };
        held.push(stream);
    }
    // An empty frame needs no token for its answer.
    let is_answered = !say(&options, &[0; 4]).await.bytes.is_empty();
    let how = if is_answered { "answered" } else { "not answered" };
    (format!("{} of {} opened; a frame was {how}", held.len(), options.connections), is_answered)
}

/// Frames of `most` bytes, and one of as many as a length can say.
async fn giants(options: Arc<Options>, length: Length, most: u32) -> Seen {
    let (filling, mut senders) = (Arc::new(vec![0; GIANT_BYTES as usize]), Vec::new());
    for number in 0..GIANTS {
        let announced = length(if number == 0 { u32::MAX } else { most });
        senders.push(rt::task::spawn(giant(options.clone(), announced, filling.clone())));
    }
    let mut ended = 0;
    for sender in senders {
        ended += usize::from(sender.await.unwrap_or_default());
    }
    (format!("{ended} of {GIANTS} ended"), ended == GIANTS)
}

/// True if the connection ended.
async fn giant(options: Arc<Options>, announced: [u8; 4], filling: Arc<Vec<u8>>) -> bool {
    let Ok(mut stream) = connect(&options).await else { return false };
    let begin = Instant::now();
    let sending = async {
        stream.write_all(&announced).await?;
        // In one go, the senders would keep this process's threads from its well-behaved client, and the service
        // would be blamed for that.
        for piece in filling.chunks(64 << 10) {
            stream.write_all(piece).await?;
            rt::task::yield_now().await;
        }
        std::io::Result::Ok(())
    };
    // The service may refuse it at any byte, or have it wait.
    let _ = time::timeout(HOLD, sending).await;
    time::sleep(HOLD.saturating_sub(begin.elapsed())).await;
    let _ = stream.shutdown().await;
    rest(&mut stream, &options).await.ended
}

async fn garbage(options: Arc<Options>, length: Length) -> Seen {
    let (mut draw, mut ended) = (Draw::new(options.seed), 0);
    while ended < RANDOM {
        let count = draw.below(2000) as u32 + 1;
        let mut bytes = if draw.chance(0.5) { length(count).to_vec() } else { Vec::new() };
        bytes.extend((0..count).map(|_| draw.below(256) as u8));
        if !say(&options, &bytes).await.ended {
            // All others might take as long.
            break;
        }
        ended += 1;
    }
    (format!("{ended} of {RANDOM} ended"), ended == RANDOM)
}

async fn slow_frame(options: Arc<Options>, length: Length) -> Seen {
    let heard = slow::drip(&options, &length(DRIPPED_BYTES), &[0]).await;
    (heard.shown(), heard.ended)
}
