//! The further public items of `check`.

mod _workload {
    use crate::of_5ffa3115::common::*;
    use ::check::workload::Checker;

    fields!(Checker: may_be_paged: bool);
}
