//! The damage of a cause: its lines of source, the statements side by side, expected against found, and the fix.

use super::parts::{prose, table};
use crate::record::{Damage, Difference, Source};
use maud::{Html, html};

pub(super) fn body(damage: &Damage) -> Html {
    html! {
        p.remark { (prose(&damage.why)) }
        @for source in &damage.sources { (lines(source)) }
        @if !damage.statements.is_empty() {
            p.label { "Statements, in their order" }
            div.statements.two[damage.requests.len() > 1] {
                @for (place, request) in damage.requests.iter().enumerate() {
                    strong.rival[place > 0] { (request) }
                }
                @for it in &damage.statements {
                    code.rival[it.request > 0].by-fault[it.is_marked] { (it.text) }
                }
            }
        }
        @if !damage.differences.is_empty() {
            p.label { "Expected against found. The nearest run without a fault: " (damage.reference) }
            div.differences {
                (table(&["Where", "Expected", "Found"], &html! { @for it in &damage.differences { (row(it)) } }))
            }
        }
        @for remark in &damage.remarks { p.story-note { (prose(remark)) } }
        p.fix { strong { "The usual fix: " } (prose(&damage.fix)) }
    }
}

fn lines(Source { role, frames }: &Source) -> Html {
    let Some((own, callers)) = frames.split_first() else { return html! {} };
    html! {
        p.label { (role) }
        div.source {
            strong { code { (own) } }
            @if !own.text.is_empty() { code.line { (own.text) } }
            @for caller in callers { span.remark { "called from " code { (caller) } } }
        }
    }
}

fn row(Difference { place, row, column, expected, found }: &Difference) -> Html {
    let value = |value: &Option<String>| match value {
        Some(value) if !column.is_empty() => html! { code { (value) } },
        Some(_) if row.is_empty() => html! { "one more" },
        Some(_) => html! { "one more: " code { (row) } },
        None if found.is_none() => html! { span.remark { "missing" } },
        None => html! { span.remark { "no further one" } },
    };
    html! {
        tr {
            @if expected.is_none() && found.is_none() {
                td.remark colspan="3" { (row) }
            } @else {
                th.text scope="row" {
                    (place)
                    @if !column.is_empty() { " " strong { (column) } div.remark { (row) } }
                }
                td.text { (value(expected)) }
                td.text { (value(found)) }
            }
        }
    }
}
