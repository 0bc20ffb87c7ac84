//! What Seedstorm's command lines share.
//!
//! | module | what it holds |
//! |---|---|
//! | `print` | printing that survives a closed pipe |
//! | `cancel` | Ctrl-C and SIGTERM |
//! | `text` | reading files that people write |
//! | `writable` | checking an output file before a long run |
//! | `error` | errors as one line |

#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]

mod cancel;
mod error;
mod print;
mod text;
mod writable;

pub use cancel::{CancelToken, before_forced_exit};
pub use error::error_line;
pub use print::{print_result, print_text, reserve_output};
pub use text::{pasted_by_mistake, read_text};
pub use writable::check_writable;
