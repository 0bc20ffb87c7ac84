//! A connection for a codec without I/O.

use bytes::BytesMut;
use std::io;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// A client gives up on a longer reply.
pub const LARGEST_REPLY: usize = 64 << 20;

/// Any stream of bytes.
pub trait Socket: AsyncRead + AsyncWrite + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin> Socket for T {}

/// Why a request has not succeeded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// It had no effect.
    #[error("{0}")]
    Refused(String),
    /// It may have had one, and the connection must not be used again.
    #[error("{0}")]
    Unknown(String),
}

impl ClientError {
    pub(crate) fn refused(error: impl ToString) -> Self {
        ClientError::Refused(error.to_string())
    }

    pub(crate) fn unknown(error: impl ToString) -> Self {
        ClientError::Unknown(error.to_string())
    }
}

impl From<io::Error> for ClientError {
    fn from(error: io::Error) -> Self {
        ClientError::unknown(error)
    }
}

/// A stream, and what has come on it that no message has taken yet.
pub struct Wire {
    stream: Box<dyn Socket>,
    received: BytesMut,
}

impl Wire {
    /// At the beginning of a conversation.
    pub fn new(stream: Box<dyn Socket>) -> Self {
        Wire { stream, received: BytesMut::new() }
    }

    /// The stream, for TLS to go on with.
    pub fn into_stream(self) -> Box<dyn Socket> {
        self.stream
    }

    /// Sends all of the bytes.
    pub async fn send(&mut self, bytes: &[u8]) -> Result<(), ClientError> {
        self.stream.write_all(bytes).await.map_err(ClientError::unknown)?;
        self.stream.flush().await.map_err(ClientError::unknown)
    }

    /// Reads until `decode` takes a message from what has come.
    pub async fn receive<T, E: ToString>(
        &mut self,
        mut decode: impl FnMut(&mut BytesMut) -> Result<Option<T>, E>,
    ) -> Result<T, ClientError> {
        let garbled = |error: E| {
            ClientError::unknown(format!("the reply is not in this protocol: {:.200}", error.to_string()))
        };
        while self.received.len() <= LARGEST_REPLY {
            if let Some(message) = decode(&mut self.received).map_err(garbled)? {
                return Ok(message);
            }
            self.received.reserve(16 << 10);
            if self.stream.read_buf(&mut self.received).await.map_err(ClientError::unknown)? == 0 {
                return Err(ClientError::unknown("the server closed the connection"));
            }
        }
        Err(ClientError::unknown("the reply is larger than 64 MiB"))
    }
}
