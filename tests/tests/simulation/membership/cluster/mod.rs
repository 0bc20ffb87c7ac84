//! A cluster in a world, with clients at work and judges watching.

mod asked;
mod folder;

use check::Violation;
use parking_lot::Mutex;
use replica::NodeId;
use rt::sim::World;
use rt::sim::machine::MachineId;
use rt::time::{self, Instant};
use seedstorm::{Stage, Verdict};
use serde_json::Value;
use server::backup::BackupOptions;
use server::{NodeOptions, Role};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;
use storm::aftermath::Aftermath;
use storm::scenario::workload::{ClientContext, OutcomeKind, Workload};
use storm::scenario::{Knobs, Scenario, TOKEN, api_of, client_ip, ip_of, machine_names, peer_of};
use storm::system::raftmetrics::Clients;
use storm::watch::{Found, Watch};

pub const SECOND: Duration = Duration::from_secs(1);
/// Longest wait for a change of members, without faults.
pub const CHANGE: Duration = Duration::from_secs(20);
const CLIENTS: u32 = 3;
const PARTITIONS: u32 = 3;

/// A machine with a node, and what can be told to its next start.
pub struct Member {
    pub machine: MachineId,
    pub number: u64,
    format: Arc<AtomicU64>,
    spoiled: Arc<AtomicBool>,
    /// Its data are copied at its next start, before anything else.
    copies: Arc<AtomicBool>,
    pub ended: Arc<Mutex<Option<String>>>,
}

pub struct TestCluster {
    stage: Stage,
    pub world: Arc<World>,
    /// Peer addresses that were changed by hand, where they are configured at all.
    moved: Arc<Mutex<BTreeMap<NodeId, String>>>,
    /// Nodes of older versions, which prove nothing, belong to it from each node's next start on.
    migrates: Arc<AtomicBool>,
    /// A store that was copied.
    copied: Arc<Mutex<folder::Files>>,
    /// What the next machine finds on its disk.
    planted: Option<folder::Files>,
    knobs: Knobs,
    watch: Arc<Watch>,
    found: Found,
    pub members: BTreeMap<String, Member>,
    /// For looking from outside.
    pub window: MachineId,
    clients: Vec<MachineId>,
    system: Clients,
    stop: Arc<AtomicBool>,
    pub seed: u64,
}

/// Runs `story` in a cluster of some workers under each of a few seeds.
pub fn stories<F>(seeds: std::ops::Range<u64>, workers: u64, story: fn(TestCluster) -> F)
where
    F: Future<Output = ()> + 'static,
{
    stories_in_regions(seeds, workers, 0, story);
}

/// The same in this many regions; 0 is none.
pub fn stories_in_regions<F>(
    seeds: std::ops::Range<u64>,
    workers: u64,
    regions: u64,
    story: fn(TestCluster) -> F,
) where
    F: Future<Output = ()> + 'static,
{
    // Read outside too: what the watch has seen may be why a story panics.
    let found = Found::default();
    let watched = found.clone();
    let sweep = seedstorm::hunt(seeds, move |stage: Stage| async move {
        let mut cluster = TestCluster::new(stage, workers, regions, watched.clone());
        for (name, number) in machine_names(workers).into_iter().zip(1..) {
            cluster.build(&name, number, cluster.knobs.node_options(number));
        }
        story(cluster).await;
        Verdict::from(watched.lock().clone())
    });
    let found: Vec<Violation> = found.lock().clone();
    assert!(sweep.held() && found.is_empty(), "{sweep}\n{found:#?}");
}

