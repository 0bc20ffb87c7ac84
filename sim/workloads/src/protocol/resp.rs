//! RESP2.

use super::{Failure, Message, Redirect, Reply, Settings, Wire};
use bytes::{Buf, BytesMut};
use check::reply::Reading;
use redis_protocol::resp2::types::{OwnedFrame, Resp2Frame};
use redis_protocol::resp2::{decode::decode, encode::encode};
use serde_json::Value;

pub(crate) struct Resp {
    wire: Wire,
    pub(super) is_in_transaction: bool,
    pub(super) redirect: Option<Redirect>,
}

impl Resp {
    pub(crate) async fn open(
        wire: Wire,
        Settings { user, password, .. }: &Settings,
    ) -> Result<Self, Failure> {
        let mut resp = Resp { wire, is_in_transaction: false, redirect: None };
        if password.is_some() {
            resp.send(&Vec::from_iter(
                ["AUTH".to_owned()].into_iter().chain(user.clone()).chain(password.clone()),
            ))
            .await?;
            json(resp.receive().await?)?;
        }
        Ok(resp)
    }

    async fn send(&mut self, words: &[String]) -> Result<(), Failure> {
        self.wire.send(&encoded(words)?).await
    }

    /// Sends all commands at once, and gives a reply for each.
    pub(crate) async fn pipeline(&mut self, commands: &[Vec<&[u8]>]) -> Result<Vec<OwnedFrame>, Failure> {
        let bytes = commands.iter().map(|words| encoded(words)).collect::<Result<Vec<_>, _>>()?.concat();
        self.wire.send(&bytes).await?;
        let mut replies = Vec::new();
        while replies.len() < commands.len() {
            replies.push(self.receive().await?);
        }
        Ok(replies)
    }

    async fn receive(&mut self) -> Result<OwnedFrame, Failure> {
        let take = |received: &mut BytesMut| {
            decode(received)
                .map(|found| found.inspect(|(_, length)| received.advance(*length)).map(|(frame, _)| frame))
        };
        self.wire.receive(take).await
    }

    pub(super) async fn ask(&mut self, message: &Message<'_>) -> Result<Reply, Failure> {
        if message.redirect.is_asking {
            self.send(&["ASKING".to_owned()]).await.map_err(Failure::refused)?;
            self.receive().await.and_then(json).map_err(Failure::refused)?;
        }
        let name = message.words[0].to_uppercase();
        self.is_in_transaction =
            name == "MULTI" || self.is_in_transaction && name != "EXEC" && name != "DISCARD";
        self.send(&message.words).await?;
        match self.receive().await? {
            OwnedFrame::Error(text) => {
                // What EXEC would have run stays behind on this connection.
                let may_follow = name != "EXEC" && message.may_follow("", &text);
                self.redirect = Redirect::of_resp_error(&text).filter(|_| may_follow);
                Err(message.error(Reading::of_resp_error(&text), "", text))
            }
            OwnedFrame::Null if name == "EXEC" => Err(Failure::declined("a watched key has changed")),
            frame => confirmed(message, json(frame)?),
        }
    }

    pub(super) async fn listen(
        &mut self,
        message: &Message<'_>,
        heard: &mut Vec<Value>,
    ) -> Result<(), Failure> {
        self.ask(message).await?;
        loop {
            if let Value::Array(mut parts) = json(self.receive().await?)?
                && parts.first().and_then(Value::as_str).is_some_and(|kind| kind.ends_with("message"))
            {
                heard.extend(parts.pop());
            }
        }
    }
}

fn encoded(words: &[impl AsRef<[u8]>]) -> Result<Vec<u8>, Failure> {
    let command =
        OwnedFrame::Array(words.iter().map(|word| OwnedFrame::BulkString(word.as_ref().into())).collect());
    let mut bytes = vec![0; command.encode_len(false)];
    let length = encode(&mut bytes, &command, false).map_err(Failure::refused)?;
    bytes.truncate(length);
    Ok(bytes)
}

/// The reply to a wait for copies only confirms the commands before it, so it does not take the place of theirs.
fn confirmed(Message { spec, words, .. }: &Message<'_>, reply: Value) -> Result<Reply, Failure> {
    match Reading::of_resp_wait(words, &reply).filter(|_| !spec.checks_the_reply()) {
        Some(Reading::Acknowledged) if !spec.uses_the_reply() => Ok(Reply::default()),
        Some(Reading::Acknowledged) | None => Ok(reply.into()),
        Some(_) => Err(Failure::unknown(format!("too few copies: `{}` answers {reply}", words.join(" ")))),
    }
}

/// An error within a list is that of one command of a transaction, whose others have run.
fn json(frame: OwnedFrame) -> Result<Value, Failure> {
    Ok(match frame {
        OwnedFrame::SimpleString(bytes) | OwnedFrame::BulkString(bytes) => {
            String::from_utf8_lossy(&bytes).into()
        }
        OwnedFrame::Integer(number) => number.into(),
        OwnedFrame::Array(frames) => frames.into_iter().map(json).collect::<Result<_, _>>()?,
        OwnedFrame::Null => Value::Null,
        OwnedFrame::Error(text) => return Err(Failure::unknown(text)),
    })
}
