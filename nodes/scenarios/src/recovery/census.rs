//! What the table of members promises, held against its earlier versions and against the nodes themselves.

use super::aftermath::{Aftermath, PAUSE};
use rt::time::{self, Instant};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeSet;

/// Voters of a group, where there are that many members.
const VOTERS: usize = 3;

/// The answer to `GET /cluster/members`.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Table {
    pub(crate) version: u64,
    pub(crate) members: Vec<Member>,
    removed: BTreeSet<u64>,
    groups: Vec<Group>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Member {
    pub(crate) id: u64,
    peer: String,
    pub(crate) api: String,
    pub(crate) state: String,
    role: String,
    region: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
struct Group {
    group: u64,
    voters: Vec<u64>,
    learners: Vec<u64>,
}

impl Table {
    /// The members at a peer address.
    pub(crate) fn at<'a>(&'a self, peer: &'a str) -> impl Iterator<Item = &'a Member> {
        self.members.iter().filter(move |member| member.peer == peer)
    }

    fn addresses(&self) -> Vec<(u64, &str, &str)> {
        self.members.iter().map(|it| (it.id, it.peer.as_str(), it.api.as_str())).collect()
    }

    fn member(&self, id: u64) -> Option<&Member> {
        self.members.iter().find(|member| member.id == id)
    }

    /// What is wrong with it at any time. `before` was read before it was asked for.
    pub(crate) fn contradicts(&self, before: Option<&Table>) -> Vec<String> {
        let reused = self.members.iter().filter(|member| self.removed.contains(&member.id));
        let mut wrong: Vec<String> =
            reused.map(|it| format!("id {} was removed and is a member", it.id)).collect();
        for Group { group, voters, learners } in &self.groups {
            let all = [&voters[..], learners].concat();
            if BTreeSet::from_iter(&all).len() < all.len() || all.iter().any(|id| self.member(*id).is_none())
            {
                wrong.push(format!("group {group} is placed on {all:?}, which are not as many members"));
            }
        }
        let Some(before) = before else { return wrong };
        if self.version < before.version {
            wrong.push(format!(
                "the table of members went back from version {} to {}",
                before.version, self.version
            ));
        }
        if self.version == before.version
            && (self.addresses(), &self.groups) != (before.addresses(), &before.groups)
        {
            wrong.push(format!("the table of members changed and kept its version {}", self.version));
        }
        let known = before.members.iter().map(|member| &member.id);
        let vanished = known.filter(|id| self.member(**id).is_none()).chain(&before.removed);
        wrong.extend(
            vanished.filter(|id| !self.removed.contains(id)).map(|id| format!("id {id} is forgotten")),
        );
        wrong
    }

    /// What is wrong with it once nothing is under way.
    fn misplaces(&self) -> Option<String> {
        let regions = |members: &mut dyn Iterator<Item = &Member>| {
            members.map(|member| member.region.clone()).collect::<Option<BTreeSet<_>>>().map(|all| all.len())
        };
        self.groups.iter().find_map(|Group { group, voters, .. }| {
            if voters.len() < VOTERS.min(self.members.len()) {
                return Some(format!(
                    "group {group} has only the voters {voters:?} of {} members",
                    self.members.len()
                ));
            }
            let wanted = regions(&mut self.members.iter().filter(|it| *group == 0 || it.role == "worker"))?;
            let found = regions(&mut voters.iter().filter_map(|id| self.member(*id)))?;
            (found < wanted.min(VOTERS)).then(|| format!("group {group} lies in {found} of {wanted} regions"))
        })
    }

    /// What a node says that differs from it, once nothing is under way.
    fn differs(&self, machine: &str, api: &str, replicas: &Value, discovery: &Value) -> Option<String> {
        let node = replicas["node"].as_u64()?;
        if self.member(node).is_none_or(|member| member.api != api) {
            return Some(format!(
                "{machine} is node {node} at {api}, which the table of members does not say"
            ));
        }
        for held in replicas["groups"].as_array()? {
            let wanted = self.groups.iter().find(|it| held["group"] == it.group)?;
            let ids =
                |name: &str| serde_json::from_value::<BTreeSet<u64>>(held[name].clone()).unwrap_or_default();
            let (group, found) = (wanted.group, (ids("voters"), ids("learners")));
            if !wanted.voters.contains(&node) && !wanted.learners.contains(&node) {
                return Some(format!("{machine} keeps a replica of group {group}, in which it has no place"));
            }
            if found != (wanted.voters.iter().copied().collect(), wanted.learners.iter().copied().collect()) {
                return Some(format!("{machine} takes {found:?} for the members of {wanted:?}"));
            }
        }
        let targets = discovery.as_array()?.iter().filter_map(|entry| entry["targets"][0].as_str());
        let (listed, all): (BTreeSet<&str>, BTreeSet<&str>) =
            (targets.collect(), self.members.iter().map(|member| member.api.as_str()).collect());
        (listed != all).then(|| format!("/discovery of {machine} lists {listed:?}, not {all:?}"))
    }
}

/// What is still wrong with the members when a recovered cluster has had its time once more.
pub(crate) async fn take(from: &Aftermath, before: Option<Table>) -> Option<String> {
    let (http, deadline) =
        (rt::http::Client::new(rt::http::ClientOptions::default()), Instant::now() + from.recovery);
    loop {
        let wrong = look(&http, from, before.as_ref()).await;
        if wrong.is_none() || Instant::now() >= deadline {
            return wrong;
        }
        time::sleep(PAUSE * 5).await;
    }
}

/// Whether nodes answer at all is the business of `liveness`.
async fn look(http: &rt::http::Client, from: &Aftermath, before: Option<&Table>) -> Option<String> {
    let table = from.json(http, from.endpoints.values().next()?, "/cluster/members").await?;
    let table: Table = serde_json::from_value(table).ok()?;
    if let Some(wrong) = table.contradicts(before).into_iter().next().or_else(|| table.misplaces()) {
        return Some(wrong);
    }
    for (machine, api) in &from.endpoints {
        let replicas = from.json(http, api, "/replicas").await?;
        let discovery = from.json(http, api, "/discovery?health=all").await?;
        if let Some(wrong) = table.differs(machine, api, &replicas, &discovery) {
            return Some(wrong);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Members 1 to 4 in regions a, b, c and a; 5 was removed.
    fn table(voters: &[u64]) -> Table {
        let member = |(id, region): (u64, &str)| json!({ "id": id, "peer": "p", "api": format!("{id}:80"), "state": "active", "role": "worker", "region": region });
        let members: Vec<Value> = (1..).zip(["a", "b", "c", "a"]).map(member).collect();
        let groups = [json!({ "group": 1, "voters": voters, "learners": [] })];
        serde_json::from_value(json!({ "version": 7, "members": members, "removed": [5], "groups": groups }))
            .unwrap()
    }

    #[test]
    fn a_table_may_neither_go_back_nor_forget_an_id() {
        let before = table(&[1, 2, 3]);
        assert!(before.contradicts(Some(&before)).is_empty());
        let older = Table { version: 6, removed: BTreeSet::new(), ..before.clone() };
        assert_eq!(
            older.contradicts(Some(&before)),
            ["the table of members went back from version 7 to 6", "id 5 is forgotten"]
        );
        assert_eq!(table(&[1, 2, 5]).contradicts(None).len(), 1);
        assert_eq!(table(&[1, 2, 2]).contradicts(None).len(), 1);
    }

    #[test]
    fn groups_have_three_voters_in_three_regions() {
        assert_eq!(table(&[4, 2, 3]).misplaces(), None);
        assert_eq!(table(&[1, 2, 4]).misplaces().unwrap(), "group 1 lies in 2 of 3 regions");
        assert!(table(&[1, 2]).misplaces().unwrap().contains("only the voters"));
    }

    #[test]
    fn nodes_hold_what_the_table_says() {
        let table = table(&[1, 2, 3]);
        let discovery: Value = (1..=4).map(|id| json!({ "targets": [format!("{id}:80")] })).collect();
        let differs = |node: u64, voters: [u64; 3], discovery: &Value| {
            let replicas =
                json!({ "node": node, "groups": [{ "group": 1, "voters": voters, "learners": [] }] });
            table.differs("m", &format!("{node}:80"), &replicas, discovery)
        };
        assert_eq!(differs(1, [1, 2, 3], &discovery), None);
        assert!(differs(4, [1, 2, 3], &discovery).unwrap().contains("has no place"));
        assert!(differs(1, [1, 2, 4], &discovery).unwrap().contains("for the members of"));
        assert!(differs(1, [1, 2, 3], &json!([])).unwrap().contains("/discovery"));
    }
}
