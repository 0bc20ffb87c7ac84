//! The requests of a workload that names none. They are data, in the shape in which a user would write them.
//!
//! An `@` ends the name of a key, a table or a stream, which each workload of a file must have to itself.

use crate::spec::{Kind, Protocol, RequestSpec};
use check::workload::Consistency;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const IF_EQUAL: &str = "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end";

/// Empty if the protocol has no obvious way to do it.
pub(crate) fn requests(
    protocol: Protocol,
    kind: Kind,
    promise: Consistency,
    place: u8,
) -> BTreeMap<String, RequestSpec> {
    let all = match protocol {
        Protocol::Resp => resp(kind),
        Protocol::Postgres => postgres(kind, promise),
        Protocol::Nats => nats(kind),
        Protocol::Http if matches!(kind, Kind::Availability | Kind::Flows) => json!({ "read": "GET /" }),
        Protocol::Http | Protocol::Grpc => Value::Null,
    };
    // A digit in a subject would be taken for a value.
    let suffix = if place == 0 { String::new() } else { format!("_{}", char::from(b'a' + place % 26)) };
    serde_json::from_str(&all.to_string().replace('@', &suffix)).unwrap_or_default()
}

fn resp(kind: Kind) -> Value {
    let (get, set) = ("GET r@${key}", "SET r@${key} ${value}");
    match kind {
        Kind::Register => json!({
            "read": get,
            "write": set,
            "cas": ["EVAL", format!("{IF_EQUAL} return redis.call('SET', KEYS[1], ARGV[2])"), 1, "r@${key}", "${old}", "${value}"],
        }),
        Kind::Set => json!({ "add": "SADD set@ ${value}", "read": "SMEMBERS set@" }),
        Kind::Counter => json!({ "add": "INCRBY counter@ ${value}", "read": "GET counter@" }),
        Kind::Queue => json!({ "enqueue": "RPUSH queue@ ${value}", "dequeue": "LPOP queue@" }),
        Kind::Mutex => json!({
            "acquire": "SET lock@ ${value} NX",
            "release": ["EVAL", format!("{IF_EQUAL} return redis.call('DEL', KEYS[1])"), 1, "lock@", "${value}"],
        }),
        Kind::Bank => json!({
            "setup": "HSET bank@ 0 1000",
            "transfer": [["MULTI"], "HINCRBY bank@ ${from} -${amount}", "HINCRBY bank@ ${to} ${amount}", "EXEC"],
            "read": "HVALS bank@",
        }),
        Kind::ListAppend => json!({
            "begin": "MULTI", "read": "LRANGE l@${key} 0 -1", "append": "RPUSH l@${key} ${value}", "commit": "EXEC",
        }),
        Kind::RwRegister => json!({ "begin": "MULTI", "read": get, "write": set, "commit": "EXEC" }),
        Kind::Watch => json!({
            "write": "PUBLISH news@ ${value}",
            "watch": { "command": ["SUBSCRIBE", "news@"], "listen": "1s" },
        }),
        Kind::Lease => json!({
            "grant": "SET lease@${value} 1 EX ${ttl}",
            "renew": "EXPIRE lease@${value} ${ttl}",
            "read": "EXISTS lease@${value}",
        }),
        Kind::Availability => json!({ "read": "PING" }),
        Kind::Flows | Kind::Driver => Value::Null,
    }
}

