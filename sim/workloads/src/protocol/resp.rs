//! RESP2.

use super::{Failure, Message, Redirect, Reply, Settings, Wire};
use check::reply::Reading;
use redis_protocol::resp2::types::OwnedFrame;
use seedstorm_protocols::Protocol;
use seedstorm_protocols::stores::redis::Client;
use serde_json::Value;

pub(crate) struct Resp {
    client: Client,
    pub(super) is_in_transaction: bool,
    pub(super) redirect: Option<Redirect>,
}

impl Resp {
    pub(super) async fn open(wire: Wire, settings: &Settings) -> Result<Self, Failure> {
        let client = Client::open(wire, &settings.login(Protocol::Resp)).await?;
        Ok(Resp { client, is_in_transaction: false, redirect: None })
    }

    async fn receive(&mut self) -> Result<OwnedFrame, Failure> {
        Ok(self.client.receive().await?)
    }

    pub(super) async fn ask(&mut self, message: &Message<'_>) -> Result<Reply, Failure> {
        if message.redirect.is_asking {
            self.client.send(&["ASKING".to_owned()]).await.map_err(Failure::refused)?;
            self.receive().await.and_then(json).map_err(Failure::refused)?;
        }
        let name = message.words[0].to_uppercase();
        self.is_in_transaction =
            name == "MULTI" || self.is_in_transaction && name != "EXEC" && name != "DISCARD";
        self.client.send(&message.words).await?;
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
