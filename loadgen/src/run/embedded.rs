//! The same load against the real cluster in this process.

use super::drive;
use super::polling::Observed;
use crate::{LoadError, LoadOptions, Progress};
use reports::model::{LoadReport, LoadResults};
use server::embedded::{Cluster, EmbeddedOptions};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tempfile::TempDir;

/// How long the nodes may take to be ready, beyond what starting them waits for.
const READY: Duration = Duration::from_secs(5);

/// Copies of each partition, where there are nodes enough.
const REPLICAS: usize = 3;

/// Starts a cluster in this process, drives it, stops it. Blocks like [`run`](crate::run()).
///
/// `options.targets` and `options.token` are those of the cluster, whatever was set.
pub fn run_embedded(options: LoadOptions, progress: &dyn Progress) -> Result<LoadReport, LoadError> {
    embedded_by_request(options, progress).map(|results| results.load)
}

/// The same, with the figures of each request.
pub(crate) fn embedded_by_request(
    options: LoadOptions,
    progress: &dyn Progress,
) -> Result<LoadResults, LoadError> {
    let settings = EmbeddedOptions { workers: options.workers as u64, ..EmbeddedOptions::default() };
    let target = format!(
        "embedded cluster: 1 control + {} workers, {} partitions, {} replicas, fsync on",
        options.workers,
        settings.partitions,
        REPLICAS.min(options.workers + 1)
    );
    run_on(options, settings, target, progress)
}

/// The same with a cluster of the caller's choice, apart from its folder, which `options` name.
pub(crate) fn run_on(
    options: LoadOptions,
    settings: EmbeddedOptions,
    target: String,
    progress: &dyn Progress,
) -> Result<LoadResults, LoadError> {
    // Before anything is started: a wrong option should cost nothing.
    options.check()?;
    let data = Data::new(options.data.as_deref())?;
    let settings = EmbeddedOptions { data: data.path().to_owned(), ..settings };
    // A server that takes one request after the other should not wait for an observer.
    let is_observed = !settings.mode.is_alone();
    let cluster = Cluster::start(settings).map_err(|error| LoadError::Cluster(error.to_string()))?;
    let mut observed = Observed { token: cluster.token().to_owned(), ..Observed::default() };
    if is_observed {
        observed.nodes.extend(cluster.names().into_iter().zip(cluster.api_urls()));
    }
    let result = load(options, target, &cluster, &observed, progress);
    cluster.stop();
    // Only now: the nodes write to it until they stop.
    drop(data);
    result
}

fn load(
    mut options: LoadOptions,
    target: String,
    cluster: &Cluster,
    observed: &Observed,
    progress: &dyn Progress,
) -> Result<LoadResults, LoadError> {
    if !cluster.wait_ready(READY) {
        return Err(LoadError::Cluster("its nodes were not ready in time".to_owned()));
    }
    options.targets = cluster.api_urls();
    if !options.spread {
        options.targets.truncate(1);
    }
    options.token = cluster.token().to_owned();
    drive(&options, |load| load.name = Some(target), progress, observed, None)
}

/// Where the cluster keeps its data.
pub(crate) enum Data {
    /// Given by the caller, and left to them.
    Kept(PathBuf),
    /// Removed when dropped.
    Temporary(TempDir),
}

impl Data {
    /// The folder that was given, or a temporary one.
    pub(crate) fn new(given: Option<&Path>) -> Result<Self, LoadError> {
        let start = |source| LoadError::Start { what: "the cluster's data directory", source };
        match given {
            Some(path) => {
                std::fs::create_dir_all(path).map_err(start)?;
                Ok(Self::Kept(path.to_owned()))
            }
            None => tempfile::Builder::new().prefix("loadgen-").tempdir().map(Self::Temporary).map_err(start),
        }
    }

    pub(crate) fn path(&self) -> &Path {
        match self {
            Self::Kept(path) => path,
            Self::Temporary(folder) => folder.path(),
        }
    }
}
