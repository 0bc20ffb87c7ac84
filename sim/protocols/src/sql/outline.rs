//! A statement of SQL in one short line without its values.

use super::tokens::Token::{self, Quoted, Sign, Value, Word};
use crate::statement::{LONGEST_SHAPE, UNKNOWN, clipped};

const VALUE: Token<'static> = Value(UNKNOWN);
/// Statements with names that drivers make up, and the keywords that stand among those names.
const NAMING: [&str; 11] = [
    "SAVEPOINT",
    "RELEASE",
    "ROLLBACK",
    "FETCH",
    "MOVE",
    "CLOSE",
    "TO",
    "FROM",
    "FORWARD",
    "WORK",
    "TRANSACTION",
];
/// Keywords that a value or a parenthesis may follow.
pub(super) const KEYWORDS: [&str; 18] = [
    "SELECT", "FROM", "JOIN", "WHERE", "AND", "OR", "NOT", "IN", "ON", "AS", "VALUES", "EXISTS", "CONFLICT",
    "USING", "WHEN", "THEN", "ELSE", "BETWEEN",
];
/// The most tokens in a row of `VALUES` that is seen to repeat.
const LONGEST_ROW: usize = 256;

pub(crate) fn outline(tokens: &[Token<'_>]) -> String {
    let mut tokens = without_values(tokens);
    for shorten in [without_qualifiers, without_lists] {
        if let Some(whole) = fitting(&tokens) {
            return whole;
        }
        tokens = shorten(&tokens);
    }
    fitting(&tokens).unwrap_or_else(|| {
        let Some(condition) = tokens.iter().rposition(|it| it.is(&["WHERE"])) else {
            return clipped(&text(&tokens), LONGEST_SHAPE);
        };
        let start = clipped(&text(&tokens[..condition]), LONGEST_SHAPE * 3 / 5);
        clipped(&format!("{start} {}", text(&tokens[condition..])), LONGEST_SHAPE)
    })
}

fn fitting(tokens: &[Token<'_>]) -> Option<String> {
    (tokens.len() <= LONGEST_SHAPE).then(|| text(tokens)).filter(|it| it.chars().count() <= LONGEST_SHAPE)
}

/// Lists of values and of rows shrink to one, since their lengths depend on the data.
fn without_values<'a>(tokens: &[Token<'a>]) -> Vec<Token<'a>> {
    let (mut kept, mut opened) = (Vec::<Token<'a>>::new(), Vec::new());
    let has_names = tokens.first().is_some_and(|verb| verb.is(&NAMING));
    for token in tokens {
        let follows = |words| kept.last().is_some_and(|it| it.is(words));
        let is_value = matches!(token, Value(_))
            || token.is(&["NULL", "TRUE", "FALSE"]) && !follows(&["IS", "NOT"])
            || has_names && !token.is(&NAMING)
            || kept.len() == 1 && follows(&["DECLARE", "EXECUTE"]);
        kept.push(if is_value { VALUE } else { *token });
        if let [.., before, Sign("-"), VALUE] = kept[..]
            && (matches!(before, Sign(sign) if sign != ")") || before.is(&KEYWORDS))
        {
            kept.swap_remove(kept.len() - 2);
        }
        match kept[..] {
            [.., VALUE, Sign(","), VALUE] | [.., VALUE, Sign("::"), Word(_)] => kept.truncate(kept.len() - 2),
            [.., Sign("(")] => opened.push(kept.len() - 1),
            [.., Sign(")")] => {
                if let Some(([earlier @ .., Sign(",")], row)) =
                    opened.pop().and_then(|at| kept.split_at_checked(at))
                    && row.len() <= LONGEST_ROW
                    && earlier.ends_with(row)
                {
                    kept.truncate(earlier.len());
                }
            }
            _ => {}
        }
    }
    kept
}

fn without_qualifiers<'a>(tokens: &[Token<'a>]) -> Vec<Token<'a>> {
    let is_kept = |at: &usize| tokens[*at] != Sign(".") && tokens.get(at + 1) != Some(&Sign("."));
    (0..tokens.len()).filter(is_kept).map(|at| tokens[at]).collect()
}

/// Keeps the first item of each list, but all common table expressions.
fn without_lists<'a>(tokens: &[Token<'a>]) -> Vec<Token<'a>> {
    let (mut kept, mut depth, mut elided_at) = (Vec::new(), 0, None);
    let mut is_before_verb = tokens.first().is_some_and(|it| it.is(&["WITH"]));
    for token in tokens {
        is_before_verb &= depth > 0 || !token.is(&["SELECT", "INSERT", "UPDATE", "DELETE"]);
        if elided_at == Some(depth)
            && (*token == Sign(")") || token.is(&["FROM", "WHERE", "SET", "ON", "FOR"]))
        {
            elided_at = None;
        }
        depth += i32::from(*token == Sign("(")) - i32::from(*token == Sign(")"));
        if elided_at.is_none() {
            kept.push(*token);
            if *token == Sign(",") && (depth > 0 || !is_before_verb) {
                kept.push(Sign("…"));
                elided_at = Some(depth);
            }
        }
    }
    kept
}

fn text(tokens: &[Token<'_>]) -> String {
    let mut text = String::new();
    for (at, token) in tokens.iter().enumerate().take(LONGEST_SHAPE + 1) {
        let is_joined = match tokens[..=at] {
            [_]
            | [.., Sign("(" | "[" | "." | "::" | "@"), _]
            | [.., Sign(")" | "[" | "]" | "," | "." | "::")] => true,
            [.., before, name @ Word(_), Sign("(")] => !name.is(&KEYWORDS) && !before.is(&["INTO"]),
            _ => false,
        };
        let (Word(word) | Quoted(word) | Value(word) | Sign(word)) = token;
        text.extend([if is_joined { "" } else { " " }, word]);
    }
    text
}
