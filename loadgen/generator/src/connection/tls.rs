//! Whom a connection under TLS trusts, who it says it is, and which protocol it asks for.

use super::address::{Target, Wire};
use super::failure::Failure;
use super::problem::Problem;
use memchr::memmem;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, WebPkiServerVerifier, verify_server_name};
use rustls::crypto::{self, CryptoProvider, ring};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{AlertDescription, CertificateError, ClientConfig, DigitallySignedStruct, Error};
use rustls::{RootCertStore, SignatureScheme};
use std::io;
use std::sync::{Arc, LazyLock, OnceLock};
use std::time::Duration;
use tokio_rustls::TlsConnector;

#[allow(deprecated, reason = "a post-quantum key exchange would change what each handshake costs")]
fn provider() -> CryptoProvider {
    ring::default_provider()
}

/// The name of HTTP/2 in ALPN.
pub(super) const HTTP2: &[u8] = b"h2";

const NO_AUTHORITIES: &str = "this host has no CA certificates; install the package ca-certificates, name a file \
                              with --cacert, or accept any certificate with --insecure";

/// Those that this system trusts, or those in the file that `SSL_CERT_FILE` names. They take milliseconds to read.
static SYSTEM: LazyLock<Option<Arc<Trusted>>> =
    LazyLock::new(|| Trusted::new(rustls_native_certs::load_native_certs().certs));

/// Longest chain whose dates are disregarded.
const CHAIN_MAX: usize = 8;

/// The protocol that a handshake asks for.
#[derive(Clone, Copy)]
pub(super) enum Alpn {
    Http1,
    Http2,
    None,
}

impl Alpn {
    pub(super) fn of(wire: Wire) -> Self {
        if wire.http2 { Self::Http2 } else { Self::Http1 }
    }
}

/// The certificates of a run.
#[derive(Default)]
pub(super) struct Tls {
    /// In place of the system's.
    trusted: Option<Arc<Trusted>>,
    identity: Option<Arc<SingleCertAndKey>>,
    /// No handshake depends on the date, or on an earlier one.
    is_reproducible: bool,
    /// One for each way. `None` if nobody can be trusted.
    connectors: [OnceLock<Option<TlsConnector>>; 6],
}

impl Tls {
    pub(super) fn of(target: &Target) -> &Self {
        static PLAIN: LazyLock<Tls> = LazyLock::new(Tls::default);
        target.origin.0.tls.as_deref().unwrap_or(&PLAIN)
    }

    /// Trusts the certificates of a PEM file, and no others.
    pub(super) fn trust(&mut self, pem: &[u8]) -> Result<(), String> {
        self.trusted = Some(Trusted::new(certificates(pem)?).ok_or("holds no valid certificate")?);
        Ok(())
    }

    /// Shows `chain` to servers that ask, with the key in a PEM file.
    pub(super) fn identify(&mut self, chain: Vec<CertificateDer<'static>>, pem: &[u8]) -> Result<(), String> {
        if memmem::find(pem, b"ENCRYPTED").is_some() {
            return Err("holds an encrypted key; decrypt it with `openssl pkey -in FILE -out NEW`".to_owned());
        }
        // The parser's error would quote the file.
        let key = PrivateKeyDer::from_pem_slice(pem)
            .map_err(|_| "holds no private key in PEM format; name the key's file with --key")?;
        let key = provider().key_provider.load_private_key(key);
        let key = key.map_err(|error| format!("holds a key that cannot be used: {error}"))?;
        // Not rustls's own comparison: it reads no certificate of X.509 version 1, which `openssl x509 -req` makes
        // and servers accept.
        let is_in_chain =
            |public: &[u8]| chain.first().is_some_and(|own| memmem::find(own, public).is_some());
        if key.public_key().is_some_and(|public| !is_in_chain(&public)) {
            return Err("holds the key of another certificate".to_owned());
        }
        let certified = CertifiedKey::new(chain, key);
        self.identity = Some(Arc::new(certified.into()));
        Ok(())
    }

    /// Everything is prepared here, so that the first handshake of a process does what all others do.
    pub(super) fn make_reproducible(&mut self, insecure: bool) {
        self.is_reproducible = true;
        for alpn in [Alpn::Http1, Alpn::Http2, Alpn::None] {
            let _kept = self.connector(insecure, alpn);
        }
    }

    pub(super) fn connector(&self, insecure: bool, alpn: Alpn) -> Result<&TlsConnector, &'static str> {
        let place = 2 * alpn as usize + usize::from(insecure);
        let make = || self.config(insecure, alpn).map(|config| Arc::new(config).into());
        self.connectors[place].get_or_init(make).as_ref().ok_or(NO_AUTHORITIES)
    }

    fn config(&self, insecure: bool, alpn: Alpn) -> Option<ClientConfig> {
        let provider = Arc::new(provider());
        let trusted = if insecure { None } else { Some(self.trusted.clone().or_else(|| SYSTEM.clone())?) };
        let builder = ClientConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()
            .expect("ring's provider knows the default versions")
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(Verifier {
                provider,
                trusted,
                ignores_dates: self.is_reproducible,
            }));
        let mut config = match &self.identity {
            Some(identity) => builder.with_client_cert_resolver(identity.clone()),
            None => builder.with_no_client_auth(),
        };
        config.alpn_protocols = match alpn {
            Alpn::Http1 => vec![b"http/1.1".to_vec()],
            Alpn::Http2 => vec![HTTP2.to_vec()],
            Alpn::None => Vec::new(),
        };
        if self.is_reproducible {
            config.resumption = Resumption::disabled();
        }
        Some(config)
    }
}

