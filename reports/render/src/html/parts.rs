//! Small parts that several panels use: verdict marks, figures, chart frames, commands.

use crate::verdict::HalfVerdict;
use maud::{Html, html};

/// How something is to be read; gives colour and sign, so that neither has to stand alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tone {
    Good,
    Bad,
    Warn,
    Quiet,
}

impl Tone {
    pub(super) fn class(self) -> &'static str {
        match self {
            Self::Good => "good",
            Self::Bad => "bad",
            Self::Warn => "warn",
            Self::Quiet => "quiet",
        }
    }

    /// Tone of a verdict.
    pub(super) fn of(verdict: HalfVerdict) -> Self {
        match verdict {
            HalfVerdict::Held => Self::Good,
            HalfVerdict::Violated | HalfVerdict::LoadMissed | HalfVerdict::LoadWorse => Self::Bad,
            HalfVerdict::HarnessFault | HalfVerdict::Vacuous | HalfVerdict::LoadInvalid => Self::Warn,
            HalfVerdict::NotRun => Self::Quiet,
        }
    }
}

/// A small sign: tick, cross, exclamation mark or dash, each in a shape of its own.
pub(super) fn sign(tone: Tone) -> Html {
    html! {
        svg class={ "sign " (tone.class()) } viewBox="0 0 16 16" aria-hidden="true" {
            @match tone {
                Tone::Good => { circle cx="8" cy="8" r="8" {} path d="M4.2 8.4l2.6 2.6 5-5.6" {} }
                Tone::Bad => {
                    rect x=".5" y=".5" width="15" height="15" rx="2.5" {}
                    path d="M4.8 4.8l6.4 6.4m0-6.4l-6.4 6.4" {}
                }
                Tone::Warn => { path.shape d="M8 .4L15.8 14.6H.2z" {} path d="M8 5.6v4m0 2.6v.1" {} }
                Tone::Quiet => { circle cx="8" cy="8" r="8" {} path d="M4.4 8h7.2" {} }
            }
        }
    }
}

/// The note that belongs beside latencies.
pub(super) fn due() -> Html {
    html! { p.remark { (crate::terminal::DUE) } }
}

/// How a seed ended, as a badge.
pub(super) fn seed_badge(seed: &crate::model::SeedResult) -> Html {
    let verdict = crate::verdict::of_run(seed, false);
    badge(Tone::of(verdict), verdict.label())
}

/// A sentence in which backticks mark code.
pub(super) fn prose(text: &str) -> Html {
    html! { @for (is_code, text) in crate::format::code_spans(text) { @if is_code { code { (text) } } @else { (text) } } }
}

/// A word in a tone.
pub(super) fn badge(tone: Tone, word: &str) -> Html {
    html! { span class={ "badge " (tone.class()) } { (sign(tone)) (word) } }
}

/// An answer in large letters, below its question.
pub(super) fn answer(question: &str, label: &str, tone: Tone, word: &str, sentence: &str) -> Html {
    html! {
        section class={ "verdict " (tone.class()) } aria-label=(label) {
            div.question { (question) }
            div.word { (sign(tone)) span { (word) } }
            p { (prose(sentence)) }
        }
    }
}

/// One figure with its name and, where it helps, a remark.
pub(super) fn tile(name: &str, value: &str, remark: &str, tone: Tone) -> Html {
    html! {
        div class={ "tile " (tone.class()) } {
            div.name { (name) }
            div.value { (value) }
            @if !remark.is_empty() { div.remark { (remark) } }
        }
    }
}

/// A chart with its heading, remark and key.
pub(super) fn figure(title: &str, remark: &str, key: Html, drawing: Html) -> Html {
    html! {
        figure.panel {
            figcaption { h3 { (title) } @if !remark.is_empty() { p.remark { (remark) } } }
            (key)
            (drawing)
        }
    }
}

/// A table. A title that begins with `#` stands over numbers.
pub(super) fn table(titles: &[&str], rows: &Html) -> Html {
    html! {
        div.scroll {
            table {
                thead {
                    tr {
                        @for title in titles {
                            th.number[title.starts_with('#')] scope="col" { (title.trim_start_matches('#')) }
                        }
                    }
                }
                tbody { (rows) }
            }
        }
    }
}

/// A command to copy, below its label; nothing if there is none. One click selects it; the script adds a button.
pub(super) fn command(label: &str, text: &str) -> Html {
    html! { @if !text.is_empty() { p.label { (prose(label)) } div.command { code { (text) } } } }
}
