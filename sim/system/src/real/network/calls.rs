//! The calls between machines, from the segments of their connections. Pure.
//!
//! A call lasts from the client's write to the beginning of the reply. Segments may be missing, and then only the calls
//! count of which both ends were heard.

use super::frame::Segment;
use reports::record::usage::{Calls, Hop};
use seedstorm_protocols::{Dialogue, Protocol};
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};

/// Only the first replies tell a decoder anything about the statements, except in MySQL.
const MOST_REPLY_BYTES: usize = 4 << 10;
/// Of a login.
const MOST_TURNS: usize = 16;
/// Of one hop. Further ones have the shape of a protocol that cannot be read.
const MOST_SHAPES: usize = 500;
/// Beyond this, those are forgotten that have had no call since the last step. Their ends may have been missed.
const MOST_CONNECTIONS: usize = 20_000;

/// The caller, and the server.
pub(in crate::real) type Ends = [Ipv4Addr; 2];

type Opening = Vec<(bool, Vec<u8>)>;

#[derive(Default)]
struct Connection {
    dialogue: Dialogue,
    /// The next number in the sequence of the client, and of the server.
    next: [Option<u32>; 2],
    /// How much of the replies the dialogue has heard. `None` after a gap.
    replied: Option<usize>,
    /// Since when the client waits, and for what.
    call: Option<(u64, Option<String>)>,
    is_held: bool,
    is_used: bool,
    /// Until its first statement: what it has said, each with whether that was a reply.
    opening: Option<Opening>,
    /// Up to when it is known whether it was held.
    known_ns: u64,
}

impl Connection {
    /// One whose own beginning was missed.
    fn after(opening: &Opening) -> Self {
        let mut own = Connection::default();
        for (is_a_reply, bytes) in opening {
            if *is_a_reply { drop(own.dialogue.received(bytes)) } else { drop(own.dialogue.sent(bytes)) }
        }
        own
    }
}

#[derive(Default)]
struct Tally {
    is_a_store: bool,
    /// By shape: how many calls, and their time.
    calls: BTreeMap<String, (u64, u64)>,
    held: u64,
    most_held: u64,
    /// The sum of `held` over the time until `at_ns`.
    held_ns: u64,
    at_ns: u64,
}

impl Tally {
    fn advance(&mut self, at_ns: u64) {
        self.held_ns += self.held * at_ns.saturating_sub(self.at_ns);
        self.at_ns = self.at_ns.max(at_ns);
    }
}

/// All that is heard.
#[derive(Default)]
pub(super) struct Hearing {
    /// Each with how one of its connections has begun. A decoder needs that for those that begin during a pause.
    servers: BTreeMap<SocketAddrV4, Opening>,
    /// When the last pause has ended.
    resumed_ns: u64,
    /// By the client's end and the server's.
    connections: BTreeMap<[SocketAddrV4; 2], Connection>,
    hops: BTreeMap<Ends, Tally>,
    /// While this is there, it gets each call with the time of its beginning.
    pub(super) log: Option<Vec<(u64, Ends, String)>>,
}

impl Hearing {
    pub(super) fn hear(&mut self, at_ns: u64, segment: &Segment<'_>) {
        if segment.opens {
            self.servers.entry(segment.to).or_default();
            self.forget([segment.from, segment.to], at_ns);
            self.connections.insert(
                [segment.from, segment.to],
                Connection {
                    replied: Some(0),
                    opening: Some(Vec::new()),
                    known_ns: at_ns,
                    ..Connection::default()
                },
            );
            return;
        }
        let is_a_reply = !self.servers.contains_key(&segment.to);
        let ends = if is_a_reply { [segment.to, segment.from] } else { [segment.from, segment.to] };
        if self.servers.contains_key(&ends[1]) && !segment.payload.is_empty() {
            self.hear_bytes(ends, at_ns, usize::from(is_a_reply), segment);
        }
        if segment.closes {
            self.forget(ends, at_ns);
        }
    }

