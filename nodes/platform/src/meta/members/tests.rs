//! Who joins and leaves, and what that does to the placement.

use super::*;
use proptest::prelude::*;

fn member(id: NodeId) -> Member {
    let role = if id == 1 { MemberRole::Control } else { MemberRole::Worker };
    let (name, peer, api) = (format!("n{id}"), format!("host-{id}:1"), String::new());
    Member { name, peer, api, role, state: MemberState::Active, token: 0, replaces: None }
}

fn table() -> Table {
    let members = (1..=4).map(|id| (id, member(id))).collect();
    let meta = GroupSpec { group: 0, voters: vec![1, 2, 3], learners: vec![4], home: 1 };
    Table::new(members, Placement::spread(&[2, 3, 4], &[1], 4), meta)
}

fn join(token: u64, host: u64, replaces: Option<NodeId>) -> Join {
    let (name, peer, api) = (format!("t{token}"), format!("host-{host}:1"), "a".into());
    Join { token, name, peer, api, role: MemberRole::Worker, replaces }
}

#[test]
fn a_wiped_node_comes_back_under_a_new_id_and_takes_its_places() {
    let mut table = table();
    assert_eq!(table.join(&join(70, 3, Some(3))), Ok(5));
    let once = table.clone();
    assert_eq!(table.join(&join(70, 3, Some(3))), Ok(5), "asked again");
    assert_eq!(table, once);
    assert_eq!(table.meta.learners, [4, 5]);
    assert!(table.placement.uses(3) && !table.placement.uses(5), "it has not started");
    assert!(table.can_be_removed().is_empty());
    table.started(5, &table.members[&5].peer.clone(), "a").unwrap();
    assert_eq!(table.placement, Placement::spread(&[2, 5, 4], &[1], 4));
    assert_eq!((&table.meta.voters[..], &table.meta.learners[..]), (&[1, 2, 5][..], &[4, 3][..]));
    assert_eq!(table.can_be_removed(), [3]);
    table.remove(3);
    assert!(table.removed.contains(&3) && !table.members.contains_key(&3));
    // Wiped once more, under the id of its configuration: the one at its address is meant.
    assert_eq!(table.join(&join(71, 3, Some(3))), Ok(6));
    assert_eq!(table.members[&6].replaces, Some(5));
}

#[test]
fn wiped_again_before_it_ran() {
    let mut table = table();
    table.join(&join(70, 3, Some(3))).unwrap();
    assert_eq!(table.join(&join(71, 3, Some(3))), Ok(6));
    assert_eq!(table.members[&6].replaces, Some(3));
    assert_eq!(table.can_be_removed(), [5]);
    table.started(6, &table.members[&6].peer.clone(), "a").unwrap();
    assert_eq!(table.placement, Placement::spread(&[2, 6, 4], &[1], 4));
}

#[test]
fn a_worker_joins_and_another_leaves() {
    let mut table = table();
    assert_eq!(table.join(&join(70, 9, None)), Ok(5));
    table.started(5, &table.members[&5].peer.clone(), "a").unwrap();
    assert!(table.placement.uses(5));
    table.leave(2).unwrap();
    assert!(!table.placement.uses(2) && !table.meta.voters.contains(&2));
    assert_eq!(table.meta.voters.len(), 3);
    assert_eq!(table.can_be_removed(), [2]);
    table.leave(3).unwrap();
    table.leave(4).unwrap();
    assert_eq!(table.leave(5), Err(Refused::LastWorker));
    assert_eq!(table.leave(77), Err(Refused::NoMember));
    let control = Join { role: MemberRole::Control, ..join(8, 7, Some(5)) };
    assert_eq!(table.join(&control), Err(Refused::OtherRole));
}

#[test]
fn a_cluster_that_one_node_founded_gets_three_voters_at_once() {
    let meta = GroupSpec { group: 0, voters: vec![1], learners: vec![], home: 1 };
    let mut table = Table::new([(1, member(1))].into(), Placement::spread(&[], &[1], 2), meta);
    for (token, id) in [(70, 2), (71, 3), (72, 4)] {
        table.join(&join(token, id, None)).unwrap();
        table.started(id, &format!("host-{id}:1"), "a").unwrap();
        table.fill_meta();
        let expected: &[NodeId] = if id == 2 { &[1] } else { &[1, 2, 3] };
        assert_eq!(table.meta.voters, expected, "node {id}");
    }
    assert_eq!(table.meta.learners, [4]);
    assert!(!table.placement.uses(1), "three workers do the work");
    let settled = table.clone();
    table.fill_meta();
    assert_eq!(table, settled);
}

#[test]
fn who_has_started_keeps_its_id() {
    let mut table = table();
    table.members.get_mut(&3).unwrap().state = MemberState::Expected;
    let directory = table.directory();
    assert!(directory.is_taken(2) && !directory.is_taken(3) && directory.is_taken(9));
}

/// What the leader does once all groups are as the table wants them.
fn reconcile(table: &mut Table) {
    table.due_for_removal().into_iter().for_each(|node| table.remove(node));
}

fn start(table: &mut Table, node: NodeId) {
    table.started(node, &table.members[&node].peer.clone(), "a").unwrap();
    table.fill_meta();
}

/// What `DELETE` does, whether or not it is refused in the end.
fn dismiss(table: &mut Table, node: NodeId) {
    let successors: Vec<NodeId> = table.successors().map(|(id, _)| id).collect();
    successors.into_iter().for_each(|id| start(table, id));
    table.leave(node).ok();
}

proptest! {
    #[test]
    fn changes_that_overlap_end_with_every_place_on_a_member(
        partitions in 1..4_u32,
        steps in proptest::collection::vec((0..5, any::<prop::sample::Index>()), 0..14),
    ) {
        let mut table = table();
        table.placement = Placement::spread(&[2, 3, 4], &[1], partitions);
        for (token, (step, pick)) in (100..).zip(steps) {
            let stays = |(_, member): &(&NodeId, &Member)| member.state != MemberState::Leaving;
            let staying = Vec::from_iter(table.members.iter().filter(stays).map(|(id, _)| *id));
            let node = *pick.get(&staying);
            let Member { peer, role, .. } = table.members[&node].clone();
            match step {
                0 => drop(table.join(&join(token, token, None)).unwrap()),
                1 => drop(table.join(&Join { peer, role, ..join(token, 0, None) }).unwrap()),
                2 => start(&mut table, node),
                3 => dismiss(&mut table, node),
                _ => reconcile(&mut table),
            }
        }
        Vec::from_iter(table.members.keys().copied()).into_iter().for_each(|node| start(&mut table, node));
        reconcile(&mut table);

        prop_assert!(table.members.values().all(|member| member.state == MemberState::Active), "{table:?}");
        prop_assert!(table.placement.workers.iter().all(|node| table.members.contains_key(node)), "{table:?}");
        for spec in &table.placement.partitions {
            prop_assert!(spec.voters.iter().all(|node| table.members.contains_key(node)), "{table:?}");
            prop_assert_eq!(spec.voters.len(), table.members.len().min(3), "{:?}", table);
        }
    }
}
