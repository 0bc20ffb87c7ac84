//! Puts driver, transport and gateway together.

use crate::clock;
use crate::driver::{Driver, DriverError, Event, Joining, Status};
use crate::gateway::{Gateway, Routes};
use crate::members::GroupSpec;
use crate::options::ReplicaOptions;
use crate::store::{Store, StoreError};
use crate::transport::{self, Transport};
use crate::{GroupId, NodeId};
use rt::net::TcpListener;
use rt::profile::{self, Section};
use rt::task::{self, JoinError, JoinHandle, TaskGroup};
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use tokio::sync::{mpsc, oneshot};

/// Why a node's replicas did not start.
#[allow(missing_docs, reason = "the names say it")]
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The store cannot be opened.
    #[error("data directory {folder}: {source}")]
    Store { folder: String, source: StoreError },
    /// The peer address cannot be listened on.
    #[error("cannot listen for peers on {address}: {source}")]
    Listen { address: String, source: std::io::Error },
    /// The operating system gives no thread for the driver.
    #[error("no thread for the replicas: {0}")]
    Thread(std::io::Error),
    /// A group found on the disk does not start.
    #[error(transparent)]
    Driver(#[from] DriverError),
}

/// A node's running replicas. They end when this is dropped; [`Replica::stop`] ends them gracefully.
pub struct Replica {
    events: mpsc::Sender<Event>,
    gateway: Gateway,
    driving: JoinHandle<Result<(), DriverError>>,
    joins: Option<mpsc::Receiver<Joining>>,
    /// Stops transport and gateway with this.
    _tasks: Arc<TaskGroup>,
}

/// Proposals, reads and messages that wait for the driver; one more request is refused.
const EVENTS: usize = 8192;
/// Nodes that wait to be taken in.
const JOINS: usize = 16;

/// Starts the replicas of a node: opens the store, its groups and the connections to peers.
pub async fn start(options: ReplicaOptions) -> Result<Replica, StartError> {
    let address = options.peer_listen.clone();
    let listener = TcpListener::bind(&address).await;
    let listener = listener.map_err(|source| StartError::Listen { address, source })?;
    let store = open_store(&options.data, options.cluster, options.cache_bytes, options.format).await;
    let folder = || options.data.display().to_string();
    let store = store.map_err(|source| StartError::Store { folder: folder(), source })?;
    start_on(options, store, Arc::new(listener)).await
}

/// Opens a node's store, to look at what is in it.
pub async fn open_store(
    data: &Path,
    cluster: u64,
    cache_bytes: usize,
    speaks: u32,
) -> Result<Store, StoreError> {
    let data = data.to_owned();
    task::blocking(move || Store::open_speaking(&data, cluster, cache_bytes, speaks)).await
}

/// Like [`start`], on an open store that belongs to this node or to nobody, and on a listener.
pub async fn start_on(
    options: ReplicaOptions,
    store: Store,
    listener: Arc<TcpListener>,
) -> Result<Replica, StartError> {
    starting(options, store, listener).await
}

/// Boxed, so that the driver and the transport are compiled here, and not in every crate that awaits a start.
fn starting(
    options: ReplicaOptions,
    store: Store,
    listener: Arc<TcpListener>,
) -> Pin<Box<dyn Future<Output = Result<Replica, StartError>> + Send>> {
    Box::pin(start_tasks(options, store, listener))
}

async fn start_tasks(
    options: ReplicaOptions,
    store: Store,
    listener: Arc<TcpListener>,
) -> Result<Replica, StartError> {
    let tasks = Arc::new(TaskGroup::default());
    let (events, receiver) = mpsc::channel(EVENTS);
    let (joining, joins) = mpsc::channel(JOINS);
    let transport = Transport::start(&options, &events);
    let routes = Routes::new(options.node, events.clone(), transport.clone());
    let (to, sender) = (transport.clone(), events.downgrade());
    let opening = Driver::open(options.clone(), store, to, routes.clone(), receiver, sender, joining);
    let driver = opening.await?;
    let gateway = Gateway::new(&options, routes);
    let door = events.clone();
    let doors = Arc::new(TaskGroup::default());
    let peers = transport.clone();
    tasks.spawn(clock::keep(transport.clock().clone(), move |frame| peers.broadcast(frame)));
    tasks.spawn(async move { transport::listen(listener, &options, door, transport, doors).await });
    let driving = task::spawn_on_thread("replica", profile::measure(Section::Raft, driver.run()));
    let driving = driving.map_err(StartError::Thread)?;
    Ok(Replica { events, gateway, driving, joins: Some(joins), _tasks: tasks })
}

impl Replica {
    /// Writes and reads, wherever a group's leader is.
    pub fn gateway(&self) -> &Gateway {
        &self.gateway
    }

    /// How the replicas are; empty when the driver has ended.
    pub async fn status(&self) -> Status {
        StatusHandle(self.events.clone()).get().await
    }

    /// Creates and removes groups without holding the replica.
    pub fn groups(&self) -> Groups {
        Groups(self.events.downgrade())
    }

    /// Asks for the status without holding the replica.
    pub fn status_handle(&self) -> StatusHandle {
        StatusHandle(self.events.clone())
    }

    /// Nodes that ask this one to take them in while it leads group 0; only for the first who asks.
    pub fn joins(&mut self) -> Option<mpsc::Receiver<Joining>> {
        self.joins.take()
    }

    /// Waits until the driver ends by itself, which it does only when it must not go on.
    pub async fn ended(&mut self) -> Result<(), DriverError> {
        match (&mut self.driving).await {
            Ok(ended) => ended,
            Err(JoinError::Panicked(text)) => Err(DriverError::Panicked(text)),
            // Stopped from outside, which is not an error.
            Err(JoinError::Stopped) => Ok(()),
        }
    }

    /// Hands over leaderships, writes what is not yet written, and ends.
    pub async fn stop(mut self) -> Result<(), DriverError> {
        // The driver is gone already: `ended` tells why.
        let _ = self.events.send(Event::Stop).await;
        self.ended().await
    }
}

impl Drop for Replica {
    fn drop(&mut self) {
        self.driving.abort();
    }
}

/// Creates and removes groups without holding the replica.
#[derive(Clone)]
pub struct Groups(mpsc::WeakSender<Event>);

impl Groups {
    async fn tell(&self, event: Event) {
        if let Some(events) = self.0.upgrade() {
            // The driver is gone: `ended` tells why.
            let _ = events.send(event).await;
        }
    }

    /// Starts a replica of a group here, unless there is one.
    pub async fn create(&self, spec: GroupSpec) {
        self.tell(Event::CreateGroup { spec }).await;
    }

    /// Deletes the replica here: the leader in `term`, whose log ended at `last_index`, said that it is no
    /// part of the group. Nothing happens if it has heard of something newer.
    pub async fn remove(&self, group: GroupId, term: u64, last_index: u64) {
        self.tell(Event::RemoveGroup { group, term, last_index }).await;
    }

    /// Says who should lead a group when all is well.
    pub async fn home(&self, group: GroupId, home: NodeId) {
        self.tell(Event::Home { group, home }).await;
    }
}

/// Asks a node's replicas how they are.
#[derive(Clone)]
pub struct StatusHandle(mpsc::Sender<Event>);

impl StatusHandle {
    /// How the replicas are; empty when the driver has ended.
    pub async fn get(&self) -> Status {
        let (reply, status) = oneshot::channel();
        let _ = self.0.send(Event::Status { reply }).await;
        status.await.unwrap_or_default()
    }
}
