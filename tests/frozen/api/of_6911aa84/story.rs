//! The public items of `seedstorm_story`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_story::Telling;

    literal!(Telling: run: &seedstorm_story::facts::Facts, twin: Option<(&seedstorm_story::facts::Facts,
        usize)>, payloads: bool);
    call!(Telling::tell(&Telling<'_>) -> seedstorm_reports::story::Account);
    call!(
        Telling::tell_with_masks(
            &Telling<'_>,
        )
            -> (seedstorm_reports::story::Account, seedstorm_story::wire::Masks)
    );
    implements!(Telling: Clone, Copy, Debug, Send, Sync);
}

mod _dumps {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_story::dumps::{
        Error, ErrorKind, Language, NativeThread, Omens, Process, Wait, WaitKind, error_of, is_stuck,
        opens_an_error, reason, stacks_of, steady_part,
    };

    fields!(Error: kind: ErrorKind, headline: usize, lines: Vec<usize>, place: Option<String>);
    implements!(Error: Clone, Debug, Eq, PartialEq, Send, Sync);
    all_variants!(ErrorKind: Logged, Signal, Exception, Fatal);
    implements!(ErrorKind: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync);
    call!(error_of(&[&str]) -> Option<Error>);
    call!(opens_an_error(&str) -> bool);
    call!(Omens::hear(&mut Omens, &str, u64));
    call!(Omens::is_memory_fault(&Omens, Option<u8>, u64) -> bool);
    implements!(Omens: Clone, Copy, Debug, Default, Send, Sync);
    fn _reason<'a>(lines: &[&'a str], recent: usize, takes_any: bool, is_banner: impl Fn(&str) -> bool) {
        let _: Option<&'a str> = reason(lines, recent, takes_any, is_banner);
    }
    call!(steady_part(&str) -> Option<&str>);
    all_variants!(Language: Go, Java, Python);
    implements!(Language: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    literal!(NativeThread: id: u32, name: String, pointer: u64, wait: Wait, frames: Vec<String>,
        own_frame: Option<usize>);
    implements!(NativeThread: Clone, Debug, Eq, PartialEq, Send, Sync);
    literal!(Process: machine: String, title: String, threads: Vec<NativeThread>, watched: Vec<(u64, Wait)>,
        dump: Option<(Language, String)>);
    implements!(Process: Clone, Debug, Default, Eq, PartialEq, Send, Sync);
    literal!(Wait: kind: WaitKind, words: String, for_ns: u64);
    value!(Wait::FUTEX: &str);
    implements!(Wait: Clone, Debug, Eq, PartialEq, Send, Sync);
    all_variants!(WaitKind: Reply, Lock, Other, Idle);
    implements!(WaitKind: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync);
    call!(is_stuck(&Process) -> bool);
    call!(stacks_of(&[Process], u64) -> Vec<seedstorm_reports::story::Stacks>);
}

mod _facts {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_story::facts::{
        Bytes, Connection, End, Fact, Facts, Fault, Known, LostRange, Machine, Operation, Violation, What,
    };

    literal!(Facts: machines: Vec<Machine>, connections: Vec<Connection>, facts: Vec<Fact>,
        operations: Vec<Operation>, faults: Vec<Fault>, violations: Vec<Violation>,
        stacks: Vec<seedstorm_reports::story::Stacks>, end_ns: u64, is_cut: bool, secrets: Known);
    call!(Facts::to_bytes(&Facts) -> Vec<u8>);
    call!(Facts::from_bytes(&[u8]) -> Option<Facts>);
    implements!(Facts: Clone, Debug, Default, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    literal!(Known: 0: seedstorm_template::secrets::Secrets);
    implements!(Known: Clone, Debug, Default, PartialEq, Send, Sync);
    literal!(Machine: name: String, address: Option<std::net::IpAddr>, is_client: bool);
    implements!(Machine: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    literal!(Connection: client: usize, server: usize, address: std::net::SocketAddr);
    implements!(Connection: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    literal!(Fact: at_ns: u64, machine: usize, thread: Option<u32>, what: What);
    implements!(Fact: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    literal!(End: connection: usize, is_client: bool);
    implements!(End: Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    literal!(Bytes: length: u64, kept: Vec<u8>);
    implements!(Bytes: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    literal!(LostRange: offset: u64, bytes: Bytes, is_garbled: bool);
    implements!(LostRange: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    all_variants!(What: Connects { 0: End }, Sends { end: End, bytes: Bytes }, Arrives { end: End,
        total: u64 }, Reads { end: End, total: u64 }, Closes { 0: End }, Breaks { end: End, how: String },
        Datagram { to: usize, port: u16, bytes: Bytes, arrives_ns: Option<u64> }, Creates { file: u64,
        path: String }, Writes { file: u64, path: String, offset: u64, bytes: Bytes }, Resizes { file: u64,
        path: String, length: u64 }, Syncs { file: u64, path: String, began_ns: u64 }, Renames { file: u64,
        from: String, to: String }, Removes { file: u64, path: String }, LosesData { file: u64, path: String,
        lengths: (u64, u64), ranges: Vec<LostRange> }, LosesName { path: String, is_gone: bool }, CallFails {
        call: String, about: String, result: String }, Prints { 0: String }, Starts { command: String },
        Ends { program: String, how: String }, Stalls { for_ns: u64, place: String }, Clock {
        from: Option<i64>, to: i64 }, Note { 0: String });
    implements!(What: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    literal!(Operation: machine: usize, name: Option<(u64, u64)>, begin_ns: u64, end_ns: Option<u64>,
        is_ok: Option<bool>, text: String, line: String);
    implements!(Operation: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    literal!(Fault: kind: String, machines: Vec<usize>, from_ns: u64, to_ns: u64, settings: String,
        moment: Option<String>);
    implements!(Fault: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    literal!(Violation: checker: String, at_ns: Option<u64>, evidence: String, operations: Vec<(u64, u64)>);
    implements!(Violation: Clone, Debug, Default, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
}

mod _wire {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_story::wire::{Masks, Message, Protocol, messages, messages_and_masks, preview};

    call!(Masks::hide(&Masks, &str) -> String);
    call!(Masks::hide_revealed(&Masks, &str) -> String);
    implements!(Masks: Clone, Debug, Default, Send, Sync);
    call!(preview(&[u8], usize) -> String);
    variants!(Protocol: Http, Http2, Resp, Postgres, Nats, Other);
    implements!(Protocol: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    literal!(Message: from: seedstorm_story::facts::End, protocol: Protocol, fact: usize,
        arrives_ns: Option<u64>, read_ns: Option<u64>, answers: Option<usize>, is_request: bool,
        is_error: bool, length: u64, kind: String, text: String, detail: String);
    implements!(Message: Clone, Debug, Eq, PartialEq, Send, Sync);
    call!(messages(&seedstorm_story::facts::Facts) -> Vec<Message>);
    call!(messages_and_masks(&seedstorm_story::facts::Facts) -> (Vec<Message>, Masks));
}
