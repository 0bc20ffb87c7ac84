//! Patterns for values that stand anywhere in a response: ids in links, and tokens in scripts or in headers.
//!
//! Each pattern is tried on the recorded response, and is used only if it finds the value there.

use super::{Response, header};
use crate::import::draft::Extraction;
use crate::import::recheck::has_word;
use memchr::memmem;
use regex::{Regex, escape};
use std::collections::{BTreeSet, VecDeque};

const LOCATION: &str = "location";
/// The bytes that are searched for one recording. Each new value is looked for in all earlier responses.
const SEARCHED_MAX: usize = 4 << 30;
/// The same for the values that no rule links, of which nearly all are constants.
const SKIMMED_MAX: usize = 256 << 20;
/// What trying a pattern counts as.
const PATTERN_BYTES: usize = 256 << 10;
/// How many of the texts that the user has typed last may label a link.
const LABELS_MAX: usize = 32;
/// The characters before a token by which it is found again.
const CONTEXT_MAX: usize = 24;
/// How many earlier matches a pattern may pass over.
const SKIPPED_MAX: usize = 200;

/// Whether a value looks as if a program had drawn it.
pub(in crate::import) fn is_token(value: &str) -> bool {
    let has = |test: fn(&u8) -> bool| value.as_bytes().iter().any(test);
    value.len() >= 16
        && value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.~+/=%:|".contains(&byte))
        && !value.starts_with("http")
        && (has(u8::is_ascii_digit) || value.bytes().filter(u8::is_ascii_uppercase).count() > 4)
}

#[derive(Debug)]
struct Page {
    step: usize,
    /// The text is that of this header, and not the body.
    header: Option<String>,
    text: String,
    /// What had been typed before it, the latest first.
    labels: VecDeque<String>,
}

#[derive(Debug, Default)]
pub(super) struct Pages {
    all: Vec<Page>,
    labels: VecDeque<String>,
    /// The values that are linked. A replay has others in their places, so no pattern may rest on one.
    pub(super) drawn: BTreeSet<String>,
    searched: usize,
    skimmed: usize,
}

impl Pages {
    pub(super) fn learn(&mut self, step: usize, response: &Response) {
        let location = header(&response.headers, LOCATION).map(|text| (Some(LOCATION.to_owned()), text));
        // A cookie is linked by its name.
        let others = response.headers.iter().filter(|(name, text)| {
            ![LOCATION, "set-cookie"].contains(&name.as_str())
                && name.parse::<http::HeaderName>().is_ok()
                && text.split(|letter| " ,;\"'<>?&=/".contains(letter)).chain([&**text]).any(is_token)
        });
        let others = others.map(|(name, text)| (Some(name.clone()), &**text));
        for (header, text) in location.into_iter().chain([(None, &*response.body)]).chain(others) {
            self.all.push(Page { step, header, text: text.to_owned(), labels: self.labels.clone() });
        }
    }

    /// A request had this text, so it will be the same in a replay.
    pub(super) fn note_label(&mut self, text: &str) {
        if (2..=100).contains(&text.len()) && text.contains(char::is_alphabetic) {
            self.labels.retain(|known| known != text);
            self.labels.push_front(text.to_owned());
            self.labels.truncate(LABELS_MAX);
        }
    }

    pub(super) fn is_exhausted(&self) -> bool {
        self.searched > SEARCHED_MAX
    }

    pub(super) fn has_before(&self, step: usize, value: &str) -> bool {
        self.all.iter().take_while(|page| page.step < step).any(|page| page.text.contains(value))
    }

    /// Whether a value is first seen in where a reply leads to.
    pub(super) fn is_first_in_a_location(&self, value: &str) -> bool {
        self.all
            .iter()
            .find(|page| has_word(&page.text, value))
            .is_some_and(|page| page.header.as_deref() == Some(LOCATION))
    }

    /// A pattern for the end of a text, if that is a path whose last segments are drawn.
    fn past_drawn_segments(&self, mut text: &str) -> Option<String> {
        let mut count = 0;
        while let Some((_, last)) =
            text.strip_suffix('/').and_then(|it| it.rsplit_once('/')).filter(|it| self.drawn.contains(it.1))
        {
            (text, count) = (&text[..text.len() - last.len() - 1], count + 1);
        }
        (count > 0).then(|| context(text) + &"[^/]+/".repeat(count))
    }

