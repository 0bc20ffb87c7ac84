//! What a load reads or does only once. Internal: use `seedstorm-load`.
//!
//! Parsers and importers instantiate much generic code and run rarely, so the profile `release` leaves this crate
//! unoptimised.
//!
//! | module | holds |
//! |---|---|
//! | [`scenario_file`] | a scenario as it is written, and in which line it is wrong |
//! | [`import`] | drafts of scenarios, from OpenAPI, curl, Postman and HAR |
//! | [`descriptors`] | the methods and messages of a gRPC service |
//! | [`attack`] | goose's main loop |
//! | `site_cookies`, `media_type`, `errors` | what importers and the generator have to agree on |
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]

pub mod attack;
pub mod descriptors;
mod errors;
pub mod import;
mod media_type;
pub mod scenario_file;
mod site_cookies;

pub use errors::{ends_in_an_error, has_only_errors};
pub use media_type::media_type;
pub use site_cookies::{COOKIES_MAX, SiteCookies};
