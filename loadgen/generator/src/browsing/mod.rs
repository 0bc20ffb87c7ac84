//! What a browser does above a connection: URLs, cookies, redirects, forms and credentials.
//!
//! | file | holds |
//! |---|---|
//! | `router` | the run's own targets, and the way to any other URL |
//! | `message` | a request before it becomes bytes |
//! | `jar` | one user's cookies |
//! | `exchange` | a request with its redirects, and its entry in the results |
//! | `reader` | what its end says about the effect of a write |
//! | `body` | files and multipart forms as bodies |
//! | `credentials` | how they are sent, and kept out of what is shown |

mod body;
mod credentials;
mod exchange;
mod jar;
mod message;
mod reader;
mod router;

pub use body::{Multipart, PartHead, read_body};
pub use credentials::{basic_auth, shown_path, url_credentials, without_credentials};
pub(crate) use exchange::{Exchange, Fetched, Redirects, Refusal, Witness};
pub(crate) use jar::Jar;
pub(crate) use message::Message;
pub(crate) use reader::Reader;
pub(crate) use router::Router;
pub(crate) use seedstorm_load_inputs::{SiteCookies, media_type};

/// Many gateways refuse a request without one.
pub(crate) const USER_AGENT: &str = concat!("seedstorm/", env!("CARGO_PKG_VERSION"));
