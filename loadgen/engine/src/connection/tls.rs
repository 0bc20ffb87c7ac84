//! Whom a connection under TLS trusts, and which protocol it asks for.

use super::Wire;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{self, CryptoProvider, ring};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use std::sync::{Arc, OnceLock};
use tokio_rustls::TlsConnector;

/// The name of HTTP/2 in ALPN.
pub(super) const HTTP2: &[u8] = b"h2";

/// Made once for each way: the system's authorities take milliseconds to read.
pub(super) fn connector(wire: Wire) -> &'static TlsConnector {
    static ALL: [OnceLock<TlsConnector>; 4] = [const { OnceLock::new() }; 4];
    let place = usize::from(wire.http2) + 2 * usize::from(wire.insecure);
    ALL[place].get_or_init(|| TlsConnector::from(Arc::new(config(wire))))
}

/// Trusts the authorities that this system does, or those in the file that `SSL_CERT_FILE` names; or anybody.
fn config(wire: Wire) -> ClientConfig {
    let provider = Arc::new(ring::default_provider());
    let builder = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .expect("ring's provider knows the default versions");
    let builder = if wire.insecure {
        builder.dangerous().with_custom_certificate_verifier(Arc::new(Anybody(provider)))
    } else {
        let mut authorities = RootCertStore::empty();
        // What cannot be read is not trusted; then handshakes fail, and are counted as that.
        let _counts = authorities.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        builder.with_root_certificates(authorities)
    };
    let mut config = builder.with_no_client_auth();
    if wire.http2 {
        config.alpn_protocols = vec![HTTP2.to_vec()];
    }
    config
}

/// Accepts every certificate. Whoever shows it must still have its key.
#[derive(Debug)]
struct Anybody(Arc<CryptoProvider>);

impl ServerCertVerifier for Anybody {
    fn verify_server_cert(
        &self,
        _end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, cert, dss, &self.0.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls13_signature(message, cert, dss, &self.0.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}
