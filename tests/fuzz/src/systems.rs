//! What users give to `seedstorm init`, `test` and `check`.

use crate::Target;
use check::history::Outcome;
use check::jepsen::Log;
use check::linearizability::Limits;
use check::workload::{Checker, Model};
use seedstorm_system::System;
use seedstorm_system::draft::{Draft, Options};
use seedstorm_template::lexer::{self, Piece};
use seedstorm_template::secrets::{Secrets, find};
use seedstorm_template::{Context, Place, Random, Template, escape};
use seedstorm_workloads::journal::{Call, Journal};
use seedstorm_workloads::lines::Transcript;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

/// The decoders.
pub const TARGETS: &[Target] = &[
    Target {
        name: "system_file",
        run: read_system,
        seeds: || vec![Draft::example().text.into(), CLUSTER.into()],
    },
    Target { name: "compose_file", run: read_compose, seeds: || vec![COMPOSE.into()] },
    Target { name: "env_file", run: read_env_file, seeds: || vec![ENV_FILE.into()] },
    Target { name: "placeholders", run: read_placeholders, seeds: || vec![PLACEHOLDERS.into()] },
    Target { name: "secrets", run: find_secrets, seeds: || vec![SECRETS.into()] },
    Target { name: "client_lines", run: read_lines, seeds: histories },
    Target { name: "workload_history", run: check_history, seeds: histories },
];

const CLUSTER: &str = include_str!("../../gallery/etcd-stale-reads/seedstorm.toml");
const COMPOSE: &str = r#"x-a: &x {image: redis, ports: ['1:2'], healthcheck: {test: 'curl localhost:1/a', interval: 1m}}
services:
  a: {<<: *x, command: '--requirepass ${P:-word${Q+}} $$ "a b"', volumes: ['v:/a'], networks: {n: {aliases: [m]}}}
  b: {extends: a, depends_on: {c: {condition: service_completed_successfully}}, environment: [A=b], scale: 2}
  c: {build: {dockerfile_inline: "FROM a AS b\nEXPOSE 1\nCMD c"}, configs: [f], links: ['a:l']}
volumes: {v: }
configs: {f: {content: 'password=x'}}
---
services: {a: {ports: !override [3], command: !reset , restart: always}}
"#;
const ENV_FILE: &str = "# a\nexport A=b # c\nPASSWORD='d\\'e'\nC: \"${A:-$PASSWORD}\\n\\$\nf\"\nD\n";
const PLACEHOLDERS: &str = r#"${each db: {"a": ${host}}} $${A:-${env:B:-${$}{c}}} $${counter} ${int:1..9}"#;
const SECRETS: &str = "{\"password\": \"a\\u00e4%2F\", \"tokens\": [\"b\"]}\nsecret: |\n  c&amp;d\nuser e on >f ~*\n\
                       <pwd><![CDATA[g]]></pwd> redis-cli -a 'h' i://j:k@l m:n@tcp(o) ${PASS:-p}";

