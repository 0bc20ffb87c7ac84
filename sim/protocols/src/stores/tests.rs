//! SQLite's files against what SQLite makes of them, servers that play back replies, and passwords.

#![allow(clippy::disallowed_methods, reason = "SQLite writes real files")]

use super::*;
use crate::Protocol;
use crate::sqlite::tables as sqlite_tables;
use futures::future::join;
use proptest::prelude::*;
use rusqlite::Connection;
use std::sync::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const FILES: [&str; 3] = ["db", "db-wal", "db-journal"];

/// As they are while the connection is still open.
fn files_after(sql: &str) -> [Vec<u8>; 3] {
    let folder = tempfile::tempdir().unwrap();
    let connection = Connection::open(folder.path().join("db")).unwrap();
    connection.create_collation("own", str::cmp).unwrap();
    connection.execute_batch(sql).unwrap();
    FILES.map(|name| std::fs::read(folder.path().join(name)).unwrap_or_default())
}

fn read([database, wal, journal]: &[Vec<u8>; 3]) -> Result<Vec<Table>, StoreError> {
    sqlite_tables(database, Some(wal), Some(journal))
}

fn recovered_by_sqlite(files: &[Vec<u8>; 3]) -> Result<Vec<Table>, StoreError> {
    let folder = tempfile::tempdir().unwrap();
    FILES
        .iter()
        .zip(files)
        .for_each(|(name, bytes)| std::fs::write(folder.path().join(name), bytes).unwrap());
    let path = folder.path().join("db");
    Connection::open(&path).unwrap().execute_batch("PRAGMA schema_version").unwrap();
    sqlite_tables(&std::fs::read(path).unwrap(), None, None)
}

fn counting(rows: usize) -> String {
    format!("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT {rows}) SELECT i FROM n")
}

fn lines(tables: &[Table]) -> Vec<String> {
    tables.iter().map(|it| format!("{} {}", it.name, it.rows.join(" "))).collect()
}

#[test]
fn rows_are_json_and_large_tables_are_counted() {
    let sql = r#"CREATE TABLE "a""b" (i INTEGER PRIMARY KEY AUTOINCREMENT, j COLLATE own UNIQUE, b, n, g AS (i + 1));
        INSERT INTO "a""b" VALUES (1, '{"k": [1.5, 90071992547409.931]}', x'00ff', NULL); CREATE TABLE empty (i); CREATE VIEW v AS SELECT own();
        CREATE VIRTUAL TABLE f USING fts5(t); INSERT INTO f VALUES ('word'); CREATE TABLE large AS "#;
    let tables = read(&files_after(&(sql.to_owned() + &counting(10_001)))).unwrap();
    let first = r#"a"b {"b":"blob:06eb7d6a69ee","i":1,"j":{"k":[1.5,90071992547409.931]},"n":null}"#;
    assert_eq!(
        lines(&tables),
        [first, "empty ", r#"f_content {"c0":"word","id":1}"#, r#"large {"count(*)":10001}"#]
    );
    assert_eq!(tables.iter().position(Table::is_capped), Some(3));
    assert_eq!(sqlite_tables(b"", None, None), Ok(Vec::new()));
    assert!(matches!(sqlite_tables(&[7; 4096], None, None), Err(StoreError::Unreadable(_))));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default() })]
    #[test]
    fn files_are_recovered_as_sqlite_does(
        mode in "WAL|DELETE|PERSIST",
        sync in "OFF|FULL",
        page in "512|4096",
        checkpoint in "(PRAGMA wal_checkpoint;)?",
        flaw: prop::sample::Index,
    ) {
        // The small cache spills the open transaction into the files.
        let mut files = files_after(&format!(
            "PRAGMA page_size = {page}; PRAGMA journal_mode = {mode}; PRAGMA synchronous = {sync}; PRAGMA cache_size = 5;
             CREATE TABLE t AS SELECT i, 'aaa' v, printf('%300d', i) pad FROM ({}); {checkpoint} UPDATE t SET v = 'old';
             BEGIN; UPDATE t SET v = 'new'; INSERT INTO t SELECT * FROM t",
            counting(200)
        ));
        let whole = read(&files).unwrap();
        prop_assert_eq!(Vec::from_iter(whole[0].rows.iter().map(|it| it.contains("old"))), [true; 200]);
        prop_assert_ne!(sqlite_tables(&files[0], None, None), Ok(whole));
        match &mut files {
            [_, wal, _] if mode == "WAL" => *flaw.get_mut(wal) ^= 1,
            [.., journal] => journal.truncate(flaw.index(journal.len())),
        }
        prop_assert_eq!(read(&files), recovered_by_sqlite(&files));
    }

    #[test]
    fn any_configuration_gives_a_few_passwords(text in "(password|[=:@/ \n\"'?&é]|://|[a-c]{2}){0,200}") {
        let found = passwords_in(&[("file".into(), text.clone())]);
        prop_assert!(found.len() <= 12 && found.iter().all(|it| !it.is_empty() && text.contains(it)));
    }
}

