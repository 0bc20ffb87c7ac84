//! Drafts are valid files that say what their sources say.

use super::Draft;
use crate::System;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use std::path::Path;

fn compose(text: &str) -> Result<Draft, String> {
    Draft::of_compose(Path::new("compose.yaml"), text).map_err(|error| error.to_string())
}

#[test]
fn no_secret_is_copied_and_nothing_else_is_replaced() {
    let file = r#"
services:
  app:
    command: redis-cli -h app -a §1 FLUSHALL §2
    environment:
      - SECRET_KEY_BASE=§2
      - DB_PASSWORD_PROD=${FROM_SHELL:-§3}
      - DSN=app:§4@tcp(db:3306)/app
      - GPG_PASSPHRASE=§5
      - RABBITMQ_ERLANG_COOKIE=§6
      - URL=postgres://${DB_USER:-ann}:${PW:-§7}@db/shop
      - CONFIG={"user":"ann","password":"§8"}
      - OTHER=${DB_PASSWORD:-§9}
      - POSTGRES_PASSWORD_FILE=/run/secrets/db
      - SAME=postgres://postgres:postgres@db/postgres
      - SHORT_PASSWORD=pw
      - ALLOW_EMPTY_PASSWORD=yes
"#;
    let text = compose(&file.replace('§', "made-up-")).unwrap().text;
    assert!(!text.contains("made-up"), "{text}");
    let system = System::parse(Path::new("seedstorm.toml"), &text).unwrap();
    let app = &system.machines[0].process;
    let shown = |text: &str| text.replace("simulated-secret", "§");
    assert_eq!(shown(&app.words.join(" ")), "redis-cli -h app -a § FLUSHALL §");
    for (name, value) in [
        ("DSN", "app:§@tcp(db:3306)/app"),
        ("URL", "postgres://ann:§@db/shop"),
        ("CONFIG", r#"{"user":"ann","password":"§"}"#),
        ("POSTGRES_PASSWORD_FILE", "/run/secrets/db"),
        ("SAME", "postgres://postgres:§@db/postgres"),
        ("SHORT_PASSWORD", "§"),
        ("ALLOW_EMPTY_PASSWORD", "yes"),
    ] {
        assert_eq!(shown(&app.env[name]), value);
    }
}

#[test]
fn a_cargo_package_gives_its_binary_and_its_port() {
    let directory = tempfile::tempdir().unwrap();
    let manifest = "package = { name = 'shop', edition = '2021' }\nbin = [{ name = 'shop', path = 'main.rs' }]\n[workspace]";
    for (name, text) in [("Cargo.toml", manifest), ("main.rs", "fn main() { bind(([0, 0, 0, 0], 3000)) }")] {
        std::fs::write(directory.path().join(name), text).unwrap();
    }
    let draft = Draft::of_directory(directory.path()).unwrap();
    let system = System::parse(&directory.path().join("seedstorm.toml"), &draft.text).unwrap();
    assert!(system.machines[0].process.words[0].ends_with("debug/shop"));
    assert_eq!(system.loads[0].workload.port(), Some(3000));
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn a_text_reaches_its_program_as_compose_would_give_it(text in "([${}'\"#é\\\\\n ]|host|env:A){0,12}") {
        let written = text.replace('$', "$$");
        let service = serde_json::json!({ "command": ["echo", written], "environment": { "A": written } });
        let draft = compose(&serde_json::json!({ "services": { "a": service } }).to_string()).unwrap();
        let system = System::parse(Path::new("seedstorm.toml"), &draft.text).unwrap();
        prop_assert_eq!(&system.machines[0].process.words[1], &text);
        prop_assert_eq!(&system.machines[0].process.env["A"], &text);
    }
}
