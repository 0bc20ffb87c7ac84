//! Who leads which group, as far as this node knows, and one attempt to ask somebody.

use super::Hint;
use crate::event::Event;
use crate::frame::{Request, Response};
use crate::members::GroupSpec;
use crate::options::MOST_ELECTIONS;
use crate::transport::{self, Failure, ReplyTo, Transport};
use crate::{GroupId, NodeId};
use parking_lot::{Mutex, MutexGuard};
use rt::time::{self, Instant};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::sync::{Notify, mpsc, oneshot};

pub(super) const FIRST_PAUSE: Duration = Duration::from_millis(5);
pub(super) const LONGEST_PAUSE: Duration = Duration::from_millis(100);
/// How long whoever was asked may still answer once another one leads.
const LAST_WORD: Duration = Duration::from_millis(200);

/// What came of one attempt.
pub(super) enum Attempt {
    /// An answer, or a clear refusal.
    Answered(Response),
    /// It certainly did not arrive.
    NotSent,
    /// It may have arrived.
    Lost,
}

#[derive(Clone)]
pub(crate) struct Routes {
    node: NodeId,
    events: mpsc::Sender<Event>,
    transport: Arc<Transport>,
    known: Arc<Mutex<BTreeMap<GroupId, Known>>>,
    /// Nodes that are nearer than others.
    neighbours: Arc<Mutex<BTreeSet<NodeId>>>,
    /// The format that every member has been heard to speak.
    format: Arc<AtomicU32>,
    moves: Arc<Moves>,
}

/// Counts what happens to the replicas here.
#[derive(Default)]
struct Moves {
    count: AtomicU64,
    news: Notify,
}

struct Known {
    replicas: Vec<NodeId>,
    voters: Vec<NodeId>,
    leader: NodeId,
    /// Newest term that a leader was heard of.
    term: u64,
    /// When the leader was heard last to say that it leads.
    heard: Option<Instant>,
    /// Told when a leader was heard of: who still waits for another one need not.
    news: Arc<Notify>,
}

impl Routes {
    pub(crate) fn new(node: NodeId, events: mpsc::Sender<Event>, transport: Arc<Transport>) -> Self {
        let (known, neighbours, format, moves) = Default::default();
        Routes { node, events, transport, known, neighbours, format, moves }
    }

    /// A replica here has applied something, or a group has got another leader.
    pub(crate) fn moved(&self) {
        self.moves.count.fetch_add(1, Ordering::Release);
        self.moves.news.notify_waiters();
    }

    pub(super) fn moves(&self) -> u64 {
        self.moves.count.load(Ordering::Acquire)
    }

    /// Waits until there were other moves than `since`.
    pub(super) async fn move_since(&self, since: u64) {
        loop {
            // Hears what happens from here on.
            let news = self.moves.news.notified();
            if self.moves() != since {
                return;
            }
            news.await;
        }
    }

    pub(crate) fn speak(&self, format: u32) {
        self.format.store(format, Ordering::Relaxed);
    }

