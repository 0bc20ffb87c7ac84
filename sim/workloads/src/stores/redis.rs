//! Reads every key of Redis, without a script and without a write.

use super::table::{MOST_ROWS, Table, name, text};
use crate::protocol::{Failure, Resp};
use redis_protocol::resp2::types::OwnedFrame as Frame;
use seedstorm_story::dialogue::key_pattern;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Fails unless the connection is logged in.
pub(super) async fn greet(mut resp: Resp) -> Result<Resp, Failure> {
    // It keeps reads from changing which keys are evicted. Servers before 7.2 refuse it.
    resp.pipeline(&[vec![b"CLIENT", b"NO-TOUCH", b"ON"]]).await?;
    ask(&mut resp, &[vec![b"PING"]]).await?;
    Ok(resp)
}

pub(super) async fn tables(resp: &mut Resp) -> Result<Vec<Table>, Failure> {
    let info = name(bytes(&ask(resp, &[vec![b"INFO", b"keyspace"]]).await?[0]));
    let numbers = Vec::from_iter(info.lines().filter_map(database_number));
    let (mut databases, mut tables) = (Vec::new(), BTreeMap::<String, (usize, Vec<Value>)>::new());
    for number in numbers {
        let keys = Vec::from_iter(keys(resp, number).await?.into_iter().map(|key| (key_pattern(&key), key)));
        keys.iter().for_each(|(pattern, _)| tables.entry(pattern.clone()).or_default().0 += 1);
        databases.push((number, keys));
    }
    for (number, mut keys) in databases {
        keys.retain(|(pattern, _)| tables[pattern].0 <= MOST_ROWS);
        for (row, (pattern, _)) in rows(resp, number, &keys).await?.into_iter().zip(keys) {
            tables.entry(pattern).or_default().1.extend(row);
        }
    }
    let table = |(name, (count, rows))| {
        if count > MOST_ROWS { Table::counted(name, count) } else { Table::new(name, rows) }
    };
    Ok(tables.into_iter().map(table).collect())
}

fn database_number(line: &str) -> Option<u32> {
    line.strip_prefix("db")?.split_once(':')?.0.parse().ok()
}

/// `KEYS` is often switched off.
async fn keys(resp: &mut Resp, database: u32) -> Result<BTreeSet<Vec<u8>>, Failure> {
    let (mut keys, mut cursor, database) = (BTreeSet::new(), b"0".to_vec(), database.to_string());
    loop {
        let replies =
            ask(resp, &[vec![b"SELECT", database.as_bytes()], vec![b"SCAN", &cursor, b"COUNT", b"2000"]])
                .await?;
        let [next, found] = items(&replies[1]) else { return Err(Failure::unknown("SCAN gives no cursor")) };
        keys.extend(items(found).iter().map(|key| bytes(key).to_vec()));
        cursor = bytes(next).to_vec();
        if cursor == b"0" {
            return Ok(keys);
        }
    }
}

/// `None` for a key that has gone meanwhile.
async fn rows(
    resp: &mut Resp,
    database: u32,
    keys: &[(String, Vec<u8>)],
) -> Result<Vec<Option<Value>>, Failure> {
    let number = database.to_string();
    let mut commands: Vec<Vec<&[u8]>> = vec![vec![b"SELECT", number.as_bytes()]];
    commands.extend(keys.iter().map(|(_, key)| vec![&b"TYPE"[..], key]));
    let kinds = ask(resp, &commands).await?.split_off(1);
    commands.clear();
    for ((_, key), kind) in keys.iter().zip(&kinds) {
        commands.extend([reading(bytes(kind), key), vec![b"PTTL", key]]);
    }
    let replies = ask(resp, &commands).await?;
    let rows = keys.iter().zip(&kinds).zip(replies.chunks(2)).map(|(((_, key), kind), replies)| {
        let [content, Frame::Integer(left @ -1..)] = replies else { return None };
        Some(json!({ "db": database, "key": name(key), "value": value(bytes(kind), content), "expires": *left >= 0 }))
    });
    Ok(rows.collect())
}

fn reading<'a>(kind: &[u8], key: &'a [u8]) -> Vec<&'a [u8]> {
    match kind {
        b"string" => vec![b"GET", key],
        b"hash" => vec![b"HGETALL", key],
        b"list" => vec![b"LRANGE", key, b"0", b"-1"],
        b"set" => vec![b"SMEMBERS", key],
        b"zset" => vec![b"ZRANGE", key, b"0", b"-1", b"WITHSCORES"],
        b"stream" => vec![b"XRANGE", key, b"-", b"+"],
        b"ReJSON-RL" => vec![b"JSON.GET", key],
        _ => vec![b"DUMP", key],
    }
}

fn value(kind: &[u8], content: &Frame) -> Value {
    let plain = |frame| text(bytes(frame));
    let fields =
        |frame| Value::from_iter(pairs(frame).map(|[field, value]| (name(bytes(field)), plain(value))));
    match kind {
        b"hash" => fields(content),
        b"list" => items(content).iter().map(plain).collect(),
        b"set" => BTreeSet::from_iter(items(content).iter().map(bytes)).into_iter().map(text).collect(),
        b"zset" => pairs(content)
            .map(|[member, score]| json!({ "member": plain(member), "score": plain(score) }))
            .collect(),
        b"stream" => {
            let entries = items(content).iter().flat_map(pairs);
            entries.map(|[id, entry]| json!({ "id": plain(id), "fields": fields(entry) })).collect()
        }
        _ => plain(content),
    }
}

async fn ask(resp: &mut Resp, commands: &[Vec<&[u8]>]) -> Result<Vec<Frame>, Failure> {
    let checked = |reply| match reply {
        Frame::Error(text) => Err(Failure::refused(text)),
        reply => Ok(reply),
    };
    resp.pipeline(commands).await?.into_iter().map(checked).collect()
}

fn bytes(frame: &Frame) -> &[u8] {
    if let Frame::SimpleString(bytes) | Frame::BulkString(bytes) = frame { bytes } else { &[] }
}

fn items(frame: &Frame) -> &[Frame] {
    if let Frame::Array(items) = frame { items } else { &[] }
}

fn pairs(frame: &Frame) -> impl Iterator<Item = &[Frame; 2]> {
    items(frame).as_chunks().0.iter()
}
