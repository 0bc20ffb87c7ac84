//! After the faults: what has to work again, and what is still there.
//!
//! | module | what it holds |
//! |---|---|
//! | [`aftermath`] | does everything come back in time? |
//! | `membership` | who is a full member now |
//! | `census` | whether the table of members and the nodes agree |
//! | `restored` | a new cluster that begins with a back-up of the simulated one |
//! | `ruined` | what is served and kept after damage beyond what is survived |

pub mod aftermath;
pub(crate) mod census;
pub(crate) mod membership;
pub(crate) mod restored;
pub(crate) mod ruined;
