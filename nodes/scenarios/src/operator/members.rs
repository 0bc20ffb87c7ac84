//! Chores that change who the members are, or where.

use super::{Operator, Stuck};
use crate::recovery::census::{Member, Table};
use crate::scenario::{SPARES, TOKEN, machine_names, peer_of};
use client::{ApiRequest, CallError, Client, ClientOptions};
use serde_json::{Value, json};
use server::NodeOptions;
use std::time::Duration;

const MEMBERS: &str = "/cluster/members";
/// Longer than a node takes to say that it does not know.
const PATIENCE: Duration = Duration::from_secs(3);
/// Between the end of a process and its start with other options.
const RESTART: Duration = Duration::from_millis(300);
/// Number of the address of a member that never starts: no machine has it.
const NOBODY: u64 = 199;

/// The same host with another port.
fn other_port(address: &str) -> String {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    format!("{host}:{}", if address.ends_with("8080") { 8181 } else { 9191 })
}

impl Operator {
    /// Starts a new worker.
    pub(super) async fn join(&self) -> Result<(), Stuck> {
        self.wait_for_upgrade().await?;
        let options = self.site.knobs.joining_options(SPARES[0], self.site.knobs.spare_number(0));
        self.enlist(SPARES[0], options.clone()).await?;
        rt::reachable!("operator: a member joined");
        rt::time::sleep(Duration::from_millis(1 << (rt::random::u64() % 12))).await;
        let workers = self.site.knobs.cluster.workers;
        match self.chores.spare_then {
            // No configuration names it, so nobody is told.
            1 if !self.site.is_careful => {
                let _only_one = self.one_dead.lock().await;
                let (listen, peer_listen) = (other_port(&options.listen), other_port(&options.peer_listen));
                let moved = NodeOptions { listen, peer: Some(peer_listen.clone()), peer_listen, ..options };
                self.enlist(SPARES[0], moved).await?;
                rt::reachable!("operator: a member that had joined moved");
            }
            2 if workers > 2 || self.chores.victims(workers).leaves.is_none() => {
                self.retire(SPARES[0], &options).await?
            }
            _ => {}
        }
        Ok(())
    }

    /// Removes a living member, whose process then exits.
    async fn retire(&self, machine: &str, options: &NodeOptions) -> Result<(), Stuck> {
        let (lived, peer) = (&self.site.lives[machine], options.peer_address());
        lived.expect_retirement();
        // If the machine loses its disk meanwhile, it joins again, and that member has to go too.
        self.until(&format!("the process on {machine} to exit once removed"), || async {
            self.ask_to_leave(&peer).await;
            lived.has_retired().then_some(())
        })
        .await?;
        self.site.roster.strike(machine);
        rt::reachable!("operator: a member left");
        Ok(())
    }

    /// Removes the member on a machine, and perhaps brings the machine back.
    pub(super) async fn remove(&self, machine: &str) -> Result<(), Stuck> {
        self.wait_for_upgrade().await?;
        let Some(options) = self.options_of(machine) else { return Ok(()) };
        let is_active = |member: &&Member| member.state == "active";
        self.table_shows("four active members", |table| table.members.iter().filter(is_active).count() > 3)
            .await?;
        if self.chores.leaves_dead == 1 && !self.site.is_careful {
            let _only_one = self.one_dead.lock().await;
            self.start(machine, None).await;
            self.dismiss(&options.peer_address()).await?;
            rt::reachable!("operator: a dead member was removed");
        } else {
            self.retire(machine, &options).await?;
        }
        if self.chores.returns == 1 && !self.site.is_careful {
            self.bring_back(machine, options).await
        } else {
            Ok(())
        }
    }

