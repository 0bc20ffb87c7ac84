//! `Encrypt` and `Decrypt`: what one node encrypts any other decrypts, and nothing else.

use super::answers::says;
use crate::draw::Draw;
use crate::model::{Answer, Refusal};
use bytes::Bytes;
use serde_json::{Value, json};

/// Longest image.
const MAX_BYTES: usize = 8 << 20;
/// An answer begins with a nonce, and ends with a tag.
const NONCE_BYTES: usize = 12;
const TAG_BYTES: usize = 16;
/// Answers of `Encrypt` that are kept.
const KEPT: usize = 8;

const TOO_LARGE: Refusal = (413, "body-too-large");

#[derive(Clone)]
struct Image {
    plain: Bytes,
    encrypted: Bytes,
}

/// Images that this client has had encrypted.
#[derive(Clone, Default)]
pub struct Images(Vec<Image>);

impl Images {
    /// Something for `Encrypt`. [`Images::bytes_of`] makes bytes of it.
    pub fn draw_plain(draw: &mut Draw) -> Value {
        let largest = MAX_BYTES as u64;
        let bytes = if draw.chance(0.03) { largest + draw.below(2) } else { draw.below(200) };
        json!({"bytes": bytes, "first": draw.below(256)})
    }

    /// Something for `Decrypt`: an earlier answer, as it was or with a byte changed.
    pub fn draw_encrypted(&self, draw: &mut Draw) -> Value {
        let answer = draw.below(self.0.len() as u64);
        if draw.chance(0.6) {
            return json!({"answer": answer});
        }
        let length = self.0.get(answer as usize).map_or(0, |image| image.encrypted.len() as u64);
        json!({"answer": answer, "changed": draw.below(length + 1)})
    }

    /// The bytes that a drawn value stands for.
    pub fn bytes_of(&self, value: &Value) -> Bytes {
        let number = |name: &str| value[name].as_u64().map(|number| number as usize);
        if let Some(bytes) = number("bytes") {
            let first = number("first").unwrap_or(0);
            return (first..first + bytes).map(|byte| byte as u8).collect();
        }
        let image = number("answer").and_then(|answer| self.0.get(answer));
        let encrypted = image.map(|image| image.encrypted.clone()).unwrap_or_default();
        let Some(place) = number("changed") else { return encrypted };
        let mut changed = encrypted.to_vec();
        match changed.get_mut(place) {
            Some(byte) => *byte ^= 1,
            None => changed.push(0),
        }
        changed.into()
    }

    /// `Encrypt`.
    pub fn encrypt(&mut self, plain: Bytes, answer: &Answer) -> Result<(), String> {
        if plain.len() > MAX_BYTES {
            return answer.refuses(&[TOO_LARGE]);
        }
        let encrypted = answer.body.clone();
        if answer.status != 200 || encrypted.len() != NONCE_BYTES + plain.len() + TAG_BYTES {
            return Err(format!("200 with {NONCE_BYTES} + {} + {TAG_BYTES} bytes", plain.len()));
        }
        let nonce = &encrypted[..NONCE_BYTES];
        if self.0.iter().any(|image| image.encrypted.starts_with(nonce)) {
            return Err("a nonce of its own".into());
        }
        // A few bytes may be the same by chance.
        if plain.len() >= TAG_BYTES && encrypted[NONCE_BYTES..].starts_with(&plain) {
            return Err("something other than the image".into());
        }
        if self.0.len() == KEPT {
            self.0.remove(0);
        }
        self.0.push(Image { plain, encrypted });
        Ok(())
    }

    /// `Decrypt`.
    pub fn decrypt(&self, encrypted: &Bytes, answer: &Answer) -> Result<(), String> {
        if encrypted.len() > NONCE_BYTES + MAX_BYTES + TAG_BYTES {
            return answer.refuses(&[TOO_LARGE]);
        }
        match self.0.iter().find(|image| image.encrypted == *encrypted) {
            Some(image) => says(answer, &image.plain),
            None => answer.refuses(&[(400, "invalid-data")]),
        }
    }
}
