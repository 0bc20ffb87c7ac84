//! Who is a full member now, as the cluster itself says over its API: for the atlas, which lets the next
//! machine be damaged only when the last one's successor is in its place, and for the aftermath, which wants
//! everybody back.

use super::aftermath::Aftermath;
use super::census::Table;
use parking_lot::Mutex;
use rt::time;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// Pause between two looks.
const PAUSE: Duration = Duration::from_millis(500);

/// The machines that are in service, which the operator changes, and the newest table of members that it has seen.
#[derive(Clone)]
pub(crate) struct Roster {
    endpoints: Arc<Mutex<BTreeMap<String, String>>>,
    table: Arc<Mutex<Option<Table>>>,
}

impl Roster {
    pub(crate) fn new(endpoints: BTreeMap<String, String>) -> Self {
        Roster { endpoints: Arc::new(Mutex::new(endpoints)), table: Arc::default() }
    }

    /// API addresses by machine.
    pub(crate) fn endpoints(&self) -> BTreeMap<String, String> {
        self.endpoints.lock().clone()
    }

    pub(crate) fn enter(&self, machine: &str, api: &str) {
        self.endpoints.lock().insert(machine.into(), api.into());
    }

    pub(crate) fn strike(&self, machine: &str) {
        self.endpoints.lock().remove(machine);
    }

    pub(crate) fn newest_table(&self) -> Option<Table> {
        self.table.lock().clone()
    }

    pub(crate) fn saw(&self, table: &Table) {
        let mut newest = self.table.lock();
        if newest.as_ref().is_none_or(|newest| newest.version < table.version) {
            *newest = Some(table.clone());
        }
    }
}

/// What the last look found.
#[derive(Clone, Default)]
pub(crate) struct Membership(Arc<Mutex<BTreeMap<String, u64>>>);

impl Membership {
    /// The node on a machine, if the last look found every group complete and nothing under way.
    pub(crate) fn of(&self, machine: &str) -> Option<u64> {
        self.0.lock().get(machine).copied()
    }

    /// Looks again and again, until the machine that it runs on ends.
    pub(crate) async fn look(self, mut from: Aftermath, roster: Roster) {
        let http = rt::http::Client::new(rt::http::ClientOptions::default());
        loop {
            from.endpoints = roster.endpoints();
            let found = settled(&http, &from).await.map(|settled| settled.nodes).unwrap_or_default();
            *self.0.lock() = found;
            time::sleep(PAUSE).await;
        }
    }
}

/// A cluster in which nothing is missing and nothing is under way.
pub(crate) struct Settled {
    /// Node ids by machine.
    nodes: BTreeMap<String, u64>,
    /// All replicas know their leaders, and those of a group have applied the same.
    pub(crate) is_even: bool,
}

/// `None` unless all machines answer, they are the members and all of them are active, and each group has the
/// voters that the members' table wants: its leader sees them, and each of them holds a replica.
///
/// A machine between two identities answers too: it is nobody then, and in no table.
pub(crate) async fn settled(http: &rt::http::Client, from: &Aftermath) -> Option<Settled> {
    let mut nodes = BTreeMap::new();
    let mut led: BTreeMap<u64, Value> = BTreeMap::new();
    // How far each node's replica of a group has applied the log.
    let mut applied: BTreeMap<u64, BTreeMap<u64, u64>> = BTreeMap::new();
    let mut is_led = true;
    for (name, endpoint) in &from.endpoints {
        let stats = from.json(http, endpoint, "/replicas").await?;
        let node = stats["node"].as_u64()?;
        nodes.insert(name.clone(), node);
        for replica in stats["groups"].as_array()? {
            is_led &= replica["leader"].is_u64();
            let group = replica["group"].as_u64()?;
            applied.entry(group).or_default().insert(node, replica["applied_index"].as_u64()?);
            if replica["leads"] == true {
                led.insert(group, replica.clone());
            }
        }
    }
    // Asked last: whoever was somebody before is in it.
    let table = from.json(http, from.endpoints.values().next()?, "/cluster/members").await?;
    let members = table["members"].as_array()?;
    let active = members.iter().filter(|member| member["state"] == "active");
    let active: BTreeSet<u64> = active.filter_map(|member| member["id"].as_u64()).collect();
    let here: BTreeSet<u64> = nodes.values().copied().collect();
    let all_active = active.len() == members.len() && active == here;
    let mut groups = table["groups"].as_array()?.iter();
    let complete = groups.all(|wanted| {
        let group = wanted["group"].as_u64();
        let (leader, replicas) = (group.and_then(|id| led.get(&id)), group.and_then(|id| applied.get(&id)));
        let voters = ids(&wanted["voters"]);
        leader.is_some_and(|leader| {
            ids(&leader["voters"]) == voters && ids(&leader["voters_outgoing"]).is_empty()
        }) && replicas.is_some_and(|replicas| voters.iter().all(|node| replicas.contains_key(node)))
    });
    let are_equal = |indexes: &BTreeMap<u64, u64>| indexes.values().collect::<BTreeSet<_>>().len() == 1;
    let is_even = is_led && applied.values().all(are_equal);
    (all_active && complete).then_some(Settled { nodes, is_even })
}

fn ids(list: &Value) -> BTreeSet<u64> {
    list.as_array().into_iter().flatten().filter_map(Value::as_u64).collect()
}
