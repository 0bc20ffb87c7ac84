//! What the command lines of `seedstorm-load` need, and the simulation's flows.

pub use crate::browsing::{
    Multipart, PartHead, basic_auth, read_body, shown_path, url_credentials, without_credentials,
};
pub use crate::measurement::cpu::Meter;
pub use crate::measurement::machines::{Machine, own_time};
pub use crate::run::consistency::{reasons, together};
pub use crate::scenario::{Capture, Extractor, Recorded, walk};
