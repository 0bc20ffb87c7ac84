//! The errors of all steps, by how far requests got and why they failed. When they did is in `gauges`.

use super::parts::table;
use crate::format::{count, percent};
use crate::model::LoadReport;
use maud::{Markup, html};
use std::collections::BTreeMap;

pub(super) fn panel(load: &LoadReport) -> Markup {
    let mut sums: BTreeMap<[&String; 3], u64> = BTreeMap::new();
    for error in load.steps.iter().flat_map(|step| &step.errors) {
        *sums.entry([&error.stage, &error.cause, &error.class]).or_default() += error.count;
    }
    if sums.is_empty() {
        return html! {};
    }
    let offered: u64 = load.steps.iter().map(|step| step.offered).sum();
    html! {
        div.panel {
            h3 { "Errors by stage and cause" }
            p.remark { "Counted over the measured part of every step. An ambiguous write may have taken effect." }
            (table(&["Stage", "Cause", "Class", "#Requests", "#Share"], &html! {
                @for (words, sum) in &sums {
                    tr {
                        @for word in words { td { (word) } }
                        td.number { (count(*sum)) }
                        td.number { (percent(*sum, offered)) }
                    }
                }
            }))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_is_summed_over_the_steps() {
        let mut load = crate::sample::report().load.unwrap();
        load.steps[5].errors[0].count = 7;
        load.steps.push(load.steps[5].clone());
        let row = r#"<td>answer</td><td>shed</td><td>status 503</td><td class="number">14<"#;
        assert!(panel(&load).into_string().contains(row));
    }
}
