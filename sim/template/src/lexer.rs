//! Cuts a text into what was typed and its placeholders. What a placeholder stands for is up to the caller.
//!
//! A placeholder reaches from `${` to its `}`, and may have others inside it. `${$}` is a dollar sign, and `$${` is a
//! plain `${`.

/// A part of a text. Together, the parts of a text are all of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Piece<'a> {
    /// It stands for itself.
    Text(&'a str),
    /// `${$}` or `$${`.
    Escape {
        /// As it was written.
        typed: &'static str,
        /// What it stands for.
        meant: &'static str,
    },
    /// What is between `${` and `}`.
    Placeholder(&'a str),
    /// The rest of the text, from a `${` that has no `}`.
    Unclosed(&'a str),
}

/// What errors say of [`Piece::Unclosed`].
pub const UNCLOSED: &str = "`${` is not closed by a `}`";

/// The pieces of a text of a system file, which is often a shell's: `$${` is always an escape.
pub fn pieces(text: &str) -> impl Iterator<Item = Piece<'_>> {
    cut(text, |_| false)
}

/// The pieces of a request, where `$${price}` is a dollar sign and a value if `is_known` has that word.
pub fn request_pieces<'a>(text: &'a str, is_known: impl Fn(&str) -> bool) -> impl Iterator<Item = Piece<'a>> {
    cut(text, move |word| word == "$" || is_known(word))
}

fn cut<'a>(text: &'a str, is_known: impl Fn(&str) -> bool) -> impl Iterator<Item = Piece<'a>> {
    let mut rest = text;
    std::iter::from_fn(move || {
        let (piece, length) = (!rest.is_empty()).then(|| first(rest, &is_known))?;
        rest = &rest[length..];
        Some(piece)
    })
}

/// The words of all placeholders that a request may have, without `base64:`.
pub fn words(text: &str) -> impl Iterator<Item = &str> {
    request_pieces(text, |_| true).filter_map(|piece| match piece {
        Piece::Placeholder(word) => Some(word.trim_start_matches("base64:")),
        _ => None,
    })
}

/// The name and the default in the word `env:NAME` or `env:NAME:-default`.
pub fn variable(word: &str) -> Option<(&str, Option<&str>)> {
    let name = word.strip_prefix("env:")?;
    Some(name.split_once(":-").map_or((name, None), |(name, default)| (name, Some(default))))
}

/// A template that stands for exactly this text: `${$}` is a dollar sign.
pub fn escape(text: &str) -> String {
    text.replace("${", "${$}{")
}

/// The first piece of a text that is not empty, and its length.
fn first<'a>(text: &'a str, is_known: impl Fn(&str) -> bool) -> (Piece<'a>, usize) {
    let up_to = |length: usize| (Piece::Text(&text[..length]), length);
    match text.find("${") {
        None => up_to(text.len()),
        Some(0) => match word(&text[2..]) {
            Some("$") => (Piece::Escape { typed: "${$}", meant: "$" }, 4),
            Some(word) => (Piece::Placeholder(word), word.len() + 3),
            None => (Piece::Unclosed(text), text.len()),
        },
        Some(1) if text.starts_with('$') => {
            // Looking no further than the next placeholder keeps the time linear.
            let next = text[3..].split("${").next().and_then(word);
            match next.is_some_and(is_known) {
                true => up_to(1),
                false => (Piece::Escape { typed: "$${", meant: "${" }, 3),
            }
        }
        Some(at) => up_to(at - usize::from(text[..at].ends_with('$'))),
    }
}

/// What precedes the `}` of a placeholder that begins here. The text of `each` is often JSON, so there plain braces
/// come in pairs too; elsewhere they do not, as in a shell.
fn word(text: &str) -> Option<&str> {
    let (mut depth, mut repeated_from) = (1, text.starts_with("each").then_some(1));
    for (at, brace) in text.match_indices(['{', '}']) {
        if brace == "}" {
            repeated_from = repeated_from.filter(|from| *from < depth);
            depth -= 1;
            if depth == 0 {
                return Some(&text[..at]);
            }
        } else if repeated_from.is_some() || text[..at].ends_with('$') {
            depth += 1;
            repeated_from = repeated_from.or(text[at + 1..].starts_with("each").then_some(depth));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::texts;

    /// Placeholders in angle brackets, and `!` before what is not closed.
    fn shown<'a>(pieces: impl Iterator<Item = Piece<'a>>) -> String {
        let show = |piece| match piece {
            Piece::Text(text) | Piece::Escape { meant: text, .. } => text.to_owned(),
            Piece::Placeholder(word) => format!("<{word}>"),
            Piece::Unclosed(rest) => format!("!{rest}"),
        };
        pieces.map(show).collect()
    }

    #[test]
    fn placeholders_nest_and_both_escapes_are_read() {
        for (text, expected) in [
            ("é${a}$ {b} $$ ${}", "é<a>$ {b} $$ <>"),
            ("$${a} ${$}{a} ${$}${a} $$${a} $${", "${a} ${a} $<a> $${a} ${"),
            ("${env:A:-${env:B:-c}}}", "<env:A:-${env:B:-c}>}"),
            ("$${A:-${b}}", "${A:-<b>}"),
            ("${choice:{|[}}", "<choice:{|[>}"),
            ("${each: {\"a\": ${b}}}}", "<each: {\"a\": ${b}}>}"),
            ("${env:A:-${each: {}}{}", "<env:A:-${each: {}}{>"),
            ("${a} ${b ${c}", "<a> !${b ${c}"),
        ] {
            assert_eq!(shown(pieces(text)), expected);
        }
    }

    #[test]
    fn a_dollar_sign_before_a_placeholder_of_a_request_is_one() {
        assert_eq!(shown(request_pieces("$${price} $${HOME}", |word| word == "price")), "$<price> ${HOME}");
        assert_eq!(shown(request_pieces("$${$}", |_| false)), "$$");
        assert_eq!(shown(pieces("$${$}")), "${$}");
        assert_eq!(Vec::from_iter(words("$${a} ${$}{b} ${base64:env:C}")), ["a", "env:C"]);
    }

    #[test]
    fn the_pieces_are_the_text_and_an_escaped_text_has_no_placeholder() {
        let typed = |piece: Piece<'_>| match piece {
            Piece::Text(text) | Piece::Unclosed(text) | Piece::Escape { typed: text, .. } => text.to_owned(),
            Piece::Placeholder(word) => format!("${{{word}}}"),
        };
        for text in texts("${~$~{~}~each~a~é", 16).take(20_000) {
            assert_eq!(String::from_iter(pieces(&text).map(typed)), text);
            assert_eq!(String::from_iter(request_pieces(&text, |word| word == "a").map(typed)), text);
            assert_eq!(shown(pieces(&text.replace("${", "$${"))), text);
            assert_eq!(shown(request_pieces(&escape(&text), |_| true)), text);
        }
    }
}
