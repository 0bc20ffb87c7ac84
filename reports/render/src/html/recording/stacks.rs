//! The threads of programs that did not answer: what each waits for, and where.

use crate::format::plural;
use crate::story::{Stacks, Thread};
use maud::{Html, html};
use std::ops::Range;

/// Threads of a list that are not folded.
const MOST_OPEN: usize = 6;
/// Frames that are not folded, on each side of the program's own.
const AROUND: usize = 3;

pub(super) fn section(all: &[Stacks]) -> Html {
    html! {
        section.panel id="stacks" {
            h2 { "What each thread waits for" }
            @for stacks in all {
                h3 { (stacks.title()) }
                @for (caption, threads) in stacks.lists() {
                    @let (open, folded) = threads.split_at(threads.len().min(MOST_OPEN));
                    p.label { (caption) }
                    @for one in open { (thread(one)) }
                    @if !folded.is_empty() {
                        details {
                            summary { (plural(folded.len() as u64, "more thread")) }
                            @for one in folded { (thread(one)) }
                        }
                    }
                }
            }
        }
    }
}

fn thread(thread: &Thread) -> Html {
    let all = thread.frames.len();
    let own = thread.own_frame.filter(|own| *own < all).unwrap_or(0);
    let open = own.saturating_sub(AROUND)..all.min(own + AROUND + 1);
    let frames = |places: Range<usize>| {
        html! { @for place in places { code.frame.own[thread.own_frame == Some(place)] { (thread.frames[place]) } } }
    };
    // A fold takes a line too.
    let folded = |places: Range<usize>, which: &str| {
        html! {
            @if places.len() <= 1 { (frames(places)) }
            @else { details { summary { (plural(places.len() as u64, which)) } (frames(places)) } }
        }
    };
    html! {
        div.thread {
            p { strong { (thread.title()) } @if !thread.waits_for.is_empty() { ": " span.what { (thread.waits_for) } } }
            (folded(0..open.start, "inner frame"))
            (frames(open.clone()))
            (folded(open.end..all, "outer frame"))
        }
    }
}
