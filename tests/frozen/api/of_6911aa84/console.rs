//! The further public items of `seedstorm_console`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_console::pasted_by_mistake;

    call!(pasted_by_mistake(&str, usize) -> Option<String>);
}
