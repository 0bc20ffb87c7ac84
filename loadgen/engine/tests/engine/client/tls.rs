//! Certificates of both sides, and servers that end TLS without saying so.

use super::*;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{RootCertStore, ServerConfig};
use std::path::{Path, PathBuf};
use tokio::io::AsyncWriteExt;
use tokio_rustls::TlsAcceptor;

pub(super) const INSECURE: Wire = Wire { tls: false, http2: false, insecure: true };
const VERSION_1: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/engine/client/version-1.pem");

fn file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/certificates").join(name)
}

fn options(cacert: &str, cert: Option<&str>, key: Option<&str>) -> ClientOptions {
    let mut options = ClientOptions::default();
    (options.cacert, options.cert, options.key) = (Some(file(cacert)), cert.map(file), key.map(file));
    options
}

pub(crate) fn trusting() -> ClientOptions {
    options("authority.pem", None, None)
}

pub(super) fn config(cert: &str, key: &str, verifies_clients: bool) -> ServerConfig {
    let certificate = |name| CertificateDer::from_pem_file(file(name)).expect("a certificate");
    #[allow(deprecated, reason = "the generator uses ring too")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let key = PrivateKeyDer::from_pem_file(file(key)).expect("a key");
    let key = provider.key_provider.load_private_key(key).expect("a known kind of key");
    let mut roots = RootCertStore::empty();
    roots.add(certificate("authority.pem")).expect("an authority");
    let verifier = if verifies_clients {
        WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone()).build().expect("a root")
    } else {
        WebPkiClientVerifier::no_client_auth()
    };
    let builder = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let identity = SingleCertAndKey::from(CertifiedKey::new(vec![certificate(cert)], key));
    builder
        .expect("known versions")
        .with_client_cert_verifier(verifier)
        .with_cert_resolver(Arc::new(identity))
}

/// With a certificate that [`trusting`] accepts, and one protocol in ALPN.
pub(crate) fn acceptor(protocol: &str) -> TlsAcceptor {
    let mut config = config("node.pem", "node-key.pem", false);
    config.alpn_protocols = vec![protocol.into()];
    Arc::new(config).into()
}

/// Says `answer`, and closes without close_notify.
pub(super) async fn server(config: ServerConfig, answer: &'static [u8]) -> Listener {
    let acceptor = TlsAcceptor::from(Arc::new(config));
    Listener::start(move |stream, _| {
        let handshake = acceptor.accept(stream);
        async move {
            let mut stream = handshake.await?;
            read_head(&mut stream).await?;
            stream.write_all(answer).await?;
            Ok(stream.flush().await?)
        }
    })
    .await
}

async fn get(server: &Listener, options: &ClientOptions) -> Outcome {
    ask_once(&server.target_with("https", Wire::default(), options), GET).await
}

#[tokio::test]
async fn an_end_without_close_notify_ends_a_body_that_has_no_length() {
    let start = |answer| server(config("node.pem", "node-key.pem", false), answer);
    assert_eq!(get(&start(b"HTTP/1.0 200 OK\r\n\r\nhello").await, &trusting()).await, ok("hello"));
    let cut = start(b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhello").await;
    assert_fails(get(&cut, &trusting()).await, Failure::Transport, "before the end of the body");
}

#[tokio::test]
async fn a_certificate_is_verified_unless_any_will_do() {
    for (cert, key, cacert, refusal) in [
        ("node.pem", "node-key.pem", "authority.pem", None),
        ("itself.pem", "itself-key.pem", "itself.pem", None),
        ("itself.pem", "itself-key.pem", "authority.pem", Some("UnknownIssuer; --cacert")),
        ("foreign.pem", "foreign-key.pem", "authority.pem", Some("UnknownIssuer")),
        ("expired.pem", "expired-key.pem", "authority.pem", Some("expired")),
        ("elsewhere.pem", "elsewhere-key.pem", "authority.pem", Some("not valid for name")),
        ("node.pem", "foreign-key.pem", "authority.pem", Some("BadSignature")),
        (VERSION_1, "node-key.pem", "authority.pem", Some("--insecure")),
        (VERSION_1, "foreign-key.pem", VERSION_1, Some("--insecure")),
    ] {
        let server = server(config(cert, key, false), GOOD).await;
        let outcome = get(&server, &options(cacert, None, None)).await;
        match refusal {
            None => assert_eq!(outcome, ok("good"), "{cert}"),
            Some(words) => assert_fails(outcome, Failure::Handshake, words),
        }
        let insecure = server.target_with("https", INSECURE, &ClientOptions::default());
        assert_eq!(ask_once(&insecure, GET).await, ok("good"), "{cert}");
    }
}

#[tokio::test]
async fn a_client_certificate_is_shown_to_a_server_that_wants_one() {
    let server = server(config("node.pem", "node-key.pem", true), GOOD).await;
    let with = |cert, key| options("authority.pem", Some(cert), key);
    assert_eq!(get(&server, &with("renewed.pem", Some("renewed-key.pem"))).await, ok("good"));
    for refused in [trusting(), with("foreign.pem", Some("foreign-key.pem"))] {
        assert_fails(get(&server, &refused).await, Failure::Handshake, "--cert");
    }
    // Both in one file, as an editor on Windows saves it.
    let texts =
        ["renewed.pem", "renewed-key.pem"].map(|name| std::fs::read_to_string(file(name)).expect("text"));
    let both = tempfile::NamedTempFile::new().expect("a temporary file");
    std::fs::write(&both, format!("\u{feff}{}", texts.concat().replace('\n', "\r\n")))
        .expect("it is written");
    assert_eq!(get(&server, &with(both.path().to_str().expect("text"), None)).await, ok("good"));
}

#[test]
fn a_file_that_does_not_fit_its_option_is_named() {
    for (cacert, cert, key, words) in [
        ("missing.pem", None, None, "missing.pem cannot be read"),
        ("node-key.pem", None, None, "node-key.pem holds no certificate"),
        ("authority.pem", Some("node.pem"), None, "node.pem holds no private key"),
        ("authority.pem", Some("node.pem"), Some("foreign-key.pem"), "the key of another certificate"),
        ("authority.pem", Some(VERSION_1), Some("foreign-key.pem"), "the key of another certificate"),
    ] {
        let error = Client::new(Wire::default(), &options(cacert, cert, key)).expect_err(words).to_string();
        assert!(error.contains(words), "{error}");
    }
    let old = options("authority.pem", Some(VERSION_1), Some("node-key.pem"));
    Client::new(Wire::default(), &old).expect("whether version 1 will do is for the server to say");
}

#[tokio::test]
async fn the_wrong_scheme_or_version_is_explained() {
    let plain = Listener::start(|mut stream, _| async move {
        stream.read_u8().await?;
        stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").await?;
        Ok(stream.read_to_end(&mut Vec::new()).await.map(drop)?)
    })
    .await;
    assert_fails(get(&plain, &trusting()).await, Failure::Handshake, "may not speak TLS");
    let without_tls = plain.target_with("http", HTTP2, &trusting());
    assert_fails(ask_once(&without_tls, GET).await, Failure::Connect, "did not begin HTTP/2");
    let server = server(config("node.pem", "node-key.pem", false), GOOD).await;
    assert_fails(ask_once(&server.target("http"), GET).await, Failure::Transport, "may expect TLS");
    let with_tls = server.target_with("https", HTTP2, &trusting());
    assert_fails(ask_once(&with_tls, GET).await, Failure::Handshake, "does not offer HTTP/2");
}
