//! The types that Seedstorm itself works on. They are internal, and may change in any release.
//!
//! | module | what it holds |
//! |---|---|
//! | `step` | an [`Action`] with its time and its aim |
//! | `properties` | the one table of what each kind of fault does to a system |
//! | `call_site` | the places in a program at which a fault can aim |

mod call_site;
mod properties;
mod step;

pub use crate::fault::Action;
pub use call_site::{CallSite, Deed, NoCallSite};
pub use properties::{Call, Property, Restart, Stop};
pub use step::Step;