fn histories() -> Vec<Vec<u8>> {
    let all: [&[(&str, &str)]; 6] = [
        &[("txn", r#"[["append",1,1],["r",2,[]]]"#), ("txn", r#"[["append",2,1],["r",1,[1]],["r",2,[1]]]"#)],
        &[("txn", r#"[["w",1,1],["r",2,null]]"#), ("txn", r#"[["r",1,1],["w",1,2]]"#)],
        &[("add", "1"), ("add", "2"), ("read", "[1,2]")],
        &[("enqueue", "1"), ("dequeue", "1"), ("drain", "[]")],
        &[("acquire", "1"), ("release", "1"), ("acquire", "2")],
        &[("write", "1"), ("write", "2"), ("watch", "[1,2]")],
    ];
    let events = |(f, value): &(&str, &str)| {
        ["invoke", "ok"].map(|kind| format!("{{\"type\":\"{kind}\",\"f\":\"{f}\",\"value\":{value}}}\n"))
    };
    all.iter().map(|history| String::from_iter(history.iter().flat_map(events)).into()).collect()
}

fn read_system(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    if let Err(error) = System::parse(Path::new("seedstorm.toml"), &text) {
        assert!(
            error.line.unwrap_or(0) <= text.lines().count().max(1) && !error.cause.contains('\n'),
            "{error}"
        );
    }
}

fn read_compose(bytes: &[u8]) {
    if let Ok(draft) = Draft::of_compose(Path::new("compose.yaml"), &String::from_utf8_lossy(bytes)) {
        read_system(draft.text.as_bytes());
    }
}

/// As the `env_file` of a service, which hands each variable on to the draft.
fn read_env_file(bytes: &[u8]) {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let compose = b"services: { a: { image: a, env_file: a.env } }";
    for (name, text) in [("compose.yaml", &compose[..]), ("a.env", bytes)] {
        std::fs::write(directory.path().join(name), text).expect("room for a small file");
    }
    match Draft::of_project(directory.path(), &Options::default()) {
        Ok(draft) => read_system(draft.text.as_bytes()),
        Err(error) => assert!(!error.cause.contains('\n'), "{error}"),
    }
}

/// The pieces of a text are all of it, and an escaped text is sent as it is.
fn read_placeholders(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let typed = |piece: Piece<'_>| match piece {
        Piece::Text(text) | Piece::Unclosed(text) | Piece::Escape { typed: text, .. } => text.to_owned(),
        Piece::Placeholder(word) => format!("${{{word}}}"),
    };
    assert_eq!(String::from_iter(lexer::pieces(&text).map(typed)), text);
    assert_eq!(String::from_iter(lexer::request_pieces(&text, |_| true).map(typed)), text);
    let mut context =
        Context { counter: 0, run: "", token: "", values: Vec::new(), random: Random::new(1, 0) };
    let (template, mut sent) = (Template::parse(&escape(&text), &[]), String::new());
    template.expect("it has no placeholder").write(&mut sent, Place::Plain, &mut context);
    assert_eq!(sent, text);
}

/// What is found is a part of the text, and what is known is hidden.
fn find_secrets(bytes: &[u8]) {
    let (text, mut secrets) = (String::from_utf8_lossy(bytes), Secrets::default());
    assert!(find::in_text(&text).into_iter().all(|place| text.get(place).is_some()));
    secrets.note("", &text);
    secrets.note_words(&Vec::from_iter(text.split(' ').map(str::to_owned)));
    assert!(secrets.all().take(10).all(|secret| secrets.hide(secret).replace('*', "").is_empty()));
    assert!(secrets.hide(&text) == text || secrets.is_revealed_by(&text));
}

/// Counts the operations that are not completed.
struct Open(AtomicU64);

impl Journal for Open {
    fn invoke(&self, _: u32, _: Call) -> u64 {
        self.0.fetch_add(1, Ordering::Relaxed)
    }

    fn complete(&self, _: u64, _: Outcome<serde_json::Value>) {
        assert!(self.0.fetch_sub(1, Ordering::Relaxed) > 0, "nothing is completed twice");
    }
}

fn read_lines(bytes: &[u8]) {
    let (mut transcript, open) = (Transcript::new(1, true), Open(0.into()));
    if bytes.chunks(16).all(|write| transcript.take(write, &open).is_ok()) {
        transcript.end_run(&open);
        // A last line without its line break may be wrong, and take one with it.
        assert!(open.0.into_inner() <= u64::from(!bytes.ends_with(b"\n")));
    }
}

fn check_history(bytes: &[u8]) {
    let Ok(log) = Log::read(&String::from_utf8_lossy(bytes)) else { return };
    for model in Model::ALL.iter().map(|model| model.0).chain([Model::guess(&log.operations)]) {
        let mut checker = Checker::new(model);
        (checker.ttl, checker.limits) =
            (Some(5), Limits { max_configurations: 1_000, max_steps: 10_000, explain: true });
        if let Err(error) = checker.check(&log.operations, &|at| log.moment(at)) {
            assert!(log.locate(error).line > 0);
        }
    }
}
