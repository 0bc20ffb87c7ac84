//! The further public items of `seedstorm_load`.

mod _root {
    use crate::of_5ffa3115::common::*;
    use ::seedstorm_load::Setback;

    fields!(Setback: is_checked: bool, is_foreseen: bool, has_worked: bool);
}

mod _import {
    use crate::of_5ffa3115::common::*;
    use ::seedstorm_load::import::{Draft, ImportError, Selection, from_postman};

    call!(from_postman(&str, &Selection) -> Result<Draft, ImportError>);
}
