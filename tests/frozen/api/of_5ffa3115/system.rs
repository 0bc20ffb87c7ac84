//! The further public items of `seedstorm_system`.

mod _draft {
    use crate::of_5ffa3115::common::*;
    use ::seedstorm_system::draft::Draft;

    call!(Draft::write_copies(&Draft, &Path) -> std::io::Result<()>);
}
