//! Readable copies of the state in the data directory, for people and their backups, and `leader.txt`.
//!
//! `snapshots/raft3d-REVISION.json` holds everything as of one moment, `leader.txt` who leads. The cluster
//! writes them and never reads them: what it restarts from is its own store, and what a replica that is
//! far behind receives are that store's rows. Every node writes its own copies, of what it has applied. A
//! node that cannot write them says so in its log and goes on.
//!
//! Nothing is written as long as there is nothing of Raft3D, unless the listener has its profile.

use super::query::{Everything, Query};
use super::{APP, Counts, admin};
use client::raft3d::Leadership;
use platform::cluster::{Cluster, Moves};
use platform::http::timestamp::rfc3339;
use platform::{ListenerProfile, META_GROUP};
use replica::frame::Consistency;
use rt::time::{self, Instant};
use rt::{disk, task};
use serde::{Deserialize, Serialize};
use std::future::pending;
use std::io;
use std::path::Path;
use std::time::Duration;

/// Pause after a look, so that much that happens meanwhile is one thing to look at.
const LOOK: Duration = Duration::from_secs(1);

/// `[apps.raft3d]` of the configuration file.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Settings {
    /// Seconds between two snapshots, if something changed in between.
    pub snapshot_every_seconds: u64,
    /// Snapshots to keep, the newest ones.
    pub snapshots_kept: usize,
}

impl Default for Settings {
    fn default() -> Self {
        Settings { snapshot_every_seconds: 30, snapshots_kept: 5 }
    }
}

/// Refuses settings that make no sense; says those that hold.
///
/// # Errors
/// A text that says what is allowed.
pub fn check_settings(cluster: &Cluster) -> Result<serde_json::Value, String> {
    let settings: Settings = cluster.settings(APP.name)?;
    if !(1..=86_400).contains(&settings.snapshot_every_seconds) {
        return Err("raft3d: `snapshot_every_seconds` must lie in 1..=86400".into());
    }
    if !(1..=1000).contains(&settings.snapshots_kept) {
        return Err("raft3d: `snapshots_kept` must lie in 1..=1000".into());
    }
    serde_json::to_value(settings).map_err(|error| error.to_string())
}

/// Writes what is due, for as long as the node runs.
pub async fn run(cluster: Cluster) {
    // Settings were checked before the node started.
    let settings = cluster.settings(APP.name).unwrap_or_default();
    let (seen, written, leader) = Default::default();
    let mut keeper = Keeper { cluster, settings, seen, applied: 0, revision: 0, written, leader };
    loop {
        rt::select! {
            () = keeper.cluster.move_since(keeper.seen) => {}
            () = keeper.due() => {}
        }
        if let Err(error) = keeper.look().await {
            tracing::warn!(%error, "raft3d: cannot write to the data directory");
        }
        time::sleep(LOOK).await;
    }
}

struct Keeper {
    cluster: Cluster,
    settings: Settings,
    /// [`Cluster::moves`] before the last look at the replica.
    seen: Moves,
    /// Of that look.
    applied: u64,
    revision: u64,
    /// When the last snapshot was written, and its revision.
    written: Option<(Instant, u64)>,
    /// What `leader.txt` says.
    leader: Option<Leadership>,
}

impl Keeper {
    async fn look(&mut self) -> io::Result<()> {
        let moves = self.cluster.moves();
        if moves != self.seen {
            if !self.look_at_replica().await? {
                return Ok(());
            }
            self.seen = moves;
        }
        match self.next() {
            Some(next) if Instant::now() >= next => self.write().await,
            _ => Ok(()),
        }
    }

    /// When a snapshot is to be written; `None` if the last one has all there is.
    fn next(&self) -> Option<Instant> {
        let every = Duration::from_secs(self.settings.snapshot_every_seconds);
        match self.written {
            None => (self.revision > 0).then(Instant::now),
            Some((at, revision)) => (revision != self.revision).then(|| at + every),
        }
    }

    async fn due(&self) {
        match self.next() {
            Some(next) => time::sleep_until(next).await,
            None => pending().await,
        }
    }

