//! Memory of an idle worker: four processes of this program, a control node and three workers.

use super::http::Http;
use super::ours;
use anyhow::Context;
use std::time::Duration;

/// How long it idles before the look.
const IDLE: Duration = Duration::from_secs(3);

/// Resident memory of a worker, in megabytes of 10^6 bytes.
pub(crate) fn resident_mb() -> anyhow::Result<f64> {
    let folder = tempfile::tempdir()?;
    let program = std::env::current_exe().context("this program's own path")?;
    let cluster = ours::start_in(folder.path(), &program, &["node", "run"], 3, &Http::new()?)?;
    std::thread::sleep(IDLE);
    Ok(cluster.memory_kib(1, "VmRSS")? as f64 * 1024.0 / 1e6)
}
