//! Connections between nodes, led through this process, so that they can be cut and slowed down.
//!
//! For every other node, each is told an address of ours. What a cut holds back arrives when it ends, as with
//! TCP, which repeats what was lost. Unlike packets, bytes that were held are gone if their sender dies.

use parking_lot::Mutex;
use seedstorm_load::reserve_address;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, watch};
use tokio::task::JoinHandle;

/// Bytes that are passed on at a time.
const PIECE_BYTES: usize = 64 << 10;
/// Bytes that a link holds, in each direction of a connection, however small their pieces are.
const HELD_BYTES: usize = 16 << 20;
/// After a failure to take a connection, most likely for lack of open files.
const PAUSE: Duration = Duration::from_millis(10);

/// From one node to another, by their places in the cluster.
pub(super) type Way = (usize, usize);

/// How bytes travel in one direction. Faults may overlap, so they add up.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Condition {
    pub(super) cuts: usize,
    pub(super) delay: Duration,
}

/// Where one node reaches another.
struct Link {
    address: String,
    target: String,
    /// Takes connections; `None` while they are refused.
    accepting: Mutex<Option<JoinHandle<()>>>,
}

/// A listener that stops when it is dropped. Closing it is not enough: a process that another thread is starting has a
/// copy of it until its `exec`, and that copy would go on listening.
struct Listening(TcpListener);

#[cfg(target_os = "linux")]
impl Drop for Listening {
    fn drop(&mut self) {
        let _stopped = rustix::net::shutdown(&self.0, rustix::net::Shutdown::Read);
    }
}

/// The links between all nodes. Needs a runtime around it, and ends with that.
pub(super) struct Links {
    links: BTreeMap<Way, Link>,
    conditions: BTreeMap<Way, watch::Sender<Condition>>,
}

impl Links {
    /// Links between nodes at `targets`.
    pub(super) async fn new(targets: &[String]) -> io::Result<Self> {
        let ways = |from: usize| (0..targets.len()).filter(move |to| *to != from).map(move |to| (from, to));
        let mut all = Self { links: BTreeMap::new(), conditions: BTreeMap::new() };
        for way in (0..targets.len()).flat_map(ways) {
            let link = Link {
                address: reserve_address()?,
                target: targets[way.1].clone(),
                accepting: Mutex::default(),
            };
            all.links.insert(way, link);
            all.conditions.insert(way, watch::Sender::new(Condition::default()));
        }
        for node in 0..targets.len() {
            all.accept(node).await?;
        }
        Ok(all)
    }

    /// Where a node reaches another one.
    pub(super) fn address(&self, way: Way) -> Option<&str> {
        self.links.get(&way).map(|link| link.address.as_str())
    }

    /// Changes how bytes travel on these ways.
    pub(super) fn change(&self, ways: &[Way], change: impl Fn(&mut Condition)) {
        for condition in ways.iter().filter_map(|way| self.conditions.get(way)) {
            condition.send_modify(|condition| change(condition));
        }
    }

    /// All ways are as they were in the beginning.
    pub(super) fn mend(&self) {
        for condition in self.conditions.values() {
            condition.send_replace(Condition::default());
        }
    }

    /// Connections to a node are refused from now on, as where nobody listens: its peers can tell a process that
    /// died from a machine that is silent.
    pub(super) async fn refuse(&self, node: usize) {
        for ((_, to), link) in &self.links {
            let accepting = if *to == node { link.accepting.lock().take() } else { None };
            if let Some(accepting) = accepting {
                accepting.abort();
                // The listener is closed when the task is gone.
                let _aborted = accepting.await;
            }
        }
    }

    /// Connections to a node are taken.
    pub(super) async fn accept(&self, node: usize) -> io::Result<()> {
        for (&(from, to), link) in &self.links {
            if to != node || link.accepting.lock().is_some() {
                continue;
            }
            let listener = Listening(TcpListener::bind(&link.address).await?);
            let (there, back) =
                (self.conditions[&(from, to)].subscribe(), self.conditions[&(to, from)].subscribe());
            let accepting = tokio::spawn(accept(listener, link.target.clone(), there, back));
            *link.accepting.lock() = Some(accepting);
        }
        Ok(())
    }
}

async fn accept(
    listener: Listening,
    target: String,
    there: watch::Receiver<Condition>,
    back: watch::Receiver<Condition>,
) {
    loop {
        let Ok((dialled, _)) = listener.0.accept().await else {
            tokio::time::sleep(PAUSE).await;
            continue;
        };
        let (target, there, back) = (target.clone(), there.clone(), back.clone());
        tokio::spawn(async move {
            // A target that cannot be reached shows as a connection that ends at once.
            let _ended = carry(dialled, &target, there, back).await;
        });
    }
}

/// One connection, as long as it lasts.
async fn carry(
    dialled: TcpStream,
    target: &str,
    mut there: watch::Receiver<Condition>,
    back: watch::Receiver<Condition>,
) -> io::Result<()> {
    until_open(&mut there).await;
    let reached = TcpStream::connect(target).await?;
    dialled.set_nodelay(true)?;
    reached.set_nodelay(true)?;
    let (from_dialler, to_dialler) = dialled.into_split();
    let (from_target, to_target) = reached.into_split();
    tokio::spawn(relay(from_target, to_dialler, back));
    relay(from_dialler, to_target, there).await;
    Ok(())
}

/// Bytes under way, and when they are due.
struct Piece {
    due: Instant,
    bytes: Vec<u8>,
    _room: OwnedSemaphorePermit,
}

