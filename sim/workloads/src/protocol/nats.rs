//! NATS. Every step is a request with an inbox of its own, which is how JetStream is spoken to.

use super::{Failure, Message, Reply, Settings, Wire};
use crate::reply::{brief, parse};
use bytes::{BufMut, BytesMut};
use check::reply::Reading;
use serde_json::Value;
use watermelon_proto::proto::error::DecoderError;
use watermelon_proto::proto::{ClientOp, FramedEncoder, ServerOp, StreamDecoder};
use watermelon_proto::{Connect, MessageBase, NonStandardConnect, ServerMessage, Subject};

pub(crate) struct Nats {
    wire: Wire,
    decoder: StreamDecoder,
    name: u64,
    /// Also the id of the newest subscription.
    requests: u64,
}

impl Nats {
    pub(super) async fn open(
        wire: Wire,
        Settings { user, password, .. }: &Settings,
        name: u64,
    ) -> Result<Self, Failure> {
        let mut nats = Nats { wire, decoder: StreamDecoder::new(), name, requests: 0 };
        let connect = Box::new(Connect {
            verbose: false,
            pedantic: false,
            require_tls: false,
            auth_token: password.clone().filter(|_| user.is_none()),
            username: user.clone(),
            password: user.as_ref().and(password.clone()),
            client_name: None,
            client_lang: "seedstorm",
            client_version: "1",
            protocol: 1,
            echo: true,
            signature: None,
            jwt: None,
            supports_no_responders: true,
            supports_headers: true,
            nkey: None,
            non_standard: NonStandardConnect::default(),
        });
        nats.send(&[ClientOp::Connect { connect }, ClientOp::Ping]).await?;
        while !matches!(nats.receive().await?, ServerOp::Pong) {}
        Ok(nats)
    }

    async fn send(&mut self, operations: &[ClientOp]) -> Result<(), Failure> {
        let bytes: Vec<u8> =
            operations.iter().flat_map(|operation| FramedEncoder::new().encode(operation)).collect();
        Ok(self.wire.send(&bytes).await?)
    }

    async fn receive(&mut self) -> Result<ServerOp, Failure> {
        loop {
            let decode = |received: &mut BytesMut| {
                self.decoder.read_buf().put(received.split());
                loop {
                    match self.decoder.decode() {
                        // The codec refuses the addresses in a cluster's INFO, of which nothing is needed here.
                        Err(DecoderError::InvalidInfo(_)) => {}
                        decoded => return decoded,
                    }
                }
            };
            match self.wire.receive(decode).await? {
                ServerOp::Ping => self.send(&[ClientOp::Pong]).await?,
                ServerOp::Error { error } => return Err(Failure::unknown(error)),
                other => return Ok(other),
            }
        }
    }

    /// A step that listens and has no body subscribes to its subject. Any other publishes to it.
    async fn request(&mut self, message: &Message<'_>) -> Result<(), Failure> {
        let subject: Subject = message.words[0].parse().map_err(Failure::refused)?;
        let unsubscribe = ClientOp::Unsubscribe { id: self.requests.into(), max_messages: None };
        self.requests += 1;
        let id = self.requests.into();
        if message.spec.listen.is_some() && message.body.is_none() {
            return self.send(&[unsubscribe, ClientOp::Subscribe { id, subject, queue_group: None }]).await;
        }
        let inbox: Subject = format!("_INBOX.{}.{id}", self.name).parse().map_err(Failure::refused)?;
        let header = |(name, value): &(&str, String)| name.parse().ok().zip(value.parse().ok());
        let headers = message.headers.iter().map(header).collect::<Option<_>>();
        let message = MessageBase {
            subject,
            reply_subject: Some(inbox.clone()),
            headers: headers.ok_or_else(|| Failure::refused("NATS does not allow this header"))?,
            payload: message.body.clone().unwrap_or_default().into(),
        };
        let subscribe = ClientOp::Subscribe { id, subject: inbox, queue_group: None };
        self.send(&[unsubscribe, subscribe, ClientOp::Publish { message }]).await
    }

    async fn next_reply(&mut self, asked: &Message<'_>) -> Result<Reply, Failure> {
        let ServerMessage { status_code, base, .. } = loop {
            match self.receive().await? {
                ServerOp::Message { message } if u64::from(message.subscription_id) == self.requests => {
                    break message;
                }
                _ => {}
            }
        };
        let value = parse(&base.payload);
        let failure = match (status_code.map(u16::from), &value["error"]) {
            (Some(status), _) => {
                let text =
                    if status == 503 { "503 no responders".into() } else { format!("status {status}") };
                asked.error(Reading::of_nats_status(status), &status.to_string(), text)
            }
            (None, Value::Null) => {
                let reply_to = base.reply_subject.map(|subject| subject.to_string());
                return Ok(Reply { reply_to, ..value.into() });
            }
            (None, error) => {
                let code = error["err_code"].as_u64().unwrap_or_default();
                asked.error(Reading::of_jetstream_error(code), &code.to_string(), brief(error))
            }
        };
        if matches!(failure, Failure::Missing(_)) { Ok(Value::Null.into()) } else { Err(failure) }
    }

    pub(super) async fn ask(&mut self, message: &Message<'_>) -> Result<Reply, Failure> {
        self.request(message).await?;
        self.next_reply(message).await
    }

    pub(super) async fn listen(
        &mut self,
        message: &Message<'_>,
        heard: &mut Vec<Value>,
    ) -> Result<(), Failure> {
        self.request(message).await?;
        loop {
            heard.extend(self.next_reply(message).await?.value);
        }
    }
}
