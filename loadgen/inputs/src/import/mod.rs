//! Drafts of scenario files, from an OpenAPI document, curl commands, a Postman collection or a HAR file.
//!
//! A draft names what it leaves out, and holds `${env:NAME}` where its source had a secret. Only `source` reads files.
//!
//! | file | holds |
//! |---|---|
//! | `text` | text with placeholders, in which the source's own text stays text |
//! | `draft` | the requests of a draft, and the TOML that they are written as |
//! | `secrets` | which values are secrets, and the variables that stand for them |
//! | `nouns` | what a name is about, by which ids are linked |
//! | `openapi` | a request for each operation of a document |
//! | `recording` | from requests that were really sent to those of a draft |
//! | `curl`, `har` | such requests, from command lines and from a browser's archive |
//! | `postman` | such requests, from a collection |
//! | `traffic` | such requests, from what a browser or a test suite was seen to send |
//! | `websocket`, `socket_io` | the messages on a socket, as such requests; those of a session that began with polls |
//! | `replay` | any of these as one flow that runs unedited |
//! | `recheck` | what only a replay shows of a recording |
//! | `source` | reads files, within limits |

mod answers;
mod assets;
mod attachments;
mod binary;
mod curl;
mod draft;
mod error;
mod har;
mod headers;
mod heartbeats;
mod nouns;
mod openapi;
mod postman;
mod recheck;
mod recording;
mod replay;
mod secrets;
mod socket_io;
mod source;
mod text;
mod traffic;
mod websocket;

pub use assets::is_asset_type;
pub use curl::from_curl;
pub use draft::{Draft, Provenance};
pub use error::ImportError;
pub use har::{from_har, from_har_in};
pub use openapi::from_openapi;
pub use postman::from_postman;
pub use recheck::{MissingLinks, Recheck, Replayed};
pub use recording::Selection;
pub use replay::{Replay, is_importable};
pub use source::{read_beside, read_input};
pub use traffic::Traffic;
