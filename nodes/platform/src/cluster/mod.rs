//! The cluster as routes see it: where a name lives, and how to write and read there.

pub mod app;
pub mod catalogue;
mod moves;

use crate::backup::Source;
use crate::http::error::ApiError;
use crate::http::metrics::NodeMetrics;
use crate::http::rate_limit::RateLimit;
use crate::meta::{Command, Placement, View};
use crate::partition;
use crate::profile::{Auth, ListenerProfile};
use crate::{META_GROUP, Parts};
use app::{App, mark};
use catalogue::Catalogue;
pub use moves::Moves;
use moves::version;
use parking_lot::{Mutex, RwLock, RwLockReadGuard, RwLockWriteGuard};
use replica::codec::{append_to, to_bytes};
use replica::driver::Status;
use replica::envelope::Answer;
use replica::frame::{Consistency, Refusal, Response};
use replica::gateway::{ReadAnswer, Written};
use replica::start::StatusHandle;
use replica::{Envelope, Gateway, GroupId, NodeId, WriteError};
use rt::time::{self, Instant};
use rt::tls::Connector;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::any::{Any, TypeId};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;

/// An answer of more bytes is decoded in the background.
const LARGE_ANSWER: usize = 256 << 10;
/// How long a request waits to hear that everybody speaks that format.
const FORMAT_PATIENCE: Duration = Duration::from_secs(1);
const FORMAT_PAUSE: Duration = Duration::from_millis(20);

/// What a listener's routes work with. Clones share it.
#[derive(Clone)]
pub struct Cluster(Arc<Inner>);

struct Inner {
    options: RwLock<Arc<ClusterOptions>>,
    now: Arc<RwLock<Now>>,
    /// Told when replicas come or go, and of a newer view.
    news: Arc<Notify>,
    metrics: NodeMetrics,
    /// What apps keep on this node, by type.
    own: Arc<Mutex<Own>>,
}

/// Values by their types.
type Own = BTreeMap<TypeId, Arc<dyn Any + Send + Sync>>;

/// What can change while a listener runs.
#[derive(Default)]
struct Now {
    replicas: Option<Replicas>,
    view: Option<Arc<View>>,
    unavailable: Option<String>,
}

/// The replicas behind a listener. A node whose data were lost becomes another member, with others.
#[derive(Clone)]
pub struct Replicas {
    /// The id that the replicas take part under.
    pub node: NodeId,
    /// The way to all groups.
    pub gateway: Gateway,
    /// How the replicas here are.
    pub status: StatusHandle,
    /// Where parts of back-ups come from.
    pub source: Arc<Source>,
}

/// Properties of a [`Cluster`] that come from outside. They hold secrets, and are not to be shown.
#[derive(Clone)]
pub struct ClusterOptions {
    /// The node's name, as `GET /health` says it.
    pub name: String,
    /// The listener's profile.
    pub profile: ListenerProfile,
    /// Who is asked for the token.
    pub auth: Auth,
    /// True if requests need the token although the profile is open on loopback.
    pub require_token: bool,
    /// True if nobody needs the token for the Prometheus text.
    pub prometheus_open: bool,
    /// True if the development token is allowed off loopback: then nobody is asked for it there either.
    pub open: bool,
    /// What requests that need it send as `Authorization: Bearer …`.
    pub token: String,
    /// How long a request may take inside the cluster.
    pub deadline: Duration,
    /// Largest request body.
    pub max_body_bytes: usize,
    /// Folder of the node's files.
    pub data: PathBuf,
    /// The apps' own settings: tables of the configuration file by the apps' names.
    pub settings: BTreeMap<String, serde_json::Value>,
    /// What one client may ask of this node; `None` is no limit.
    pub rate_limit: Option<RateLimit>,
    /// The apps, and what several of them share.
    pub catalogue: &'static Catalogue,
    /// Values that they are started with.
    pub parts: Parts,
    /// Whose certificates are believed where other nodes' APIs speak HTTPS.
    pub tls: Option<Connector>,
}

impl Cluster {
    /// A cluster that nothing is known of yet.
    pub fn new(options: ClusterOptions) -> Self {
        let (now, news, own) = Default::default();
        let options = RwLock::new(Arc::new(options));
        Cluster(Arc::new(Inner { options, now, news, metrics: NodeMetrics::default(), own }))
    }

    /// The same cluster for another listener, with habits of its own.
    #[must_use]
    pub fn for_listener(&self, profile: ListenerProfile, require_token: bool) -> Self {
        let options = ClusterOptions { profile, require_token, ..ClusterOptions::clone(&self.options()) };
        let options = RwLock::new(Arc::new(options));
        let (now, news, own) = (self.0.now.clone(), self.0.news.clone(), self.0.own.clone());
        Cluster(Arc::new(Inner { options, now, news, metrics: self.0.metrics.clone(), own }))
    }