impl TestCluster {
    fn new(stage: Stage, workers: u64, regions: u64, found: Found) -> Self {
        let (world, seed) = (stage.world().clone(), stage.seed());
        let mut plan = Scenario::named("calm").unwrap().plan(seed);
        // Small logs: members that come late need snapshots.
        for (knob, value) in [
            ("workers", workers),
            ("partitions", u64::from(PARTITIONS)),
            ("clients", u64::from(CLIENTS)),
            ("compact_after_entries", 30),
            ("trailing_entries", 4),
            ("snapshot_chunk_bytes", 500),
        ] {
            plan.knobs.insert(knob.into(), value);
        }
        if regions > 0 {
            plan.knobs.insert("regions".into(), regions);
        }
        let machine = |world: &Arc<World>, number| {
            let name = format!("client-{number}");
            world.add_machine(&name, client_ip(number), std::future::pending::<()>)
        };
        let window = machine(&world, 0);
        let clients = (1..=CLIENTS).map(|number| machine(&world, number)).collect();
        TestCluster {
            knobs: Knobs::of(&plan).unwrap(),
            watch: Watch::new(world.clone(), found.clone()),
            found,
            members: BTreeMap::new(),
            window,
            clients,
            system: Clients::new(&world, 6),
            stop: Arc::default(),
            moved: Arc::default(),
            migrates: Arc::default(),
            copied: Arc::default(),
            planted: None,
            seed,
            world,
            stage,
        }
    }

    /// Puts a node on a machine of its own and starts it.
    fn build(&mut self, name: &str, number: u64, mut options: NodeOptions) {
        if self.planted.is_none() {
            // A copy has its original's id, and is watched by nobody.
            options.observer = Some(self.watch.clone());
        }
        let format = Arc::new(AtomicU64::new(u64::from(replica::format::FORMAT)));
        let ended = Arc::<Mutex<Option<String>>>::default();
        let spoiled = Arc::<AtomicBool>::default();
        let (speaks, end, spoil) = (format.clone(), ended.clone(), spoiled.clone());
        let (moved, migrates) = (self.moved.clone(), self.migrates.clone());
        let (copies, copied) = (Arc::<AtomicBool>::default(), self.copied.clone());
        let copying = copies.clone();
        let planted = Arc::new(Mutex::new(self.planted.take()));
        let machine = self.stage.machine_at(name, ip_of(number), move || {
            let (speaks, end, mut options) = (speaks.clone(), end.clone(), options.clone());
            let (spoil, copying, copied) = (spoil.clone(), copying.clone(), copied.clone());
            let (planted, migrates) = (planted.lock().take(), migrates.clone());
            for (node, address) in moved.lock().iter() {
                if let Some(peer) = options.peers.get_mut(node) {
                    peer.clone_from(address);
                }
                if *node == options.id {
                    options.peer_listen.clone_from(address);
                }
            }
            async move {
                if spoil.swap(false, Ordering::Relaxed) {
                    let data = options.data.clone();
                    rt::task::blocking(move || folder::damage(&data)).await;
                }
                if let Some(bytes) = planted {
                    let data = options.data.clone();
                    rt::task::blocking(move || folder::write(&data, &bytes)).await;
                }
                if copying.swap(false, Ordering::Relaxed) {
                    let data = options.data.clone();
                    let read = rt::task::blocking(move || folder::read(&data)).await;
                    *copied.lock() = read;
                }
                options.tuning.format = speaks.load(Ordering::Relaxed) as u32;
                options.accept_unproven_peers = migrates.load(Ordering::Relaxed);
                let said = match server::start(options).await {
                    Err(error) => error.to_string(),
                    Ok(mut node) => {
                        let ended = node.ended().await;
                        // Its listener still answers: whoever asks hears why.
                        let said = ended.map_or_else(|error| error.to_string(), |()| "removed".into());
                        *end.lock() = Some(said);
                        std::future::pending().await
                    }
                };
                // Some stories want a node that does not start: they judge that, and not the stage.
                *end.lock() = Some(said);
                Ok::<(), String>(())
            }
        });
        self.members.insert(name.into(), Member { machine, number, format, spoiled, copies, ended });
    }

    /// A new machine, whose node joins the cluster.
    pub fn newcomer(&mut self, name: &str, number: u64) {
        let members = self.members.values().map(|member| peer_of(member.number)).collect();
        let (peer, api) = (peer_of(number), api_of(number));
        let mut options = NodeOptions::joining(members, Role::Worker, &peer, &api, "/data".into());
        let like = self.knobs.node_options(2);
        (options.token, options.request_deadline, options.tuning, options.secret) =
            (like.token, like.request_deadline, like.tuning, like.secret);
        options.tls = like.tls;
        options.name = Some(name.into());
        self.build(name, number, options);
    }

