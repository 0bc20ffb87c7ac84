//! The words in which values were sent. Where a client has sent `item-1`, a `1` alone is not that value.

use crate::run::Run;
use std::collections::{BTreeMap, BTreeSet};

/// A word of so many letters and digits is a filler, a hash or Base64, and has every small number somewhere.
const LONG_WORD: usize = 32;

/// What stands before and after the digits of a value, within its word.
type Form = (Vec<u8>, Vec<u8>);

pub(crate) struct Tokens {
    /// By value. One whose requests do not show it has none, and counts as a plain number.
    forms: BTreeMap<u64, BTreeSet<Form>>,
    /// The words of the requests that write, in lower case.
    words: BTreeSet<Vec<u8>>,
}

impl Tokens {
    /// `writers` has the operation of each value.
    pub(crate) fn of(run: &Run<'_>, writers: &BTreeMap<u64, usize>) -> Self {
        let (mut forms, mut words) = (BTreeMap::<u64, BTreeSet<Form>>::new(), BTreeSet::new());
        // The requests of one without an answer are not known for certain.
        let answered = writers.iter().filter(|(_, place)| run.facts.operations[**place].end_ns.is_some());
        for (value, place) in answered {
            for text in
                run.requests_of(&run.facts.operations[*place]).into_iter().filter_map(|id| run.payload(id))
            {
                let own = numbers(text).filter(|(_, number)| number == value);
                forms.entry(*value).or_default().extend(own.map(|(place, _)| form_at(text, place)));
                words.extend(text.split(|byte| !byte.is_ascii_alphabetic()).map(<[u8]>::to_ascii_lowercase));
            }
        }
        let mut uses = BTreeMap::<Form, usize>::new();
        forms.values().flatten().for_each(|form| *uses.entry(form.clone()).or_default() += 1);
        // The `v1` of `/v1/item-1` fits one value by chance, and is in other requests too.
        let is_own = |value: u64, form: &Form| {
            let own = run.requests_of(&run.facts.operations[writers[&value]]);
            let mut others =
                run.all().filter(|id| run.is_client(run.events[*id].machine) && !own.contains(id));
            !others.any(|id| {
                run.message(id).is_some_and(|it| {
                    places(value, it.text.as_bytes()).any(|at| form_at(it.text.as_bytes(), at) == *form)
                })
            })
        };
        let is_lonely = forms.len() == 1;
        for (value, all) in &mut forms {
            all.retain(|form| uses[form] > 1 || is_lonely && is_own(*value, form));
        }
        let usual = BTreeSet::from_iter(forms.values().flatten().cloned());
        writers.keys().for_each(|value| _ = forms.entry(*value).or_insert_with(|| usual.clone()));
        Tokens { forms, words }
    }

    fn words_of(&self, value: u64) -> impl Iterator<Item = &Form> {
        self.forms.get(&value).into_iter().flatten().filter(|form| **form != Form::default())
    }

    /// Whether it was sent as a number by itself, for all that is known.
    pub(crate) fn is_plain(&self, value: u64) -> bool {
        self.forms.get(&value).is_none_or(|all| all.is_empty() || all.contains(&Form::default()))
    }

    /// Whether its digits at this place are within the word in which it was sent.
    pub(crate) fn is_word_at(&self, value: u64, text: &[u8], place: usize) -> bool {
        self.words_of(value).any(|(prefix, suffix)| {
            let (before, after) = form_at(text, place);
            before
                .strip_suffix(&prefix[..])
                .is_some_and(|rest| !rest.last().is_some_and(u8::is_ascii_alphabetic))
                && after.starts_with(suffix)
        })
    }

    /// Whether anything in the text could be the value. Only where nothing could is it called absent.
    pub(crate) fn is_in(&self, value: u64, text: &[u8]) -> bool {
        let is_digit =
            |place: Option<usize>| place.and_then(|it| text.get(it)).is_some_and(u8::is_ascii_digit);
        let name = if self.is_plain(value) { value.to_string() } else { self.name(value) };
        memchr::memmem::find_iter(text, &name).any(|place| {
            let start = text[..place].iter().rposition(|byte| *byte != b'0');
            !(is_digit(Some(place + name.len())) || self.is_plain(value) && is_digit(start))
        })
    }

    pub(crate) fn name(&self, value: u64) -> String {
        let text = String::from_utf8_lossy;
        self.words_of(value).next().map_or_else(
            || value.to_string(),
            |(before, after)| format!("{}{value}{}", text(before), text(after)),
        )
    }

    /// Whether the last word of a text is one of the requests, or its singular.
    pub(crate) fn ends_with_a_sent_word(&self, text: &[u8]) -> bool {
        let near = &text[text.len().saturating_sub(LONG_WORD)..];
        let word =
            near.rsplit(|byte| !byte.is_ascii_alphabetic() && *byte != b'_').find(|word| !word.is_empty());
        word.map(<[u8]>::to_ascii_lowercase).is_some_and(|word| {
            let is_sent =
                |part: &[u8]| self.words.contains(part) || self.words.contains(&[part, b"s"].concat());
            word.split(|byte| *byte == b'_').all(is_sent)
        })
    }
}

fn places(value: u64, text: &[u8]) -> impl Iterator<Item = usize> {
    numbers(text).filter(move |(_, number)| *number == value).map(|(place, _)| place)
}

fn form_at(text: &[u8], place: usize) -> Form {
    let is_in_word = |byte: &&u8| byte.is_ascii_alphanumeric() || b"-_".contains(byte);
    let before = text[..place].iter().rev().take(2 * LONG_WORD).take_while(is_in_word).count();
    let after = text[place..]
        .iter()
        .skip_while(|byte| byte.is_ascii_digit())
        .take(2 * LONG_WORD)
        .take_while(is_in_word);
    (text[place - before..place].to_vec(), after.copied().collect())
}

/// Whole numbers with their places, but not the parts of times, versions, addresses, and long or hexadecimal words.
pub(crate) fn numbers(bytes: &[u8]) -> impl Iterator<Item = (usize, u64)> {
    let mut next = 0;
    let runs = std::iter::from_fn(move || {
        let start = next + bytes[next..].iter().position(u8::is_ascii_digit)?;
        next = start + bytes[start..].iter().take_while(|byte| byte.is_ascii_digit()).count();
        Some((start, next))
    });
    runs.filter_map(|(start, end)| {
        let is_in_word = |byte: &&u8| byte.is_ascii_alphanumeric();
        let before = bytes[..start].iter().rev().take(LONG_WORD).take_while(is_in_word).count();
        let after = bytes[end..].iter().take(LONG_WORD).take_while(is_in_word).count();
        let is_part = before + after >= LONG_WORD
            || matches!(bytes[..start], [.., b'0'..=b'9', b'.' | b':' | b'a'..=b'f'])
            || matches!(bytes[end..], [b'.' | b':' | b'a'..=b'f', b'0'..=b'9', ..]);
        Some((start, str::from_utf8(&bytes[start..end]).ok().filter(|_| !is_part)?.parse().ok()?))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digits_inside_a_random_filler_are_no_number() {
        let text = b"item7 = 48QzXkLmPwRtYvNhGsJuKoWq34ZxTrMnLpSvHgQw56, order=12";
        assert_eq!(Vec::from_iter(numbers(text).map(|(_, number)| number)), [7, 12]);
    }
}