    fn now(&self) -> RwLockReadGuard<'_, Now> {
        self.0.now.read()
    }

    fn change(&self) -> RwLockWriteGuard<'_, Now> {
        self.0.now.write()
    }

    /// Puts replicas behind the listener, or takes them away.
    pub fn set_replicas(&self, replicas: Option<Replicas>) {
        self.change().replicas = replicas;
        self.0.news.notify_waiters();
    }

    /// This node; 0 as long as it does not know who it is.
    pub fn node(&self) -> NodeId {
        self.now().replicas.as_ref().map_or(0, |replicas| replicas.node)
    }

    /// Makes known what the meta group knows: a newer table for an older one.
    pub fn place(&self, view: View) {
        let mut now = self.change();
        if now.view.as_ref().is_some_and(|known| version(known) > version(&view)) {
            return;
        }
        if let Some(replicas) = &now.replicas {
            replicas.gateway.everybody_speaks(view.format);
            for spec in view.placement().into_iter().flat_map(|placement| &placement.partitions) {
                replicas.gateway.place_group(spec);
            }
            if let Some(table) = &view.table {
                replicas.gateway.place_group(&table.meta);
                replicas.gateway.transport().learn(table.directory());
                replicas.gateway.neighbours(table.regions.neighbours(replicas.node));
            }
        }
        now.view = Some(Arc::new(view));
        drop(now);
        self.0.news.notify_waiters();
    }

    /// What the meta group knows, once that is known here.
    pub fn view(&self) -> Option<Arc<View>> {
        self.now().view.clone()
    }

    /// Where partitions should live, once that is known.
    pub fn placement(&self) -> Option<Placement> {
        self.view()?.placement().cloned()
    }

    /// True if a partition has a leader, as far as is known here.
    pub(crate) fn hears_leader(&self, partition: GroupId) -> bool {
        self.now().replicas.as_ref().is_some_and(|replicas| replicas.gateway.hears_leader(partition))
    }

    /// Where parts of back-ups come from; `None` while there are no replicas here.
    pub(crate) fn source(&self) -> Option<Arc<Source>> {
        self.now().replicas.as_ref().map(|replicas| replicas.source.clone())
    }

    /// Says why this node cannot work, or that it can again.
    pub fn set_unavailable(&self, reason: Option<String>) {
        self.change().unavailable = reason;
    }

    /// Why this node cannot work, if it knows that it cannot.
    pub fn unavailable_reason(&self) -> Option<String> {
        self.now().unavailable.clone()
    }

    /// A peer that answers and cannot be talked to, and why.
    pub fn unusable_peer(&self) -> Option<(NodeId, String)> {
        self.now().replicas.as_ref().and_then(|replicas| replicas.gateway.transport().unusable_peer())
    }

    fn gateway(&self) -> Result<Gateway, ApiError> {
        self.now().replicas.as_ref().map(|replicas| replicas.gateway.clone()).ok_or(ApiError::NotReady)
    }

    /// Bytes of writes that wait on this node or are under way, and how many may.
    pub fn waiting_write_bytes(&self) -> (u64, u64) {
        self.gateway()
            .map_or((0, 0), |gateway| (gateway.waiting_bytes(), u64::from(gateway.waiting_budget_bytes())))
    }

    /// The cluster's time in milliseconds since the Unix epoch, as far as it is known here.
    pub fn agreed_ms(&self) -> Option<u64> {
        self.now().replicas.as_ref().and_then(|replicas| replicas.gateway.transport().clock().now_ms())
    }

    /// The cluster's time; as long as that is not known here, what this machine's clock shows. For what is
    /// only shown: an answer that depends on it takes [`Cluster::time_ms`].
    pub fn now_ms(&self) -> u64 {
        self.agreed_ms().unwrap_or_else(time::wall_ms)
    }

    /// The cluster's time; in a cluster whose format has none, what this machine's clock shows.
    ///
    /// # Errors
    /// [`ApiError::NotReady`] until a node that has started has heard it: its own clock may be far off.
    pub fn time_ms(&self) -> Result<u64, ApiError> {
        let has_none = || self.view().is_some_and(|view| view.format < replica::format::CLOCKS);
        self.agreed_ms().or_else(|| has_none().then(time::wall_ms)).ok_or(ApiError::NotReady)
    }

    /// By how much this machine's clock is ahead of the cluster's time, if that is known.
    pub fn clock_offset_ms(&self) -> Option<i64> {
        self.now().replicas.as_ref().and_then(|replicas| replicas.gateway.transport().clock().own_offset_ms())
    }

    /// The listener's options as they are now.
    pub fn options(&self) -> Arc<ClusterOptions> {
        self.0.options.read().clone()
    }

    /// Takes from `new` what can change while the listener runs: who is let in, and limits. Requests under
    /// way go on as they began.
    pub fn reload(&self, new: &ClusterOptions, require_token: bool) {
        let options = ClusterOptions {
            require_token,
            open: new.open,
            prometheus_open: new.prometheus_open,
            token: new.token.clone(),
            auth: new.auth,
            deadline: new.deadline,
            max_body_bytes: new.max_body_bytes,
            rate_limit: new.rate_limit,
            settings: new.settings.clone(),
            ..ClusterOptions::clone(&self.options())
        };
        *self.0.options.write() = Arc::new(options);
    }

    /// This node's own measurements.
    pub fn metrics(&self) -> &NodeMetrics {
        &self.0.metrics
    }

    /// An app's own value of that type on this node: made when it is first asked for, shared by its routes,
    /// its measurements and its service, and gone with the node.
    pub fn own<T: Any + Default + Send + Sync>(&self) -> Arc<T> {
        let mut own = self.0.own.lock();
        let value = own.entry(TypeId::of::<T>()).or_insert_with(|| Arc::new(T::default())).clone();
        // A type's id leads to a value of that type.
        value.downcast().unwrap_or_default()
    }

    /// How this node's replicas are; empty while there are none.
    pub async fn status(&self) -> Status {
        let status = self.now().replicas.as_ref().map(|replicas| replicas.status.clone());
        match status {
            Some(status) => status.get().await,
            None => Status::default(),
        }
    }

    /// The group that `name` lives in.
    ///
    /// # Errors
    /// If the placement is not known yet.
    pub fn group_of(&self, name: &str) -> Result<GroupId, ApiError> {
        Ok(partition::group_of(name, self.spread()?))
    }

    /// Over how many partitions names are spread.
    ///
    /// # Errors
    /// If the placement is not known yet.
    pub fn spread(&self) -> Result<u32, ApiError> {
        let now = self.now();
        let genesis = now.view.as_ref().and_then(|view| view.genesis.as_ref()).ok_or(ApiError::NotReady)?;
        Ok(u32::try_from(genesis.partitions.len()).unwrap_or(u32::MAX))
    }

    /// The number of the worker that `group` began to be at home at, counted from 1: the same for ever,
    /// whoever leads and whatever moves, so that an answer never changes. 1 where a control node founded the
    /// cluster alone, before there were workers.
    pub fn home_worker(&self, group: GroupId) -> u64 {
        let now = self.now();
        let genesis = now.view.as_ref().and_then(|view| view.genesis.as_ref());
        let place = genesis.and_then(|genesis| {
            let home = genesis.partitions.iter().find(|spec| spec.group == group)?.home;
            genesis.workers.iter().position(|worker| *worker == home)
        });
        place.map_or(1, |place| place as u64 + 1)
    }

    /// When a request that begins now has to be answered.
    pub fn deadline(&self) -> Instant {
        Instant::now() + self.0.options.read().deadline
    }

    /// Puts a command into a group's log and waits for its answer.
    ///
    /// # Errors
    /// [`ApiError`].
    pub async fn write(&self, group: GroupId, envelope: Envelope) -> Result<Written, ApiError> {
        Ok(self.gateway()?.write(group, envelope, self.deadline()).await?)
    }

    /// Asks the leader of group 0 to take a node in. Nodes of older formats put the command into the log.
    ///
    /// # Errors
    /// [`ApiError`].
    pub async fn join(&self, command: &Command) -> Result<Vec<u8>, ApiError> {
        if self.view().is_none_or(|view| view.format < replica::format::TRUST) {
            let envelope = Envelope { key: None, payload: command.encode() };
            return Ok(self.write(META_GROUP, envelope).await?.answer);
        }
        match self.gateway()?.join(command.encode(), self.deadline()).await {
            Some(Response::Proposed { answers, .. }) => match answers.into_iter().next() {
                Some(Answer::Applied(answer)) => Ok(answer),
                _ => Err(ApiError::Internal),
            },
            Some(Response::Refused(Refusal::Busy)) => Err(WriteError::Busy.into()),
            // Asked again with the same token, it gets the same id.
            _ => Err(WriteError::Unknown.into()),
        }
    }

    /// Asks a group's state machine.
    ///
    /// # Errors
    /// [`ApiError`].
    pub async fn read(
        &self,
        group: GroupId,
        query: Vec<u8>,
        consistency: Consistency,
    ) -> Result<ReadAnswer, ApiError> {
        Ok(self.gateway()?.read(group, query, consistency, self.deadline()).await?)
    }

    /// All partitions' groups, once they are known.
    pub fn partitions(&self) -> Vec<GroupId> {
        let placement = self.placement();
        placement.into_iter().flat_map(|placement| placement.partitions).map(|spec| spec.group).collect()
    }

    /// The settings of the app of that name; without any, the defaults.
    ///
    /// # Errors
    /// A text that says which setting makes no sense.
    pub fn settings<T: DeserializeOwned + Default>(&self, app: &str) -> Result<T, String> {
        match self.options().settings.get(app) {
            Some(table) => serde_json::from_value(table.clone()).map_err(|error| format!("{app}: {error}")),
            None => Ok(T::default()),
        }
    }

    /// Refuses settings of apps that make no sense, or that no app has. Says those that hold, by app, with what the
    /// configuration file leaves out.
    ///
    /// # Errors
    /// A text that says what is allowed.
    pub fn check_settings(&self) -> Result<BTreeMap<String, serde_json::Value>, String> {
        let settable = |app: &&&App| app.check_settings.is_some();
        let apps = self.options().catalogue.apps;
        for name in self.options().settings.keys() {
            if !apps.iter().filter(settable).any(|app| app.name == name) {
                let names: Vec<_> = apps.iter().filter(settable).map(|app| app.name).collect();
                return Err(format!("apps.{name}: no such app has settings; there are {names:?}"));
            }
        }
        let checked = apps.iter().filter_map(|app| Some((app.name, app.check_settings?)));
        checked.map(|(name, check)| check(self).map(|table| (name.to_owned(), table))).collect()
    }

    /// Refuses what nodes that speak less than `format` would not understand, as long as some may belong to
    /// the cluster. A node that has just started hears within a moment that there are none.
    ///
    /// # Errors
    /// [`ApiError::NotReady`].
    pub async fn check_format(&self, format: u32) -> Result<(), ApiError> {
        let deadline = Instant::now() + FORMAT_PATIENCE;
        while self.view().is_none_or(|view| view.format < format) {
            if Instant::now() >= deadline {
                return Err(ApiError::NotReady);
            }
            time::sleep(FORMAT_PAUSE).await;
        }
        Ok(())
    }

    /// Puts an app's command into a group's log; gives the app's reply.
    ///
    /// # Errors
    /// [`ApiError`]; also as long as nodes of an older version may belong to the cluster, that would not
    /// understand it.
    pub async fn command<R: DeserializeOwned>(
        &self,
        app: &App,
        group: GroupId,
        key: Option<String>,
        command: &impl Serialize,
    ) -> Result<R, ApiError> {
        if app.number != 0 {
            self.check_format(replica::format::SEVERAL_APPS).await?;
        }
        let payload = append_to(mark(app.number, Vec::new()), command);
        let written = self.write(group, Envelope { key, payload }).await?;
        postcard::from_bytes(&written.answer).map_err(|_| ApiError::Internal)
    }

    /// Asks an app's state machine; gives its answer and the index that it comes from.
    ///
    /// # Errors
    /// [`ApiError`].
    pub async fn query<R: DeserializeOwned + Send + 'static>(
        &self,
        app: &App,
        group: GroupId,
        query: &impl Serialize,
        consistency: Consistency,
    ) -> Result<(R, u64), ApiError> {
        self.query_until(app, group, query, consistency, self.deadline()).await
    }

    /// The same for one of several questions that a request asks, which has to be answered by `deadline`.
    ///
    /// # Errors
    /// [`ApiError`].
    pub async fn query_until<R: DeserializeOwned + Send + 'static>(
        &self,
        app: &App,
        group: GroupId,
        query: &impl Serialize,
        consistency: Consistency,
        deadline: Instant,
    ) -> Result<(R, u64), ApiError> {
        let query = mark(app.number, to_bytes(query));
        let ReadAnswer { applied, answer } =
            self.gateway()?.read(group, query, consistency, deadline).await?;
        let answer_is_large = answer.len() > LARGE_ANSWER;
        let decode = move || {
            rt::task::work(answer.len() as u64);
            postcard::from_bytes(&answer).map_err(|_| ApiError::Internal)
        };
        // What takes long is kept off the threads that everything else waits for.
        let answer = if answer_is_large { rt::task::background(decode).await } else { decode() };
        Ok((answer?, applied))
    }
}
