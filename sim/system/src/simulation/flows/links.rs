//! The links of a recording that only a replay shows.

use crate::simulation::context::Context;
use crate::system::Load;
use crate::visit::REPLIES;
use seedstorm_trials::{Lab, go_on, pause_after};
use seedstorm_workloads::Workload;
use seedstorm_workloads::flows::{MissingLinks, Replayed, Reply, Walk};
use std::collections::BTreeSet;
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
    /// Replays an imported file in a fork, and imports it again if a step sends what its reply no longer has. The
    /// new links stay unless more steps fail with them.
    pub(super) async fn with_all_links(
        &self,
        load: &Load,
        workload: Arc<Workload>,
    ) -> Result<Arc<Workload>, String> {
        let script =
            workload.script().filter(|it| load.spec.scenario.is_some() && it.recheck().steps_to_replay() > 0);
        let Some(script) = script.cloned() else { return Ok(workload) };
        let steps = script.recheck().steps_to_replay();
        let Some((missing, failures)) =
            self.replay(load, workload.clone(), steps).await?.filter(|it| !it.0.is_empty())
        else {
            return Ok(workload);
        };
        let spec = self.notes().outputs.filled(load.spec.clone());
        let linked =
            Arc::new(rt::sim::outside(|| workload.with_links(&spec, &missing)).map_err(|it| it.cause)?);
        if self.replay(load, linked.clone(), steps).await?.is_none_or(|it| it.1 > failures) {
            return Ok(workload);
        }
        let names = BTreeSet::from_iter(missing.iter().map(|it| format!("`{}`", linked.flow()[it.0].name)));
        self.show(&format!(
            "A replay has shown that these need values of earlier replies, and linked them: {}\n",
            Vec::from_iter(names).join(", ")
        ));
        Ok(linked)
    }

    /// The links that so many steps lack, and how many of them fail. `None` if a program has ended.
    async fn replay(
        &self,
        load: &Load,
        workload: Arc<Workload>,
        steps: usize,
    ) -> Result<Option<(MissingLinks, usize)>, String> {
        let lab = self.lab(load, workload);
        let experiment = Vec::from_iter(lab.steps().iter().map(|it| (&it.path, &it.needs)));
        lab.mark_the_moment(&());
        if let Some(known) = lab.recall(&experiment) {
            return Ok(known);
        }
        let replay = async {
            let (mut walk, mut replies) = (Walk::default(), Vec::new());
            for step in 0..steps {
                replies.push(replayed(go_on(&lab, step, &mut walk).await.as_ref()));
                pause_after(lab.steps(), step).await;
            }
            let missing = lab.workload.script().map(|it| it.recheck().missing_links(&replies));
            (missing.unwrap_or_default(), replies.iter().filter(|it| !it.0).count())
        };
        lab.fork(Box::pin(replay)).await.inspect(|seen| lab.note(&experiment, seen))
    }
}
