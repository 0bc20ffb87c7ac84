//! A protocol that is not known: each write is a message.

use crate::decoder::{Decoder, Said};
use crate::row::Row;
use crate::stream::{Cursor, Stop, big_endian, first};
use crate::text::previews::size;
use seedstorm_template::secrets::MASK;

pub(crate) const ROW: Row = Row {
    recognises: |_| false,
    decoder: |opening| Box::new(Other::for_bytes(opening.asked)),
    has_statements: false,
    store: None,
};

#[derive(Default)]
pub(crate) struct Other {
    pub(crate) is_encrypted: bool,
}

impl Other {
    /// For a stream that begins like this.
    pub(crate) fn for_bytes(bytes: &[u8]) -> Self {
        // A record of the handshake, in any version of TLS.
        Other { is_encrypted: matches!(bytes, [0x16, 3, 0..=4, ..]) }
    }
}

impl Decoder for Other {
    fn read(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        let length = cursor.left_of_write();
        let bytes = cursor.take(length);
        if self.is_encrypted {
            said.kind = "TLS".to_owned();
            said.text.say(&format!("({}) encrypted with TLS", size(length)));
        } else if let Some(name) = login(bytes, length) {
            said.text.say(&format!("{name} {MASK}"));
        } else {
            said.text.quote(bytes);
        }
        Ok(())
    }
}

/// A login of PostgreSQL or Redis is none the less secret if a gap has kept its connection from being recognised.
fn login(bytes: &[u8], length: u64) -> Option<&'static str> {
    let is_password = matches!(bytes, [b'p', rest @ ..] if big_endian(first(rest, 4)) == length - 1);
    let head = first(bytes, 64).to_ascii_uppercase();
    let is_auth = head.starts_with(b"AUTH ") || head.windows(10).any(|window| window == b"$4\r\nAUTH\r\n");
    is_password.then_some("password").or(is_auth.then_some("AUTH"))
}
