//! Files as people write them, rightly and wrongly.

#![allow(clippy::disallowed_methods, reason = "it writes the files that are read")]

use crate::{FileError, System};
use proptest::prelude::*;
use std::path::Path;

const FILE: &str = r#"[[machine]]
name = "db"
count = 2
command = ["redis-server", "--bind", "${host}", "--requirepass", "hunter22",
           "--dir", "${data}"]
ready = { tcp = 6379 }

[workload]
kind = "set"
protocol = "resp"
port = 6379
add = ["SADD", "s", "${value}"]
read = ["SMEMBERS", "s"]

[faults]
kinds = ["crash",
         "power_loss"]
"#;

fn parse(text: &str) -> Result<System, FileError> {
    System::parse(Path::new("seedstorm.toml"), text)
}

/// What `text` becomes in the command of db-2.
fn filled(text: &str) -> Result<String, FileError> {
    let more = "[[machine]]\nname = 'web'\ncommand = 'true'\n[variables]\nsize = 7\nlonger = '${size}0'";
    let file = FILE.replace("\"${data}\"", &toml::Value::from(text).to_string()) + more;
    Ok(parse(&file)?.machines[1].process.words[6].clone())
}

#[test]
fn a_mistake_has_its_line_its_cause_and_the_nearest_right_word() {
    for (right, wrong, line, cause) in [
        ("command =", "comand =", 4, "unknown key `comand`; did you mean `command`?"),
        ("[[machine]]", "[[machines]]", 1, "did you mean `machine`?"),
        ("[[machine]]", "[machine]", 1, "double brackets"),
        ("tcp =", "tpc =", 6, "did you mean `tcp`?"),
        ("tcp = 6379", "tcp = 1, log = 'up'", 6, "a probe has one of"),
        ("tcp = 6379", "http = '/health'", 6, "8080/health"),
        ("name = \"db\"", "", 1, "needs the key `name`"),
        ("\"db\"", "\"a b\"", 2, "letters, digits"),
        ("\"db\"", "\"client\"", 2, "needs the name `client-1` itself"),
        ("count = 2", "count = 4000000000", 3, "100 machines at most"),
        ("count = 2", "max_processes = 0", 3, "expected 1 to 65535"),
        ("[faults]", "[limits]\ncores = 65\n[faults]", 16, "expected 1 to 64"),
        ("count = 2", "after = 'db'", 3, "in a circle"),
        ("count = 2", "image = 'no.tar'", 3, "no.tar"),
        ("count = 2", "env = 'PASSWORD=hunter22'", 3, "wrong value of `env`: expected a table"),
        ("\"hunter22\",", "hunter22,", 4, "quoted"),
        ("count =", "count\u{a0}=", 3, "a no-break space (U+00A0)"),
        ("\"db\"", "“db”", 2, "a typographic quote"),
        ("[[machine]]", "```toml\n[[machine]]", 1, "a fence of Markdown"),
        ("${data}", "${dta}", 5, "did you mean `data`?"),
        ("${data}", "${data", 5, "not closed"),
        ("${data}", "$data", 5, "needs its braces"),
        ("redis-server", "redis-server --daemonize", 4, "quotes of its own"),
        (
            "[faults]",
            "[[invariant]]\nname = 'a'\ncommand = ['python3', 'audti.py']\n[faults]",
            17,
            "audti.py",
        ),
        ("${data}", "${host:bd}", 5, "did you mean `db`?"),
        ("${data}", "${env:NO_SUCH_THING}", 5, "is not set"),
        ("\"set\"", "\"list_append\"", 9, "did you mean `list-append`?"),
        ("\"set\"", "\"queue\"", 12, "has no `add`; it takes enqueue"),
        ("\"resp\"", "\"http\"", 12, "needs a `path`"),
        ("protocol = \"resp\"", "", 8, "needs a `protocol`"),
        ("port = 6379", "port = 70000", 11, "up to 65535"),
        ("port = 6379", "timeout = 5", 11, "with its unit"),
        ("port = 6379", "consistency = 'linearisable'", 11, "did you mean `linearizable`?"),
        ("port = 6379", "command = ['client']", 10, "this workload has a `command`"),
        ("${value}", "${valeu}", 12, "did you mean `value`?"),
        ("${value}", "7", 12, "must use ${value}"),
        ("read = [\"SMEMBERS\", \"s\"]", "", 8, "needs a request `read`"),
        (
            "read = [\"SMEMBERS\", \"s\"]",
            "[workload.read]\ncommand = ['X']\nreslt = ''",
            15,
            "did you mean `result`?",
        ),
        ("power_loss", "power-loss", 17, "did you mean `power_loss`?"),
        ("power_loss", "deposed_leaders", 17, "needs a `leader` probe"),
    ] {
        let error = parse(&FILE.replace(right, wrong)).err().unwrap_or_else(|| panic!("{wrong} is accepted"));
        assert!(error.line == Some(line) && error.cause.contains(cause), "{wrong}: {error}");
        assert!(!error.cause.contains("hunter22"), "{error}");
    }
}