    /// With its old data a removed node finds out that it is no member, and exits. With none it is a new member.
    async fn bring_back(&self, machine: &str, old: NodeOptions) -> Result<(), Stuck> {
        let lived = &self.site.lives[machine];
        lived.expect_retirement();
        self.restart(machine, Some(old.clone())).await;
        let what = format!("{machine}, started with the data of a removed member, to exit");
        self.until(&what, || async { lived.has_retired().then_some(()) }).await?;
        self.site.world.crash(self.site.machines[machine]);
        self.site.world.wipe_disk(self.site.machines[machine]);
        self.enlist(machine, old).await?;
        rt::reachable!("operator: a removed machine came back");
        Ok(())
    }

    /// A machine is gone for good, and another one is started with its configuration at another address.
    pub(super) async fn replace(&self, machine: &str) -> Result<(), Stuck> {
        self.wait_for_upgrade().await?;
        let Some(old) = self.options_of(machine) else { return Ok(()) };
        let knobs = &self.site.knobs;
        let is_settled = |table: &Table| table.members.iter().all(|member| member.state != "expected");
        self.table_shows("all founders to have started", is_settled).await?;
        let _only_one = self.one_dead.lock().await;
        self.start(machine, None).await;
        self.enlist(SPARES[1], knobs.options_elsewhere(old.id, knobs.spare_number(1))).await?;
        let what = format!("{machine} to be removed once it was replaced");
        self.table_shows(&what, |table| table.at(&old.peer_address()).next().is_none()).await?;
        rt::reachable!("operator: a member was replaced from another address");
        Ok(())
    }

    /// Restarts a member on another port, and then, in turn, each node whose configuration names it.
    pub(super) async fn relocate(&self, machine: &str) -> Result<(), Stuck> {
        self.wait_for_upgrade().await?;
        let Some(options) = self.options_of(machine) else { return Ok(()) };
        self.table_shows("a table of members", |_| true).await?;
        let _only_one = self.one_dead.lock().await;
        let (id, peer) = (options.id, other_port(&options.peer_listen));
        self.moved.get_or_init(|| (id, peer.clone()));
        self.start(machine, Some(NodeOptions { peer_listen: peer.clone(), ..options })).await;
        for other in self.site.machines.keys() {
            let is_stale = |options: &NodeOptions| options.peers.get(&id).is_some_and(|known| *known != peer);
            if let Some(options) = self.options_of(other).filter(is_stale) {
                self.restart(other, Some(options)).await;
                rt::time::sleep(RESTART * 3).await;
            }
        }
        let what = format!("{machine} to be known at {peer}");
        self.table_shows(&what, |table| table.at(&peer).any(|member| member.id == id)).await?;
        rt::reachable!("operator: a member moved");
        Ok(())
    }

    /// Asks for an id and gives it back unused, and then for another one.
    pub(super) async fn announce(&self) -> Result<(), Stuck> {
        self.wait_for_upgrade().await?;
        let first = self.new_id(NOBODY).await?;
        // A try of unknown outcome that arrives after the removal would be a new announcement.
        self.wait_for_peace().await;
        self.dismiss(&peer_of(NOBODY)).await?;
        if self.new_id(NOBODY - 1).await? == first {
            return Err(format!("the id {first} was given out again after its member was removed"));
        }
        self.dismiss(&peer_of(NOBODY - 1)).await?;
        rt::reachable!("operator: a member that never ran was removed");
        Ok(())
    }

    /// Asks twice under one token.
    async fn new_id(&self, number: u64) -> Result<u64, Stuck> {
        let peer = peer_of(number);
        let body = json!({ "name": "nobody", "peer": peer, "api": peer, "token": number }).to_string();
        let request = ApiRequest::post(MEMBERS, body.into(), None);
        let id = || async { self.ask(&request).await.ok()?["id"].as_u64() };
        let (first, second) = (self.until("an id", id).await?, self.until("an id", id).await?);
        if first == second { Ok(first) } else { Err(format!("one token got the ids {first} and {second}")) }
    }

    async fn wait_for_peace(&self) {
        while self.healed.get().is_none() {
            rt::time::sleep(RESTART).await;
        }
    }

