//! What the generator's own host may lack. Each test runs again in a process that lacks it.

use super::*;
use std::process::Command;
use tokio::io::AsyncWriteExt;

/// True in the process that the shell `commands` have prepared. Elsewhere, it runs the test `name` in one.
fn is_prepared(name: &str, commands: &str) -> bool {
    const MARK: &str = "SEEDSTORM_TEST_IS_PREPARED";
    if std::env::var_os(MARK).is_some() {
        return true;
    }
    let mut shell = Command::new("sh");
    shell.arg("-c").arg(format!("{commands} && exec \"$0\" --exact client::host::{name}"));
    let output = shell.arg(std::env::current_exe().expect("this program")).env(MARK, "1").output();
    let output = output.expect("a shell");
    let said = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && said.contains(" 1 passed"), "{said}");
    false
}

async fn plain_server() -> Listener {
    Listener::start(|mut stream, _| async move {
        read_head(&mut stream).await?;
        Ok(stream.write_all(GOOD).await?)
    })
    .await
}

#[tokio::test]
async fn a_lack_of_file_handles_is_the_generators_failure() {
    if is_prepared("a_lack_of_file_handles_is_the_generators_failure", "ulimit -n 64") {
        let target = plain_server().await.target("http");
        let files: Vec<_> = std::iter::from_fn(|| std::fs::File::open("/dev/null").ok()).take(64).collect();
        assert_fails(ask_once(&target, GET).await, Failure::OutOfSockets, "open files");
        drop(files);
        assert_eq!(ask_once(&target, GET).await, ok("good"));
    }
}

#[tokio::test]
async fn only_verified_tls_needs_ca_certificates() {
    let commands = "unset SSL_CERT_DIR && export SSL_CERT_FILE=/dev/null";
    if is_prepared("only_verified_tls_needs_ca_certificates", commands) {
        assert_eq!(ask_once(&plain_server().await.target("http"), GET).await, ok("good"));
        let server = tls::server(tls::config("node.pem", "node-key.pem", false), GOOD).await;
        assert_fails(ask_once(&server.target("https"), GET).await, Failure::Handshake, "no CA certificates");
        for (wire, options) in [(tls::INSECURE, ClientOptions::default()), (Wire::default(), tls::trusting())]
        {
            assert_eq!(ask_once(&server.target_with("https", wire, &options), GET).await, ok("good"));
        }
    }
}
