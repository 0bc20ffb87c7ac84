//! The cluster's id: drawn by the leader of group 0, learnt from its log, see [`replica::trust`]. And what this
//! node does when others take it for a second process under its id.

use crate::placing::NodeContext;
use platform::meta::{Command, View};
use replica::gateway::RefusalReason;
use rt::task;

/// The leader of group 0 draws the id of a cluster that has none, as soon as everybody would understand it. True
/// if there is nothing to do.
pub(crate) async fn draw(context: &NodeContext, view: &View) -> bool {
    if view.cluster != 0 || view.format < replica::format::TRUST {
        return true;
    }
    // Never 0, which is none. Of two leaders' draws the log keeps the first.
    context.propose(&Command::Identity { cluster: rt::random::u64().max(1) }).await;
    false
}

/// Keeps the id that the log says, and shows it from now on.
pub(crate) async fn learn(context: &NodeContext, view: &View) {
    if view.cluster == 0 || context.credentials.identity() == view.cluster {
        return;
    }
    let (store, cluster) = (context.store.clone(), view.cluster);
    match task::blocking(move || store.keep_identity(cluster)).await {
        Ok(kept) if kept == cluster => {
            tracing::info!(
                node = context.node,
                cluster = format!("{cluster:016x}"),
                "the cluster's id is known"
            );
            context.credentials.identify(cluster);
        }
        // One log has one id: this store has been in two clusters.
        Ok(kept) => {
            let reason =
                format!("its data directory belongs to cluster {kept:016x}, its log to {cluster:016x}");
            context.cluster.set_unavailable(Some(reason));
        }
        // The driver hears of it too, and ends.
        Err(error) => tracing::error!(%error, "the cluster's id cannot be kept"),
    }
}

/// Says at `/readyz` that others refuse this node, or that they no longer do.
pub(crate) fn tell_doubts(context: &NodeContext, before: Option<RefusalReason>) -> Option<RefusalReason> {
    let doubts = context.gateway.transport().doubts();
    if doubts != before {
        let reason = doubts.map(|why| {
            let node = context.node;
            format!("other nodes refuse it as node {node}: {why}; stop one of the two processes")
        });
        context.cluster.set_unavailable(reason);
    }
    doubts
}
