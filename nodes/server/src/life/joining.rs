//! How a node without an id gets one: it asks members to join until one of them lets it in.
//!
//! It asks under its folder's token, so that dying at any point and asking again gives the same id. Only then does
//! anything start that votes.

use super::{Life, LifeError, Turn};
use crate::options::{NodeOptions, Role};
use platform::meta::{Command, Join, MemberRole, Reply};
use replica::envelope::Answer;
use replica::frame::{Request, Response};
use replica::{GroupSpec, NodeId, Store, bootstrap};
use rt::time;
use std::collections::BTreeMap;
use std::time::Duration;

/// Pause between two rounds of asking.
const PAUSE: Duration = Duration::from_millis(200);
/// The same when the cluster has said no.
const LONG_PAUSE: Duration = Duration::from_secs(1);

/// What joining gives.
pub(super) struct Admitted {
    node: NodeId,
    meta: GroupSpec,
    nodes: BTreeMap<NodeId, String>,
}

impl Life {
    /// What `/readyz` says until there is an id.
    pub(super) async fn why_it_joins(&self) -> String {
        let joins = "it is joining the cluster as a new member";
        // Whether files were set aside can be told from the folder alone, also after a restart.
        match self.has_set_aside().await {
            Ok(true) => format!(
                "its data were damaged and set aside in {}; {joins}, which needs a quorum of members that are \
                 whole. If there is none: `node recover --help`",
                self.options.data.display()
            ),
            _ => joins.into(),
        }
    }

    /// Asks for an id until it is given.
    pub(super) async fn join(
        &self,
        store: &Store,
        replaces: Option<NodeId>,
        mut nodes: BTreeMap<NodeId, String>,
    ) -> Result<Admitted, LifeError> {
        let (options, own) = (&self.options, &self.credentials);
        let command = Command::Join(Join {
            token: self.token(store).await?,
            name: options.name(),
            peer: options.peer_address(),
            api: options.listen.clone(),
            role: member_role(options.role),
            replaces,
        })
        .encode();
        loop {
            let asked = bootstrap::introduce(&self.addresses(&nodes), own, 0, 0).await;
            nodes.extend(asked.into_iter().flatten().flat_map(|answer| answer.nodes));
            let mut pause = PAUSE;
            if let Some((old, address)) = self.held(replaces, &nodes).await {
                self.cluster.set_unavailable(Some(format!(
                    "node {old} lives at {address}, and keeps its place: this one has its id and no data; stop \
                     that process, or give this one another id"
                )));
                time::sleep(LONG_PAUSE).await;
                continue;
            }
            for address in nodes.values().filter(|address| **address != options.peer_address()) {
                let request = Request::Join { command: command.clone() };
                let answer = bootstrap::ask_to_join(address, own, request).await;
                match answer.ok().and_then(|answer| reply(&answer)) {
                    Some(Reply::Joined { node, meta, nodes }) => {
                        return Ok(Admitted { node, meta, nodes: nodes.into_iter().collect() });
                    }
                    Some(Reply::Refused(refused)) => {
                        self.cluster.set_unavailable(Some(format!("the cluster refuses it: {refused}")));
                        pause = LONG_PAUSE;
                    }
                    _ => {}
                }
            }
            time::sleep(pause).await;
        }
    }

    /// Whose place this node would take, if a process answers for it elsewhere: asking to join would be in vain.
    async fn held<'a>(
        &self,
        replaces: Option<NodeId>,
        nodes: &'a BTreeMap<NodeId, String>,
    ) -> Option<(NodeId, &'a String)> {
        let old = replaces?;
        let address = nodes.get(&old).filter(|address| **address != self.options.peer_address())?;
        bootstrap::is_held(old, address, &self.credentials).await.then_some((old, address))
    }

    /// Where members may be asked: those named in the configuration, and those heard of.
    fn addresses(&self, nodes: &BTreeMap<NodeId, String>) -> BTreeMap<NodeId, String> {
        let NodeOptions { join, peers, id, .. } = &self.options;
        let configured = peers.iter().filter(|(peer, _)| *peer != id).map(|(_, address)| address);
        let all = join.iter().chain(configured).chain(nodes.values());
        let own = self.options.peer_address();
        (0..).zip(all.filter(|address| **address != own).cloned()).collect()
    }

    pub(super) async fn become_member(
        &mut self,
        store: Store,
        admitted: Admitted,
    ) -> Result<Turn, LifeError> {
        let Admitted { node, meta, nodes } = admitted;
        tracing::info!(node, "this node is a new member");
        rt::reachable!("life: a node was given an id");
        self.adopt(&store, node).await?;
        // As hearsay, not as configured addresses: those would hold even after a member has moved.
        let replica = self.start(&store, node, BTreeMap::new()).await?;
        replica.gateway().transport().hear(1, nodes);
        let context = self.context(node, &replica, &store);
        context.begin(meta.clone()).await;
        Ok(Turn::Run { replica, store, node, meta, claims: false })
    }
}

fn reply(answer: &Response) -> Option<Reply> {
    let Response::Proposed { answers, .. } = answer else { return None };
    let Some(Answer::Applied(bytes)) = answers.first() else { return None };
    Reply::decode(bytes)
}

fn member_role(role: Role) -> MemberRole {
    match role {
        Role::Control => MemberRole::Control,
        Role::Worker | Role::All => MemberRole::Worker,
    }
}