/// The certificates of a PEM file: one at least.
pub(super) fn certificates(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let found: Option<Vec<_>> = CertificateDer::pem_slice_iter(pem).map(Result::ok).collect();
    let found = found.filter(|found| !found.is_empty());
    found.ok_or_else(|| "holds no certificate in PEM format (-----BEGIN CERTIFICATE-----)".to_owned())
}

/// Whether the server has said that it wants another certificate of the client.
pub(super) fn refuses_client(error: &io::Error) -> bool {
    use AlertDescription as Alert;
    matches!(
        cause(error),
        Some(Error::AlertReceived(
            Alert::CertificateRequired
                | Alert::BadCertificate
                | Alert::UnsupportedCertificate
                | Alert::CertificateExpired
                | Alert::CertificateRevoked
                | Alert::CertificateUnknown
                | Alert::UnknownCA
        ))
    )
}

/// A failed handshake, with what to do about it.
pub(super) fn problem(error: &io::Error) -> Problem {
    let advice = match cause(error) {
        _ if refuses_client(error) => {
            "; the service wants a client certificate that it trusts (--cert, --key)"
        }
        Some(Error::InvalidCertificate(_)) => {
            "; --cacert names whom to trust, --insecure accepts any certificate"
        }
        Some(Error::InvalidMessage(_)) => "; the service may not speak TLS on this port",
        Some(Error::AlertReceived(AlertDescription::NoApplicationProtocol)) => {
            "; the service does not offer this version of HTTP (--http2)"
        }
        _ => "",
    };
    Problem::new(Failure::Handshake, format!("{error}{advice}"))
}

fn cause(error: &io::Error) -> Option<&Error> {
    error.get_ref()?.downcast_ref()
}

/// Certificates that are trusted, as authorities and as themselves.
#[derive(Debug)]
struct Trusted {
    authorities: Arc<WebPkiServerVerifier>,
    certificates: Vec<CertificateDer<'static>>,
}

impl Trusted {
    /// `None` if none of them can be read.
    fn new(certificates: Vec<CertificateDer<'static>>) -> Option<Arc<Self>> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(certificates.iter().cloned());
        let builder = WebPkiServerVerifier::builder_with_provider(roots.into(), provider().into());
        Some(Arc::new(Self { authorities: builder.build().ok()?, certificates }))
    }
}

/// Judges a server's certificate.
///
/// Where any will do, its signature proves nothing and is not checked: webpki would refuse the old formats and short
/// keys that `--insecure` is there for.
#[derive(Debug)]
struct Verifier {
    provider: Arc<CryptoProvider>,
    /// `None` accepts every certificate.
    trusted: Option<Arc<Trusted>>,
    /// A chain is judged at the first moment at which all of it is valid.
    ignores_dates: bool,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        shown: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(trusted) = &self.trusted else { return Ok(ServerCertVerified::assertion()) };
        let judge_at =
            |time| trusted.authorities.verify_server_cert(shown, intermediates, name, ocsp_response, time);
        let mut verdict =
            judge_at(if self.ignores_dates { UnixTime::since_unix_epoch(Duration::ZERO) } else { now });
        for _ in (0..CHAIN_MAX).filter(|_| self.ignores_dates) {
            let Err(Error::InvalidCertificate(CertificateError::NotValidYetContext { not_before, .. })) =
                verdict
            else {
                break;
            };
            verdict = judge_at(not_before);
        }
        match verdict {
            // `openssl req -x509` marks a self-signed certificate as an authority, which webpki does not let a server
            // be. curl accepts it if it is trusted itself. Its dates have been checked before this error.
            Err(Error::InvalidCertificate(CertificateError::Other(_)))
                if trusted.certificates.iter().any(|certificate| certificate == shown) =>
            {
                verify_server_name(&ParsedCertificate::try_from(shown)?, name)?;
                Ok(ServerCertVerified::assertion())
            }
            // webpki's name for it, `CaUsedAsEndEntity`, would send people the wrong way.
            Err(Error::InvalidCertificate(CertificateError::Other(error)))
                if error.to_string() == "CaUsedAsEndEntity" =>
            {
                Err(CertificateError::UnknownIssuer.into())
            }
            verdict => verdict,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.trusted.is_none() {
            return Ok(HandshakeSignatureValid::assertion());
        }
        crypto::verify_tls12_signature(message, cert, dss, &self.provider.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.trusted.is_none() {
            return Ok(HandshakeSignatureValid::assertion());
        }
        crypto::verify_tls13_signature(message, cert, dss, &self.provider.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        let mut schemes = self.provider.signature_verification_algorithms.supported_schemes();
        // ring cannot check it, but here nothing is checked. etcd makes such keys for itself.
        schemes.extend(self.trusted.is_none().then_some(SignatureScheme::ECDSA_NISTP521_SHA512));
        schemes
    }
}