    fn hear_bytes(&mut self, ends: [SocketAddrV4; 2], at_ns: u64, turn: usize, segment: &Segment<'_>) {
        let (opening, hop) = (self.servers.entry(ends[1]).or_default(), ends.map(|it| *it.ip()));
        let own = self.connections.entry(ends).or_insert_with(|| Connection::after(opening));
        let ahead =
            |number: u32, next: Option<u32>| next.map_or(0, |next| number.wrapping_sub(next).cast_signed());
        let mut gaps =
            [ahead(segment.sequence, own.next[turn]), ahead(segment.acknowledged, own.next[1 - turn])];
        if gaps[0] < 0 {
            return;
        }
        own.next[turn] = Some(segment.sequence.wrapping_add(segment.payload.len() as u32));
        own.next[1 - turn] = own.next[1 - turn].filter(|_| gaps[1] < 0).or(Some(segment.acknowledged));
        gaps.rotate_left(turn);
        own.call.take_if(|_| gaps.iter().any(|it| *it > 0));
        own.replied.take_if(|_| gaps[1] > 0);
        let tally = self.hops.entry(hop).or_default();
        let statement = (turn == 0).then(|| own.dialogue.sent(segment.payload)).flatten();
        // The first that is heard after a pause may end a call or a transaction, which has then lasted all that time.
        if std::mem::replace(&mut own.known_ns, at_ns) < self.resumed_ns
            && (turn == 1 || statement.as_ref().is_some_and(|it| it.ends_its_transaction))
        {
            tally.held_ns += at_ns.saturating_sub(self.resumed_ns);
        }
        match own
            .opening
            .take()
            .filter(|it| it.len() < MOST_TURNS && own.replied.is_some() && opening.is_empty())
        {
            Some(own) if statement.is_some() => *opening = own,
            rest => own.opening = rest.map(|it| [it, vec![(turn == 1, segment.payload.to_vec())]].concat()),
        }
        if turn == 0 {
            let shape = statement.map(|it| it.shape);
            let call = own.call.get_or_insert((at_ns, None));
            call.1 = call.1.take().or(shape);
        } else {
            let is_mysql = own.dialogue.login().is_some_and(|it| it.protocol == Protocol::Mysql);
            if let Some(bytes) = own.replied.as_mut().filter(|it| **it < MOST_REPLY_BYTES || is_mysql) {
                *bytes += segment.payload.len();
                own.dialogue.received(segment.payload);
            }
            if let Some((since_ns, shape)) = own.call.take() {
                let shape =
                    shape.filter(|it| tally.calls.len() < MOST_SHAPES || tally.calls.contains_key(it));
                let shape = shape.unwrap_or_else(|| Calls::UNREAD.to_owned());
                self.log.iter_mut().for_each(|log| log.push((since_ns, hop, shape.clone())));
                let (count, time_ns) = tally.calls.entry(shape).or_default();
                (*count, *time_ns, own.is_used) =
                    (*count + 1, *time_ns + at_ns.saturating_sub(since_ns), true);
            }
        }
        let is_held = own.call.is_some() || own.dialogue.is_in_a_transaction();
        tally.is_a_store |= own.dialogue.login().is_some();
        tally.advance(at_ns);
        tally.held =
            tally.held + u64::from(is_held) - u64::from(std::mem::replace(&mut own.is_held, is_held));
        tally.most_held = tally.most_held.max(tally.held);
    }

    fn forget(&mut self, ends: [SocketAddrV4; 2], at_ns: u64) {
        if self.connections.remove(&ends).is_some_and(|it| it.is_held) {
            let tally = self.hops.entry(ends.map(|it| *it.ip())).or_default();
            tally.advance(at_ns);
            tally.held -= 1;
        }
    }

    /// Nothing is heard for a while.
    pub(super) fn pause(&mut self, at_ns: u64) {
        self.connections.values_mut().for_each(|it| (it.call, it.is_held) = (None, false));
        for tally in self.hops.values_mut() {
            tally.advance(at_ns);
            tally.held = 0;
        }
    }

    pub(super) fn resume(&mut self, at_ns: u64) {
        self.resumed_ns = at_ns;
    }

