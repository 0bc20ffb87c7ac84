//! Messages in words, without their secrets.
//!
//! | module | what it holds |
//! |---|---|
//! | `line`, `previews` | texts of bounded length, and any bytes in words |
//! | `secrets`, `masks` | where secrets stand, and what is shown in their place |

pub(crate) mod line;
pub(crate) mod masks;
pub(crate) mod previews;
pub(crate) mod secrets;
