//! Dialogues as drivers hold them.

use super::*;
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

fn play(turns: &[Turn], size: usize) -> Option<String> {
    let mut dialogue = Dialogue::default();
    for (sent, expected, reply) in turns {
        let found: String = sent.chunks(size).filter_map(|it| dialogue.sent(it)).map(brief).collect();
        assert_eq!(found, *expected, "in writes of {size}");
        reply.chunks(size).for_each(|it| dialogue.received(it));
    }
    dialogue.login().map(|it| [it.user, it.database, it.password].map(Option::unwrap_or_default).join("/"))
}

#[test]
fn each_statement_counts_once_however_its_bytes_are_cut() {
    for size in (1..40).chain([usize::MAX]) {
        assert_eq!(play(&postgres(), size).unwrap(), "app/app/pw");
        assert_eq!(play(&mysql(), size).unwrap(), "app/shop/");
        assert_eq!(play(&redis(), size).unwrap(), "app//pw");
        assert_eq!(play(&http(), size), None);
    }
}

#[test]
fn what_cannot_be_read_counts_by_round_trips() {
    let request = "a request [first] [commits]";
    let rest = [turn(b"\x16\x03", request, ""), turn("more", "", "reply"), turn("next", request, "")];
    assert_eq!(play(&rest, 100), None);
    assert_eq!(play(&[&[turn("", "", "220 mail\r\n")], &rest[..]].concat(), 100), None);
    assert_eq!(play(&[&[turn(&postgres()[0].0, "", "S")], &rest[..]].concat(), 100).unwrap(), "//");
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
        for (mut sent, _, mut reply) in [postgres, mysql, redis, http][seed as usize % 4]() {
            for byte in sent.iter_mut().chain(&mut reply) {
                *byte = *BYTES.get(random.below(800) as usize).unwrap_or(byte);
            }
            let shape = dialogue.sent(&sent).unwrap_or_default().shape;
            assert!(shape.chars().count() <= 160 && !shape.contains(char::is_control), "{seed}: {shape:?}");
            dialogue.received(&reply);
        }
    }
}
