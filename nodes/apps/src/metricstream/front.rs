//! What a node keeps for its listener: who may post how much, and what was counted but not replicated yet.
//!
//! A request over its client's limit costs no log entry. It is counted here, and once a second what was
//! counted goes into the log of the first partition, under a key of its own, so that no retry doubles it.
//! A node that dies loses what it counted in its last second. Whoever asks a node for the counts sees at
//! least what that node has counted.

use super::APP;
use super::command::{Command, Counts, Reply};
use super::export;
use super::queue;
use super::settings::Settings;
use http::{HeaderMap, header};
use parking_lot::Mutex;
use platform::cluster::{Cluster, ClusterOptions, Moves};
use platform::http::error::ApiError;
use platform::http::limiter::{Limiter, RetryAfter};
use platform::http::rate_limit::RateLimit;
use platform::profile::{Auth, ListenerProfile};
use replica::GroupId;
use replica::format::{CLOCKS, SERIES_EXPIRE};
use rt::guard::owner;
use rt::task::TaskGroup;
use rt::time::{self, Instant};
use std::collections::BTreeMap;
use std::future::pending;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::Notify;

/// Header that names a client where `Authorization` is taken by a token.
pub const CLIENT_ID: &str = "x-client-id";
const FLUSH_EVERY: Duration = Duration::from_secs(1);
/// Longest pause between two looks at what is too old: a tenth of how long points are kept, if that is less.
const RETAIN_EVERY: Duration = Duration::from_secs(60);

/// A node's front.
pub struct Front {
    /// Of listeners with this system's profile, and of others.
    gates: [Mutex<Gate>; 2],
    /// Keeps clients from choosing names that meet in one hash.
    seed: u64,
    limited: AtomicU64,
    invalid: AtomicU64,
    /// Told when one of them was counted.
    counted: Notify,
    flushing: tokio::sync::Mutex<Flushing>,
}

/// Who may post how much, and the settings that say so.
#[derive(Default)]
struct Gate {
    /// As they were when they were last read; `None` before that.
    settings: Option<Option<serde_json::Value>>,
    open: Option<(RateLimit, Limiter<u128>)>,
}

impl Gate {
    /// The limit of now: settings can change while the node runs.
    fn now(
        &mut self,
        cluster: &Cluster,
        options: &ClusterOptions,
    ) -> Option<(RateLimit, &mut Limiter<u128>)> {
        let settings = options.settings.get(APP.name);
        if self.settings.as_ref().is_none_or(|known| known.as_ref() != settings) {
            // Settings that make no sense have kept the node from starting, or from taking them.
            let rate = Settings::of(cluster).ok().and_then(|settings| settings.rate_limit);
            let same = self.open.take().filter(|(before, _)| Some(*before) == rate);
            // Another limit: everybody begins anew.
            self.open = same.or(rate.map(|rate| (rate, Limiter::new(rate.limit, rate.window))));
            self.settings = Some(settings.cloned());
        }
        self.open.as_mut().map(|(rate, limiter)| (*rate, limiter))
    }
}

/// What is on its way into the log.
struct Flushing {
    life: u64,
    number: u64,
    under_way: Option<Counts>,
}

impl Default for Front {
    fn default() -> Self {
        let flushing = Flushing { life: rt::random::u64(), number: 0, under_way: None };
        Front {
            gates: Default::default(),
            seed: rt::random::u64(),
            limited: AtomicU64::new(0),
            invalid: AtomicU64::new(0),
            counted: Notify::new(),
            flushing: tokio::sync::Mutex::new(flushing),
        }
    }
}

impl Front {
    /// The front of a node.
    pub fn of(cluster: &Cluster) -> Arc<Self> {
        cluster.own()
    }

    /// Lets a request in, or tells its client to wait. Needs nothing but its head.
    ///
    /// # Errors
    /// [`ApiError::TooManyRequests`].
    pub fn admit(
        &self,
        cluster: &Cluster,
        options: &ClusterOptions,
        headers: &HeaderMap,
        peer: IpAddr,
    ) -> Result<(), ApiError> {
        let gate = &self.gates[usize::from(options.profile == ListenerProfile::MetricStream)];
        // What a panic left behind is still a list of admissions.
        let mut gate = gate.lock();
        let Some((rate, limiter)) = gate.now(cluster, options) else { return Ok(()) };
        let client = self.client(options, headers, peer);
        limiter.admit(&client, Instant::now()).map_err(|RetryAfter(retry_after)| {
            self.limited.fetch_add(1, Ordering::Relaxed);
            self.counted.notify_one();
            ApiError::TooManyRequests { rate, retry_after }
        })
    }

    /// Who asks, as a hash: of the name that it gives itself, or of its address.
    fn client(&self, options: &ClusterOptions, headers: &HeaderMap, peer: IpAddr) -> u128 {
        let own = options.profile == ListenerProfile::MetricStream
            && !options.require_token
            && options.auth != Auth::Strict;
        let name = if own {
            headers.get(header::AUTHORIZATION).filter(|value| !is_bearer(value.as_bytes()))
        } else {
            headers.get(CLIENT_ID)
        };
        let hash = |bytes: &[u8], kind| xxhash_rust::xxh3::xxh3_128_with_seed(bytes, self.seed ^ kind);
        match (name, owner(peer)) {
            (Some(name), _) => hash(name.as_bytes(), 0),
            (None, IpAddr::V4(address)) => hash(&address.octets(), 1),
            (None, IpAddr::V6(address)) => hash(&address.octets(), 2),
        }
    }