fn postgres(kind: Kind, promise: Consistency) -> Value {
    let table =
        |column: &str| format!("CREATE TABLE IF NOT EXISTS seedstorm@ (k bigint PRIMARY KEY, v {column})");
    let upsert = |key: &str, new: &str| {
        format!(
            "INSERT INTO seedstorm@ AS t VALUES ({key}, '${{value}}') ON CONFLICT (k) DO UPDATE SET v = {new}"
        )
    };
    let (setup, insert) = (table("bigint"), "INSERT INTO seedstorm@ VALUES (${value}, ${value})");
    let (read, read_all) = ("SELECT v FROM seedstorm@ WHERE k = ${key}", "SELECT v FROM seedstorm@");
    let write = upsert("${key}", "excluded.v");
    let begin = match promise.name() {
        level if level.starts_with("read-") => "BEGIN ISOLATION LEVEL READ COMMITTED",
        level if level.ends_with("snapshot-isolation") => "BEGIN ISOLATION LEVEL REPEATABLE READ",
        _ => "BEGIN ISOLATION LEVEL SERIALIZABLE",
    };
    match kind {
        Kind::Register => json!({
            "setup": setup, "read": read, "write": write,
            "cas": "UPDATE seedstorm@ SET v = ${value} WHERE k = ${key} AND v = ${old}",
        }),
        Kind::Set => json!({ "setup": setup, "add": insert, "read": read_all }),
        Kind::Counter => json!({ "setup": setup, "add": upsert("0", "t.v + excluded.v"), "read": read_all }),
        Kind::Queue => json!({
            "setup": setup, "enqueue": insert,
            "dequeue": "DELETE FROM seedstorm@ WHERE k = (SELECT k FROM seedstorm@ LIMIT 1 FOR UPDATE) RETURNING v",
        }),
        Kind::Mutex => json!({
            "setup": setup,
            "acquire": "INSERT INTO seedstorm@ VALUES (0, ${value}) ON CONFLICT DO NOTHING",
            "release": "DELETE FROM seedstorm@ WHERE v = ${value}",
        }),
        Kind::Bank => json!({
            "setup": [setup, "INSERT INTO seedstorm@ SELECT generate_series(0, ${keys} - 1), 100 ON CONFLICT DO NOTHING"],
            "transfer": "UPDATE seedstorm@ SET v = v + CASE k WHEN ${to} THEN ${amount} ELSE -${amount} END \
                         WHERE k IN (${from}, ${to})",
            "read": read_all,
        }),
        Kind::ListAppend => json!({
            "setup": table("text"), "begin": begin, "read": read, "commit": "COMMIT",
            "append": upsert("${key}", "t.v || ',' || excluded.v"),
        }),
        Kind::RwRegister => {
            json!({ "setup": setup, "begin": begin, "read": read, "write": write, "commit": "COMMIT" })
        }
        Kind::Watch => {
            json!({ "write": "NOTIFY news@, '${value}'", "watch": { "sql": "LISTEN news@", "listen": "1s" } })
        }
        Kind::Availability => json!({ "read": "SELECT 1" }),
        Kind::Lease | Kind::Driver | Kind::Flows => Value::Null,
    }
}

fn nats(kind: Kind) -> Value {
    let api = |call: &str, body: &str| json!({ "subject": format!("$JS.API.{call}"), "body": body });
    let stream = api(
        "STREAM.CREATE.S@",
        r#"{"name":"S@","subjects":["s@.*"],"storage":"file","num_replicas":${replicas}}"#,
    );
    let publish = |subject: &str| json!({ "subject": subject, "body": "${value}" });
    let consumer =
        r#"{"stream_name":"S@","config":{"durable_name":"C","ack_policy":"explicit","ack_wait":2000000000}}"#;
    match kind {
        Kind::Set => json!({
            "setup": stream,
            "add": publish("s@.${value}"),
            "read": { "subject": "$JS.API.STREAM.INFO.S@", "body": r#"{"subjects_filter":">"}"#, "result": "/state/subjects/#" },
        }),
        Kind::Queue => json!({
            "setup": [stream, api("CONSUMER.DURABLE.CREATE.S@.C", consumer)],
            "enqueue": publish("s@.queue"),
            "dequeue": [
                { "subject": "$JS.API.CONSUMER.MSG.NEXT.S@.C", "body": r#"{"batch":1,"no_wait":true}"#, "result": "" },
                "${reply}",
            ],
        }),
        Kind::Register => json!({
            "setup": stream,
            "write": publish("s@.${key}"),
            "read": {
                "subject": "$JS.API.STREAM.MSG.GET.S@", "body": r#"{"last_by_subj":"s@.${key}"}"#,
                "result": "/message/data", "decode": "base64",
            },
        }),
        _ => Value::Null,
    }
}
