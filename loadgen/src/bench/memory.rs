//! Whether a run with a fault takes more memory when it is ten times as long.

use anyhow::{Context, ensure};
use std::process::{Command, Stdio};
use std::time::Duration;

const RATE: u64 = 5_000;
/// The least that the fault and the recovery from it take.
const SHORT_SECONDS: u64 = 8;
const FAULT: &str = "at 2s pause worker-1 for 1s";
const LOOK: Duration = Duration::from_millis(50);

/// Bytes for each request that the longer run has more; `None` where the system does not tell.
pub(super) fn growth() -> anyhow::Result<Option<f64>> {
    let Some(short) = peak_bytes(SHORT_SECONDS)? else { return Ok(None) };
    let more_requests = (9 * SHORT_SECONDS * RATE) as f64;
    Ok(peak_bytes(10 * SHORT_SECONDS)?.map(|long| long.saturating_sub(short) as f64 / more_requests))
}

/// Of the generator alone: the nodes are processes of their own.
fn peak_bytes(seconds: u64) -> anyhow::Result<Option<u64>> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(format!("--quiet --rps {RATE} --duration {seconds}s --fault").split(' ')).arg(FAULT);
    let mut child = command.stdin(Stdio::null()).spawn().context("cannot start a load with a fault")?;
    let (status_file, mut peak) = (format!("/proc/{}/status", child.id()), None);
    loop {
        let status = std::fs::read_to_string(&status_file).unwrap_or_default();
        let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.strip_suffix("kB"));
        peak = peak.max(line.and_then(|kb| kb.trim().parse::<u64>().ok()).map(|kb| kb << 10));
        if let Some(ended) = child.try_wait()? {
            // A paused node misses the target.
            ensure!(matches!(ended.code(), Some(0 | 3)), "the load with a fault ended with {ended}");
            return Ok(peak);
        }
        std::thread::sleep(LOOK);
    }
}
