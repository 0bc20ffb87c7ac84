//! What each protocol tells the table about itself.

use crate::decoder::Decoder;

/// All that is known of a protocol.
pub(crate) struct Row {
    pub(crate) recognises: fn(&Opening<'_>) -> bool,
    pub(crate) decoder: fn(&Opening<'_>) -> Box<dyn Decoder>,
    /// The decoder finds statements. In any other protocol, a trial counts round trips.
    pub(crate) has_statements: bool,
    pub(crate) store: Option<StoreKind>,
}

/// A kind of server whose data can be read.
pub struct StoreKind {
    /// As its makers spell it.
    pub name: &'static str,
    /// The settings by which it loses what it has committed.
    pub durability_settings: &'static str,
    /// A login sees only its own database.
    pub is_by_database: bool,
    /// It holds keys, which may be a cache.
    pub has_keys: bool,
    #[cfg(feature = "stores")]
    pub(crate) connect: crate::stores::Connect,
}

/// How a connection begins.
pub(crate) struct Opening<'a> {
    /// The first bytes of the client, and of the server.
    pub(crate) asked: &'a [u8],
    pub(crate) answered: &'a [u8],
    /// The client's first line, and the server's if that came later.
    pub(crate) question: Option<&'a [u8]>,
    pub(crate) answer: Option<&'a [u8]>,
}