#[test]
fn the_likeliest_password_comes_first() {
    for (name, text, expected) in [
        ("POSTGRES_PASSWORD", "a b", "a b"),
        ("/run/secrets/db_password.txt", "\u{feff}x\r\n", "x"),
        ("URL", "postgresql+asyncpg://app:p%40ss@db/app", "p@ss"),
        ("URL", "redis://:x@cache", "x"),
        ("URL", "jdbc:mysql://db/app?user=a&password=x%21&ssl=false", "x!"),
        ("DSN", "app:p@ss@tcp(host:3306)/app", "p@ss"),
        ("DSN", "host=db password='a b' user=app", "a b"),
        ("DSN", "Server=db;Pwd=x;Uid=app", "x"),
        ("", "redis-server --requirepass x --save 1", "x"),
        ("app.ini", "[mailer]\r\nPASSWD = y\r\n[database]\r\n; PASSWD = z\r\nPASSWD = `x`\r\n", "x"),
        ("app.json", r#"{"db": {"password": "x"}}"#, "x"),
        ("init.sql", "CREATE USER app IDENTIFIED BY 'x';", "x"),
        ("POSTGRES_PASSWORD_FILE", "/run/secret", "admin"),
    ] {
        let texts = [("PWD", "/"), ("ADMIN_PASSWORD", "admin"), (name, text)];
        assert_eq!(
            passwords_in(&texts.map(|(name, text)| (name.into(), text.into())))[0],
            expected,
            "{text}"
        );
    }
    assert_eq!(
        passwords_in(&["--requirepass", "x", "--save"].map(|word| (String::new(), word.into()))),
        ["x"]
    );
}

/// The tables of a server that plays back connections. Each turn has a part of the request, if any, and the reply.
async fn played_back(
    protocol: Protocol,
    passwords: &[&str],
    connections: &[&[(&[u8], Vec<u8>)]],
) -> Vec<String> {
    let (near, far): (Vec<_>, Vec<_>) = connections.iter().map(|_| tokio::io::duplex(1 << 16)).unzip();
    let serve = async {
        for (turns, mut stream) in connections.iter().zip(far) {
            for (part, reply) in *turns {
                let mut request = Vec::with_capacity(4096);
                while !part.is_empty() && !request.windows(part.len()).any(|it| it == *part) {
                    assert_ne!(stream.read_buf(&mut request).await.unwrap(), 0);
                }
                stream.write_all(reply).await.unwrap();
            }
        }
    };
    let read = async {
        let near = Mutex::new(near.into_iter());
        let dial: Dial = Box::new(move || {
            let stream: Box<dyn Socket> = Box::new(near.lock().unwrap().next().unwrap());
            Box::pin(async { Ok(stream) })
        });
        let mut store = Store::new(dial, Login::anonymous(protocol));
        store.log_in(&Vec::from_iter(passwords.iter().map(ToString::to_string))).await.unwrap();
        lines(&store.contents().await.unwrap().tables)
    };
    join(read, serve).await.0
}

#[tokio::test]
async fn a_store_finds_its_password_and_outlasts_a_restart() {
    let turns = [
        ("wrong", "-WRONGPASS"),
        ("right", "+OK"),
        ("NO-TOUCH", "-ERR"),
        ("PING", "+PONG"),
        ("INFO", "+db3:keys=2 +role:master"),
        ("SCAN", "+OK *2 +0 *2 +cart:1 +cart:2"),
        ("TYPE", "+OK +hash +none"),
        ("HGETALL", "*2 +items +[7] :900 $-1 :-2"),
    ]
    .map(|(part, reply)| (part.as_bytes(), (reply.replace(' ', "\r\n") + "\r\n").into_bytes()));
    let tables =
        played_back(Protocol::Resp, &["wrong", "right"], &[&turns[..1], &turns[1..4], &turns[1..]]).await;
    assert_eq!(tables, [r#"cart:? {"db":3,"expires":true,"key":"cart:1","value":{"items":[7]}}"#]);
}

#[tokio::test]
async fn mysql_gets_either_proof_and_is_asked_only_for_tables_with_rows() {
    let packets = |bodies: &[&[u8]]| {
        Vec::from_iter(bodies.iter().flat_map(|it| [&[it.len() as u8, 0, 0, 0], *it].concat()))
    };
    let result = |columns: u8, rows: &[&[u8]]| {
        let (number, end) = (packets(&[b"\0\0\0\0\x01n\0\x07?\0\0\0\0\0\x03"]), packets(&[b"\xfe\0\0\0\0"]));
        [packets(&[&[columns]]), number.repeat(columns.into()), end.clone(), packets(rows), end].concat()
    };
    let turns: [(&[u8], _); 7] = [
        (b"", packets(&[&[&b"\x0a9\0"[..], &[b'n'; 44], b"caching_sha2_password\0"].concat()])),
        (b"\xd9\xb7\xf3\x1a\x46\x4e", packets(&[b"\xfemysql_native_password\0nnnnnnnnnnnnnnnnnnnn\0"])),
        (b"\x06\x3a\xbe\xa7\x38\x3f", packets(&[&[0; 7]])),
        (b"SET SESSION", packets(&[&[0; 7]])),
        (b"table_schema NOT IN", result(2, &[b"\x01a\x01a", b"\x01b\x01b"])),
        (b"EXECUTE", result(1, &[b"\x030,2"])),
        (b"\x03SELECT * FROM b t;COMMIT", result(1, &[b"\xfb", b"\x017"])),
    ];
    assert_eq!(played_back(Protocol::Mysql, &["pw"], &[&turns]).await, ["a ", r#"b {"n":7} {"n":null}"#]);
}

#[tokio::test]
async fn mongodb_is_read_to_the_end_of_each_cursor_and_without_its_own_databases() {
    use serde_json::{Value, json};
    fn element(name: &str, value: &Value) -> Vec<u8> {
        let sized =
            |body: Vec<u8>, more: u32| [&(body.len() as u32 + more).to_le_bytes(), &body[..], &[0]].concat();
        let (kind, bytes) = match value {
            Value::String(text) => (2, sized(text.clone().into_bytes(), 1)),
            Value::Object(all) => (3, sized(all.iter().flat_map(|it| element(it.0, it.1)).collect(), 5)),
            Value::Array(all) => (4, sized(all.iter().flat_map(|it| element("0", it)).collect(), 5)),
            number => (0x12, number.as_i64().unwrap().to_le_bytes().into()),
        };
        [&[kind], name.as_bytes(), &[0], &bytes].concat()
    }
    let collections = json!([{ "name": "carts" }, { "name": "all", "type": "view" }, { "name": "secrets" }]);
    let turns = [
        ("isMaster", json!({})),
        ("listDatabases", json!({ "databases": [{ "name": "local" }, { "name": "shop" }] })),
        ("listCollections", json!({ "cursor": { "firstBatch": collections } })),
        ("count", json!({ "n": 0 })),
        ("find", json!({ "cursor": { "id": 9, "ns": "shop.carts", "firstBatch": [{ "n": 1 }] } })),
        ("getMore", json!({ "cursor": { "id": 0, "nextBatch": [{ "n": [2] }] } })),
        ("secrets", json!({ "errmsg": "not authorized" })),
    ]
    .map(|(part, reply)| {
        let document = &element("", &reply)[2..];
        let head = [document.len() as u32 + 21, 1, 1, 2013, 0].map(u32::to_le_bytes);
        (part.as_bytes(), [head.as_flattened(), &[0], document].concat())
    });
    assert_eq!(played_back(Protocol::Mongodb, &[], &[&turns]).await, [r#"carts {"n":1} {"n":[2]}"#]);
}