    /// Learns what there is, and says who leads. False if that is not known yet.
    async fn look_at_replica(&mut self) -> io::Result<bool> {
        let Some(group) = admin::group(&self.cluster).await else { return Ok(false) };
        if group.applied != self.applied {
            // A node that has not heard the newest format yet has nothing to say.
            let Some(revision) = self.ask(&Query::Revision).await else { return Ok(false) };
            (self.applied, self.revision) = (group.applied, revision);
        }
        if self.revision == 0 && self.cluster.options().profile != ListenerProfile::Raft3d {
            return Ok(true);
        }
        let Some(leader) = admin::leadership(&self.cluster, &group) else { return Ok(false) };
        if self.leader.as_ref() != Some(&leader) {
            self.say_who_leads(&leader).await?;
            self.leader = Some(leader);
        }
        Ok(true)
    }

    async fn ask<T: serde::de::DeserializeOwned + Send + 'static>(&self, query: &Query) -> Option<T> {
        let answer = self.cluster.query(&APP, META_GROUP, query, Consistency::Stale).await;
        answer.ok().map(|(answer, _)| answer)
    }

    async fn say_who_leads(&self, Leadership { leader, name, api, term }: &Leadership) -> io::Result<()> {
        let text = format!("{api}\nnode {leader}, {name}, term {term}\n");
        let folder = self.cluster.options().data.clone();
        task::blocking(move || disk::replace(&folder.join("leader.txt"), text.as_bytes())).await
    }

    async fn write(&mut self) -> io::Result<()> {
        let Some(everything) = self.ask::<Everything>(&Query::Everything).await else { return Ok(()) };
        let (revision, kept) = (everything.revision, self.settings.snapshots_kept);
        let (folder, node) = (self.cluster.options().data.join("snapshots"), self.cluster.node());
        let readable = Readable { written_at: rfc3339(self.cluster.now_ms()), node, everything };
        let writing = move || {
            disk::create_durable_dir(&folder)?;
            let name = format!("raft3d-{revision:012}.json");
            let text = serde_json::to_string_pretty(&readable)? + "\n";
            disk::replace(&folder.join(&name), text.as_bytes())?;
            prune(&folder, kept, &name)
        };
        task::blocking(writing).await?;
        rt::reachable!("raft3d: a readable snapshot was written");
        self.cluster.own::<Counts>().snapshots.inc();
        self.written = Some((Instant::now(), revision));
        Ok(())
    }
}

/// A snapshot as people find it.
#[derive(Serialize)]
struct Readable {
    written_at: String,
    node: u64,
    #[serde(flatten)]
    everything: Everything,
}

/// Removes all but the newest snapshots up to `newest`, and what was never finished. Those beyond it are of a cluster
/// that was here before, and perhaps all that is left of it.
fn prune(folder: &Path, kept: usize, newest: &str) -> io::Result<()> {
    let name = |path: &Path| path.file_name().map(|name| name.to_string_lossy().into_owned());
    let ours = |path: &Path| name(path).is_some_and(|name| name.starts_with("raft3d-") && *name <= *newest);
    let files = disk::list(folder)?.into_iter().filter(|path| ours(path));
    let (whole, parts): (Vec<_>, Vec<_>) =
        files.partition(|path| path.extension().is_some_and(|end| end == "json"));
    let old = whole.len().saturating_sub(kept);
    whole.into_iter().take(old).chain(parts).try_for_each(|path| disk::remove(&path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_are_kept_and_those_of_another_cluster() {
        let folder = tempfile::tempdir().unwrap();
        let name = |revision: u64| format!("raft3d-{revision:012}.json");
        for revision in [1, 2, 3, 700, 800, 900] {
            disk::replace(&folder.path().join(name(revision)), b"{}").unwrap();
        }
        prune(folder.path(), 2, &name(3)).unwrap();
        let left = disk::list(folder.path()).unwrap();
        assert_eq!(left, [2, 3, 700, 800, 900].map(|revision| folder.path().join(name(revision))));
    }
}