    /// The machine comes up again with an empty disk.
    pub fn wipe(&self, name: &str) {
        let member = &self.members[name];
        self.world.crash(member.machine);
        self.world.wipe_disk(member.machine);
        self.world.start(member.machine);
    }

    /// The machine comes up again, and some of its data make no sense.
    pub fn spoil(&self, name: &str) {
        let member = &self.members[name];
        self.world.crash(member.machine);
        member.spoiled.store(true, Ordering::Relaxed);
        self.world.start(member.machine);
    }

    /// Its data are copied when it is started next, for a [`TestCluster::impostor`].
    pub fn copies(&self, name: &str) {
        self.members[name].copies.store(true, Ordering::Relaxed);
    }

    /// It is of no interest any more: down for good, or to be left alone.
    pub fn forget(&mut self, name: &str) {
        self.members.remove(name);
    }

    /// A second process under the id `id`, on a machine of its own: with an empty folder, or with the data that
    /// were copied.
    pub fn impostor(&mut self, name: &str, id: NodeId, number: u64, with_data: bool) {
        let mut options = self.knobs.node_options(id);
        options.listen = api_of(number);
        options.peer_listen = peer_of(number);
        options.peers.insert(id, peer_of(number));
        if with_data {
            let bytes = self.copied.lock().clone();
            assert!(!bytes.is_empty(), "nothing was copied");
            options.data = "/copy".into();
            self.planted = Some(bytes);
        }
        self.build(name, number, options);
    }

    /// A machine on which nothing runs by itself.
    pub fn idle(&self, name: &str, number: u64) -> MachineId {
        self.world.add_machine(name, ip_of(number), std::future::pending::<()>)
    }

    /// Takes a back-up from a machine that is no member's. Gives the moments between which it was taken.
    pub async fn back_up(&self, machine: MachineId, file: &Path) -> (u64, u64) {
        let apis = self.members.values().map(|member| api_of(member.number)).collect();
        let options = BackupOptions { apis, token: TOKEN.into(), tls: None, file: file.to_owned() };
        let world = self.world.clone();
        let taken = self.world.spawn_on(machine, async move {
            let began_ns = world.now_ns();
            let taken = server::backup::take(&options, &mut |_| ()).await;
            (taken.map(|_| (began_ns, world.now_ns())), options)
        });
        let (taken, options) = taken.await.expect("the machine lives");
        taken.unwrap_or_else(|error| panic!("seed {}: {:?}: {error}", self.seed, options.apis))
    }

    /// The options of node 1 of another cluster, on machine `number`.
    pub fn elsewhere(&self, number: u64) -> NodeOptions {
        let like = self.knobs.node_options(2);
        let mut options =
            NodeOptions::new(1, Role::All, &api_of(number), [(1, peer_of(number))].into(), "/new".into());
        // Where the nodes have certificates in place of a secret, it has one of its own.
        let secret = like.secret.or_else(|| Some(storm::scenario::secret()));
        (options.token, options.request_deadline, options.tuning, options.secret) =
            (like.token, like.request_deadline, like.tuning, secret);
        options
    }

    /// What is wrong with a copy that lives on machine `number`, and was taken between those two moments.
    pub async fn judge_copy(&self, number: u64, (began_ns, ended_ns): (u64, u64)) -> Vec<Violation> {
        let (system, context) = (
            self.system.clone(),
            ClientContext { endpoints: vec![api_of(number)], ..self.client_context(2000) },
        );
        let copy = self.look(async move { system.copy(context).await }).await.expect("the copy can be read");
        self.system.judge_copy(began_ns, ended_ns, &copy)
    }

    /// The cluster's id, as a machine's node shows it to guests.
    pub async fn identity(&self, name: &str) -> Option<u64> {
        let (address, like) = (peer_of(self.members[name].number), self.knobs.node_options(1));
        let asked = async move {
            let mut own = replica::Credentials::new(like.secret);
            own.tls = like.tls.peers;
            replica::transport::PeerSession::enter(&address, &own, 0, 0).await.ok()?.cluster()
        };
        self.look(asked).await
    }

    /// A configured node listens at another port from its next start on, and nodes whose configuration
    /// names it know that from theirs on.
    pub fn moves(&self, name: &str, port: u16) {
        let number = self.members[name].number;
        self.moved.lock().insert(number, format!("{}:{port}", ip_of(number)));
    }

