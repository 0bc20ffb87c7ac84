//! The further public items of `seedstorm_system`.

mod _draft {
    use crate::of_4f6a6bd2::common::*;
    use ::seedstorm_system::draft::Draft;

    call!(Draft::lacks_a_visit(&Draft) -> bool);
}
