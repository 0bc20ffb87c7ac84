//! Why a handshake failed.

use rustls::{AlertDescription, CertificateError, Error};
use std::io;

/// Why no TLS connection came about, as far as it lies with the other end. The words are ours: nothing that it has
/// sent is in them, so that they may stand in a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Distrust {
    /// What came was no TLS.
    #[error("it speaks no TLS")]
    Plain,
    /// It has no certificate, and must have one.
    #[error("it shows no certificate")]
    NoCertificate,
    /// Its certificate was signed by somebody else.
    #[error("its certificate was signed by no authority that is trusted here")]
    UnknownAuthority,
    /// Its certificate has expired.
    #[error("its certificate has expired, if the clock of this machine is right")]
    Expired,
    /// Its certificate is not valid yet.
    #[error("its certificate is not valid yet, if the clock of this machine is right")]
    NotYet,
    /// Its certificate is somebody else's.
    #[error("its certificate does not name the address that was asked for")]
    OtherName,
    /// Its certificate cannot be used for this.
    #[error("its certificate is not made for this use")]
    Unfit,
    /// It did not like what this end has shown.
    #[error("it does not accept this end's certificate")]
    Refused,
    /// Both speak TLS, and have no words in common.
    #[error("it does not speak TLS 1.3 in a way that is spoken here")]
    Incompatible,
    /// It has sent more than a handshake needs.
    #[error("its handshake is too long")]
    TooLong,
    /// Anything else.
    #[error("its handshake makes no sense")]
    Nonsense,
}

impl Distrust {
    /// Why the other end was not trusted, if that is what `error` says.
    pub fn of(error: &io::Error) -> Option<Self> {
        let inner = error.get_ref()?;
        let known = inner.downcast_ref::<Distrust>().copied();
        known.or_else(|| inner.downcast_ref::<Error>().map(Distrust::from))
    }

    /// `error` in plainer words, if it comes from the handshake.
    pub(super) fn reworded(error: io::Error) -> io::Error {
        Distrust::of(&error).map_or(error, io::Error::from)
    }
}

impl From<Distrust> for io::Error {
    fn from(distrust: Distrust) -> Self {
        io::Error::new(io::ErrorKind::InvalidData, distrust)
    }
}

impl From<&Error> for Distrust {
    fn from(error: &Error) -> Self {
        use AlertDescription as Alert;
        match error {
            Error::NoCertificatesPresented => Distrust::NoCertificate,
            Error::InvalidCertificate(error) => match error {
                CertificateError::UnknownIssuer | CertificateError::BadSignature => {
                    Distrust::UnknownAuthority
                }
                CertificateError::Expired | CertificateError::ExpiredContext { .. } => Distrust::Expired,
                CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
                    Distrust::NotYet
                }
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                    Distrust::OtherName
                }
                _ => Distrust::Unfit,
            },
            Error::AlertReceived(
                Alert::UnknownCA
                | Alert::BadCertificate
                | Alert::UnsupportedCertificate
                | Alert::CertificateExpired
                | Alert::CertificateRevoked
                | Alert::CertificateUnknown
                | Alert::CertificateRequired
                | Alert::AccessDenied,
            ) => Distrust::Refused,
            Error::PeerIncompatible(_)
            | Error::AlertReceived(Alert::ProtocolVersion | Alert::HandshakeFailure) => {
                Distrust::Incompatible
            }
            _ => Distrust::Nonsense,
        }
    }
}
