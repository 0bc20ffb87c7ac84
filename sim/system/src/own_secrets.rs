//! The user's own secrets, which no system file holds. A recording needs them, since the user logs in with the password that
//! they know.

use crate::draft::{Draft, Options, compose, is_distinct, stand_in};
use crate::file::read_small;
use crate::{FileError, System};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::Path;

/// So many secrets may have left the Compose file since `init`.
const MOST_SHIFT: usize = 50;
/// Before one letter, which JSON within JSON within TOML has escaped.
const MOST_BACKSLASHES: usize = 7;
/// How the variables begin that take the place of stand-ins. A name like this keeps their values out of all output.
const VARIABLE: &str = "SEEDSTORM_SECRET";

/// The secrets of a Compose file and its `.env`, by the stand-ins that a system file has for them.
#[derive(Default)]
pub struct StandIns(BTreeMap<String, String>);

impl StandIns {
    /// Those that `init` would make in the `directory`, and that the `text` of its system file has.
    pub fn find(directory: &Path, text: &str) -> Self {
        let options = Options::of_this_process();
        let draft = compose::is_here(directory, &options).then(|| Draft::of_project(directory, &options));
        let Some(Ok(draft)) = draft else { return StandIns::default() };
        let mut all = BTreeMap::new();
        for (own, secret) in draft.secrets.iter().filter(|(_, secret)| !secret.contains("${")) {
            // Stand-ins are numbered, so a secret that was added since `init` has shifted them. The name before each has not.
            let names = BTreeSet::from_iter(names_before(&draft.text, own));
            let numbered = (0..draft.secrets.len() + MOST_SHIFT).map(|number| stand_in(secret, number));
            let mut candidates = [own.clone()].into_iter().chain(numbered);
            let found = candidates.find(|other| names_before(text, other).any(|name| names.contains(name)));
            all.extend(found.map(|stand_in| (stand_in, secret.clone())));
        }
        StandIns(all)
    }

    /// The secrets that cannot be anything else, each after its stand-in.
    pub fn distinct(&self) -> impl Iterator<Item = (&String, &String)> {
        self.0.iter().filter(|(_, secret)| is_distinct(secret))
    }

    /// A visit's `text` with a stand-in for each secret that cannot be anything else, under whichever name and in
    /// whichever escapes it was sent.
    pub fn hide(&self, text: &str) -> String {
        let mut all = Vec::from_iter(self.distinct());
        all.sort_by_key(|(_, secret)| Reverse(secret.len()));
        let (mut hidden, mut rest) = (String::new(), text);
        while let Some(letter) = rest.chars().next() {
            match all.iter().find_map(|(stand_in, secret)| Some((stand_in, after(rest, secret)?))) {
                Some((stand_in, tail)) => (hidden, rest) = (hidden + stand_in, tail),
                None => (hidden, rest) = (hidden + &rest[..letter.len_utf8()], &rest[letter.len_utf8()..]),
            }
        }
        hidden
    }

    /// What the system file has in the place of a secret.
    pub fn of(&self, secret: &str) -> Option<&String> {
        self.0.iter().find(|(_, own)| *own == secret).map(|(stand_in, _)| stand_in)
    }

    /// The system of the file at `path`, with the secrets in the places of their stand-ins, and without its visit.
    ///
    /// # Errors
    /// As [`System::read`].
    pub fn read_the_system(&self, path: &Path) -> Result<System, FileError> {
        let (text, values) = self.restore(&read_small(path)?);
        System::read_before_a_visit(
            path,
            &text,
            values.into_iter().map(|(name, value)| (name, Some(value))).collect(),
        )
    }

    /// Those that a `visit` does not send.
    #[must_use]
    pub fn beside(&self, visit: &str) -> Self {
        StandIns(self.0.clone().into_iter().filter(|(stand_in, _)| !visit.contains(stand_in)).collect())
    }

    /// The `text` of a system file with a variable for each stand-in, and the values of those.
    pub fn restore(&self, text: &str) -> (String, BTreeMap<String, String>) {
        let (mut text, mut values) = (text.to_owned(), BTreeMap::new());
        for (stand_in, secret) in &self.0 {
            for start in Vec::from_iter(places(&text, stand_in)).into_iter().rev() {
                let end = start + stand_in.len();
                let is_in_a_url = text[..start].ends_with(':') && text[end..].starts_with('@');
                let mut names = (0..).map(|number| format!("{VARIABLE}_{number}"));
                let name = names.find(|name| !text.contains(name)).unwrap_or_default();
                text.replace_range(start..end, &format!("${{env:{name}}}"));
                values.insert(name, if is_in_a_url { escaped(secret) } else { secret.clone() });
            }
        }
        (text, values)
    }
}

