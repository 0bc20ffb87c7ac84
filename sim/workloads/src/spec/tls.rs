//! The key `tls` as it is written. Its keys are the options of a load test.

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};
use serde_untagged::UntaggedEnumVisitor;

/// Whether clients speak TLS, and with which certificates.
#[derive(Clone, JsonSchema)]
#[schemars(untagged)]
#[non_exhaustive]
pub enum TlsSpec {
    /// True accepts any certificate.
    Switch(bool),
    /// Whom they trust, and who they are.
    Table(CertificatesSpec),
}

impl<'de> Deserialize<'de> for TlsSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        UntaggedEnumVisitor::new()
            .expecting("true, or a table such as { cacert = \"ca.pem\" }")
            .bool(|is_on| Ok(TlsSpec::Switch(is_on)))
            .map(|table| table.deserialize().map(TlsSpec::Table))
            .deserialize(deserializer)
    }
}

/// PEM files, relative to the system file.
#[derive(Clone, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct CertificatesSpec {
    /// The certificates that are trusted, whatever their dates are.
    pub cacert: Option<String>,
    /// Accepts any certificate.
    pub insecure: bool,
    /// The name that a server's certificate must have; that of its machine by default.
    pub server_name: Option<String>,
    /// The client's certificate. The file may hold the key too.
    pub cert: Option<String>,
    /// Its private key, not encrypted.
    pub key: Option<String>,
}
