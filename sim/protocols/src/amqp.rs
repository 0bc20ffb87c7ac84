//! AMQP 0-9-1, which RabbitMQ speaks. Each frame is a message.

use crate::decoder::{Decoder, Said};
use crate::pattern::key_pattern;
use crate::row::Row;
use crate::statement::{Command, Pushed};
use crate::stream::{Cursor, Stop, big_endian};

const GREETING: &[u8] = b"AMQP\0\0\x09\x01";
/// A frame begins with its type, its channel and its length.
const HEAD_BYTES: u64 = 7;
const END: u8 = 0xce;
const METHOD: u8 = 1;
const BODY: u8 = 3;

/// By their classes and numbers. The number after that of a request is its answer's, as a rule.
const METHODS: [(u64, u64, &str); 20] = [
    (10, 10, "connection.start"),
    (10, 30, "connection.tune"),
    (10, 40, "connection.open"),
    (10, 50, "connection.close"),
    (20, 10, "channel.open"),
    (20, 40, "channel.close"),
    (40, 10, "exchange.declare"),
    (50, 10, "queue.declare"),
    (50, 20, "queue.bind"),
    (60, 10, "basic.qos"),
    (60, 20, "basic.consume"),
    (60, 30, "basic.cancel"),
    (60, 40, "basic.publish"),
    (60, 60, "basic.deliver"),
    (60, 70, "basic.get"),
    (60, 80, "basic.ack"),
    (60, 90, "basic.reject"),
    (60, 120, "basic.nack"),
    (85, 10, "confirm.select"),
    (90, 20, "tx.commit"),
];

pub(crate) const ROW: Row = Row {
    recognises: |opening| opening.asked.starts_with(GREETING),
    decoder: |_| Box::<Amqp>::default(),
    has_statements: true,
    store: None,
};

#[derive(Default)]
struct Amqp {
    has_greeted: bool,
}

fn name_of(class: u64, method: u64) -> String {
    let find = |method| METHODS.iter().find(|it| (it.0, it.1) == (class, method)).map(|it| it.2);
    let answer = || Some(format!("{}-ok", find(method.checked_sub(1)?)?));
    find(method).map(str::to_owned).or_else(answer).unwrap_or_else(|| format!("method {class}.{method}"))
}

/// Takes a text that begins with its length.
fn short_string<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, rest) = bytes.split_first()?;
    let text;
    (text, *bytes) = rest.split_at_checked(usize::from(*length))?;
    Some(text)
}

/// The routing key of a method that carries a message, or else its exchange.
fn route<'a>(name: &str, mut arguments: &'a [u8]) -> Option<&'a [u8]> {
    // The tag of a delivery has eight bytes, and one more says whether it has been delivered before.
    let skipped = match name {
        "basic.publish" => 2,
        "basic.deliver" => short_string(&mut arguments).map(|_| 9)?,
        "basic.get-ok" => 9,
        _ => return None,
    };
    arguments = arguments.get(skipped..)?;
    let (exchange, key) = (short_string(&mut arguments)?, short_string(&mut arguments)?);
    Some(if key.is_empty() { exchange } else { key })
}

impl Decoder for Amqp {
    fn read(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        if said.is_client && !self.has_greeted {
            said.name("AMQP 0-9-1");
            cursor.exactly(GREETING.len() as u64)?;
            self.has_greeted = true;
            return Ok(());
        }
        let head = cursor.exactly(HEAD_BYTES)?;
        match head[0] {
            METHOD => {}
            2 => said.name("content header"),
            BODY => said.name("content"),
            8 => said.name("heartbeat"),
            _ => return Err(Stop::Nonsense),
        }
        let payload = cursor.content(big_endian(&head[3..]))?;
        if cursor.take(1).iter().any(|it| *it != END) {
            return Err(Stop::Nonsense);
        }
        match (head[0], payload.split_at_checked(4)) {
            (METHOD, Some((numbers, arguments))) => {
                method(&name_of(big_endian(&numbers[..2]), big_endian(&numbers[2..])), arguments, said);
            }
            (METHOD, None) => said.name("method"),
            (BODY, _) => {
                said.text.say(" ");
                said.text.quote(payload);
            }
            _ => {}
        }
        Ok(())
    }
}

/// No other argument is shown, since those of a login have its password.
fn method(name: &str, arguments: &[u8], said: &mut Said) {
    said.name(name);
    let route = route(name, arguments);
    if let Some(route) = route {
        said.text.say(" ");
        said.text.quote(route);
    }
    // A close begins with a code like those of HTTP.
    said.is_error =
        name.ends_with(".close") && arguments.get(..2).is_some_and(|code| big_endian(code) >= 300);
    let Some(session) = &mut said.session else { return };
    match (said.is_client, route.map(key_pattern)) {
        (false, route) => session.pushed.extend(route.map(Pushed::Delivery)),
        (true, Some(route)) => {
            session.execute(&Command {
                shape: format!("{name} {route}"),
                writes: vec![route],
                ..Command::default()
            });
        }
        (true, None) if ["basic.ack", "basic.reject", "basic.nack", "tx.commit"].contains(&name) => {
            session.execute(&Command {
                shape: name.to_owned(),
                writes: vec!["its queue".into()],
                ..Command::default()
            });
        }
        (true, None) => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Dialogue;

    fn frame(kind: u8, payload: &[u8]) -> Vec<u8> {
        [&[kind, 0, 1][..], &(payload.len() as u32).to_be_bytes(), payload, &[END]].concat()
    }

    #[test]
    fn a_message_is_published_delivered_and_acknowledged_in_pieces_of_any_size() {
        let publish =
            [frame(METHOD, b"\0\x3c\0\x28\0\0\0\x04jobs\0"), frame(2, &[0; 14]), frame(BODY, b"{}")].concat();
        let deliver = frame(METHOD, b"\0\x3c\0\x3c\x01c\0\0\0\0\0\0\0\x01\0\x04mail\0");
        let ack = [frame(8, b""), frame(METHOD, b"\0\x3c\0\x50\0\0\0\0\0\0\0\x01\0")].concat();
        for size in 1..=publish.len() {
            let mut dialogue = Dialogue::default();
            assert_eq!(dialogue.sent(GREETING), None);
            let pushed = Vec::from_iter(deliver.chunks(size).flat_map(|it| dialogue.received(it)));
            assert_eq!(pushed, [Pushed::Delivery("mail".into())]);
            let sent = publish.chunks(size).chain(ack.chunks(size)).filter_map(|it| dialogue.sent(it));
            assert_eq!(Vec::from_iter(sent.map(|it| it.shape)), ["basic.publish jobs", "basic.ack"]);
        }
    }
}
