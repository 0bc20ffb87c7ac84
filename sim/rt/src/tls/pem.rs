//! Certificates and keys from PEM files, and what is wrong with them: said when they are read, not when the first
//! connection fails.

use super::provider::{now, provider};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::pki_types::pem::{Error as PemError, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use rustls::{CertificateError, Error, InconsistentKeys, RootCertStore};
use std::fmt;
use std::sync::Arc;

/// A day, in seconds.
const DAY: u64 = 24 * 60 * 60;

/// A file's content, and the name that messages call it by.
#[derive(Clone)]
pub struct Pem {
    name: String,
    bytes: Vec<u8>,
}

impl Pem {
    /// What the file `name` holds.
    pub fn new(name: impl Into<String>, bytes: impl Into<Vec<u8>>) -> Self {
        Pem { name: name.into(), bytes: bytes.into() }
    }

    fn wrong(&self, fault: Fault) -> BadFile {
        BadFile { file: self.name.clone(), fault }
    }

    fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, BadFile> {
        let found: Result<Vec<_>, PemError> = CertificateDer::pem_slice_iter(&self.bytes).collect();
        let found = found.map_err(|_| self.wrong(Fault::Broken))?;
        if found.is_empty() { Err(self.wrong(Fault::NoCertificate)) } else { Ok(found) }
    }
}

/// A file that cannot be used, and why.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{file}: {fault}")]
pub struct BadFile {
    /// The name that [`Pem::new`] was given.
    pub file: String,
    /// What is wrong with it.
    pub fault: Fault,
}

/// What is wrong with a file. Nothing of a key is ever in it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// Not a whole PEM.
    #[error("it is not a complete PEM file: a section is cut off or is not valid base64")]
    Broken,
    /// PEM or not, there is no certificate in it.
    #[error("there is no certificate in it; a PEM file with `-----BEGIN CERTIFICATE-----` is expected")]
    NoCertificate,
    /// PEM or not, there is no key in it.
    #[error(
        "there is no private key in it that can be read; a PEM file with `-----BEGIN PRIVATE KEY-----` is \
         expected, and one that is encrypted cannot be used"
    )]
    NoKey,
    /// A key of an unknown kind.
    #[error("its key cannot be used; expected Ed25519, ECDSA (P-256, P-384) or RSA (2048 to 8192 bits)")]
    StrangeKey,
    /// A key without its certificate.
    #[error("its key does not belong to the certificate in {0}")]
    OtherKey(String),
    /// A certificate that makes no sense.
    #[error("its certificate cannot be used: {0}")]
    Unsound(String),
    /// A certificate that has expired.
    #[error("its certificate has expired {0} ago, by the clock of this machine")]
    Expired(Days),
    /// A certificate that is not valid yet.
    #[error("its certificate is not valid for another {0}, by the clock of this machine")]
    NotYet(Days),
    /// A certificate that others would refuse.
    #[error("its certificate was signed by none of the authorities in {0}")]
    OtherAuthority(String),
}

/// A time in whole days, for people.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Days(u64);

impl Days {
    fn between(earlier: UnixTime, later: UnixTime) -> Self {
        Days(later.as_secs().saturating_sub(earlier.as_secs()) / DAY)
    }
}

impl fmt::Display for Days {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            0 => f.write_str("less than a day"),
            1 => f.write_str("1 day"),
            days => write!(f, "{days} days"),
        }
    }
}

impl Fault {
    /// What is wrong with a certificate that is not accepted; `authorities`: the file with those who might have
    /// signed it.
    pub(super) fn of(error: &Error, authorities: &str) -> Self {
        match error {
            Error::InvalidCertificate(CertificateError::ExpiredContext { time, not_after }) => {
                Fault::Expired(Days::between(*not_after, *time))
            }
            Error::InvalidCertificate(CertificateError::NotValidYetContext { time, not_before }) => {
                Fault::NotYet(Days::between(*time, *not_before))
            }
            Error::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature) => {
                Fault::OtherAuthority(authorities.into())
            }
            error => Fault::Unsound(error.to_string()),
        }
    }
}

/// A certificate with those that lead to its authority, and its private key: what one end shows.
#[derive(Clone)]
pub struct Identity {
    pub(super) key: Arc<CertifiedKey>,
    /// The file with the certificate.
    pub(super) file: String,
}

impl Identity {
    /// What `certificate` and `key` hold; they may be the same file.
    ///
    /// # Errors
    /// [`BadFile`]: one of them is no PEM, the key belongs to another certificate, or that has expired.
    pub fn new(certificate: &Pem, key: &Pem) -> Result<Self, BadFile> {
        let chain = certificate.certificates()?;
        let private = PrivateKeyDer::from_pem_slice(&key.bytes).map_err(|_| key.wrong(Fault::NoKey))?;
        let own = CertifiedKey::from_der(chain, private, &provider()).map_err(|error| match error {
            Error::InconsistentKeys(InconsistentKeys::KeyMismatch) => {
                key.wrong(Fault::OtherKey(certificate.name.clone()))
            }
            error @ Error::InvalidCertificate(_) => certificate.wrong(Fault::of(&error, "")),
            _ => key.wrong(Fault::StrangeKey),
        })?;
        match dates(&own) {
            Err(error) => Err(certificate.wrong(Fault::of(&error, ""))),
            Ok(()) => Ok(Identity { key: Arc::new(own), file: certificate.name.clone() }),
        }
    }

    /// Its certificates, its own first.
    pub(super) fn chain(&self) -> &[CertificateDer<'static>] {
        &self.key.cert
    }

    /// The certificates of its own file as authorities, for where nothing else is said: others that show the same
    /// certificate, or one that was signed by the same intermediate, are believed.
    ///
    /// # Errors
    /// [`BadFile`] if none of them can be one.
    pub fn as_authorities(&self) -> Result<Authorities, BadFile> {
        Authorities::of(&self.file, self.chain().to_vec())
    }
}

/// Whether a certificate is valid now, whoever signed it: its dates are looked at before its authority is.
fn dates(own: &CertifiedKey) -> Result<(), Error> {
    let certificate = own.end_entity_cert()?;
    let parsed = ParsedCertificate::try_from(certificate)?;
    let nobody = RootCertStore::empty();
    match verify_server_cert_signed_by_trust_anchor(&parsed, &nobody, &[], now(), &[]) {
        Err(
            error @ Error::InvalidCertificate(
                CertificateError::ExpiredContext { .. } | CertificateError::NotValidYetContext { .. },
            ),
        ) => Err(error),
        _ => Ok(()),
    }
}

/// Certificates of authorities, whose signature is believed.
#[derive(Clone, Debug)]
pub struct Authorities {
    pub(super) roots: Arc<RootCertStore>,
    /// As they stand in the file.
    pub(super) listed: Arc<[CertificateDer<'static>]>,
    pub(super) file: String,
}

impl Authorities {
    /// Those in a file: one, or many one after the other.
    ///
    /// # Errors
    /// [`BadFile`] if there is none.
    pub fn new(pem: &Pem) -> Result<Self, BadFile> {
        Authorities::of(&pem.name, pem.certificates()?)
    }

    fn of(file: &str, listed: Vec<CertificateDer<'static>>) -> Result<Self, BadFile> {
        let mut roots = RootCertStore::empty();
        // Bundles of a system hold some that nobody can use.
        let (usable, _) = roots.add_parsable_certificates(listed.iter().cloned());
        if usable == 0 {
            return Err(BadFile { file: file.into(), fault: Fault::NoCertificate });
        }
        Ok(Authorities { roots: Arc::new(roots), listed: listed.into(), file: file.into() })
    }
}
