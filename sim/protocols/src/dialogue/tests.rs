//! Dialogues as drivers hold them.

use super::*;
use crate::mongodb::bson::{Field, encode};
use crate::pattern::key_pattern;
use crate::trace::{Act, Cause, Listener, Trace, Write};
use seedstorm_template::Random;

/// What the client writes, what that comes to, and what the server answers.
type Turn = (Vec<u8>, &'static str, Vec<u8>);

const STARTUP: &[u8] = b"\0\0\0\x12\0\x03\0\0user\0app\0\0";

fn turn(sent: impl AsRef<[u8]>, expected: &'static str, reply: impl AsRef<[u8]>) -> Turn {
    (sent.as_ref().into(), expected, reply.as_ref().into())
}

fn brief(statement: Statement) -> String {
    let mark = |is_set, word| if is_set { word } else { "" };
    statement.shape + mark(statement.is_first_write, " [first]") + mark(statement.commits, " [commits]")
}

/// Each begins with its type.
fn messages(all: &[&str]) -> Vec<u8> {
    let one = |it: &[u8]| [&it[..1], &(it.len() as u32 + 4).to_be_bytes(), &it[1..], &[0]].concat();
    all.iter().flat_map(|it| one(it.as_bytes())).collect()
}

fn packet(sequence: u8, body: &[u8]) -> Vec<u8> {
    [&body.len().to_le_bytes()[..3], &[sequence], body].concat()
}

fn postgres() -> Vec<Turn> {
    let sends = |all: &[&str], expected| turn(messages(all), expected, b"Z\0\0\0\x05I");
    vec![
        turn(b"\0\0\0\x08\x04\xd2\x16\x2f", "", "N"),
        turn(STARTUP, "", b"R\0\0\0\x08\0\0\0\x03"),
        sends(&["ppw"], ""),
        sends(&["Q-- ping"], ""),
        sends(&["Ps1\0DELETE FROM t WHERE id = $1", "DSs1", "S"], ""),
        sends(&["B\0s1", "E", "S"], "DELETE FROM t WHERE id = ? [first] [commits]"),
        sends(&["QBEGIN; UPDATE t SET v = 'a;b'; DELETE FROM u"], "UPDATE t SET v = ? [first]"),
        sends(&["QROLLBACK TO SAVEPOINT \"s140_x1\""], "ROLLBACK TO SAVEPOINT ?"),
        sends(&["B\0s1", "E", "S"], "DELETE FROM t WHERE id = ?"),
        sends(&["QCOMMIT AND CHAIN"], "COMMIT AND CHAIN [commits]"),
        sends(&["QCALL pay(7)"], "CALL pay(?) [first]"),
        sends(&["QROLLBACK"], "ROLLBACK"),
        sends(&["QBEGIN; SELECT v FROM t; COMMIT"], "SELECT v FROM t"),
    ]
}

fn mysql() -> Vec<Turn> {
    let sends = |body: &[u8], expected| turn(packet(0, body), expected, packet(1, &[0; 7]));
    vec![
        turn("", "", packet(0, b"\x0a9.6\0....12345678\0\xff\xff.\x02\0\xff\xff")),
        turn(packet(1, &[&b"\x08\x82\0\x08"[..], &[0; 28], b"app\0\x02..shop\0"].concat()), "", ""),
        sends(b"\x0e", ""),
        turn(packet(0, b"\x16nonsense"), "", packet(1, b"\xff..no")),
        turn(packet(0, b"\x16DELETE FROM `t`"), "", packet(1, b"\0\x07\0\0\0.......")),
        sends(b"\x17\x07\0\0\0", "DELETE FROM t [first] [commits]"),
        sends(b"\x03\0\x01SET AUTOCOMMIT = 0", "SET AUTOCOMMIT = ?"),
        sends(
            b"\x03\0\x01REPLACE INTO t VALUES ('it\\'s', _binary'\xff') # why",
            "REPLACE INTO t VALUES (?) [first]",
        ),
        sends(b"\x03\x01\x01\0\x01\xfe\0\x01k\x01vCOMMIT", "COMMIT [commits]"),
        sends(b"\x17\x07\0\0\0", "DELETE FROM t [first]"),
        sends(b"\x03\0\x01SET autocommit=1", "SET autocommit = ? [commits]"),
    ]
}

fn redis() -> Vec<Turn> {
    let sends = |line: &str, expected| {
        let words = Vec::from_iter(line.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())));
        turn(format!("*{}\r\n{}", words.len(), words.concat()), expected, "+OK\r\n")
    };
    vec![
        sends("HELLO 3 AUTH app pw", ""),
        sends("get cart:7", "GET cart:?"),
        sends("MULTI", "MULTI"),
        sends(&format!("SET cart:7 {}", "x".repeat(2000)), "SET cart:? [first]"),
        sends("EXEC", "EXEC [commits]"),
        sends("EVALSHA 0a1b 1 jobs 5", "EVALSHA jobs [first] [commits]"),
    ]
}

