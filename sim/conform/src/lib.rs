//! Does a cluster answer as its documents say?
//!
//! Requests are drawn from the OpenAPI documents, operation by operation and parameter by parameter, and every answer is
//! held against a model of the system: a plain program that was written from its quick start and its documents, and not
//! from its code. The same models ask a simulated cluster under faults, a real one in tests, and any address
//! (`storm conform --target URL`).
//!
//! | module | what it holds |
//! |---|---|
//! | [`document`] | what an OpenAPI document says |
//! | [`schema`] | what a JSON Schema allows, and values drawn from it |
//! | [`draw`] | choices that follow from a seed |
//! | [`request`] | a drawn request, and the same as HTTP |
//! | [`model`] | what a model is |
//! | [`session`] | a client that asks and compares |
//! | [`coverage`] | what was asked for |
//! | [`systems`] | the models |
//! | [`abuse`] | what no document allows, and whether a service stands it |

pub mod abuse;
pub mod coverage;
pub mod document;
pub mod draw;
pub mod model;
mod pattern;
pub mod request;
pub mod schema;
pub mod session;
pub mod systems;

/// The header under which a write may be sent again.
pub const KEY: &str = "Idempotency-Key";
/// The header that names the form in which an answer is wanted.
pub const ACCEPT: &str = "Accept";
