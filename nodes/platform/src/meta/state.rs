//! The meta group's state machine.

use super::{Command, Placement, Query, Refused, Reply, Table, View};
use replica::codec::to_bytes;
use replica::machine::{Prepared, Row, RowChange};
use replica::{NodeId, StateMachine};

/// The first placement.
pub(super) const PLACEMENT: &[u8] = b"placement";
/// The table of members.
pub(super) const TABLE: &[u8] = b"table";
/// The format that all members speak, once they do.
const FORMAT: &[u8] = b"format";
/// Who lives in which region, once somebody does. (Since format 4.)
pub(super) const REGIONS: &[u8] = b"regions";
/// The cluster's id, once it has one. (Since format 5.)
pub(super) const IDENTITY: &[u8] = b"identity";

/// The format since which a meta group with too few voters takes in more.
const SINCE_FILL: u32 = 3;

/// What the meta group replicates: members, placement, the common format, the cluster's id.
#[derive(Default)]
pub struct State {
    view: View,
    changed: bool,
    /// There is a row of regions.
    located: bool,
}

impl State {
    fn carry_out(&mut self, command: Command) -> Reply {
        let View { genesis, table, format, cluster } = &mut self.view;
        match (command, table) {
            (Command::Place(placement), _) => {
                genesis.get_or_insert(placement);
                Reply::Done
            }
            (Command::Enroll { members, meta }, table) => {
                if let (None, Some(genesis)) = (&table, genesis) {
                    *table = Some(Table::new(members, genesis.clone(), meta));
                }
                Reply::Done
            }
            (_, None) => Reply::Refused(Refused::TooEarly),
            (Command::Speaks { format: heard }, Some(_)) => {
                *format = heard.max(*format);
                Reply::Done
            }
            (Command::Join(join), Some(table)) => joined(table.join(&join), table),
            (Command::Admit { join, gone }, Some(table)) => joined(table.admit(&join, gone), table),
            (Command::Identity { cluster: drawn }, Some(_)) => {
                if *cluster == 0 {
                    *cluster = drawn;
                }
                Reply::Done
            }
            (Command::Started { node, peer, api }, Some(table)) => {
                let started = table.started(node, &peer, &api);
                if started.is_ok() && *format >= SINCE_FILL {
                    table.fill_meta();
                }
                said(started)
            }
            (Command::Leave { node }, Some(table)) => said(table.leave(node)),
            (Command::MoveHome { node }, Some(table)) => said(table.move_home(node)),
            (Command::Region { node, region }, Some(table)) => said(table.settle(node, &region)),
            (Command::Removed { node }, Some(table)) => {
                table.remove(node);
                Reply::Done
            }
        }
    }
}

fn joined(result: Result<NodeId, Refused>, table: &Table) -> Reply {
    let nodes = || table.members.iter().map(|(id, member)| (*id, member.peer.clone())).collect();
    let welcome = |node| Reply::Joined { node, meta: table.meta_genesis.clone(), nodes: nodes() };
    result.map_or_else(Reply::Refused, welcome)
}

fn said(result: Result<(), Refused>) -> Reply {
    result.map_or_else(Reply::Refused, |()| Reply::Done)
}

impl StateMachine for State {
    fn apply(&mut self, command: &[u8], _at_ms: u64) -> Vec<u8> {
        // Every replica ignores a command that does not decode.
        let Ok(command) = postcard::from_bytes(command) else { return Vec::new() };
        self.changed = true;
        self.carry_out(command).encode()
    }

    fn prepare(&self, query: &[u8]) -> Prepared {
        Prepared::Answer(match postcard::from_bytes(query) {
            Ok(Query::Placement) => to_bytes(&self.view.genesis),
            Ok(Query::View) => self.view.encode(),
            Err(_) => Vec::new(),
        })
    }

    fn take_changes(&mut self) -> Vec<RowChange> {
        if !std::mem::take(&mut self.changed) {
            return Vec::new();
        }
        let genesis = self.view.genesis.as_ref().map(to_bytes);
        let mut rows = vec![(PLACEMENT.to_vec(), genesis)];
        if self.view.format > 0 {
            rows.push((FORMAT.to_vec(), Some(self.view.format.to_be_bytes().to_vec())));
        }
        if self.view.cluster != 0 {
            rows.push((IDENTITY.to_vec(), Some(self.view.cluster.to_be_bytes().to_vec())));
        }
        if let Some(table) = &self.view.table {
            rows.push((TABLE.to_vec(), Some(to_bytes(table))));
            if self.located || !table.regions.is_empty() {
                self.located = true;
                rows.push((REGIONS.to_vec(), Some(to_bytes(&table.regions))));
            }
        }
        rows
    }

    fn restore(&mut self, rows: &mut dyn Iterator<Item = Row>) -> Result<(), String> {
        let mut regions = None;
        for (key, value) in rows {
            match key.as_slice() {
                PLACEMENT => {
                    let genesis: Placement =
                        postcard::from_bytes(&value).map_err(|e| format!("placement: {e}"))?;
                    self.view.genesis = Some(genesis);
                }
                TABLE => {
                    let table: Table = postcard::from_bytes(&value).map_err(|e| format!("table: {e}"))?;
                    self.view.table = Some(table);
                }
                FORMAT => {
                    let bytes = value.try_into().map_err(|value| format!("format: {value:?}"))?;
                    self.view.format = u32::from_be_bytes(bytes);
                }
                IDENTITY => {
                    let bytes = value.try_into().map_err(|value| format!("identity: {value:?}"))?;
                    self.view.cluster = u64::from_be_bytes(bytes);
                }
                REGIONS => {
                    regions = Some(postcard::from_bytes(&value).map_err(|e| format!("regions: {e}"))?);
                }
                _ => return Err(format!("unknown row {key:?}")),
            }
        }
        self.located = regions.is_some();
        match (regions, &mut self.view.table) {
            (Some(regions), Some(table)) => table.regions = regions,
            (Some(_), None) => return Err("regions without a table".into()),
            (None, _) => {}
        }
        Ok(())
    }