    /// Counts metrics, or bodies, that broke a rule without anything being stored.
    pub fn count_invalid(&self, count: u64) {
        self.invalid.fetch_add(count, Ordering::Relaxed);
        self.counted.notify_one();
    }

    /// Brings what was counted here into the log.
    ///
    /// # Errors
    /// [`ApiError`]; it is tried again then, and never counted twice.
    pub async fn flush(&self, cluster: &Cluster) -> Result<(), ApiError> {
        let mut flushing = self.flushing.lock().await;
        loop {
            let counts = match flushing.under_way {
                Some(counts) => counts,
                None => Counts {
                    limited: self.limited.swap(0, Ordering::Relaxed),
                    invalid: self.invalid.swap(0, Ordering::Relaxed),
                    ..Counts::default()
                },
            };
            if counts == Counts::default() {
                return Ok(());
            }
            flushing.under_way = Some(counts);
            let group = *cluster.partitions().first().ok_or(ApiError::NotReady)?;
            // No header can carry this key: it begins with a control character.
            let key = format!("\u{1}metricstream:{:x}:{}", flushing.life, flushing.number);
            let command = Command::Count(counts);
            let _: Reply = cluster.command(&APP, group, Some(key), &command).await?;
            flushing.under_way = None;
            flushing.number += 1;
        }
    }
}

fn is_bearer(value: &[u8]) -> bool {
    value.get(..7).is_some_and(|scheme| scheme.eq_ignore_ascii_case(b"Bearer "))
}

/// What a node does beside answering: writes `metrics.jsonl`, brings in its counts, and has what is too old
/// forgotten.
pub async fn serve(cluster: Cluster) {
    let tasks = TaskGroup::default();
    if let Some(export) = Settings::of(&cluster).ok().and_then(|settings| settings.export) {
        tasks.spawn(export::run(cluster.clone(), export));
    }
    if let Ok(Settings { queue_in, queue_out, .. }) = Settings::of(&cluster) {
        queue::serve(&cluster, queue_in, queue_out, &tasks);
    }
    let front = Front::of(&cluster);
    let (mut keeper, mut waits) = (Keeper::default(), false);
    loop {
        if !waits {
            rt::select! {
                () = front.counted.notified() => {}
                () = keeper.due(&cluster) => {}
            }
        }
        time::sleep(FLUSH_EVERY).await;
        let flushed = front.flush(&cluster).await;
        waits = flushed.is_err();
        if let Err(error) = flushed {
            tracing::debug!(%error, "counts of MetricStream wait");
        }
        keeper.look(&cluster).await;
    }
}

/// Tells the partitions that this node leads how long to keep points, by the time of their logs.
#[derive(Default)]
struct Keeper {
    /// When each was told last.
    told: BTreeMap<GroupId, Instant>,
    /// Then there is something to do, whatever happens.
    next: Option<Instant>,
    /// [`Cluster::moves`] before all that this node leads had been told.
    seen: Moves,
}

impl Keeper {
    /// Waits until there may be something to tell.
    async fn due(&self, cluster: &Cluster) {
        let next = async {
            match self.next {
                Some(next) => time::sleep_until(next).await,
                None => pending().await,
            }
        };
        rt::select! {
            () = cluster.move_since(self.seen) => {}
            () = next => {}
        }
    }

    /// Tells each partition that was not told for a while. Who begins to lead does it at once. Before all logs have the
    /// cluster's time nothing is forgotten.
    async fn look(&mut self, cluster: &Cluster) {
        let moves = cluster.moves();
        if moves == self.seen && self.next.is_none_or(|next| Instant::now() < next) {
            return;
        }
        let Some(placement) = cluster.placement() else { return };
        if cluster.view().is_none_or(|view| view.format < CLOCKS) {
            return;
        }
        let led = cluster.status().await.groups;
        let led = |group| led.iter().any(|found| found.group == group && found.leads);
        self.told.retain(|group, _| led(*group));
        // Each time anew: it can change while the node runs.
        let for_ms = Settings::of(cluster).map_or(u64::MAX, |settings| settings.retention_ms);
        let every = Duration::from_millis(for_ms / 10).min(RETAIN_EVERY);
        let mut all = true;
        for group in placement.partitions.iter().map(|spec| spec.group).filter(|group| led(*group)) {
            if self.told.get(&group).is_none_or(|told| told.elapsed() >= every) {
                all &= self.tell(cluster, group, for_ms).await;
            }
        }
        self.next = self.told.values().min().map(|told| *told + every);
        if all {
            self.seen = moves;
        }
    }

    /// False if it is to be tried again soon.
    async fn tell(&mut self, cluster: &Cluster, group: GroupId, for_ms: u64) -> bool {
        let all_know = cluster.view().is_some_and(|view| view.format >= SERIES_EXPIRE);
        let command = if all_know { Command::Expire { for_ms } } else { Command::Keep { for_ms } };
        let reply = cluster.command::<Reply>(&APP, group, None, &command).await;
        if let Err(error) = &reply {
            tracing::debug!(%error, group, "retention of MetricStream waits");
        }
        let told = matches!(reply, Ok(Reply::Done { .. }));
        if told {
            self.told.insert(group, Instant::now());
        }
        told
    }
}
