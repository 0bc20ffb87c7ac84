//! The links of a recording that only a replay shows.

use crate::simulation::context::Context;
use crate::system::Load;
use crate::visit::REPLIES;
use seedstorm_trials::{Lab, go_on, pause_after};
use seedstorm_workloads::Workload;
use seedstorm_workloads::flows::{MissingLinks, Replayed, Reply, Walk};
use std::io::Write;
use std::sync::Arc;

fn replayed(reply: Option<&Reply>) -> Replayed {
    let texts = |it: &Reply| {
        [it.location.clone().unwrap_or_default(), String::from_utf8_lossy(&it.body).into_owned()]
    };
    let is_no_error = |it: &&Reply| it.status.is_some_and(|status| status < 400);
    (reply.is_some_and(|it| it.failure.is_none()), reply.filter(is_no_error).map(texts))
}

/// `seedstorm record` only links less if the line is lost.
#[allow(clippy::disallowed_methods, reason = "it is a file of the host, and none of the run")]
pub(super) fn keep((step, name): (usize, &str), reply: Option<&Reply>) {
    let Some(path) = std::env::var_os(REPLIES) else { return };
    let line = serde_json::json!([step, [name, replayed(reply)]]).to_string() + "\n";
    drop(rt::sim::outside(|| std::fs::File::options().append(true).open(path)?.write_all(line.as_bytes())));
}

impl Context {
    /// Replays an imported file in a fork, and imports it again if a step sends what its reply no longer has.
    pub(super) async fn with_all_links(
        &self,
        load: &Load,
        workload: Arc<Workload>,
    ) -> Result<Arc<Workload>, String> {
        let script =
            workload.script().filter(|it| load.spec.scenario.is_some() && it.recheck().steps_to_replay() > 0);
        let Some(script) = script.cloned() else { return Ok(workload) };
        let recheck = script.recheck();
        let (lab, experiment) = (self.lab(load, workload.clone()), "links");
        lab.mark_the_moment(&());
        let replay = async {
            let (mut walk, mut replies) = (Walk::default(), Vec::new());
            for step in 0..recheck.steps_to_replay() {
                replies.push(replayed(go_on(&lab, step, &mut walk).await.as_ref()));
                pause_after(lab.steps(), step).await;
            }
            recheck.missing_links(&replies)
        };
        let missing: MissingLinks = match lab.recall(&experiment) {
            Some(known) => known,
            None => lab.fork(Box::pin(replay)).await?.unwrap_or_default(),
        };
        lab.note(&experiment, &missing);
        if missing.is_empty() {
            return Ok(workload);
        }
        let spec = self.notes().outputs.filled(load.spec.clone());
        rt::sim::outside(|| workload.with_links(&spec, &missing)).map(Arc::new).map_err(|it| it.cause)
    }
}
