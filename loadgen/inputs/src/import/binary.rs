//! A body that is no text, with the variables that stand for its secrets.

use super::text::Text;
use data_encoding::BASE64;
use std::fmt;

/// Each byte is held as the letter of Latin-1 with its number, so that secrets are found in it as in any text.
#[derive(Clone, Debug)]
pub(super) struct Binary(pub(super) Text);

pub(super) fn as_letters(bytes: &[u8]) -> String {
    bytes.iter().copied().map(char::from).collect()
}

impl From<Vec<u8>> for Binary {
    fn from(bytes: Vec<u8>) -> Self {
        Binary(as_letters(&bytes).into())
    }
}

/// Each stretch of bytes is in Base64 by itself.
impl fmt::Display for Binary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let encoded =
            |letters: &str| BASE64.encode(&Vec::from_iter(letters.chars().map(|letter| letter as u8)));
        self.0.map(|letters| encoded(letters).into()).fmt(f)
    }
}
