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
    let shown = |text: &str| {
        let without_number =
            |part: &str| part.trim_start_matches(|it: char| it == '-' || it.is_numeric()).to_owned();
        Vec::from_iter(text.split("simulated-secret").map(without_number)).join("§")
    };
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
fn a_stand_in_replaces_what_only_looks_like_a_file_or_a_setting_and_keeps_what_is_one() {
    for (name, value, is_kept) in [
        ("A_PASSWORD", "Summer2024.key", false),
        ("B_SECRET", "my.own.secret.key", false),
        ("SECRET_STORE", "Zq8r7Lm2Xv9W", false),
        ("C_PASSWORD", "$$ecretPassw0rd", false),
        ("D_PASSWORD", "/hunter", false),
        ("DB_AUTH", "Zq8r7Lm2Xv9W@db:5432", false),
        ("JWT_PRIVATE_KEY", "jwtRS256.key", true),
        ("PASSWORD_HASHER", "Argon2PasswordHasher", true),
        ("SECRET_STORE", "vault", true),
        ("TLS_PRIVATE_KEY", "server.key", true),
        ("SSL_PRIVATE_KEY", "/etc/ssl/private/MyServerKey", true),
        ("GOOGLE_APPLICATION_CREDENTIALS", "/creds", true),
    ] {
        let draft =
            compose(&format!("services: {{ a: {{ image: a, environment: {{ {name}: {value} }} }} }}"));
        assert_eq!(draft.unwrap().text.contains(value.trim_start_matches('$')), is_kept, "{name}={value}");
    }
}

#[test]
fn postgres_takes_any_password_only_if_an_image_must_have_it_built_in() {
    for (env, is_built_in) in [("{}", true), ("{ X: 'db?p=long-db-pass' }", false)] {
        let db = "db: { image: postgres, environment: { POSTGRES_PASSWORD: long-db-pass } }";
        let text = compose(&format!("services: {{ web: {{ image: web, environment: {env} }}, {db} }}"))
            .unwrap()
            .text;
        assert_eq!(
            (text.contains("\"trust\""), text.contains("long-db-pass")),
            (is_built_in, false),
            "{text}"
        );
    }
}

