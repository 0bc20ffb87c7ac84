//! What the harness may ask about programs in a build that cannot run any. There are none, so a fault that aims at
//! one finds nothing, exactly as it does on a machine that runs only `rt` code.

use kernel::World;
use kernel::machine::MachineId;

#[path = "sites/table.rs"]
mod table;

#[doc(hidden)]
pub mod census {
    use super::{MachineId, World};

    pub fn processes(_: &World, _: MachineId) -> usize {
        0
    }

    pub fn kill_the_largest_child(_: &World, _: MachineId) -> bool {
        false
    }
}

#[doc(hidden)]
pub mod sites {
    pub use super::table::Site;

    pub fn record() {}

    pub fn recorded() -> Vec<Site> {
        Vec::new()
    }
}

#[doc(hidden)]
pub fn repeat_process_ids(_: &World, _: MachineId) {}
