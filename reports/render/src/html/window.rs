//! The operations that no order explains, a bar each. `crate::window` lays them out.

use crate::model::WindowOperation;
use crate::window::{Bar, bars, caption};
use maud::{Html, html};

/// Nothing for a violation that has no window.
pub(super) fn drawing(window: &[WindowOperation]) -> Html {
    if let Some(cycle) = crate::cycle::Link::all_in(window) {
        return super::cycle::drawing(&cycle);
    }
    let bars = bars(window);
    let steps = bars.iter().map(|bar| bar.to).max().unwrap_or(0).max(1);
    let place = |bar: &Bar| {
        let (left, right) = (bar.from * 100 / steps, bar.to * 100 / steps);
        format!("margin-left:{left}%;width:{}%", right - left)
    };
    html! {
        @if !bars.is_empty() {
            details.window open {
                summary { (caption(window)) }
                @for bar in &bars {
                    p { (bar.label) }
                    div.track aria-hidden="true" { div style=(place(bar)) {} }
                }
            }
        }
    }
}
