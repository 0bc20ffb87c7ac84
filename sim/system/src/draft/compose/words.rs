//! A command that is one string. Compose cuts it into words, and runs no shell.

use super::Flaw;

/// The words, and whether they end early: Compose drops everything from an operator such as `&&` on.
pub(super) fn split(line: &str) -> Result<(Vec<String>, bool), Flaw> {
    let (mut words, mut word, mut letters) = (Vec::new(), None::<String>, line.chars());
    // What ends the quotes or the substitution that is open. A substitution stays as it is written.
    let mut closing = None;
    while let Some(letter) = letters.next() {
        let kept = match (letter, closing) {
            ('\\', Some('\'')) => Some(letter),
            ('\\', _) => Some(match letters.next().ok_or(Flaw::OpenQuote)? {
                'n' => '\n',
                't' => '\t',
                other => other,
            }),
            (_, Some(end)) => {
                closing = closing.filter(|_| letter != end);
                (letter != end || matches!(end, ')' | '`')).then_some(letter)
            }
            (' ' | '\t' | '\n' | '\r', None) => {
                words.extend(word.take());
                continue;
            }
            (';' | '&' | '|' | '<' | '>', None) => {
                let is_descriptor = |word: &String| letter == '>' && word.parse::<u8>().is_ok();
                words.extend(word.filter(|word| !is_descriptor(word)));
                return Ok((words, true));
            }
            ('\'' | '"' | '`', None) => {
                closing = Some(letter);
                (letter == '`').then_some(letter)
            }
            ('(', None) if word.as_ref().is_some_and(|word| word.ends_with('$')) => {
                closing = Some(')');
                Some(letter)
            }
            (_, None) => Some(letter),
        };
        word.get_or_insert_default().extend(kept);
    }
    words.extend(word);
    if closing.is_some() { Err(Flaw::OpenQuote) } else { Ok((words, false)) }
}
