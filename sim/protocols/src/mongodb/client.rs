//! The commands of MongoDB, after a login with SCRAM-SHA-256 (RFC 7677).

use super::bson::{self, Field};
use super::{HEAD_BYTES, OP_MSG, fields};
use crate::Login;
use crate::stores::{ClientError, Wire};
use crate::stream::little_endian;
use bytes::BytesMut;
use data_encoding::BASE64;
use hmac::{Hmac, KeyInit, Mac};
use serde_json::Value;
use sha2::{Digest, Sha256};

/// The server adds its own part, and nobody replays a login in a simulation.
const NONCE: &str = "c2VlZHN0b3JtIHJlYWRzIGEgc3RvcmU=";
const MOST_ITERATIONS: u32 = 1_000_000;

pub(super) struct Client(Wire);

impl Client {
    pub(super) async fn open(wire: Wire, login: &Login) -> Result<Self, ClientError> {
        let mut client = Client(wire);
        let Some(user) = &login.user else { return Ok(client) };
        let source = login.database.as_deref().unwrap_or("admin");
        let first = format!("n={},r={NONCE}", user.replace('=', "=3D").replace(',', "=2C"));
        let payload = format!("n,,{first}");
        let start = vec![
            ("saslStart", Field::Number(1)),
            ("mechanism", Field::Text("SCRAM-SHA-256")),
            ("payload", Field::Bytes(payload.as_bytes())),
        ];
        let mut reply = client.ask(source, start).await?;
        let challenge = reply["payload"].as_str().unwrap_or_default();
        let mut payload = prove(login.password.as_deref().unwrap_or_default(), &first, challenge)
            .ok_or_else(|| ClientError::unknown("the server's challenge is not that of SCRAM"))?;
        // The proof is followed by an empty message.
        for _ in 0..2 {
            if reply["done"] != true {
                let next = vec![
                    ("saslContinue", Field::Number(1)),
                    ("conversationId", Field::Number(reply["conversationId"].as_i64().unwrap_or(1))),
                    ("payload", Field::Bytes(payload.as_bytes())),
                ];
                reply = client.ask(source, next).await?;
                payload.clear();
            }
        }
        Ok(client)
    }

    pub(super) async fn ask<'a>(
        &mut self,
        database: &'a str,
        mut command: Vec<(&'a str, Field<'a>)>,
    ) -> Result<Value, ClientError> {
        command.push(("$db", Field::Text(database)));
        let document = bson::encode(&command);
        let head = [document.len() as u32 + 21, 1, 0, OP_MSG as u32, 0].map(u32::to_le_bytes);
        self.0.send(&[head.as_flattened(), &[0], &document].concat()).await?;
        let take = |received: &mut BytesMut| {
            let length = received.get(..4).map(|it| little_endian(it).max(HEAD_BYTES) as usize);
            Ok::<_, &str>(length.filter(|it| *it <= received.len()).map(|it| received.split_to(it)))
        };
        let reply = Value::from_iter(fields(OP_MSG, &self.0.receive(take).await?[HEAD_BYTES as usize..]));
        match reply["errmsg"].as_str() {
            Some(words) => Err(ClientError::refused(words)),
            None => Ok(reply),
        }
    }
}

/// The client's last message, after its `first` and the server's `challenge`.
fn prove(password: &str, first: &str, challenge: &str) -> Option<String> {
    let part = |name: &str| challenge.split(',').find_map(|it| it.strip_prefix(name));
    let sign = |key: &[u8], text: &[u8]| {
        Some(Hmac::<Sha256>::new_from_slice(key).ok()?.chain_update(text).finalize().into_bytes())
    };
    let (salt, iterations) = (BASE64.decode(part("s=")?.as_bytes()).ok()?, part("i=")?.parse::<u32>().ok()?);
    let keyed =
        Hmac::<Sha256>::new_from_slice(password.as_bytes()).ok().filter(|_| iterations <= MOST_ITERATIONS)?;
    let mut round =
        keyed.clone().chain_update(salt).chain_update(1_u32.to_be_bytes()).finalize().into_bytes();
    let mut salted = round;
    for _ in 1..iterations {
        round = keyed.clone().chain_update(round).finalize().into_bytes();
        salted.iter_mut().zip(round).for_each(|(sum, byte)| *sum ^= byte);
    }
    let (key, last) = (sign(&salted, b"Client Key")?, format!("c=biws,r={}", part("r=")?));
    let signature = sign(&Sha256::digest(key), format!("{first},{challenge},{last}").as_bytes())?;
    let proof = Vec::from_iter(key.iter().zip(signature).map(|(one, other)| one ^ other));
    Some(format!("{last},p={}", BASE64.encode(&proof)))
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_proof_is_that_of_the_example_in_rfc_7677() {
        let nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
        let challenge = format!("r={nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
        let last = super::prove("pencil", "n=user,r=rOprNGfwEbeRWgbNEkqO", &challenge).unwrap();
        assert_eq!(last, format!("c=biws,r={nonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="));
    }
}