fn http() -> Vec<Turn> {
    vec![
        turn("PUT /v1/a/17?b=c HTTP/1.1\r\nContent-Length: 3\r\n\r\n", "PUT /v1/a/? [first] [commits]", ""),
        turn("GET", "", "HTTP/1.1 200 OK\r\n\r\n"),
        turn(
            "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n",
            "POST / [first] [commits]",
            "",
        ),
        turn("GET /a HTTP/1.1\r\n\r\n", "GET /a", ""),
    ]
}

fn document(fields: &[(&str, Field<'_>)]) -> Vec<u8> {
    let body = encode(fields);
    [[body.len() as u32 + 21, 1, 0, 2013, 0].map(u32::to_le_bytes).as_flattened(), &[0], &body].concat()
}

fn mongodb() -> Vec<Turn> {
    let sends = |verb, flags: &[(&'static str, bool)], expected| {
        let mut fields = vec![(verb, Field::Text("carts")), ("$db", Field::Text("shop"))];
        fields.extend(flags.iter().map(|(name, flag)| (*name, Field::Flag(*flag))));
        turn(document(&fields), expected, document(&[("ok", Field::Number(1))]))
    };
    let login = [
        ("saslStart", Field::Number(1)),
        ("payload", Field::Bytes(b"n,,n=app,r=x")),
        ("$db", Field::Text("admin")),
    ];
    let within = ("autocommit", false);
    vec![
        turn(document(&login), "", document(&[])),
        sends("ping", &[], ""),
        sends("find", &[], "find carts"),
        sends("insert", &[within, ("startTransaction", true)], "insert carts [first]"),
        sends("update", &[within], "update carts"),
        sends("commitTransaction", &[within], "commitTransaction [commits]"),
        sends("findAndModify", &[], "findAndModify carts [first] [commits]"),
    ]
}

fn nats() -> Vec<Turn> {
    vec![
        turn("", "", "INFO {}\r\n"),
        turn("CONNECT {}\r\nPING\r\n", "", "PONG\r\n"),
        turn("PUB orders.17 2\r\nhi\r\n", "PUB orders.? [first] [commits]", ""),
    ]
}

fn smtp() -> Vec<Turn> {
    let mail = "a mail [first] [commits]";
    vec![
        turn("", "", "220-mail\r\n220 ready\r\n"),
        turn("ehlo api\r\n", "", "250-mail\r\n250 CHUNKING\r\n"),
        turn("AUTH LOGIN\r\n", "", "334 VXNlcm5hbWU6\r\n"),
        turn("+/9hcHA=\r\n", "", "235 ok\r\n"),
        turn("MAIL FROM:<a@b>\r\nRCPT TO:<c@d>\r\nDATA\r\n", "", "250 ok\r\n250 ok\r\n354 go on\r\n"),
        turn("Subject: a\r\n\r\n..\r\nDATA\r\nend.\r\n.\r\n", mail, "250 ok\r\n"),
        turn("DATA\r\n", "", "503 no sender\r\n"),
        turn("DATA\r\n", "", "354 go on\r\n"),
        turn(".\r\n", mail, "250 ok\r\n"),
        turn("BDAT 5\r\n\r\n.\r\n", "", "250 ok\r\n"),
        turn("BDAT 2 LAST\r\nhi", mail, "250 ok\r\n"),
        turn("QUIT\r\n", "", "221 bye\r\n"),
    ]
}

fn play(turns: &[Turn], size: usize) -> Option<String> {
    let mut dialogue = Dialogue::default();
    for (sent, expected, reply) in turns {
        let found: String = sent.chunks(size).filter_map(|it| dialogue.sent(it)).map(brief).collect();
        assert_eq!(found, *expected, "in writes of {size}");
        reply.chunks(size).for_each(|it| drop(dialogue.received(it)));
    }
    dialogue
        .login()
        .cloned()
        .map(|it| [it.user, it.database, it.password].map(Option::unwrap_or_default).join("/"))
}

#[test]
fn each_statement_counts_once_however_its_bytes_are_cut() {
    for size in (1..40).chain([usize::MAX]) {
        assert_eq!(play(&postgres(), size).unwrap(), "app/app/pw");
        assert_eq!(play(&mysql(), size).unwrap(), "app/shop/");
        assert_eq!(play(&redis(), size).unwrap(), "app//pw");
        assert_eq!(play(&mongodb(), size).unwrap(), "app/admin/");
        assert_eq!([http(), nats(), smtp()].map(|turns| play(&turns, size)), [None, None, None]);
    }
}

#[test]
fn what_cannot_be_read_counts_by_round_trips() {
    let request = "a request [first] [commits]";
    let rest = [turn([0x16; 40], request, ""), turn("more", "", "reply"), turn("next", request, "")];
    assert_eq!(play(&rest, 100), None);
    assert_eq!(play(&[&[turn("", "", "220 mail\r\n")], &rest[..]].concat(), 100), None);
    let upgrade = [&smtp()[..2], &[turn("STARTTLS\r\n", "", "220 go on\r\n")], &rest[..]].concat();
    assert_eq!(play(&upgrade, 100), None);
    assert_eq!(play(&[turn("", "", "220 files\r\n"), turn("USER app\r\n", request, "")], 100), None);
    assert_eq!(play(&[&[turn(&postgres()[0].0, "", "S")], &rest[..]].concat(), 100).unwrap(), "//");
}

#[test]
fn what_a_server_pushes_or_refuses_is_heard_however_its_bytes_are_cut() {
    let pop = "*3\r\n$5\r\nBLPOP\r\n$6\r\njobs:7\r\n$1\r\n0\r\n";
    let failed = document(&[("errmsg", Field::Text("E11000 duplicate key"))]);
    for (opening, sent, reply, expected) in [
        (postgres(), Vec::new(), messages(&["A....news\0hi"]), "from news"),
        (
            postgres(),
            messages(&["QCOMMIT"]),
            messages(&["EC40P01\0Mdeadlock detected\0"]),
            "deadlock: deadlock detected",
        ),
        (
            mysql(),
            packet(0, b"\x0e"),
            packet(1, b"\xff\xbd\x04#40001Deadlock found"),
            "deadlock: Deadlock found",
        ),
        (redis(), pop.into(), "*2\r\n$6\r\njobs:7\r\n$1\r\na\r\n".into(), "from jobs:?"),
        (redis(), pop.into(), "*-1\r\n".into(), ""),
        (redis(), Vec::new(), ">3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$0\r\n\r\n".into(), "from news"),
        (mongodb(), mongodb()[2].0.clone(), failed, "error: E11000 duplicate key"),
        (nats(), Vec::new(), "MSG orders.17 1 2\r\nhi\r\n".into(), "from orders.?"),
        (smtp(), "BDAT 2 LAST\r\nhi".into(), "451 try later\r\n".into(), "error: 451 try later"),
        (smtp(), "RCPT TO:<e@f>\r\n".into(), "550 who?\r\n".into(), ""),
    ] {
        for size in [1, 7, usize::MAX] {
            let mut dialogue = Dialogue::default();
            opening.iter().for_each(|(sent, _, reply)| drop((dialogue.sent(sent), dialogue.received(reply))));
            dialogue.sent(&sent);
            let words = reply.chunks(size).flat_map(|it| dialogue.received(it)).map(|pushed| match pushed {
                Pushed::Delivery(source) => format!("from {source}"),
                Pushed::Error(it) => {
                    format!("{}: {}", if it.is_deadlock { "deadlock" } else { "error" }, it.text)
                }
            });
            assert_eq!(String::from_iter(words), expected);
        }
    }
}

#[test]
fn what_follows_a_delivery_is_caused_by_it() {
    let mut trace = Trace::default();
    let mut hear = |client: usize, is_from_client: bool, text: &str| {
        let dialed = is_from_client.then(|| Listener::Path("/run/redis.sock".into()));
        let (connection, bytes) = (client as u64, text.as_bytes());
        if trace.accounts.is_empty() {
            trace.take();
            trace.begin_a_request();
        }
        trace.hear_write(&Write {
            at_ns: 0,
            connection,
            machines: [client, 0],
            dialed,
            is_external: false,
            bytes,
        });
    };
    hear(1, true, "*3\r\n$5\r\nRPUSH\r\n$1\r\nq\r\n$1\r\na\r\n");
    hear(2, true, "*2\r\n$4\r\nLPOP\r\n$1\r\nq\r\n");
    hear(2, false, "$1\r\na\r\n");
    hear(2, true, "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n");
    let events = Vec::from_iter(trace.events.iter().map(|it| (it.actor, it.act, it.cause, it.shape())));
    assert_eq!(events[0], (1, Act::Send, Cause::Request, "RPUSH q"));
    assert_eq!(events[2], (2, Act::Receive, Cause::Request, "a message from q"));
    assert_eq!(events[3], (2, Act::Send, Cause::Delivery(2), "INCR n"));
}

#[test]
fn any_function_may_write_whatever_it_is_called() {
    for sql in ["SELECT credit_account(5)", "SELECT deposit(5) FROM member", "SELECT * FROM \"Pay\"(1)"] {
        assert!(statement(sql).calls_a_function, "{sql}");
    }
    assert!(!statement("SELECT a FROM t WHERE a IN (1) AND (b OR c)").calls_a_function);
    assert!(statement("SELECT query_to_xml('SELECT 1 FROM t', true, true, '')").reads.contains(&"?".into()));
}

fn statement(sql: &str) -> Statement {
    Dialogue::default().sent(&[STARTUP, &messages(&[&format!("Q{sql}")])].concat()).unwrap()
}

#[test]
fn tables_are_found_wherever_they_stand() {
    for (sql, reads, writes) in [
        (
            "SELECT extract(day FROM d), x FROM A a, s.\"B\" JOIN c USING (i), unnest(y) ORDER BY p, q",
            "a B c",
            "",
        ),
        ("SELECT (replace(v, 'a', 'b')) FROM a WHERE v IS DISTINCT FROM w FOR UPDATE OF a", "a", ""),
        (
            "WITH x AS (DELETE FROM a RETURNING *), y AS (SELECT 1 FROM b) INSERT INTO c SELECT * FROM x, y",
            "b",
            "a c",
        ),
        ("INSERT INTO public.a (v) VALUES (1) ON CONFLICT (v) DO UPDATE SET v = 2, w = 3", "", "a"),
        ("UPDATE ONLY a SET v = (SELECT max(v) FROM b), w = 1 FROM c", "b c", "a"),
        ("MERGE INTO a USING b ON a.i = b.i WHEN MATCHED THEN UPDATE SET v = 1, w = 2", "b", "a"),
        ("TRUNCATE a, b; COPY c (v) FROM STDIN; COPY d TO STDOUT", "d", "a b c"),
        ("DO $x$ BEGIN; DELETE FROM a; END $x$", "", "?"),
    ] {
        let found = statement(sql);
        assert_eq!([found.reads.join(" "), found.writes.join(" ")], [reads, writes], "{sql}");
    }
}

#[test]
fn a_shape_has_no_values_and_keeps_verb_table_and_condition() {
    let list = |item: &str, count| vec![item; count].join(", ");
    for (sql, shape) in [
        (
            "/* 7 */ INSERT INTO t VALUES (-1e-5, E'\\'', '1'::date),\n(NULL, $$a$$, true)".into(),
            "INSERT INTO t VALUES (?)",
        ),
        (
            "SELECT v-1 FROM t WHERE i IN (1,2) AND w IS NULL".into(),
            "SELECT v - ? FROM t WHERE i IN (?) AND w IS NULL",
        ),
        (format!("SELECT {} FROM t WHERE t.i=1", list("t.name", 50)), "SELECT name, … FROM t WHERE i = ?"),
        (format!("UPDATE t SET {} WHERE i=1", list("v=1", 50)), "UPDATE t SET v = ?, … WHERE i = ?"),
        (format!("INSERT INTO t VALUES ('{}')", "x".repeat(1 << 20)), "INSERT INTO t VALUES (?"),
    ] {
        assert_eq!(statement(&sql).shape, shape);
    }
}

#[test]
fn a_pattern_keeps_the_words_of_a_key() {
    for (key, pattern) in [
        ("user:17:cart_items", "user:?:cart_items"),
        ("celery-task-meta-deadbeef-face-4bad-8ace-0123456789ab", "celery-task-meta-?"),
        ("sess:kQzXw-PbnRt_YhGf", "sess:?"),
        ("rate:10.0.0.7:login", "rate:?:login"),
        ("hash:a\x01b", "hash:?"),
    ] {
        assert_eq!(key_pattern(key.as_bytes()), pattern);
    }
}

#[test]
fn damaged_dialogues_give_only_short_lines() {
    const BYTES: &[u8] = b"\0\x01\xff\n'\"`$\\(),;-.:*9e ";
    for seed in 0..4000 {
        let (mut random, mut dialogue) = (Random::new(seed, 0), Dialogue::default());
        for (mut sent, _, mut reply) in [postgres, mysql, redis, http, mongodb, nats][seed as usize % 6]() {
            for byte in sent.iter_mut().chain(&mut reply) {
                *byte = *BYTES.get(random.below(800) as usize).unwrap_or(byte);
            }
            let shape = dialogue.sent(&sent).unwrap_or_default().shape;
            assert!(shape.chars().count() <= 160 && !shape.contains(char::is_control), "{seed}: {shape:?}");
            dialogue.received(&reply);
        }
    }
}