/// Passes bytes on in their order, and the end after them.
async fn relay(from: OwnedReadHalf, mut to: OwnedWriteHalf, mut condition: watch::Receiver<Condition>) {
    let (queue, mut waiting) = mpsc::unbounded_channel();
    let reading = tokio::spawn(read(from, queue, condition.clone()));
    while let Some(piece) = waiting.recv().await {
        // A sleep is a millisecond long at least.
        if Instant::now() < piece.due {
            tokio::time::sleep_until(piece.due.into()).await;
        }
        until_open(&mut condition).await;
        if to.write_all(&piece.bytes).await.is_err() {
            break;
        }
    }
    until_open(&mut condition).await;
    reading.abort();
}

/// Reads ahead, so that a slow link delays and does not throttle.
async fn read(
    mut from: OwnedReadHalf,
    queue: mpsc::UnboundedSender<Piece>,
    condition: watch::Receiver<Condition>,
) {
    let room = Arc::new(Semaphore::new(HELD_BYTES));
    let mut buffer = vec![0; PIECE_BYTES];
    while let Ok(length) = from.read(&mut buffer).await
        && length > 0
    {
        let due = Instant::now() + condition.borrow().delay;
        // Nobody closes it.
        let Ok(room) = room.clone().acquire_many_owned(length as u32).await else { return };
        if queue.send(Piece { due, bytes: buffer[..length].to_vec(), _room: room }).is_err() {
            return;
        }
    }
}

async fn until_open(condition: &mut watch::Receiver<Condition>) {
    // Fails only when the links are gone, and with them whoever could cut.
    let _open = condition.wait_for(|condition| condition.cuts == 0).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Long enough for bytes on loopback, whatever else the machine does.
    const SOON: Duration = Duration::from_secs(10);
    const HELD: Duration = Duration::from_millis(100);

    /// Two nodes, of which the second listens, and both ends of a connection from the first to it.
    async fn connected() -> (Links, TcpStream, TcpStream) {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let target = listener.local_addr().expect("it is bound").to_string();
        let links = Links::new(&["127.0.0.1:1".to_owned(), target]).await.expect("free ports");
        let address = links.address((0, 1)).expect("a link").to_owned();
        let dialled = TcpStream::connect(address).await.expect("the link listens");
        let (reached, _) = listener.accept().await.expect("a connection");
        (links, dialled, reached)
    }

    async fn heard(stream: &mut TcpStream, patience: Duration) -> Option<u8> {
        tokio::time::timeout(patience, stream.read_u8()).await.ok()?.ok()
    }

    #[tokio::test]
    async fn a_cut_holds_one_way_and_loses_nothing() {
        let (links, mut dialled, mut reached) = connected().await;
        links.change(&[(0, 1)], |condition| condition.cuts += 1);
        dialled.write_all(b"a").await.expect("an open connection");
        reached.write_all(b"b").await.expect("an open connection");
        assert_eq!(heard(&mut dialled, SOON).await, Some(b'b'), "the way back is open");
        assert_eq!(heard(&mut reached, HELD).await, None);
        links.mend();
        assert_eq!(heard(&mut reached, SOON).await, Some(b'a'));
        drop(dialled);
        assert_eq!(reached.read(&mut [0]).await.expect("an end"), 0);
    }

    #[tokio::test]
    async fn a_slow_link_delays() {
        let (links, mut dialled, mut reached) = connected().await;
        links.change(&[(1, 0)], |condition| condition.delay = HELD);
        let begin = Instant::now();
        reached.write_all(b"b").await.expect("an open connection");
        assert_eq!(heard(&mut dialled, SOON).await, Some(b'b'));
        assert!(begin.elapsed() >= HELD);
    }

    #[tokio::test]
    async fn small_pieces_do_not_wait_for_room() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let address = listener.local_addr().expect("it is bound");
        let mut sender = TcpStream::connect(address).await.expect("it listens");
        sender.set_nodelay(true).expect("an open connection");
        let (from, _to) = listener.accept().await.expect("a connection").0.into_split();
        let (queue, waiting) = mpsc::unbounded_channel();
        let reading = tokio::spawn(read(from, queue, watch::Sender::default().subscribe()));
        // As many as a link that is a second slow holds at a thousand messages a second.
        for number in 1..=1_000 {
            sender.write_all(b"a").await.expect("an open connection");
            let is_read = async {
                while waiting.len() < number {
                    tokio::task::yield_now().await;
                }
            };
            tokio::time::timeout(SOON, is_read).await.expect("it is read at once, and its delay begins");
        }
        reading.abort();
    }

    #[tokio::test]
    async fn nobody_listens_for_a_dead_node() {
        let (links, _dialled, _reached) = connected().await;
        let address = links.address((0, 1)).expect("a link").to_owned();
        links.refuse(1).await;
        let error = TcpStream::connect(&address).await.expect_err("refused");
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);
        links.accept(1).await.expect("the same address");
        TcpStream::connect(&address).await.expect("taken");
    }

    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn a_copy_of_a_listener_stops_with_it() {
        let address = reserve_address().expect("a free port");
        let listener = Listening(TcpListener::bind(&address).await.expect("it is reserved"));
        let _copy = rustix::io::fcntl_dupfd_cloexec(&listener.0, 0).expect("a file handle");
        drop(listener);
        let error = TcpStream::connect(&address).await.expect_err("refused");
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);
    }
}
