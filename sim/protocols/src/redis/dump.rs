//! Reads every key of Redis, without a script.

use super::client::Client;
use crate::Login;
use crate::pattern::key_pattern;
use crate::stores::table::{Contents, MOST_ROWS, Table, name, text};
use crate::stores::{ClientError, Dump, Reading, Wire};
use redis_protocol::resp2::types::OwnedFrame as Frame;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn connect(wire: Wire, login: Login) -> Reading<'static, Box<dyn Dump>> {
    Box::pin(async move {
        let mut resp = Client::open(wire, &login).await?;
        // It keeps reads from changing which keys are evicted. Servers before 7.2 refuse it.
        resp.pipeline(&[vec![b"CLIENT", b"NO-TOUCH", b"ON"]]).await?;
        // This fails unless the connection is logged in.
        ask(&mut resp, &[vec![b"PING"]]).await?;
        Ok(Box::new(resp) as Box<dyn Dump>)
    })
}

impl Dump for Client {
    fn contents(&mut self) -> Reading<'_, Contents> {
        Box::pin(async move {
            let info = info(self).await?;
            let tables = tables(self, info.lines().filter_map(database_number).collect()).await?;
            Ok(Contents { tables, is_replica: info.contains("role:slave"), ..Contents::default() })
        })
    }

    fn lose<'a>(&'a mut self, pattern: &'a str) -> Reading<'a, ()> {
        Box::pin(async move {
            for number in Vec::from_iter(info(self).await?.lines().filter_map(database_number)) {
                let mut keys = keys(self, number).await?;
                keys.retain(|key| key_pattern(key) == pattern);
                ask(self, &Vec::from_iter(keys.iter().map(|key| vec![&b"DEL"[..], key]))).await?;
            }
            Ok(())
        })
    }
}

async fn info(resp: &mut Client) -> Result<String, ClientError> {
    let sections = ask(resp, &[vec![b"INFO", b"keyspace"], vec![b"INFO", b"replication"]]).await?;
    Ok(Vec::from_iter(sections.iter().map(|it| name(bytes(it)))).join("\n"))
}

async fn tables(resp: &mut Client, numbers: Vec<u32>) -> Result<Vec<Table>, ClientError> {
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
async fn keys(resp: &mut Client, database: u32) -> Result<BTreeSet<Vec<u8>>, ClientError> {
    let (mut keys, mut cursor, database) = (BTreeSet::new(), b"0".to_vec(), database.to_string());
    loop {
        let replies =
            ask(resp, &[vec![b"SELECT", database.as_bytes()], vec![b"SCAN", &cursor, b"COUNT", b"2000"]])
                .await?;
        let [next, found] = items(&replies[1]) else {
            return Err(ClientError::unknown("SCAN gives no cursor"));
        };
        keys.extend(items(found).iter().map(|key| bytes(key).to_vec()));
        cursor = bytes(next).to_vec();
        if cursor == b"0" {
            return Ok(keys);
        }
    }
}

/// `None` for a key that has gone meanwhile.
async fn rows(
    resp: &mut Client,
    database: u32,
    keys: &[(String, Vec<u8>)],
) -> Result<Vec<Option<Value>>, ClientError> {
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

async fn ask(resp: &mut Client, commands: &[Vec<&[u8]>]) -> Result<Vec<Frame>, ClientError> {
    let checked = |reply| match reply {
        Frame::Error(text) => Err(ClientError::refused(text)),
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
