//! A cycle of transactions as boxes and arrows.

use crate::cycle::Link;
use crate::format::plural;
use maud::{Html, html};

/// Mostly there are two or three.
const MOST_LINKS: usize = 50;

pub(super) fn drawing(cycle: &[Link<'_>]) -> Html {
    html! {
        @if !cycle.is_empty() {
            details.window open {
                summary { "Each transaction must come before the next, and the last before the first" }
                ol.cycle {
                    @for link in cycle.iter().take(MOST_LINKS) {
                        li {
                            div.step { strong { "T" (link.id) } " " code { (link.transaction) } }
                            div.arrow { strong { (link.dependency) } " " (link.reason) }
                        }
                    }
                    @if let more @ 1.. = cycle.len().saturating_sub(MOST_LINKS) {
                        li { div.step { (plural(more as u64, "more transaction")) } div.arrow {} }
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::cycle::Link;
    use crate::model::WindowOperation;

    #[test]
    fn a_window_that_is_a_cycle_is_drawn_as_one_and_its_text_stays_text() {
        let link = Link { id: 7, transaction: "read key <b>", dependency: "rw", reason: "why: so" };
        let window = [WindowOperation { id: 7, text: link.text(), ..WindowOperation::default() }];
        assert_eq!(Link::all_in(&window), Some(vec![link]));
        let drawn = crate::html::window::drawing(&window).into_string();
        assert!(drawn.contains("class=\"cycle\"") && drawn.contains("read key &lt;b&gt;"), "{drawn}");
    }
}
