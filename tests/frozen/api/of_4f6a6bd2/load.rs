//! The further public items of `seedstorm_load`.

mod _root {
    use crate::of_4f6a6bd2::common::*;
    use ::seedstorm_load::{Options, reserve_address};

    call!(reserve_address() -> std::io::Result<String>);
    fields!(Options: traceparent: bool, events: Option<std::num::NonZeroUsize>);
}
