//! The further public items of `kernel` and `rt`.

mod _disk {
    use crate::of_5ffa3115::common::*;
    use ::kernel::disk::Store;

    call!(Store::new(std::fs::File, Option<PathBuf>) -> Store);
    implements!(Store: Clone, Send, Sync);
}

mod _sim_disk {
    use crate::of_5ffa3115::common::*;
    use ::rt::sim::disk::Store;

    call!(Store::new(std::fs::File, Option<PathBuf>) -> kernel::disk::Store);
}