    fn hash(&self) -> u64 {
        xxhash_rust::xxh3::xxh3_64(&self.view.encode())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_placement_stands() {
        let mut state = State::default();
        let first = Placement::spread(&[2], &[1], 1);
        state.apply(&Command::Place(first.clone()).encode(), 0);
        state.apply(&Command::Place(Placement::spread(&[3], &[1], 9)).encode(), 0);
        assert_eq!(state.view.genesis, Some(first));
        let leave = state.apply(&Command::Leave { node: 2 }.encode(), 0);
        assert_eq!(Reply::decode(&leave), Some(Reply::Refused(Refused::TooEarly)));
    }

    #[test]
    fn rows_hold_everything() {
        let mut state = State::default();
        state.apply(&Command::Place(Placement::spread(&[2], &[1], 1)).encode(), 0);
        let meta = replica::GroupSpec { group: 0, voters: vec![1, 2], learners: vec![], home: 1 };
        state.apply(&Command::Enroll { members: Default::default(), meta }.encode(), 0);
        state.apply(&Command::Speaks { format: 3 }.encode(), 0);
        let newer = [REGIONS, IDENTITY];
        let rows = state.take_changes();
        assert!(!rows.iter().any(|(key, _)| newer.contains(&&key[..])), "older versions refuse the row");
        state.view.table.as_mut().unwrap().regions.set(2, "eu");
        state.changed = true;
        let mut again = State::default();
        let rows = state.take_changes().into_iter().filter_map(|(key, value)| Some((key, value?)));
        again.restore(&mut rows.collect::<Vec<_>>().into_iter()).unwrap();
        assert_eq!(again.view, state.view);
        assert_eq!(again.view.format, 3);
        assert!(again.view.table.is_some() && again.hash() == state.hash());
        let answer = again.query(&Query::View.encode(), &replica::machine::RowMap::default());
        assert_eq!(super::super::view(&answer).unwrap(), state.view);
        let older = postcard::to_stdvec(&state.view).unwrap();
        assert!(super::super::view(&older).unwrap().table.unwrap().regions.is_empty());
        assert!(answer.starts_with(&older), "older versions read what they know");
    }

    fn founded() -> State {
        let mut state = State::default();
        let member = |id: u64| super::super::Member {
            name: format!("n{id}"),
            peer: format!("host-{id}:9090"),
            api: String::new(),
            role: super::super::MemberRole::Worker,
            state: super::super::MemberState::Active,
            token: 0,
            replaces: None,
        };
        let members = (1..=3).map(|id| (id, member(id))).collect();
        let meta = replica::GroupSpec { group: 0, voters: vec![1, 2, 3], learners: vec![], home: 1 };
        state.apply(&Command::Place(Placement::spread(&[1, 2, 3], &[], 1)).encode(), 0);
        state.apply(&Command::Enroll { members, meta }.encode(), 0);
        state
    }

    #[test]
    fn the_first_identity_stands_and_is_kept() {
        let mut state = founded();
        let before = state.query(&Query::View.encode(), &replica::machine::RowMap::default());
        for cluster in [77, 88] {
            state.apply(&Command::Identity { cluster }.encode(), 0);
        }
        let mut again = State::default();
        let rows = state.take_changes().into_iter().filter_map(|(key, value)| Some((key, value?)));
        again.restore(&mut rows.collect::<Vec<_>>().into_iter()).unwrap();
        let answer = again.query(&Query::View.encode(), &replica::machine::RowMap::default());
        assert_eq!(super::super::view(&answer).unwrap().cluster, 77);
        assert!(again.hash() == state.hash() && answer.starts_with(&before));
    }

    #[test]
    fn nobody_takes_a_place_that_was_not_asked_about() {
        let mut state = founded();
        let join = |token, peer: &str, replaces| super::super::Join {
            token,
            name: "new".into(),
            peer: peer.into(),
            api: String::new(),
            role: super::super::MemberRole::Worker,
            replaces,
        };
        let mut admit =
            |join, gone| Reply::decode(&state.apply(&Command::Admit { join, gone }.encode(), 0)).unwrap();
        let changed = Reply::Refused(Refused::Changed);
        assert_eq!(admit(join(7, "host-9:9090", Some(2)), None), changed);
        assert_eq!(
            admit(join(7, "host-3:9090", Some(2)), Some(2)),
            changed,
            "who has its address goes first"
        );
        assert!(matches!(admit(join(7, "host-9:9090", Some(2)), Some(2)), Reply::Joined { node: 4, .. }));
        assert!(
            matches!(admit(join(7, "host-9:9090", Some(2)), None), Reply::Joined { node: 4, .. }),
            "again"
        );
        assert!(matches!(admit(join(8, "host-8:9090", None), None), Reply::Joined { node: 5, .. }));
        assert_eq!(state.view.table.unwrap().members[&2].state, super::super::MemberState::Leaving);
    }
}