    /// How far a node's replica of a group has applied the log; 0 if there is none.
    pub async fn applied(&self, name: &str, group: u64) -> u64 {
        let stats = self.ask("GET", self.members[name].number, "/replicas", Value::Null).await;
        let groups = stats.map(|(_, stats)| stats["groups"].clone()).unwrap_or_default();
        let mut groups = groups.as_array().into_iter().flatten();
        groups
            .find(|found| found["group"] == group)
            .and_then(|found| found["applied_index"].as_u64())
            .unwrap_or(0)
    }

    /// The format that a node speaks from its next start on.
    pub fn speaks(&self, name: &str, format: u64) {
        self.migrates.store(true, Ordering::Relaxed);
        self.members[name].format.store(format, Ordering::Relaxed);
    }

    fn aftermath(&self) -> Aftermath {
        let live = self.members.iter().filter(|(_, member)| member.ended.lock().is_none());
        Aftermath {
            world: self.world.clone(),
            endpoints: live.map(|(name, member)| (name.clone(), api_of(member.number))).collect(),
            token: TOKEN.into(),
            recovery: storm::aftermath::RECOVERY,
            probes: Aftermath::probes(PARTITIONS),
        }
    }

    /// Writes to every partition through some of the machines; true if all were acknowledged in time.
    pub async fn can_write_through(&self, names: &BTreeSet<String>) -> bool {
        let mut aftermath = self.aftermath();
        aftermath.endpoints.retain(|name, _| names.contains(name));
        aftermath.recovery = 8 * SECOND;
        let facts = self.look(async move { aftermath.liveness().await }).await;
        let mut writes = facts.probes.iter().filter(|probe| probe.name.starts_with("a write to"));
        writes.all(|probe| probe.done_ns.is_some())
    }

    /// Runs `future` where the cluster is looked at from.
    pub async fn look<T: Send + 'static>(&self, future: impl Future<Output = T> + Send + 'static) -> T {
        self.world.spawn_on(self.window, future).await.expect("the window's machine lives")
    }

    /// Waits until everybody is ready, and lets clients work.
    pub async fn open(&self) {
        self.ready().await;
        self.work();
    }

    /// Waits until everybody is ready.
    pub async fn ready(&self) {
        let aftermath = self.aftermath();
        assert!(self.look(async move { aftermath.wait_ready(CHANGE).await }).await, "not ready");
    }

    /// Lets clients work, until [`TestCluster::close`].
    pub fn work(&self) {
        for (number, machine) in (0..).zip(&self.clients) {
            self.world.spawn_on(*machine, self.system.client(self.client_context(number)));
        }
    }

    /// What client `number` works with.
    fn client_context(&self, number: u32) -> ClientContext {
        let live = self.members.values().filter(|member| member.ended.lock().is_none());
        ClientContext {
            number,
            endpoints: live.map(|member| api_of(member.number)).collect(),
            token: TOKEN.into(),
            rng: self.stage.rng(number),
            pause: Duration::from_millis(60),
            arrivals: Default::default(),
            stop: self.stop.clone(),
        }
    }

    /// Ends the load; then everything must work within its time, and every judge is asked.
    pub async fn close(self) {
        self.stop.store(true, Ordering::Relaxed);
        time::sleep(4 * SECOND).await;
        let aftermath = self.aftermath();
        let after = aftermath.clone();
        let facts = self.look(async move { after.liveness().await }).await;
        let late = check::judge_liveness(&facts);
        assert!(late.is_empty(), "{late:#?}\n{}", self.all_stats().await);
        let context = self.client_context(1000);
        let system = self.system.clone();
        assert!(self.look(async move { system.collect(context).await }).await, "no readable state");
        let ok =
            self.system.operations().iter().filter(|operation| operation.outcome == OutcomeKind::Ok).count();
        assert!(ok >= 50, "too little was done to judge");
        let found = self.system.judge(&BTreeSet::new());
        assert!(found.is_empty(), "{found:#?}");
        assert!(self.found.lock().is_empty(), "{:#?}", self.found.lock());
    }
}