#[test]
fn placeholders_are_filled_in_for_each_machine() {
    for (text, expected) in [
        ("${name} ${index} ${host} ${data}", "db-2 2 10.0.0.2 /data"),
        ("${machines} ${machines:db} ${host:web}", "10.0.0.1,10.0.0.2,10.0.0.3 10.0.0.1,10.0.0.2 10.0.0.3"),
        ("${each: ${name}=http://${host}:2380}", "db-1=http://10.0.0.1:2380,db-2=http://10.0.0.2:2380"),
        ("${each web: {\"id\": ${index}}}", "{\"id\": 1}"),
        ("${longer} ${env:NO_SUCH_THING:-else} $${size} $HOME", "70 else ${size} $HOME"),
        ("${$}{size} ${$}${size} $${$} $${A:-${size}} ${each web: ${size}}", "${size} $7 ${$} ${A:-7} 7"),
        ("${env:NO_SUCH:-${env:NOR_THIS:-${name}-${size}}} ${host:${env:NO_SUCH:-web}}", "db-2-7 10.0.0.3"),
        ("${env:NO_SUCH:-cost$}${index} ${env:NO_SUCH:-cost$}${size}", "cost$2 cost$7"),
    ] {
        assert_eq!(filled(text).as_deref(), Ok(expected));
    }
}

#[test]
fn a_request_takes_both_escapes() {
    let with = |word: &str| parse(&FILE.replace("\"SADD\", \"s\"", &format!("'SADD', '{word}'"))).err();
    assert_eq!(with("$${HOME} ${$}{HOME} $${value} ${env:NO_SUCH:-s}"), None);
    assert!(with("${$}${HOME}").is_some_and(|error| error.cause.contains("`HOME`")));
}

#[test]
fn every_protocol_has_requests_for_the_kinds_that_the_manual_lists() {
    let all = "register set queue counter mutex bank list-append rw-register watch availability lease";
    for (protocol, count) in [("resp", 11), ("postgres", 10), ("nats", 3)] {
        for (index, kind) in all.split(' ').enumerate() {
            let file = format!(
                "machine = [{{name = 'a', command = 'b'}}]\n[workload]\nkind = '{kind}'\nprotocol = '{protocol}'"
            );
            assert_eq!(parse(&file).is_ok(), index < count, "{protocol}, {kind}: {:?}", parse(&file).err());
        }
    }
}

#[test]
fn input_past_a_limit_is_refused() {
    let nested = |depth: usize| format!("name = {}{}", "[".repeat(depth), "]".repeat(depth));
    let doubling: String = (0..40).map(|it| format!("v{} = '${{v{it}}}${{v{it}}}'\n", it + 1)).collect();
    let many =
        FILE.replace("count = 2", "count = 100").replace("${data}", &"${each: ${machines}}".repeat(50));
    for (text, cause) in [
        (nested(20), "16 deep"),
        (nested(100_000), "recurs"),
        (format!("[variables]\nv0 = 'x'\n{doubling}"), "8 MiB"),
        (many, "8 MiB"),
        (format!("name = '{}{}'", "${".repeat(100_000), "}".repeat(100_000)), "16 deep"),
    ] {
        assert!(
            parse(&text).is_err_and(|error| error.cause.contains(cause)),
            "{cause}: {:?}",
            parse(&text).err()
        );
    }
    assert!(System::read(Path::new("/dev/zero")).is_err_and(|error| error.cause.contains("1 MiB")));
}

