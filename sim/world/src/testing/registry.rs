//! The `#[seedstorm::test]` scenarios of a binary that is no test, for the runner's command line.

use super::Test;
use crate::scenario::Staged;
use crate::stage::FaultSource;

/// What `#[seedstorm::test]` leaves in such a binary.
#[doc(hidden)]
pub struct Registered {
    pub test: Test,
    /// The first line of its documentation.
    pub about: &'static str,
    pub scenario: fn(&'static str, FaultSource) -> Staged,
}

#[doc(hidden)]
#[allow(unsafe_code, reason = "the linker gathers the entries from a section of their own")]
#[linkme::distributed_slice]
pub static REGISTERED: [Registered];
