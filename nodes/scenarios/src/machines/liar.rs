//! A peer that greets a node correctly and then lies to it, see [`replica::lies`]; or a stranger who cannot greet.

use crate::scenario::peer_of;
use replica::frame::{MAX_FRAME_BYTES, Request, Response};
use replica::lies::{self, Line, Topic, Truth};
use replica::{Credentials, NodeId, Secret};
use rt::net::TcpStream;
use rt::time;
use seedstorm::plan::Lie;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::io::AsyncWriteExt;

/// Longest wait for an answer to an honest question.
const PATIENCE: Duration = Duration::from_secs(1);
/// Lies over one connection, at most.
const MOST: u64 = 16;
/// Connections that say nothing but how much is to come, at a time.
const ANNOUNCED: u64 = 4;

/// Whom a liar lies to, and about what.
#[derive(Clone)]
pub(crate) struct Liar {
    /// What it knows of the cluster: the secret.
    pub(crate) own: Credentials,
    /// Who is lied to.
    pub(crate) victim: NodeId,
    /// All nodes, to learn the truth from.
    pub(crate) nodes: Vec<NodeId>,
    /// The highest number of a group.
    pub(crate) groups: u64,
    /// What is lied about; `None` if it says what a member could, and does not know the secret.
    pub(crate) topic: Option<Topic>,
    /// Set when a lie was told.
    pub(crate) told: Arc<AtomicBool>,
}

/// What a plan's word for a lie means here.
pub(crate) fn topic(lie: Lie) -> Option<Topic> {
    Some(match lie {
        Lie::Terms => Topic::Terms,
        Lie::Indexes => Topic::Indexes,
        Lie::Commits => Topic::Commits,
        Lie::Snapshots => Topic::Snapshots,
        Lie::Frames => Topic::Frames,
        Lie::Forged => return None,
    })
}

impl Liar {
    /// Lies until its machine goes down.
    pub(crate) async fn run(self) {
        loop {
            let group = rt::random::u64() % (self.groups + 1);
            if self.topic == Some(Topic::Frames) && rt::random::u64().is_multiple_of(4) {
                (0..ANNOUNCED).for_each(|_| drop(rt::task::spawn(announce(peer_of(self.victim)))));
            }
            if let Some(truth) = self.truth(group).await {
                // The victim hangs up as soon as it sees through it.
                let _ = self.tell(&truth).await;
            }
            time::sleep(Duration::from_millis(5 + rt::random::u64() % 100)).await;
        }
    }

    /// What the leader of a group says of it, to whom it takes for another member.
    async fn truth(&self, group: u64) -> Option<Truth> {
        for &leader in &self.nodes {
            let from = self.nodes.iter().copied().find(|node| *node != leader)?;
            let asking = async {
                let mut line = self.call(from, leader).await?;
                line.ask(Request::Members { group }).await
            };
            if let Ok(Ok(Response::Members { term, last_index, .. })) = time::timeout(PATIENCE, asking).await
            {
                let from = if leader == self.victim { from } else { leader };
                return Some(Truth { group, term, last_index, from, to: self.victim });
            }
        }
        None
    }

    async fn call(&self, from: NodeId, to: NodeId) -> io::Result<Line> {
        Line::open(&peer_of(to), &self.own, (from, &peer_of(from)), to).await
    }

    /// The same in protocol 1, which asks for no proof.
    async fn call_unproven(&self, from: NodeId, to: NodeId) -> io::Result<Line> {
        if self.own.accept_unproven {
            // Then everybody is believed, and that is known.
            return Err(io::ErrorKind::Unsupported.into());
        }
        let mut stranger = Credentials::new(Some(Secret::random()));
        stranger.protocol = 1;
        Line::open(&peer_of(to), &stranger, (from, &peer_of(from)), to).await
    }

    async fn tell(&self, truth: &Truth) -> io::Result<()> {
        let mut line = match self.topic {
            Some(_) => self.call(truth.from, truth.to).await?,
            None => self.call_unproven(truth.from, truth.to).await?,
        };
        for _ in 0..1 + rt::random::u64() % MOST {
            let bytes = match self.topic {
                Some(topic) => lies::lie(topic, truth, &mut rt::random::u64),
                None => lies::forged(truth, &mut rt::random::u64),
            };
            line.send(&bytes).await?;
            self.told.store(true, Ordering::Relaxed);
            rt::reachable!("liar: a lie was told");
            time::sleep(Duration::from_millis(rt::random::u64() % 30)).await;
        }
        Ok(())
    }
}

/// Announces the longest frame that there is, before any greeting, and says no more.
async fn announce(address: String) {
    let Ok(mut stream) = TcpStream::connect(address.as_str()).await else { return };
    let length = u32::try_from(MAX_FRAME_BYTES).unwrap_or(u32::MAX);
    if stream.write_all(&length.to_le_bytes()).await.is_ok() && stream.flush().await.is_ok() {
        time::sleep(PATIENCE).await;
    }
}