#[test]
fn a_file_from_windows_reads_the_same_and_can_be_extended() {
    let directory = tempfile::tempdir().unwrap();
    let read = |name: &str, text: &str| {
        std::fs::write(directory.path().join(name), text).unwrap();
        System::read(&directory.path().join(name)).map(|system| system.machines[0].process.words[2].clone())
    };
    let base = "\u{feff}# ü\r\nvariables.how = 'fast'\r\n[[machine]]\r\nname = 'a'\r\ncommand = '''\r\nrun\r\n${how}'''";
    assert_eq!(read("base.toml", base).as_deref(), Ok("run\nfast"));
    assert_eq!(
        read("safe.toml", "extends = 'base.toml'\nvariables.how = 'safe'").as_deref(),
        Ok("run\nsafe")
    );
    for (text, cause) in
        [("extends = 'base.toml'\nvariables.hwo = 1", "`how`?"), ("extends = 'x.toml'", "name the first")]
    {
        assert!(read("x.toml", text).unwrap_err().cause.contains(cause), "{text}");
    }
}

#[test]
fn recorded_variables_win_and_all_that_were_read_are_listed() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("seedstorm.toml");
    let words =
        "'${env:PATH}', '${env:CARGO:-none}', '${env:CARGO_PKG_NAME}', '--password', '${env:A}', '${env:B}'";
    std::fs::write(&path, format!("[[machine]]\nname = 'a'\ncommand = [{words}]")).unwrap();
    let given =
        [("A", Some("hunter22")), ("B", Some("pg://me:two2@db")), ("CARGO", None), ("PATH", Some("/p"))];
    let recorded = given.into_iter().chain([("UNUSED", Some("x"))]);
    let recorded = recorded.map(|(name, value)| (name.to_owned(), value.map(str::to_owned))).collect();
    let system = System::read_with(&path, &recorded).unwrap();
    assert_eq!(system.machines[0].process.words[..3], ["/p", "none", "seedstorm-system"]);
    let read = system.variables().iter().map(|it| (&*it.name, it.value.as_deref(), it.is_secret));
    let expected = [
        ("A", Some("hunter22"), true),
        ("B", Some("pg://me:two2@db"), true),
        ("CARGO", None, false),
        ("CARGO_PKG_NAME", Some("seedstorm-system"), false),
        ("PATH", Some("/p"), false),
    ];
    assert_eq!(Vec::from_iter(read), expected);
}

#[test]
fn secrets_are_known_by_their_names() {
    let more = "env = { API_KEY = 'one1', URL = 'pg://me:two2@db/x', DSN = 'mode=open password=five5' }\nfiles.conf = 'password = three3'\n\
                setup = 'init --token=four4 --auth trust'";
    let system = parse(&FILE.replace("count = 2", more)).unwrap();
    assert_eq!(
        system.secrets.hide("hunter22 one1 two2 three3 four4 five5 open trust"),
        "*** *** *** *** *** *** open trust"
    );
}

#[test]
fn secrets_are_found_once_they_are_filled_in_and_in_the_files_that_are_named() {
    let directory = tempfile::tempdir().unwrap();
    for (name, text) in [("copied.yaml", "db:\n  password: one1"), ("named.conf", "requirepass two2")] {
        std::fs::write(directory.path().join(name), text).unwrap();
    }
    let file = "[[machine]]\nname = 'a'\ncommand = 'serve --config=named.conf'\nfiles = ['copied.yaml']\n\
                env.TOKEN = 'three3-${name}'\n[workload]\nkind = 'availability'\nprotocol = 'http'\n\
                setup = { path = '/login?api_key=four4', body = '{\"password\": \"five5\"}' }\n\
                read = { path = '/', extract = { token = '/token' } }";
    let system = System::parse(&directory.path().join("seedstorm.toml"), file).unwrap();
    assert_eq!(system.secrets.hide("one1 two2 three3-a four4 five5 /token"), "*** *** *** *** *** /token");
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default() })]
    #[test]
    fn any_text_is_filled_in_or_refused_and_stays_as_it_is_if_escaped(text in "(\\$\\{|\\}|\\{|:|each|host|size|env|é| ){0,12}") {
        prop_assert!(filled(&text).err().is_none_or(|error| error.line == Some(5)));
        prop_assert_eq!(filled(&text.replace("${", "${$}{")), Ok(text.clone()));
        prop_assert_eq!(filled(&text.replace("${", "$${")), Ok(text));
    }
}
