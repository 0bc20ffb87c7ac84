//! The page of a journey: the rate that each stage of an architecture sustains.

use super::document::document;
use super::parts::{due, table};
use crate::format::duration;
use crate::journey::{Reach, Stage, reached};
use crate::verdict::correctness;
use maud::{Html, html};

/// The page as one HTML file. `title` says whose stages they are.
pub fn page(title: &str, stages: &[Stage]) -> String {
    let content = html! {
        header {
            div.title {
                h1 { (title) }
                p { "The highest rate that each stage sustains" }
            }
        }
        main {
            div.panel {
                (table(&["Stage", "Sustained", "#vs. previous stage", "#p99 at that rate", "#Search time"],
                    &html! { @for reach in reached(stages) { (row(&reach)) } }))
                (due())
                @for stage in stages {
                    @if let Some(found) = correctness(&stage.load) {
                        p { strong { (stage.name) } ": " (found.sentence) }
                    }
                }
            }
        }
    };
    document(title, &content)
}

fn row(reach: &Reach<'_>) -> Html {
    html! {
        tr {
            th scope="row" { (reach.stage.name) div.remark { (reach.stage.what) } }
            td {
                // Room for "at least", so that all bars have one scale.
                div.share.long {
                    span.bar aria-hidden="true" { span style={ "width:" (format!("{:.0}", reach.share * 100.0)) "%" } {} }
                    span { (reach.rate()) }
                }
            }
            td.number { (reach.gain()) }
            td.number { (reach.p99()) }
            td.number { (duration(reach.stage.load.elapsed_seconds)) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;

    #[test]
    fn every_stage_has_its_bar() {
        let load = sample::report().load.unwrap();
        let stage = |name: &str| Stage { name: name.to_owned(), what: "<b>".to_owned(), load: load.clone() };
        let page = page("Stages", &[stage("one"), stage("two")]);
        assert_eq!(page.matches("width:100%").count(), 2);
        assert!(page.contains("&lt;b&gt;") && !page.contains("<b>"));
        assert!(page.contains("x 1.0"));
    }
}