    /// The step of the first response that has a value as a word.
    pub(super) fn first_with(&mut self, value: &str) -> Option<usize> {
        let mut pages = self
            .all
            .iter()
            .take_while(|page| (self.skimmed += page.text.len(), self.skimmed < SKIMMED_MAX).1);
        pages.find(|page| has_word(&page.text, value)).map(|page| page.step)
    }

    /// The first response with `value` right after `prefix`, and how to extract it. An empty prefix stands for any.
    pub(super) fn find(&mut self, prefix: &str, value: &str) -> Option<(usize, Extraction)> {
        let (wanted, class) = (format!("{prefix}{value}"), class(value, prefix.is_empty()));
        for Page { step, header, text, labels } in &self.all {
            self.searched += text.len();
            if self.is_exhausted() {
                break;
            }
            let is_whole =
                |at: &usize| !text[at + wanted.len()..].starts_with(|it: char| it.is_alphanumeric());
            let Some(at) = memmem::find_iter(text.as_bytes(), &wanted).find(is_whole) else { continue };
            let usual = || if prefix.is_empty() { context(&text[..at]) } else { escape(prefix) };
            let before = self.past_drawn_segments(&text[..at + prefix.len()]).unwrap_or_else(usual);
            // A match that begins earlier would swallow the prefix, as in `/disk/disk/7`.
            let is_doubled = !prefix.is_empty() && text[..at].ends_with(prefix);
            let before = before.repeat(1 + usize::from(is_doubled));
            let plain = format!("{before}({class}+)");
            // A row is better known by its name than by its position, which depends on the other rows.
            let shown = labels.iter().filter(|label| !prefix.is_empty() && text.contains(*label));
            let mut labelled = shown
                .map(|label| format!(r">\s*{}\s*<", escape(label)))
                .flat_map(|label| [format!("{plain}[^<>]*{label}"), format!("(?s){label}.*?{plain}")]);
            self.searched += PATTERN_BYTES;
            let pattern = labelled.find(|pattern| {
                self.searched += PATTERN_BYTES + text.len();
                position(pattern, text, value) == Some(0)
            });
            let counted = |shape: String| {
                let plain = format!("{before}({shape})");
                Some(after(position(&plain, text, value)?, &format!("{before}{shape}"), &plain))
            };
            // A token in a path ends at a slash, which tokens of other kinds may have.
            let in_a_path = || {
                let shapes = ["[-A-Za-z0-9_]{16,}", "[-A-Za-z0-9_.~+=%:|]{16,}"];
                shapes.into_iter().filter(|_| value.len() >= 16).find_map(|shape| counted(shape.to_owned()))
            };
            // A quoted value may have any characters.
            let quote = text[..at].chars().next_back().filter(|it| "\"'".contains(*it));
            let quoted = || counted(format!("[^{}]+", quote?));
            let pattern = pattern.or_else(|| counted(format!("{class}+"))).or_else(in_a_path).or_else(quoted);
            match (pattern, header.clone()) {
                (pattern @ Some(_), Some(name)) => {
                    return Some((*step, Extraction::Header { name, pattern }));
                }
                (Some(pattern), None) => return Some((*step, Extraction::Pattern(pattern))),
                (None, _) => {}
            }
        }
        None
    }
}

/// `pattern`, after so many matches of `skipped`.
pub(super) fn after(count: usize, skipped: &str, pattern: &str) -> String {
    if count == 0 { pattern.to_owned() } else { format!("(?s)(?:{skipped}.*?){{{count}}}{pattern}") }
}

/// How many matches come before the one that captures `value`.
fn position(pattern: &str, text: &str, value: &str) -> Option<usize> {
    Regex::new(pattern).ok()?.captures_iter(text).take(SKIPPED_MAX).position(|found| &found[1] == value)
}

/// The characters that another value of its kind may have.
fn class(value: &str, may_have_slash: bool) -> &'static str {
    match (value.bytes().all(|byte| byte.is_ascii_digit()), may_have_slash) {
        (true, _) => "[0-9]",
        (false, true) => "[-A-Za-z0-9_.~+/=%:|]",
        (false, false) => "[-A-Za-z0-9_.~=]",
    }
}

/// A pattern for the end of a text: its last word and what follows that. Earlier words may be other tokens.
fn context(text: &str) -> String {
    let word_end = text.trim_end_matches(|it: char| !it.is_alphanumeric());
    let tail = &text[word_end.trim_end_matches(|it: char| it.is_alphabetic() || "-_".contains(it)).len()..];
    let start = tail.char_indices().rev().nth(CONTEXT_MAX).map_or(0, |(at, _)| at);
    escape(&tail[start..])
}
