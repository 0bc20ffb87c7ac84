//! A new cluster that begins with a back-up of the simulated one: in some seeds what is stored is read there. So the
//! checkers of every system look at back-ups too.
//!
//! The back-up is begun when the clients have ended and the last fault is healed, while the cluster recovers. Some new
//! clusters have three nodes that start at the same time, one on the restored data and two on empty directories. These
//! have to join the first one, and what is stored is read from the last of them.

use super::aftermath::{PAUSE, REPLACEMENT, tell};
use crate::scenario::{Knobs, api_of, ip_of, peer_of};
use replica::NodeId;
use rt::sim::World;
use rt::sim::machine::MachineId;
use rt::sim::task::JoinHandle;
use rt::time::{self, Instant};
use server::backup::{BackupError, BackupOptions};
use server::{NodeOptions, Role};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Number of the machine that the new cluster's node 1 lives on, the others follow: no plan has so many nodes.
const FIRST: u64 = 200;
/// Nodes that start at the same time.
const TOGETHER: u64 = 3;
pub(crate) const FILE: &str = "/backup/file";

/// A new cluster in the making.
pub(crate) struct Restored {
    /// Its nodes' machines and options. The first one gets the data.
    nodes: Vec<(MachineId, NodeOptions)>,
    taking: JoinHandle<Result<(), BackupError>>,
}

impl Restored {
    /// Begins to back the cluster up, if the knobs say so. Where messages still come from a broker in the end, they go
    /// to the first cluster: then that one is read.
    pub(crate) fn begin(world: &Arc<World>, knobs: &Knobs, apis: Vec<String>) -> Option<Self> {
        let count = match knobs.cluster.restored {
            0 => return None,
            1 => 1,
            _ => TOGETHER,
        };
        if !knobs.system.machines(&knobs.values).is_empty() {
            return None;
        }
        let place = |options: NodeOptions| {
            let name = format!("restored-{}", options.id);
            (world.add_machine(&name, ip_of(FIRST + options.id - 1), std::future::pending::<()>), options)
        };
        let nodes: Vec<(MachineId, NodeOptions)> =
            options(knobs, FIRST, count).into_iter().map(place).collect();
        let (machine, options) = nodes.first()?;
        let asked =
            BackupOptions { apis, token: options.token.clone(), tls: None, file: PathBuf::from(FILE) };
        let taking = world.spawn_on(*machine, take(asked));
        Some(Restored { nodes, taking })
    }

    /// Restores the back-up and starts the nodes of the new cluster. Gives the API address of the last one, which takes
    /// part by then.
    ///
    /// # Errors
    /// Why there is none.
    pub(crate) async fn start(self, world: &World) -> Result<String, String> {
        let Restored { nodes, taking } = self;
        taking.await.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
        let (Some((first, options)), Some((last, joined))) = (nodes.first(), nodes.last()) else {
            return Err("there is no machine for it".into());
        };
        restore(world, *first, options).await?;
        let start = |(machine, options): &(MachineId, NodeOptions)| {
            world.spawn_on(*machine, start_node(options.clone()))
        };
        let starting: Vec<JoinHandle<Result<(), String>>> = nodes.iter().map(start).collect();
        for started in starting {
            started.await.map_err(|error| error.to_string())??;
        }
        if nodes.len() > 1 {
            let ready = world.spawn_on(*last, takes_part(joined.listen.clone(), joined.token.clone()));
            ready.await.map_err(|error| error.to_string())??;
        }
        Ok(joined.listen.clone())
    }
}

/// Takes a backup, into a folder that is made for it.
pub(crate) async fn take(asked: BackupOptions) -> Result<(), BackupError> {
    let folder = rt::task::blocking(|| rt::disk::create_durable_dir(Path::new("/backup"))).await;
    folder.map_err(|source| BackupError::File { path: asked.file.clone(), source })?;
    server::backup::take(&asked, &mut |_| ()).await.map(drop)
}

/// Makes the backup on a machine the data of its node.
pub(crate) async fn restore(world: &World, machine: MachineId, options: &NodeOptions) -> Result<(), String> {
    let data = options.data.clone();
    let restore = move || server::restore::restore(Path::new(FILE), &data, 1, &mut |_, _| ());
    let restoring = world.spawn_on(machine, async move { rt::task::blocking(restore).await.map(drop) });
    restoring.await.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
}

/// Starts the only node of a restored cluster, and waits until it is ready.
pub(crate) async fn start_alone(
    world: &World,
    machine: MachineId,
    options: NodeOptions,
) -> Result<(), String> {
    let starting = world.spawn_on(machine, async move {
        let (api, token) = (options.listen.clone(), options.token.clone());
        start_node(options).await?;
        takes_part(api, token).await
    });
    starting.await.map_err(|error| error.to_string())?
}

/// Starts a node that lives as long as the world does.
async fn start_node(options: NodeOptions) -> Result<(), String> {
    let mut node = server::start(options).await.map_err(|error| error.to_string())?;
    rt::task::spawn(async move { drop(node.ended().await) });
    Ok(())
}

/// Waits until the node at `api` says that it is ready.
async fn takes_part(api: String, token: String) -> Result<(), String> {
    let http = rt::http::Client::new(rt::http::ClientOptions::default());
    let deadline = Instant::now() + REPLACEMENT;
    loop {
        let (ready, words) = tell(&http, &api, "/readyz", &token).await.unwrap_or_default();
        if ready {
            return Ok(());
        }
        if Instant::now() >= deadline {
            return Err(format!("a node of the restored cluster has no part in it: {words}"));
        }
        time::sleep(PAUSE).await;
    }
}

/// Those of the nodes 1 to `count` of a cluster of its own, on the machines from number `first` on.
pub(crate) fn options(knobs: &Knobs, first: u64, count: u64) -> Vec<NodeOptions> {
    let number = |id: NodeId| first + id - 1;
    let like = knobs.node_options(1);
    let peers: BTreeMap<NodeId, String> = (1..=count).map(|id| (id, peer_of(number(id)))).collect();
    // Its own one, where the nodes have certificates in place of a secret: nobody else joins it.
    let secret = like.secret.or_else(|| Some(replica::Secret::random()));
    let own = knobs.system.of_a_copy(&knobs.values);
    let node = |id: NodeId| {
        let mut options = NodeOptions::new(id, Role::All, &api_of(number(id)), peers.clone(), "/data".into());
        (options.token, options.secret, options.tuning) = (like.token.clone(), secret.clone(), like.tuning);
        options.request_deadline = like.request_deadline;
        knobs.system.configure(&own, ip_of(number(id)), &mut options);
        options
    };
    (1..=count).map(node).collect()
}
