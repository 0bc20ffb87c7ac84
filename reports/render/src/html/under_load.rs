//! Faults that were brought about while the load went on, what each cost, and whether the writes survived.

use super::parts::{Tone, sign, table};
use crate::format::NONE;
use crate::model::{LoadFault, LoadReport};
use crate::totals::{fault_figures, fault_name, new_leader};
use crate::verdict::writes;
use maud::{Html, html};

pub(super) fn panel(load: &LoadReport) -> Html {
    let writes = writes(load);
    html! {
        div.panel id="faults" {
            (costs(&load.faults))
            p.finding { (sign(Tone::of(writes.verdict))) span { (writes.sentence) } }
        }
    }
}

/// The table, with its heading.
pub(super) fn costs(faults: &[LoadFault]) -> Html {
    let mut titles =
        vec!["Fault", "#began", "#lasted", "#outage", "#next success", "#p99", "#failed", "#recovered"];
    let has_leaders = faults.iter().any(|fault| fault.new_leader.is_some());
    if has_leaders {
        titles.push("#new leader");
    }
    html! {
        h3 { "Faults under load" }
        p.remark {
            "The outage is the longest time without a successful request. Recovered is when the rate was "
            "sustained again. Both, and the next success, are measured from the "
            "start of the fault. Not yet means that the next fault came first."
        }
        (table(&titles, &html! { @for fault in faults { (row(fault, faults, has_leaders)) } }))
    }
}

fn row(fault: &LoadFault, all: &[LoadFault], has_leaders: bool) -> Html {
    html! {
        tr {
            th scope="row" { (fault_name(fault)) }
            @for figure in fault_figures(fault, all) { td.number { (figure) } }
            @if has_leaders { td.number { (new_leader(fault).unwrap_or_else(|| NONE.to_owned())) } }
        }
    }
}
