//! A system as real processes: its workload at a rate, faults, and the checkers of the simulation.
//! `docs/load-faults.md` is its manual.
//!
//! | module | what it holds |
//! |---|---|
//! | `refusals`, `error` | what only a simulation can do |
//! | `run`, `hosting` | one run: the load engine on one thread, and the driver on another |
//! | `cluster` | what the parts of a run share |
//! | `host`, `network` | machines made of namespaces, and the links between them |
//! | `images`, `isolation` | images as their roots; volumes and names |
//! | `machines`, `log` | the programs, and their output |
//! | `observer` | the calls between them, and where the time of each request goes |
//! | `means`, `faults`, `disks` | what is done to processes and links; to disks and clocks |
//! | `clients`, `own_client`, `pacing`, `history` | the workload, how the load engine paces it, and its record |

#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]

mod clients;
mod cluster;
mod disks;
mod error;
mod faults;
mod history;
mod host;
mod hosting;
mod images;
mod isolation;
mod log;
mod machines;
mod means;
mod network;
mod observer;
mod own_client;
mod pacing;
mod refusals;
mod run;

pub use error::RealError;
pub use host::serve_as_helper;

use crate::System;
use reports::model::LoadResults;
use seedstorm_load::{LoadError, Options, Progress};
use seedstorm_plan::model::Step;
use seedstorm_plan::{Fault, Plan};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// A search for the highest rate sends about as much as so many steps at the highest that it tries.
const SEARCH_STEPS: f64 = 16.0;

/// Lets this process run systems. Call it before the first thread starts.
///
/// # Errors
/// If this host allows no user namespaces.
pub fn enter_namespaces() -> Result<(), RealError> {
    host::gain_capabilities().map_err(RealError::Namespaces)
}

/// Makes a machine and a network, to see whether this host can. Needs [`enter_namespaces`].
///
/// # Errors
/// What it lacks.
pub fn try_host() -> Result<(), RealError> {
    let scratch = host::Scratch::new().map_err(RealError::Scratch)?;
    let network = network::Network::new(0).map_err(RealError::Network)?;
    let host = host::Host::boot("trial", &scratch.path, host::Layout::default());
    let host = host.map_err(|source| RealError::Machine { name: "trial".into(), source })?;
    network.connect(&host.network, cluster::CLIENTS_ADDRESS).map_err(RealError::Network)
}

/// A system that can be run for real, and what is to happen to it.
pub struct RealLoad {
    system: Arc<System>,
    faults: Vec<Step>,
    /// Of each workload.
    clients: Vec<u8>,
    save: Option<PathBuf>,
    images: Arc<images::Unpacked>,
}

impl RealLoad {
    /// The times of `faults` count from the beginning of the load's warm-up.
    ///
    /// # Errors
    /// What only a simulation can do, by name; a fault that names no machine of the system; and an image that cannot be
    /// unpacked.
    pub fn new(system: System, faults: Vec<Fault>) -> Result<Self, RealError> {
        refusals::check_system(&system)?;
        let clients = system.loads.iter().map(|load| load.workload.clients).collect();
        refusals::check_faults(&system, &faults)?;
        let images = images::Unpacked::of(&system)?.into();
        Ok(RealLoad { system: system.into(), faults: Step::all_of(&faults), clients, save: None, images })
    }

    /// With the faults and the clients of a simulated case.
    ///
    /// # Errors
    /// As [`RealLoad::new`].
    pub fn of_case(system: System, plan: &Plan) -> Result<Self, RealError> {
        let clients = refusals::check_case(&system, plan)?;
        let load = Self::new(system, plan.faults.clone())?;
        Ok(RealLoad { clients, ..load })
    }

    /// Lets every fault begin so much later.
    pub fn postpone_faults(&mut self, by: Duration) {
        self.faults
            .iter_mut()
            .for_each(|fault| fault.at_ms = fault.at_ms.saturating_add(by.as_millis() as u64));
    }

    /// When the last fault is planned to end; `None` without faults.
    pub fn end_of_faults(&self) -> Option<Duration> {
        self.faults.iter().map(faults::end_of).max()
    }

    /// The names of the checkers that a run passes.
    pub fn checkers(&self) -> Vec<String> {
        let System { loads, invariants, .. } = &*self.system;
        let model = loads.iter().flat_map(|load| &load.workload.checker).map(|checker| checker.model.name());
        let outage = loads.iter().find_map(|load| load.workload.max_outage).map(|_| "outage");
        let latency = loads.iter().find_map(|load| load.workload.max_latency).map(|_| "latency");
        let built_in = model
            .chain(["no-stop", "starts-again", "recovery"])
            .chain(outage)
            .chain(latency)
            .map(str::to_owned);
        let mut all = Vec::from_iter(built_in.chain(invariants.iter().map(|invariant| invariant.checker())));
        all.dedup();
        all
    }

    /// Each run leaves its history and the output of its programs in this directory.
    pub fn save_in(&mut self, directory: PathBuf) {
        self.save = Some(directory);
    }

    /// Fills in what the file says of the load. Unless `has_rate`, that includes its rate.
    ///
    /// # Errors
    /// A rate for a client that paces itself, and a history that would be too long.
    pub fn pace(&self, options: &mut Options, has_rate: bool) -> Result<(), RealError> {
        let workload = refusals::check_system(&self.system)?;
        if options.shard.is_some() {
            return Err(RealError::Sharded);
        }
        match (&workload.client, has_rate) {
            (Some(_), _) if has_rate || options.knee => return Err(RealError::OwnPace),
            (Some(_), _) => options.concurrency = Some(self.clients[0].into()),
            (None, false) => options.rps = workload.workload.rate.into(),
            (None, true) => {}
        }
        let machines = self.system.machines.len();
        let plural = if machines == 1 { "" } else { "s" };
        options.name = Some(format!("{}: {machines} real machine{plural}", self.system.application));
        let (most, step) =
            (history::most_operations(workload.workload.kind), options.settle_seconds + options.step_seconds);
        let operations = match (options.count, &options.schedule) {
            (Some(count), _) => count as f64,
            _ if options.concurrency.is_some() => 0.0,
            (None, Some(pattern)) => pattern.shape.peak() * step,
            (None, None) => options.rates().iter().sum::<f64>() * step,
        };
        let affordable_rps = ((most as f64 - operations) / (SEARCH_STEPS * step)).floor();
        if operations > most as f64 || options.knee && affordable_rps < options.rps {
            return Err(RealError::TooLong { most });
        }
        options.knee_up_to_rps = options.knee_up_to_rps.map(|limit| limit.min(affordable_rps));
        Ok(())
    }

    /// Starts the system afresh, drives the load, checks it, and ends every process. Needs [`enter_namespaces`].
    ///
    /// # Errors
    /// If the system never worked, or a fault could not be injected. A violation is a result.
    pub fn run(&self, options: &Options, progress: &dyn Progress) -> Result<LoadResults, LoadError> {
        run::run(self, options, progress)
    }
}
