//! Finds passwords and tokens in what a user has written, and hides them in what Seedstorm shows or saves. System
//! files, their programs' logs and the load engine share it. It is pure, and cannot know a secret that nothing names.
//!
//! | module | what it holds |
//! |---|---|
//! | `names` | which names, and which of their values, are those of secrets |
//! | [`find`] | where secrets stand in a value, a command or a file |
//! | `settings`, `logins`, `commands` | the forms that they have there |
//! | `files` | which files hold credentials, and the tokens in any other |
//! | `encodings` | how a program may spell one when it repeats it |
//! | `known` | those that are known, and a text without them |

mod commands;
mod encodings;
#[doc(hidden)]
pub mod files;
pub mod find;
mod known;
mod logins;
mod names;

mod settings;
#[cfg(test)]
mod tests;

#[doc(hidden)]
pub use known::cut;
pub use known::{MASK, Secrets};
#[doc(hidden)]
pub use names::holds_secret;
pub use names::is_secret;
