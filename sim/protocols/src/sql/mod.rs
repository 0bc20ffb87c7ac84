//! What the stores that speak SQL have in common.
//!
//! | module | what it holds |
//! |---|---|
//! | `tokens` | the words of SQL |
//! | `script`, `outline` | what a statement does to tables and to its transaction, and its shape without values |
//! | `text` | a statement in words, with its parameters and without its secrets |
//! | `dump` | reading all tables |

#[cfg(feature = "stores")]
pub(crate) mod dump;
mod outline;
mod script;
pub(crate) mod text;
mod tokens;

pub(crate) use script::Script;

/// Whose SQL it is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dialect {
    Postgres,
    Mysql,
}
