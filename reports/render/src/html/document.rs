//! What every page has in common: one file with its style and its script, that loads nothing.

use crate::format::inert;
use maud::{DOCTYPE, Html, html};

pub(super) const STYLE: &str = include_str!("style.css");
pub(super) const SCRIPT: &str = include_str!("script.js");
pub(super) const COPY: &str = include_str!("copy.js");
/// Forbids the page to load anything.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'";

/// `content` as a page.
pub(super) fn document(title: &str, content: &Html) -> String {
    drawn_by(&[SCRIPT, COPY], "", title, content)
}

/// The same for a page that shows its neighbours in frames. Opened from disk, it has no origin for `'self'` to match.
pub(super) fn with_frames(title: &str, content: &Html) -> String {
    render(&format!("{POLICY}; frame-src 'self' file:"), &[SCRIPT, COPY], "", title, content)
}

/// A page with these scripts, which are one when they are put together, and more style.
pub(super) fn drawn_by(scripts: &[&str], style: &str, title: &str, content: &Html) -> String {
    render(POLICY, scripts, style, title, content)
}

fn render(policy: &str, scripts: &[&str], style: &str, title: &str, content: &Html) -> String {
    let markup = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta http-equiv="Content-Security-Policy" content=(policy);
                title { (title) }
                // All are part of this crate and free of `</style>` and `</script>`.
                style { (Html::from_already_escaped_const(STYLE)) (Html::from_already_escaped(style.to_string())) }
            }
            body {
                (content)
                script { @for part in scripts { (Html::from_already_escaped(part.to_string())) } }
            }
        }
    };
    inert(&markup.into_string())
}