    /// True if every member has been heard to speak `format`: what older ones do not know is neither sent nor
    /// written.
    pub(crate) fn everybody_speaks(&self, format: u32) -> bool {
        self.format.load(Ordering::Relaxed) >= format
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<GroupId, Known>> {
        self.known.lock()
    }

    /// Where a group lives, or should: who leads it is learnt by asking.
    pub(super) fn place(&self, spec: &GroupSpec) {
        let replicas: Vec<NodeId> = spec.voters.iter().chain(&spec.learners).copied().collect();
        let voters = spec.voters.clone();
        match self.lock().entry(spec.group) {
            Entry::Vacant(vacant) => {
                let leader = spec.home;
                let (term, heard, news) = Default::default();
                vacant.insert(Known { replicas, voters, leader, term, heard, news });
            }
            Entry::Occupied(mut known) => {
                let known = known.get_mut();
                (known.replicas, known.voters) = (replicas, voters);
                if known.leader != self.node && !self.transport.knows(known.leader) {
                    known.leader = spec.home;
                }
            }
        }
    }

    /// The connections to other nodes.
    pub(super) fn transport(&self) -> &Transport {
        &self.transport
    }

    pub(super) fn leader(&self, group: GroupId) -> Option<NodeId> {
        self.lock().get(&group).map(|known| known.leader)
    }

    /// From now on these are nearer than others.
    pub(super) fn neighbours(&self, nodes: BTreeSet<NodeId>) {
        *self.neighbours.lock() = nodes;
    }

    /// This node if it has a replica, else a neighbour that has one and is reached, else the one that was
    /// last known to lead.
    pub(super) fn nearest(&self, group: GroupId) -> Option<NodeId> {
        let known = self.lock();
        let known = known.get(&group)?;
        if known.replicas.contains(&self.node) {
            return Some(self.node);
        }
        let neighbours = self.neighbours.lock();
        let near = |node: &&NodeId| neighbours.contains(node) && self.transport.reaches(**node);
        let near = known.replicas.iter().find(near);
        Some(near.copied().unwrap_or(known.leader))
    }

    /// `node` says that it leads `group` in `term`.
    pub(crate) fn leads(&self, group: GroupId, node: NodeId, term: u64) {
        let mut known = self.lock();
        let Some(known) = known.get_mut(&group) else { return };
        if term > known.term.saturating_add(MOST_ELECTIONS) {
            // After one that never was no leader would be heard any more.
            return;
        }
        if term >= known.term {
            known.heard = Some(Instant::now());
        }
        if term > known.term {
            known.term = term;
            known.leader = node;
            known.news.notify_waiters();
            self.moved();
        } else if term == known.term {
            known.leader = node;
        }
    }

    /// True if somebody has said within `patience` that it leads `group`.
    pub(super) fn hears_leader(&self, group: GroupId, patience: Duration) -> bool {
        let heard = self.lock().get(&group).and_then(|known| known.heard);
        heard.is_some_and(|heard| heard.elapsed() < patience)
    }

    /// `asked` does not lead: believe its hint, or try the next voter.
    pub(super) fn learn(&self, group: GroupId, asked: NodeId, hint: Hint) {
        let mut known = self.lock();
        let Some(known) = known.get_mut(&group) else { return };
        if known.leader != asked {
            // Somebody else has learnt something newer.
            return;
        }
        let place = known.voters.iter().position(|voter| *voter == asked).map_or(0, |place| place + 1);
        let next = known.voters.get(place).or(known.voters.first()).copied();
        // While members change, a leader need not be among those that the placement names.
        let can_be_asked = |leader: NodeId| leader == self.node || self.transport.knows(leader);
        let hint = hint.filter(|leader| *leader != asked && can_be_asked(*leader));
        rt::sometimes!(hint.is_some(), "gateway: a refusal named the leader");
        known.leader = hint.or(next).unwrap_or(asked);
    }

    /// Asks `node`, for `patience` at the longest, and no longer than it is believed to lead.
    pub(super) async fn attempt(
        &self,
        group: GroupId,
        node: NodeId,
        request: Request,
        patience: Duration,
    ) -> Attempt {
        let news = self.lock().get(&group).map(|known| known.news.clone());
        let Some(news) = news else { return Attempt::NotSent };
        let another_leads = async {
            loop {
                news.notified().await;
                if self.leader(group) != Some(node) {
                    return;
                }
            }
        };
        let mut asked = time::timeout(patience, self.ask(node, request));
        rt::select! {
            attempt = &mut asked => return attempt.unwrap_or(Attempt::Lost),
            () = another_leads => {}
        }
        // One that was deposed in peace soon hears from its successor what became of what it was told.
        time::timeout(LAST_WORD, asked).await.ok().and_then(Result::ok).unwrap_or(Attempt::Lost)
    }

    fn ask(&self, node: NodeId, request: Request) -> Asked {
        if node == self.node {
            let (waiting, answer) = oneshot::channel();
            transport::submit(&self.events, Event::Request { request, reply: ReplyTo::Local(waiting) });
            return Asked::Here(answer);
        }
        rt::reachable!("gateway: a request was forwarded to another node");
        Asked::There(self.transport.request(node, request))
    }
}

/// A request that has left. It keeps nothing of it, so the futures of all who wait are small.
enum Asked {
    Here(oneshot::Receiver<Response>),
    There(oneshot::Receiver<Result<Response, Failure>>),
}

impl Future for Asked {
    type Output = Attempt;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Attempt> {
        let answer = match self.get_mut() {
            Asked::Here(answer) => ready!(Pin::new(answer).poll(cx)).map(Ok),
            Asked::There(answer) => ready!(Pin::new(answer).poll(cx)),
        };
        Poll::Ready(match answer {
            Ok(Ok(response)) => Attempt::Answered(response),
            Ok(Err(Failure::NotSent)) => Attempt::NotSent,
            Ok(Err(Failure::Lost)) | Err(_) => Attempt::Lost,
        })
    }
}
