//! A client of Redis, in RESP2.

use crate::Login;
use crate::stores::wire::{ClientError, Wire};
use bytes::{Buf, BytesMut};
use redis_protocol::resp2::types::{OwnedFrame, Resp2Frame};
use redis_protocol::resp2::{decode::decode, encode::encode};

/// A connection that has logged in.
pub struct Client {
    wire: Wire,
}

impl Client {
    /// Logs in, if there is a password.
    pub async fn open(wire: Wire, Login { user, password, .. }: &Login) -> Result<Self, ClientError> {
        let mut client = Client { wire };
        if password.is_some() {
            let words = ["AUTH".to_owned()].into_iter().chain(user.clone()).chain(password.clone());
            client.send(&Vec::from_iter(words)).await?;
            if let OwnedFrame::Error(text) = client.receive().await? {
                return Err(ClientError::unknown(text));
            }
        }
        Ok(client)
    }

    /// Sends one command.
    pub async fn send(&mut self, words: &[String]) -> Result<(), ClientError> {
        self.wire.send(&encoded(words)?).await
    }

    /// Sends all commands at once, and gives a reply for each.
    pub(crate) async fn pipeline(&mut self, commands: &[Vec<&[u8]>]) -> Result<Vec<OwnedFrame>, ClientError> {
        let bytes = commands.iter().map(|words| encoded(words)).collect::<Result<Vec<_>, _>>()?.concat();
        self.wire.send(&bytes).await?;
        let mut replies = Vec::new();
        while replies.len() < commands.len() {
            replies.push(self.receive().await?);
        }
        Ok(replies)
    }

    /// The next reply.
    pub async fn receive(&mut self) -> Result<OwnedFrame, ClientError> {
        let take = |received: &mut BytesMut| {
            decode(received)
                .map(|found| found.inspect(|(_, length)| received.advance(*length)).map(|(frame, _)| frame))
        };
        self.wire.receive(take).await
    }
}

fn encoded(words: &[impl AsRef<[u8]>]) -> Result<Vec<u8>, ClientError> {
    let command =
        OwnedFrame::Array(words.iter().map(|word| OwnedFrame::BulkString(word.as_ref().into())).collect());
    let mut bytes = vec![0; command.encode_len(false)];
    let length = encode(&mut bytes, &command, false).map_err(ClientError::refused)?;
    bytes.truncate(length);
    Ok(bytes)
}
