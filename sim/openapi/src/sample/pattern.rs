//! Regular expressions: matching them, and text that matches.

use super::string::LENGTH_MAX;
use super::value::LETTERS;
use super::{Piece, Sampler, Text};
use fancy_regex::{Regex, RegexBuilder};
use regex_syntax::hir::{Class, Hir, HirKind};
use std::collections::BTreeMap;

/// Compiled patterns by their source; `None` for one that cannot be compiled.
pub(super) type Patterns = BTreeMap<String, Option<Regex>>;

/// What compiling a pattern counts as, in steps.
const COMPILE_STEPS: usize = 1_000;
const BACKTRACKS_MAX: usize = 10_000;
/// The characters that are taken from a class, the plainest first.
const PREFERRED: &str = "a1A";

pub(super) fn has_look_ahead(pattern: &str) -> bool {
    pattern.contains("(?=") || pattern.contains("(?!")
}

/// From the dialect of ECMAScript, in which `\d` and `\w` are ASCII and classes do not nest.
fn translated(pattern: &str) -> String {
    let (mut out, mut in_class) = (String::new(), false);
    let mut letters = pattern.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '\\' => match letters.next() {
                Some('d') => out += "[0-9]",
                Some('w') => out += "[0-9A-Za-z_]",
                Some(plain @ ('<' | '>' | '/')) => out.push(plain),
                escaped => out.extend(['\\'].into_iter().chain(escaped)),
            },
            '[' | '&' | '~' if in_class => out.extend(['\\', letter]),
            _ => {
                in_class = letter == '[' || in_class && letter != ']';
                out.push(letter);
            }
        }
    }
    out
}

impl Sampler<'_> {
    /// `None` if the pattern cannot be compiled.
    pub(super) fn matches(&mut self, pattern: &str, text: &str) -> Option<bool> {
        if !self.patterns.contains_key(pattern) {
            if !self.spend(COMPILE_STEPS) {
                return Some(false);
            }
            let regex = RegexBuilder::new(&translated(pattern)).backtrack_limit(BACKTRACKS_MAX).build();
            self.patterns.insert(pattern.to_owned(), regex.ok());
        }
        self.spend(1 + text.len() / 64);
        self.patterns[pattern].as_ref().map(|regex| regex.is_match(text).unwrap_or(false))
    }

    /// Texts that match, as near to `length` as the pattern allows: one for each of its first alternatives.
    pub(super) fn matching(&mut self, pattern: &str, length: usize) -> Vec<Text> {
        let Ok(tree) = regex_syntax::parse(&translated(pattern)) else { return Vec::new() };
        let mut found = Vec::new();
        for alternative in 0..3 {
            let Some(shortest) = Writer::write(&tree, alternative, 0) else { continue };
            let spare = length.saturating_sub(shortest.length());
            let Some(stretched) = Writer::write(&tree, alternative, spare) else { continue };
            // A pattern without an anchor at its end allows anything after it.
            let mut padded = stretched.clone();
            padded.pieces.push(Piece::Literal("a".repeat(length.saturating_sub(stretched.length()))));
            for mut text in [stretched, padded, shortest] {
                // Word boundaries and anchors were skipped, and may not hold.
                let ends = [text.draw(&mut |_| 0), text.draw(&mut |end| end - 1)];
                if ends.iter().all(|end| self.matches(pattern, end) == Some(true)) {
                    text.pattern = Some(pattern.to_owned());
                    found.push(text);
                }
            }
        }
        found.dedup();
        found
    }
}

struct Writer {
    text: Text,
    alternative: usize,
    /// How many characters repetitions may still add beyond their minimum.
    spare: usize,
    length: usize,
    visits: usize,
}

impl Writer {
    fn write(tree: &Hir, alternative: usize, spare: usize) -> Option<Text> {
        let mut writer = Self { text: Text::default(), alternative, spare, length: 0, visits: 0 };
        writer.visit(tree)?;
        Some(writer.text)
    }

    fn visit(&mut self, tree: &Hir) -> Option<()> {
        self.visits += 1;
        if self.visits.max(self.length) > LENGTH_MAX {
            return None;
        }
        match tree.kind() {
            HirKind::Empty | HirKind::Look(_) => {}
            HirKind::Literal(bytes) => self.push(Piece::Literal(String::from_utf8(bytes.0.to_vec()).ok()?)),
            HirKind::Class(class) => self.push(member(class)?),
            HirKind::Capture(group) => self.visit(&group.sub)?,
            HirKind::Concat(all) => all.iter().try_for_each(|part| self.visit(part))?,
            HirKind::Alternation(all) => self.visit(&all[self.alternative % all.len()])?,
            HirKind::Repetition(repetition) => {
                (0..repetition.min).try_for_each(|_| self.visit(&repetition.sub))?;
                let shortest = repetition.sub.properties().minimum_len().unwrap_or(usize::MAX).max(1);
                for _ in repetition.min..repetition.max.unwrap_or(u32::MAX) {
                    let Some(spare) = self.spare.checked_sub(shortest) else { break };
                    self.spare = spare;
                    self.visit(&repetition.sub)?;
                }
            }
        }
        Some(())
    }

    fn push(&mut self, piece: Piece) {
        self.length += piece.length();
        match (self.text.pieces.last_mut(), piece) {
            (Some(Piece::Literal(text)), Piece::Literal(more)) => *text += &more,
            (Some(Piece::Letters(count)), Piece::Letters(more)) => *count += more,
            (_, piece) => self.text.pieces.push(piece),
        }
    }
}

/// Any letter or digit if the class has them all, or else one of its characters.
fn member(class: &Class) -> Option<Piece> {
    let class = match class {
        Class::Unicode(class) => class.clone(),
        Class::Bytes(class) => class.to_unicode_class()?,
    };
    let has = |letter: char| class.iter().any(|range| (range.start()..=range.end()).contains(&letter));
    if LETTERS.iter().all(|letter| has(char::from(*letter))) {
        return Some(Piece::Letters(1));
    }
    let printable = PREFERRED.chars().chain('!'..='~').find(|letter| has(*letter));
    let letter =
        printable.or(has(' ').then_some(' ')).or_else(|| class.iter().next().map(|range| range.start()))?;
    Some(Piece::Literal(letter.to_string()))
}
