//! What all routes share.

pub mod account;
pub mod admission;
pub mod auth;
pub mod body;
mod discovery;
pub mod error;
pub mod exposition;
pub mod guards;
pub mod health;
pub mod idempotency;
pub mod json;
pub mod limiter;
pub mod list;
pub mod metrics;
pub mod openapi;
mod origin;
pub mod rate_limit;
pub mod router;
mod scrapes;
pub mod text;
pub mod timestamp;
