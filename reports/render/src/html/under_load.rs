//! Faults that were brought about while the load went on, and what each cost.

use super::parts::table;
use crate::format::NONE;
use crate::model::{LoadFault, LoadReport};
use crate::totals::{fault_figures, fault_name, new_leader};
use maud::{Markup, html};

pub(super) fn panel(load: &LoadReport) -> Markup {
    let titles = [
        "Fault",
        "#began",
        "#lasted",
        "#silence",
        "#next success",
        "#p99",
        "#failed",
        "#carried again",
        "#new leader",
    ];
    html! {
        div.panel {
            h3 { "Faults under load" }
            p.remark {
                "Silence is the longest time without a successful write to one partition. It, the next success, and when "
                "the load was carried again count from the beginning of the fault, up to the next one."
            }
            (table(&titles, &html! { @for fault in &load.faults { (row(fault)) } }))
        }
    }
}

fn row(fault: &LoadFault) -> Markup {
    html! {
        tr {
            th scope="row" { (fault_name(fault)) }
            @for figure in fault_figures(fault) { td.number { (figure) } }
            td.number { (new_leader(fault).unwrap_or_else(|| NONE.to_owned())) }
        }
    }
}