#[test]
fn the_port_of_a_health_check_is_that_of_its_url() {
    let check = "[CMD, curl, -H, 'Host: localhost:7001', 'http://127.0.0.1:7002/ping']";
    let text = compose(&format!("services: {{ web: {{ image: web, healthcheck: {{ test: {check} }} }} }}"))
        .unwrap()
        .text;
    assert!(text.contains("port = 7002") && !text.contains("port = 7001"), "{text}");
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

const SERVICES: &str = "
services:
  api:
    image: api
    ports: ['127.0.0.1:81:7000', { target: 7001, published: '82' }]
    environment: { ADMIN_PASSWORD: planted-1 }
  web: { image: web, ports: ['80:8080'] }
";
const DOCUMENT: &str = "openapi: 3.0.0\npaths: { /orders: { get: {} } }";

/// The workload of the flow, and the notes.
fn flow_of(services: &str, files: &[(&str, &str)]) -> (toml::Value, String) {
    let directory = tempfile::tempdir().unwrap();
    for (name, text) in files {
        std::fs::write(directory.path().join(name), text).unwrap();
    }
    let draft = Draft::of_compose(&directory.path().join("compose.yaml"), services).unwrap();
    assert!(!draft.text.contains("planted"), "{}", draft.text);
    System::parse(&directory.path().join("seedstorm.toml"), &draft.text).unwrap();
    let file: toml::Table = draft.text.parse().unwrap();
    let workload = file["workload"].as_array().unwrap().last().unwrap().clone();
    assert_eq!(workload["kind"].as_str(), Some("flows"));
    (workload, draft.notes.join("\n"))
}

fn har(origin: &str) -> String {
    let body = r#"{"password": "planted-1", "new_password": "planted-2"}"#;
    let request = serde_json::json!({
        "method": "POST",
        "url": format!("{origin}/account"),
        "postData": { "mimeType": "application/json", "text": body },
    });
    serde_json::json!({ "log": { "entries": [{ "request": request, "response": { "status": 200 } }] } })
        .to_string()
}

#[test]
fn a_recording_goes_to_the_service_of_its_origin_with_the_stand_in_of_its_password() {
    for (origin, machine, port, is_a_guess) in [
        ("http://localhost", "web", 8080, false),
        ("http://127.0.0.1:81", "api", 7000, false),
        ("http://localhost:82", "api", 7001, false),
        ("http://api:7002", "api", 7002, false),
        ("https://staging.example:81", "web", 8080, true),
    ] {
        let (flow, notes) = flow_of(SERVICES, &[("happy.har", &har(origin))]);
        assert_eq!((flow["machines"].as_str(), flow["port"].as_integer()), (Some(machine), Some(port)));
        assert_eq!(flow["env"].to_string(), r#"{ PASSWORD = "simulated-secret" }"#);
        assert_eq!(notes.contains("in happy.har is taken for"), is_a_guess, "{notes}");
    }
}

#[test]
fn a_flow_goes_to_a_service_that_users_can_reach() {
    let api = "api: { image: api, ports: ['5002:5002'] }";
    let checked = "healthcheck: { test: [CMD, curl, 'http://localhost:8080/'] }";
    for (services, machine) in [
        (format!("{api}, shop: {{ image: shop, expose: [8080] }}"), "api"),
        (format!("{api}, shop: {{ image: shop, {checked} }}"), "shop"),
        (format!("{api}, shop: {{ image: shop, ports: [8080] }}"), "shop"),
        ("web: { image: nginx, ports: [80] }, shop: { image: shop, expose: [8080] }".to_owned(), "shop"),
    ] {
        let (flow, notes) = flow_of(&format!("services: {{ {services} }}"), &[]);
        assert_eq!(flow["machines"].as_str(), Some(machine), "{services}: {notes}");
    }
}

#[test]
fn the_best_source_of_a_flow_is_taken_and_the_others_are_named() {
    let collection = r#"{"info": {"name": "a"}, "item": [{"name": "b", "request": "http://localhost/b"}]}"#;
    let files = [
        ("visit.toml", "[[flow]]\n[[flow.step]]\npath = '/${env:SHOP}'"),
        ("happy.har", &har("http://localhost")),
        ("a.postman_collection.json", collection),
        ("orders.curl", "curl http://localhost/orders"),
        ("openapi.yaml", DOCUMENT),
        ("smoke.sh", "curl http://localhost/orders"),
        ("install.sh", "curl https://tools.example/install"),
        ("broken.har", "{"),
    ];
    let usable = &files[..6];
    for first in 0..=usable.len() {
        let (flow, notes) = flow_of(SERVICES, &files[first..]);
        assert_eq!(
            flow.get("scenario").and_then(toml::Value::as_str),
            usable.get(first).map(|it| it.0),
            "{notes}"
        );
        assert!(usable[first..].iter().all(|(name, _)| notes.contains(&format!("from {name}"))), "{notes}");
        assert!(notes.contains("broken.har is not used") && !notes.contains("install.sh"), "{notes}");
    }
}

#[test]
fn a_generated_flow_logs_in_with_the_account_of_the_application() {
    for (env, user) in [
        ("ADMIN_USERNAME: ann, ADMIN_PASSWORD: planted, ACME_USER: al, ACME_PASS: planted", Some("ann")),
        ("FIRST_SUPERUSER: ann@example.test, FIRST_SUPERUSER_PASSWORD: planted", Some("ann@example.test")),
        ("GF_SECURITY_ADMIN_PASSWORD: planted", Some("admin")),
        ("DB_ADMIN_USER: ann, DB_ADMIN_PASSWORD: planted, SMTP_USER: ann, SMTP_PASSWORD: planted", None),
    ] {
        let services =
            format!("services: {{ web: {{ image: web, ports: [80], environment: {{ {env} }} }} }}");
        for files in [&[("openapi.yaml", DOCUMENT)][..], &[]] {
            let (flow, _) = flow_of(&services, files);
            let login =
                ["USERNAME", "PASSWORD"].map(|name| flow.get("env").and_then(|env| env[name].as_str()));
            assert_eq!(login, [user, user.and(Some("simulated-secret"))], "{env}");
        }
    }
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
