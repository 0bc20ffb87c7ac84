//! The lines of a story, as the page of a report and the page of a run show them.

use super::parts::prose;
use crate::format::duration;
use crate::story::{Line, Story, Tone};
use crate::story_text::time;
use maud::{Html, html};

/// From this long on, the time between two lines is pointed out.
const LONG_GAP_NS: u64 = 5_000_000_000;

/// Numbered lines and the notes. `page` has their events: it is empty for this page, and `None` if there is no such file.
pub(super) fn story(story: &Story, page: Option<&str>) -> Html {
    html! {
        (list(&story.lines, page, true))
        @for note in &story.notes { p.story-note { (prose(note)) } }
    }
}

/// Lines without numbers.
pub(super) fn lines(lines: &[Line], page: Option<&str>) -> Html {
    list(lines, page, false)
}

fn list(lines: &[Line], page: Option<&str>, is_numbered: bool) -> Html {
    let gap = |place: usize| {
        let gap_ns = lines[place].at_ns.saturating_sub(lines[place.checked_sub(1)?].at_ns);
        (is_numbered && gap_ns >= LONG_GAP_NS).then(|| format!("{} later", duration(gap_ns as f64 / 1e9)))
    };
    html! {
        @if !lines.is_empty() {
            ol.story.numbered[is_numbered] {
                @for (place, line) in lines.iter().enumerate() {
                    li.by-fault[line.tone == Tone::Fault].violates[line.tone == Tone::Violation] data-gap=[gap(place)] {
                        a href=[page.zip(line.entry).map(|(page, entry)| format!("{page}#event-{entry}"))] {
                            @if is_numbered { span.number { (place + 1) } " " }
                            span.when { (time(line.at_ns)) } " "
                            span.who { (line.who) } " "
                            span.what { @if line.tone == Tone::Violation { (prose(&line.text)) } @else { (line.text) } }
                        }
                    }
                }
            }
        }
    }
}
