//! What the simulated machines run: nodes, clients, and the attackers that faults add.
//!
//! | module | what it holds |
//! |---|---|
//! | `place` | the nodes, watched over by a supervisor, and the clients |
//! | `hooks` | faults that need to know what a machine runs |
//! | `hostile` | a hostile client of a node's API |
//! | `liar` | a peer that lies to a node |

pub(crate) mod hooks;
mod hostile;
mod liar;
pub(crate) mod place;
