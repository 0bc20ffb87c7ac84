//! Why a request has not succeeded: what that says of its effect, and how it has shown.

use check::reply::Reading;
use seedstorm_protocols::stores::ClientError;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.reason().text)]
pub(crate) enum Failure {
    /// The server works, and has said no: a conflict, a condition that does not hold.
    Declined(Reason),
    /// There is no such thing, or no such route.
    Missing(Reason),
    /// It had no effect, and another machine may do better.
    Refused(Reason),
    Unknown(Reason),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Reason {
    pub(crate) text: String,
    pub(crate) sign: Option<Sign>,
    /// Its step says what a good reply is.
    pub(crate) is_checked: bool,
    /// The step's `fail` has named this reply as a proper refusal.
    pub(crate) is_foreseen: bool,
    /// It is a step of a flow, and has succeeded before.
    pub(crate) has_worked: bool,
}

/// How a failure has shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sign {
    Http(u16),
    Grpc(u8),
    /// A reply claims success, and is not as its step says.
    WrongReply,
    /// No reply came in time.
    Silence,
}

impl From<String> for Reason {
    fn from(text: String) -> Self {
        Reason { text, ..Reason::default() }
    }
}

impl From<ClientError> for Failure {
    fn from(error: ClientError) -> Self {
        match error {
            ClientError::Refused(text) => Failure::Refused(text.into()),
            ClientError::Unknown(text) => Failure::Unknown(text.into()),
        }
    }
}

impl Failure {
    /// Of a reply that is no acknowledgement.
    pub(crate) fn of(reading: Reading, reason: impl Into<Reason>) -> Self {
        match reading {
            Reading::Declined => Failure::Declined(reason.into()),
            Reading::Missing => Failure::Missing(reason.into()),
            Reading::Refused => Failure::Refused(reason.into()),
            _ => Failure::Unknown(reason.into()),
        }
    }

    pub(crate) fn declined(text: &str) -> Self {
        Failure::Declined(text.to_owned().into())
    }

    pub(crate) fn refused(error: impl ToString) -> Self {
        Failure::Refused(error.to_string().into())
    }

    pub(crate) fn unknown(error: impl ToString) -> Self {
        Failure::Unknown(error.to_string().into())
    }

    pub(crate) fn reason(&self) -> &Reason {
        let (Self::Declined(reason) | Self::Missing(reason) | Self::Refused(reason) | Self::Unknown(reason)) =
            self;
        reason
    }

    pub(crate) fn shown_by(mut self, sign: Sign) -> Self {
        let (Self::Declined(reason) | Self::Missing(reason) | Self::Refused(reason) | Self::Unknown(reason)) =
            &mut self;
        reason.sign = Some(sign);
        self
    }
}
