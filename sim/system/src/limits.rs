//! The size of a simulated machine: from its own keys, else from `[limits]`, else by default.

use crate::spec::{LimitsSpec, MachineSpec};
use seedstorm_workloads::spec::Mistake;
use std::time::Duration;

#[derive(Clone, Copy)]
pub(crate) struct Limits {
    pub(crate) cores: u32,
    pub(crate) memory_mib: u32,
    pub(crate) max_processes: u32,
    /// By default a process has a soft limit below its hard one.
    pub(crate) max_open_files: Option<u32>,
    pub(crate) compute_limit: Duration,
    pub(crate) host_processor: bool,
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            cores: 2,
            memory_mib: 4096,
            max_processes: 1024,
            max_open_files: None,
            compute_limit: Duration::from_secs(20),
            host_processor: false,
        }
    }
}

impl Limits {
    /// These, but for what `spec` sets.
    pub(crate) fn with(self, spec: &LimitsSpec) -> Result<Self, Mistake> {
        let within =
            |key, value: Option<u32>, range| value.map(|it| Mistake::unless_in(key, it, range)).transpose();
        Ok(Limits {
            cores: within("cores", spec.cores, 1..=64)?.unwrap_or(self.cores),
            memory_mib: within("memory_mib", spec.memory_mib, 16..=1 << 20)?.unwrap_or(self.memory_mib),
            max_processes: within("max_processes", spec.max_processes, 1..=65_535)?
                .unwrap_or(self.max_processes),
            max_open_files: within("max_open_files", spec.max_open_files, 16..=1 << 20)?
                .or(self.max_open_files),
            compute_limit: spec.compute_limit.map_or(self.compute_limit, |time| time.0),
            host_processor: spec.host_processor.unwrap_or(self.host_processor),
        })
    }
}

#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
impl Limits {
    pub(crate) fn apply(self, command: seedstorm::guest::Command) -> seedstorm::guest::Command {
        let command = command
            .cores(self.cores)
            .memory_mib(self.memory_mib)
            .max_processes(self.max_processes as usize)
            .compute_limit(self.compute_limit);
        let command = self.max_open_files.into_iter().fold(command, |it, count| it.max_open_files(count));
        if self.host_processor { command.host_processor() } else { command }
    }
}

impl MachineSpec {
    pub(crate) fn limits(&self) -> LimitsSpec {
        let MachineSpec {
            cores,
            memory_mib,
            max_processes,
            max_open_files,
            compute_limit,
            host_processor,
            ..
        } = *self;
        LimitsSpec { cores, memory_mib, max_processes, max_open_files, compute_limit, host_processor }
    }
}