    /// The figures since the last call, in which `heard_ns` were heard. The hops have no names yet.
    pub(super) fn take(&mut self, at_ns: u64, heard_ns: u64) -> Vec<(Ends, Hop)> {
        let (heard_ns, mut all) = (heard_ns.max(1) as f64, Vec::new());
        let figures = |shape, (count, time_ns): (u64, u64)| Calls {
            shape,
            per_second: count as f64 * 1e9 / heard_ns,
            mean_seconds: time_ns as f64 / 1e9 / count.max(1) as f64,
        };
        for (ends, tally) in &mut self.hops {
            tally.advance(at_ns);
            let (calls, held_ns) = (std::mem::take(&mut tally.calls), std::mem::take(&mut tally.held_ns));
            let sum = calls.values().fold((0, 0), |sum, it| (sum.0 + it.0, sum.1 + it.1));
            let mut statements = Vec::from_iter(calls.into_iter().map(|(shape, it)| figures(shape, it)));
            statements.sort_by(|one, other| other.in_flight().total_cmp(&one.in_flight()));
            let used =
                self.connections.iter().filter(|(own, it)| it.is_used && own.map(|it| *it.ip()) == *ends);
            let hop = Hop {
                is_a_store: tally.is_a_store,
                connections: used.count() as u64,
                held: held_ns as f64 / heard_ns,
                most_held: std::mem::replace(&mut tally.most_held, tally.held),
                all: figures(String::new(), sum),
                statements,
                ..Hop::default()
            };
            all.extend((sum.0 > 0).then_some((*ends, hop)));
        }
        let has_room = self.connections.len() < MOST_CONNECTIONS;
        self.connections.retain(|_, it| std::mem::take(&mut it.is_used) || it.is_held || has_room);
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const MS: u64 = 1_000_000;

    /// Each write has its time in milliseconds, whether it is a reply, its bytes, and whether it is heard.
    fn hear(hearing: &mut Hearing, port: u16, writes: &[(u64, bool, &[u8], bool)]) {
        let (ends, mut next) =
            ([SocketAddrV4::new(1.into(), port), SocketAddrV4::new(2.into(), 6379)], [u32::MAX - 9, 7]);
        let opening = Segment {
            from: ends[0],
            to: ends[1],
            sequence: 0,
            acknowledged: 0,
            opens: true,
            closes: false,
            payload: &[],
        };
        hearing.hear(0, &opening);
        for (at_ms, is_a_reply, payload, is_heard) in writes.iter().copied() {
            let (own, other) = (usize::from(is_a_reply), usize::from(!is_a_reply));
            let segment = Segment {
                from: ends[own],
                to: ends[other],
                sequence: next[own],
                acknowledged: next[other],
                opens: false,
                payload,
                ..opening
            };
            // Each is also sent again.
            (0..2 * u8::from(is_heard)).for_each(|_| hearing.hear(at_ms * MS, &segment));
            next[own] = next[own].wrapping_add(payload.len() as u32);
        }
    }

    const GET: &[u8] = b"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n";
    const OK: &[u8] = b"+OK\r\n";

    #[test]
    fn a_call_counts_only_if_both_of_its_ends_were_heard() {
        let mut hearing = Hearing::default();
        let calls = [
            (0, [true, true]),
            (100, [true, false]),
            (200, [true, true]),
            (300, [true, false]),
            (400, [false, true]),
        ];
        let writes = calls.map(|(at_ms, are_heard)| {
            [(at_ms, false, GET, are_heard[0]), (at_ms + 10, true, OK, are_heard[1])]
        });
        hear(&mut hearing, 1, &writes.concat());
        let [(_, hop)] = &hearing.take(1000 * MS, 1000 * MS)[..] else { panic!("one hop") };
        assert_eq!(
            (hop.all.per_second, hop.all.mean_seconds, hop.is_a_store, hop.connections),
            (2.0, 0.01, true, 1)
        );
        assert!(hop.statements[0].shape.starts_with("GET"), "{hop:?}");
    }

    #[test]
    fn a_connection_is_held_throughout_its_transaction() {
        let (mut hearing, [multi, exec]) =
            (Hearing::default(), [&b"*1\r\n$5\r\nMULTI\r\n"[..], b"*1\r\n$4\r\nEXEC\r\n"]);
        hear(
            &mut hearing,
            1,
            &[
                (0, false, multi, true),
                (1, true, OK, true),
                (499, false, exec, true),
                (500, true, b"*0\r\n", true),
            ],
        );
        let [(_, hop)] = &hearing.take(1000 * MS, 1000 * MS)[..] else { panic!("one hop") };
        assert_eq!((hop.held, hop.most_held, hop.all.in_flight()), (0.5, 1, 0.002));
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(85), ..Default::default() })]

        #[test]
        fn no_more_connections_are_held_than_there_are(
            all in prop::collection::vec((0..3_u16, prop::collection::vec((0..50_u64, any::<bool>(), prop::sample::select(&[GET, OK, b"\0"]), any::<bool>()), 0..20), any::<bool>()), 0..8)
        ) {
            let mut hearing = Hearing::default();
            for (port, writes, pauses) in &all {
                hear(&mut hearing, *port, writes);
                pauses.then(|| hearing.pause(50 * MS));
            }
            prop_assert!(hearing.take(50 * MS, 50 * MS).iter().all(|it| it.1.most_held <= 3));
        }
    }
}
