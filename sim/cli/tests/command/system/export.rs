//! `seedstorm export`, on a program that a stale lock keeps from starting again.

use crate::{Outcome, Sandbox};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

const SYSTEM: &str = r#"
[[machine]]
name = "db"
command = ["./serve", "${data}/lock", "${host}:80"]
files."${data}/motd" = "it's ${data}\n"
env.PASSWORD = "${env:DB_PASSWORD}"

[[invariant]]
name = "nothing"
command = ["true"]
"#;

const SERVE: &str = r#"#!/bin/sh
[ "$1" = --version ] && { echo "serve 1.2 on $(uname -n)"; exit; }
ls; . ../common/words.sh
[ -e "$1" ] && { echo "$stale of $2 with $PASSWORD, $(cat "${1%/*}/motd")"; rm "$1"; exit 3; }
echo "$PASSWORD" > "$1"
exec sleep 1000
"#;

const CASE: &str = r#"
scenario = "db"
seed = 1
duration_ms = 3000
fault = [{ at_ms = 1000, for_ms = 500, kind = "crash", nodes = ["db"] }]
"#;

const PASSWORD: &str = "correct-horse-battery";
const EXPORT: &str = "export case.toml --file shop/app --seed-wall-limit 1h";

fn sandbox() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("shop/app/seedstorm.toml", SYSTEM);
    sandbox.write("shop/app/serve", SERVE);
    fs::set_permissions(sandbox.path("shop/app/serve"), Permissions::from_mode(0o755)).unwrap();
    sandbox.write("shop/app/diary/monday", "never read");
    sandbox.write("shop/app/notes", "never read");
    sandbox.write("shop/common/words.sh", "stale='a stale lock'");
    sandbox.write("case.toml", CASE);
    sandbox
}

fn run(sandbox: &Sandbox, line: &str) -> Outcome {
    Outcome::of(sandbox.command(&Vec::from_iter(line.split(' '))).env("DB_PASSWORD", PASSWORD))
}

fn files_below(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}

#[track_caller]
fn assert_lacks(directory: &Path, texts: &[&str]) {
    for file in files_below(directory) {
        let name = file.strip_prefix(directory).unwrap().display();
        let content = format!("{name} {}", String::from_utf8_lossy(&fs::read(&file).unwrap()));
        assert!(texts.iter().all(|text| !content.contains(text)), "{texts:?} in {file:?}: {content}");
    }
}

#[test]
fn an_export_reports_replays_elsewhere_and_fails_without_seedstorm() {
    let (sandbox, elsewhere) = (sandbox(), Sandbox::new());
    let said = run(&sandbox, EXPORT).exits_with(0);
    assert!(said.contains("gives the same run as recorded"), "{said}");
    let readme = sandbox.read("export/README.md");
    for words in [
        "db was restarted, and then ended by itself",
        "./serve: serve 1.2 on db",
        "  ${dir}/serve\n",
        "crash of db",
        "    name = \"db\"",
        "secret:\n\n    DB_PASSWORD",
        "secret:\n\n    disk/data/lock",
        "sh run.sh",
    ] {
        assert!(readme.contains(words), "{words}: {readme}");
    }
    assert_lacks(&sandbox.path("export"), &[PASSWORD, "never read", sandbox.0.path().to_str().unwrap()]);

    fs::rename(sandbox.path("export"), elsewhere.path("got")).unwrap();
    drop(sandbox);
    let replayed = run(&elsewhere, "replay got/case.toml --seed-wall-limit 1h").exits_with(1);
    assert!(replayed.contains("the same run as recorded"), "{replayed}");
    // The program removes the lock, from the copy.
    for _ in 0..2 {
        let mut script = Command::new(elsewhere.path("got/run.sh"));
        let said = Outcome::of(script.env("DB_PASSWORD", "theirs")).exits_with(3);
        assert!(said.contains("a stale lock of 127.0.0.1:80 with theirs, it's /"), "{said}");
    }
}

#[test]
fn it_replaces_only_its_own_and_leaves_out_what_it_is_told_to() {
    let sandbox = sandbox();
    run(&sandbox, &format!("{EXPORT} --out shop")).assert_error("holds other files than an export");
    run(&sandbox, EXPORT).exits_with(0);
    run(&sandbox, "export export/case.toml --out export").assert_error("the files that are to be exported");

    sandbox.write("export/mine", "kept");
    let said = run(&sandbox, &format!("{EXPORT} --no-payloads --files-limit-mib 0")).exits_with(0);
    assert!(said.contains("common/words.sh") && said.contains("does not give the recorded run"), "{said}");
    assert!(sandbox.read("export/mine") == "kept" && !sandbox.path("export/disk").exists());
    assert_lacks(&sandbox.path("export"), &["a stale lock", sandbox.0.path().to_str().unwrap()]);
}

#[test]
fn credentials_and_tokens_stay_out_unless_they_are_asked_for() {
    let sandbox = sandbox();
    let key = format!("-----BEGIN {0}-----\nbWFkZS11cC1rZXktbGluZQ\n-----END {0}-----\n", "PRIVATE KEY");
    let files = [
        (".env", "\u{feff}PORT=80\r\nSHOP=made-up-0123456789\r\nMAIL_PASSWORD=walrus\r\n"),
        ("server.pem", &key),
        ("secrets/mail", "open-sesame\n"),
        ("app.yaml", "api_token: swordfish\n"),
        ("code.py", "token = read(token_file)\nSECRET = 'written-in-4-code'\n"),
    ];
    files.iter().for_each(|(name, text)| sandbox.write(&format!("shop/app/{name}"), text));
    let spill = format!(
        "{{ cat {}; echo $FROM_JOB; }} | tee /data/copy /data/$FROM_JOB;",
        files.map(|it| it.0).join(" ")
    );
    sandbox.write(
        "shop/app/serve",
        SERVE.replace("ls;", &spill).replace("$stale", "fatal: $(cut -c12- app.yaml)"),
    );
    let job =
        "env.FROM_JOB = '${output:init}'\n[[job]]\nname = 'init'\ncommand = 'printf handed-on-%s 0123456789'";
    sandbox
        .write("shop/app/seedstorm.toml", SYSTEM.replace("[[invariant]]", &format!("{job}\n[[invariant]]")));
    let secrets =
        ["made-up-01", "walrus", "bWFkZS11cC", "open-sesame", "swordfish", "in-4-code", "handed-on-01"];

    let said = run(&sandbox, EXPORT).exits_with(0);
    assert_lacks(&sandbox.path("export"), &secrets);
    for name in files.map(|it| it.0).into_iter().chain(["disk/data/copy", "output.log"]) {
        assert!(said.contains(name) && sandbox.read("export/README.md").contains(name), "{name}: {said}");
    }
    assert!(sandbox.read("export/files/app/.env").contains("PORT=80\r\nSHOP=***"));
    assert!(sandbox.read("export/files/app/code.py").starts_with("token = read(token_file)\n"));
    run(&sandbox, "replay export/case.toml --seed-wall-limit 1h").exits_with(1);

    let said = run(&sandbox, &format!("{EXPORT} --with-secrets")).exits_with(0);
    assert!(said.contains("gives the same run as recorded"), "{said}");
    assert!(secrets.iter().all(|secret| sandbox.read("export/disk/data/copy").contains(secret)));
}
