//! Drafts are valid files that say what their sources say.

use super::Draft;
use crate::System;
use std::path::Path;

const COMPOSE: &str = r#"
x-common: &common
  restart: always
services:
  app:
    <<: *common
    image: example.org/shop:1
    command: sh -c 'serve $${HOME} ${MODE:-fast}'
    environment:
      - DATABASE_URL=postgres://postgres:hunter22@db/shop
    ports: ["127.0.0.1:80:8000/tcp"]
    depends_on: { db: { condition: service_healthy }, cache: {} }
    deploy: { replicas: 2 }
  db:
    image: postgres:16
    environment: { POSTGRES_PASSWORD: hunter22, POSTGRES_DB: shop }
  cache:
    image: redis:7-alpine
    command: ["--requirepass", "sesame", "--port", 6380]
"#;

fn compose(text: &str) -> Result<Draft, String> {
    Draft::of_compose(Path::new("compose.yaml"), text).map_err(|error| error.to_string())
}

#[test]
fn services_become_machines_in_the_order_of_their_dependencies() {
    let text = compose(COMPOSE).unwrap().text;
    assert!(!text.contains("hunter22") && !text.contains("sesame"), "{text}");
    let system = System::parse(Path::new("seedstorm.toml"), &text).unwrap();
    assert_eq!(Vec::from_iter(system.machines.iter().map(|it| &it.name)), ["cache", "db", "app-1", "app-2"]);
    let app = &system.machines[2];
    assert_eq!(app.process.words[2], "serve ${HOME} fast");
    assert_eq!(app.process.env["DATABASE_URL"], "postgres://postgres:simulated-secret@db/shop");
    assert!(
        app.after == [0, 1] && text.contains("tcp = 8000") && text.contains("on_exit = \"restart\""),
        "{text}"
    );
    assert_eq!(system.loads[0].workload.port(), Some(6380));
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
fn what_is_no_compose_file_is_refused() {
    let laughs: String = (0..40).map(|it| format!("a{0}: &a{0} [*a{it}, *a{it}]\n", it + 1)).collect();
    for (text, cause) in [
        ("services:\n  a: [", "line "),
        ("version: 3", "`services`"),
        ("services: { a: { depends_on: [a] } }", "circle"),
        (&format!("a0: &a0 x\n{laughs}"), "8 MiB"),
    ] {
        assert!(compose(text).is_err_and(|error| error.contains(cause)), "{cause}");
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
