//! What the state machine does, and that its rows are all of it.

use super::super::command::MAX_HELD_BYTES;
use super::*;
use replica::machine::RowMap;

const ID: &str = "00000000-0000-4000-8000-000000000001";

fn apply(state: &mut State, command: &Command, at_ms: u64) -> Reply {
    postcard::from_bytes(&state.apply(&to_bytes(command), at_ms)).unwrap()
}

fn add(n: u64, body: &str) -> Command {
    let id = format!("00000000-0000-4000-8000-{n:012x}");
    Command::Add { collection: "users".into(), id, body: body.into() }
}

fn again(state: &mut State, rows: &mut RowMap) -> State {
    rows.write(state.take_changes());
    let mut restored = State::default();
    restored.restore(&mut rows.0.clone().into_iter()).unwrap();
    assert_eq!(restored.hash(), state.hash());
    assert_eq!((restored.documents, restored.bytes), (state.documents, state.bytes));
    restored
}

#[test]
fn documents_come_change_and_go() {
    let (mut state, mut rows) = (State::default(), RowMap::default());
    for n in 1..=4 {
        assert_eq!(apply(&mut state, &add(n, &format!("{{\"n\":{n}}}")), 0), Reply::Done);
    }
    assert_eq!(apply(&mut state, &add(1, "{}"), 0), Reply::Refused(Refused::Known));
    state = again(&mut state, &mut rows);
    let body = r#"{"n":10}"#.to_owned();
    let update = Command::Update { collection: "users".into(), id: ID.into(), body };
    assert_eq!(apply(&mut state, &update, 0), Reply::Done);
    let older = Command::Delete { collection: "users".into(), selector: r#"{"n":{"$lt":0}}"#.into() };
    assert_eq!(apply(&mut state, &older, 0), Reply::Deleted(0));
    let delete =
        |selector: &str| Command::DeleteMatching { collection: "users".into(), selector: selector.into() };
    assert_eq!(apply(&mut state, &delete(r#"{"n":2}"#), 0), Reply::Deleted(1));
    assert_eq!(apply(&mut state, &delete(r#"{"n":{"$gt":3}}"#), 0), Reply::Deleted(2));
    state = again(&mut state, &mut rows);
    assert_eq!(state.documents, 1);
    assert_eq!(apply(&mut state, &update, 0), Reply::Refused(Refused::NoDocument), "deleted stays deleted");
    let other = Command::Create("other".into());
    assert_eq!(apply(&mut state, &other, 0), Reply::Done);
    assert_eq!(apply(&mut state, &other, 0), Reply::Refused(Refused::Known));
    assert_eq!(apply(&mut state, &Command::Drop("other".into()), 0), Reply::Deleted(0));
    assert_eq!(apply(&mut state, &Command::Drop("users".into()), 0), Reply::Refused(Refused::Fixed));
    again(&mut state, &mut rows);
}

#[test]
fn a_delete_by_id_looks_at_no_other_document() {
    let mut state = State::default();
    for n in 1..=3 {
        apply(&mut state, &add(n, "{}"), 0);
    }
    for count in [1, 0] {
        let reply = state.delete("users", &format!(r#"{{"_id":"{ID}"}}"#), |_, id, _| {
            assert_eq!(id, ID);
            true
        });
        assert_eq!(reply, Ok(Reply::Deleted(count)));
    }
    assert_eq!(state.documents, 2);
}

#[test]
fn attributes_delete_what_has_them() {
    let mut state = State::default();
    for (n, body) in [(1, r#"{"a":1,"b":1}"#), (2, r#"{"a":1,"b":2}"#), (3, r#"{"a":2}"#), (4, "{}")] {
        assert_eq!(apply(&mut state, &add(n, body), 0), Reply::Done);
    }
    let (collection, selector) = ("users".to_owned(), r#"{"a":1}"#.to_owned());
    let older = Command::Delete { collection: collection.clone(), selector: selector.clone() };
    assert_eq!(apply(&mut state, &older, 0), Reply::Deleted(0), "no document is just that");
    let newer = |selector: &str| {
        let (collection, selector) = (collection.clone(), selector.to_owned());
        Command::DeleteMatching { collection, selector }
    };
    assert_eq!(apply(&mut state, &newer("{}"), 0), Reply::Deleted(0), "never everything by accident");
    assert_eq!(apply(&mut state, &newer(&selector), 0), Reply::Deleted(2));
    assert_eq!(apply(&mut state, &newer(r#"{"$all":true}"#), 0), Reply::Deleted(2));
    assert_eq!((state.documents, state.bytes, state.held_bytes), (0, 0, 0));
}

#[test]
fn documents_are_refused_by_the_memory_that_they_take() {
    let mut state = State::default();
    // Two bytes of text for each value of 32.
    let body = format!(r#"{{"a":[{}]}}"#, vec!["0"; 16_000].join(","));
    let fill = |state: &mut State, from: u64| {
        let replies = (from..from + 500).map(|n| apply(state, &add(n, &body), 0));
        replies.take_while(|reply| *reply == Reply::Done).count()
    };
    state.held_bytes = MAX_HELD_BYTES;
    assert_eq!(apply(&mut state, &add(1, "{}"), 0), Reply::Done, "older logs count text only");
    state.held_bytes -= MAX_HELD_BYTES;
    state.memory_is(Room::Bounded);
    let count = fill(&mut state, 2);
    assert!((100..200).contains(&count), "{count} documents of 32 KB");
    let smaller = Command::Update {
        collection: "users".into(),
        id: "00000000-0000-4000-8000-000000000002".into(),
        body: "{}".into(),
    };
    assert_eq!(apply(&mut state, &smaller, 0), Reply::Done, "what becomes smaller fits");
    assert_eq!(apply(&mut state, &add(9_999, &body), 0), Reply::Done, "and makes room");
    state.memory_is(Room::Full);
    assert_eq!(
        apply(&mut state, &add(10_000, "{}"), 0),
        Reply::Refused(Refused::Full),
        "a node has none left"
    );
    assert_eq!(apply(&mut state, &smaller, 0), Reply::Done);
}

#[test]
fn silent_peers_expire_and_jumping_clocks_expire_nobody() {
    let mut state = State::default();
    let beat = |peer: &str| Command::Heartbeat { peer: peer.into(), address: "a:1".into() };
    apply(&mut state, &beat("a"), 1_000_000);
    apply(&mut state, &beat("b"), 1_000_000);
    // A year ahead and back again: one step at most each.
    apply(&mut state, &beat("b"), 31_536_000_000);
    apply(&mut state, &beat("b"), 1_000_001);
    assert!(state.peers.contains_key("a"));
    let held_bytes = state.held_bytes();
    for second in 1..=20 {
        apply(&mut state, &beat("b"), 1_000_001 + second * 1_000);
    }
    assert_eq!(state.peers.keys().collect::<Vec<_>>(), ["b"]);
    assert!(state.held_bytes() < held_bytes, "who has gone takes no memory");
    apply(&mut state, &beat("a"), 1_030_000);
    assert!(state.peers.contains_key("a"), "who lives comes back");
    again(&mut state, &mut RowMap::default());
}

#[test]
fn the_first_key_stays() {
    let mut state = State::default();
    assert_eq!(apply(&mut state, &Command::ProposeKey([1; 32]), 0), Reply::Key([1; 32]));
    assert_eq!(apply(&mut state, &Command::ProposeKey([2; 32]), 0), Reply::Key([1; 32]));
}

#[test]
fn bytes_that_are_no_command_are_answered() {
    let mut state = State::default();
    for bytes in [&b""[..], b"\xff", b"\x00\xff\xff", b"\x02\x01"] {
        let reply: Reply = postcard::from_bytes(&state.apply(bytes, 0)).unwrap();
        assert_eq!(reply, Reply::Refused(Refused::Invalid));
    }
    for body in ["[]", "1", "{", r#"{"_id":"x"}"#] {
        assert_eq!(apply(&mut state, &add(1, body), 0), Reply::Refused(Refused::Invalid), "{body}");
    }
}