/// The rest of a `text` that begins with a `secret`, as it stands or as a URL, a form, JSON or TOML escapes it.
fn after<'t>(text: &'t str, secret: &str) -> Option<&'t str> {
    let Some(letter) = secret.chars().next() else { return Some(text) };
    let (own, others) = secret.split_at(letter.len_utf8());
    if letter.is_ascii_alphanumeric() {
        return after(text.strip_prefix(own)?, others);
    }
    let percents = String::from_iter(own.bytes().map(|byte| format!("%{byte:02x}")));
    let forms = [own, &percents.replace('%', "%25"), &percents, &format!("u{:04x}", u32::from(letter)), "+"];
    let forms = &forms[..forms.len() - usize::from(letter != ' ')];
    let backslashes = text.bytes().take_while(|byte| *byte == b'\\').count().min(MOST_BACKSLASHES);
    (0..=backslashes).flat_map(|skipped| forms.iter().map(move |form| (&text[skipped..], form))).find_map(
        |(text, form)| {
            let (start, rest) = text.split_at_checked(form.len())?;
            start.eq_ignore_ascii_case(form).then(|| after(rest, others))?
        },
    )
}

/// Where a text has a stand-in, and not a longer one that begins or ends like it.
fn places<'t>(text: &'t str, stand_in: &'t str) -> impl Iterator<Item = usize> + 't {
    text.match_indices(stand_in).map(|(start, _)| start).filter(move |start| {
        let (before, after) = (&text[..*start], &text[start + stand_in.len()..]);
        // A short option such as MySQL's `-p` has its value right behind it.
        let follows_a_word =
            before.ends_with(char::is_alphanumeric) && stand_in.starts_with(char::is_numeric);
        let is_numbered = after.strip_prefix('-').is_some_and(|rest| rest.starts_with(char::is_numeric));
        !follows_a_word && !is_numbered && !after.starts_with(char::is_alphanumeric)
    })
}

/// The word before each of those places, such as the name of a variable.
fn names_before<'t>(text: &'t str, stand_in: &'t str) -> impl Iterator<Item = &'t str> {
    let is_a_gap = |letter: char| !letter.is_alphanumeric() && letter != '_';
    places(text, stand_in)
        .filter_map(move |start| text[..start].trim_end_matches(is_a_gap).rsplit(is_a_gap).next())
}

/// As the password of a URL.
fn escaped(secret: &str) -> String {
    secret.bytes().fold(String::new(), |mut text, byte| {
        match byte.is_ascii_alphanumeric() || b"-._~%".contains(&byte) {
            true => text.push(byte.into()),
            false => _ = write!(text, "%{byte:02X}"),
        }
        text
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_hidden_under_any_name_unless_it_may_be_a_word() {
        let pairs = [("one", "Velvet otter 77"), ("two", "postgres")];
        let stand_ins =
            StandIns(pairs.map(|(stand_in, secret)| (stand_in.to_owned(), secret.to_owned())).into());
        assert_eq!(
            stand_ins.hide("Velvet otter 77 ?a=Velvet%20otter%2077 /postgres"),
            "one ?a=one /postgres"
        );
    }

    #[test]
    fn each_stand_in_gives_way_to_its_own_secret_and_in_a_url_to_its_escapes() {
        let pairs = [("simulated-secret", "p@ss word"), ("simulated-secret-2", "other"), ("1003", "4711")];
        let stand_ins =
            StandIns(pairs.map(|(stand_in, secret)| (stand_in.to_owned(), secret.to_owned())).into());
        let (mut text, values) = stand_ins
            .restore("-psimulated-secret db://app:simulated-secret@db simulated-secret-2 1003 21003 10035");
        for (name, value) in values {
            text = text.replace(&format!("${{env:{name}}}"), &value);
        }
        assert_eq!(text, "-pp@ss word db://app:p%40ss%20word@db other 4711 21003 10035");
    }

    #[test]
    fn a_secret_is_hidden_in_any_escapes_and_where_it_begins_with_another() {
        let secrets = [("one", "Velvet otter!77\"ä"), ("two", "Velvet otter!77\"ä-and-more")];
        let stand_ins = StandIns(secrets.map(|(stand_in, secret)| (stand_in.into(), secret.into())).into());
        let text = r#"Velvet+otter%2177%22%C3%A4 Velvet%20otter!77\\\"\u00E4 Velvet%2520otter!77"ä-and-more"#;
        assert_eq!(stand_ins.hide(text), "one one two");
        for secret in ["Winter%2526otter", r"Quartz\\heron91"] {
            assert_eq!(
                StandIns([("one".into(), secret.into())].into()).hide(&format!("={secret};")),
                "=one;"
            );
        }
    }
}