    /// Members do not change while versions are mixed.
    async fn wait_for_upgrade(&self) -> Result<(), Stuck> {
        let is_old = self.site.knobs.first_format() < replica::format::FORMAT;
        let founders = machine_names(self.site.knobs.cluster.workers);
        let is_done = || !is_old || founders.iter().all(|name| !self.site.lives[name].is_first());
        self.until("the upgrade", || async { is_done().then_some(()) }).await
    }

    fn options_of(&self, machine: &str) -> Option<NodeOptions> {
        self.site.lives.get(machine)?.options()
    }

    /// Restarts a machine with these options, or switches it off.
    async fn start(&self, machine: &str, options: Option<NodeOptions>) {
        match &options {
            Some(options) => self.site.roster.enter(machine, &options.listen),
            None => self.site.roster.strike(machine),
        }
        self.restart(machine, options).await;
    }

    /// Whatever configuration it writes has the new address of a member that has moved.
    async fn restart(&self, machine: &str, mut options: Option<NodeOptions>) {
        if let Some((options, (id, peer))) = options.as_mut().zip(self.moved.get()) {
            options.peers.entry(*id).and_modify(|known| known.clone_from(peer));
        }
        self.site.lives[machine].set_options(options);
        self.site.nemesis.restart(self.site.machines[machine], RESTART).await;
    }

    /// Starts a node, and waits until the table has it at its addresses.
    async fn enlist(&self, machine: &str, options: NodeOptions) -> Result<(), Stuck> {
        let (peer, api) = (options.peer_address(), options.listen.clone());
        self.start(machine, Some(options)).await;
        let is_there = |table: &Table| table.at(&peer).any(|it| it.state == "active" && it.api == api);
        self.table_shows(&format!("{machine} to be an active member at {peer}"), is_there).await
    }

    /// Removes whoever is a member at a peer address.
    async fn dismiss(&self, peer: &str) -> Result<(), Stuck> {
        let what = format!("the member at {peer} to be removed");
        self.until(&what, || async { self.ask_to_leave(peer).await.filter(|members| *members == 0) })
            .await
            .map(drop)
    }

    /// Gives how many members the table had at the address.
    async fn ask_to_leave(&self, peer: &str) -> Option<usize> {
        let table = self.table().await?;
        for member in table.at(peer).filter(|member| member.state != "leaving") {
            let path = format!("{MEMBERS}/{}", member.id);
            // Whatever becomes of it, the next look at the table tells.
            let _ = self.ask(&ApiRequest { method: http::Method::DELETE, ..ApiRequest::get(&path) }).await;
        }
        Some(table.at(peer).count())
    }

    async fn table_shows(&self, what: &str, holds: impl Fn(&Table) -> bool) -> Result<(), Stuck> {
        self.until(what, || async { self.table().await.filter(&holds).map(drop) }).await
    }

    async fn table(&self) -> Option<Table> {
        let before = self.site.roster.newest_table();
        let table: Table = serde_json::from_value(self.ask(&ApiRequest::get(MEMBERS)).await.ok()?).ok()?;
        for evidence in table.contradicts(before.as_ref()) {
            self.site.notes.add("members", evidence);
        }
        self.site.roster.saw(&table);
        Some(table)
    }

    /// Asks any node that is in service.
    async fn ask(&self, request: &ApiRequest<'_>) -> Result<Value, CallError> {
        let mut endpoints: Vec<String> = self.site.roster.endpoints().into_values().collect();
        let first = rt::random::u64() % endpoints.len().max(1) as u64;
        endpoints.rotate_left(first as usize);
        let client = Client::new(ClientOptions { endpoints, token: TOKEN.into(), deadline: PATIENCE });
        let answer = client.send(request, PATIENCE).await?;
        Ok(serde_json::from_slice(answer.body()).unwrap_or_default())
    }
}
