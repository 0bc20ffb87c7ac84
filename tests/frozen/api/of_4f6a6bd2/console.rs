//! The further public items of `seedstorm_console`.

mod _root {
    use crate::of_4f6a6bd2::common::*;
    use ::seedstorm_console::CancelToken;

    call!(CancelToken::and_on_hangup(CancelToken) -> CancelToken);
}
