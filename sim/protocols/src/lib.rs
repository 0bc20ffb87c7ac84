//! What programs say to their stores and to each other, and what the stores hold. It is internal to Seedstorm.
//!
//! Each protocol has one decoder. A story runs it over a recorded connection and gets messages in words. A trial runs it
//! while the connection is in use and gets typed events.
//!
//! | module | what it holds |
//! |---|---|
//! | `protocol`, `row`, `table` | a name and a row for each protocol |
//! | `postgres`, `mysql`, `redis`, `mongodb`, `http`, `nats`, `amqp`, `smtp`, `other` | a protocol's decoder, and a store's client and dump |
//! | [`sqlite`] | a store that is a file |
//! | `decoder`, `stream` | what a decoder is, and what it reads from |
//! | [`talk`], `text` | a recorded connection as messages, and their words without secrets |
//! | `dialogue`, `statement` | a connection in use, and what each write of its client has the server do |
//! | [`trace`] | all connections and files of a system, as one list of events |
//! | `sql`, [`pattern`] | what SQL does to tables; keys and paths without their ids |
//! | [`exact_json`] | JSON that keeps every digit |
//! | `stores` | all that a store holds, as rows; with the feature `stores` |

mod amqp;
mod decoder;
mod dialogue;
pub mod exact_json;
mod http;
mod mongodb;
mod mysql;
mod nats;
mod other;
pub mod pattern;
mod postgres;
mod protocol;
mod redis;
mod row;
mod smtp;
mod sql;
pub mod sqlite;
mod statement;
#[cfg(feature = "stores")]
pub mod stores;
mod stream;
mod table;
pub mod talk;
mod text;
pub mod trace;

pub use dialogue::Dialogue;
pub use protocol::Protocol;
pub use row::StoreKind;
#[doc(hidden)]
pub use smtp::MAIL;
pub use statement::{Login, Pushed, ServerError, Statement};
pub use text::masks::Masks;
pub use text::previews::preview;
