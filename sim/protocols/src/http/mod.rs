//! HTTP, and what is carried in it.
//!
//! | module | what it reads |
//! |---|---|
//! | `one`, `websocket` | HTTP/1, and what follows its upgrade |
//! | `two`, `hpack`, `protobuf` | HTTP/2, its headers, and the messages of gRPC |
//! | `headers` | which headers a reader needs |
//! | `repetition` | what says that a call repeats an earlier one |
//! | `etcd` | keys and values in Base64 |

mod etcd;
mod headers;
mod hpack;
mod one;
mod protobuf;
mod repetition;
mod two;
mod websocket;

pub(crate) use headers::{Headers, say_headers};
pub(crate) use repetition::idempotency_key;

use crate::row::{Opening, Row};

pub(crate) const ONE: Row =
    Row { recognises: is_one, decoder: |_| Box::<one::Http1>::default(), has_statements: true, store: None };
pub(crate) const TWO: Row = Row {
    recognises: |opening| opening.asked.starts_with(two::PREFACE),
    decoder: |_| Box::<two::Http2>::default(),
    has_statements: false,
    store: None,
};

fn is_one(Opening { asked, answered, question, .. }: &Opening<'_>) -> bool {
    let method = asked.iter().take_while(|byte| byte.is_ascii_uppercase()).count();
    match question {
        Some(line) => line.ends_with(b" HTTP/1.1") || line.ends_with(b" HTTP/1.0"),
        None if asked.is_empty() => answered.starts_with(b"HTTP/1."),
        None => method >= 3 && asked[method..].starts_with(b" /"),
    }
}
