//! Stand-ins for secrets. A draft may be checked in, and a simulated system only needs its machines to agree.

use super::forms::{self, in_value, is_a_reference, is_mixed};
use seedstorm_template::secrets::find;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Each is looked for in every text.
const MOST_REMEMBERED: usize = 1000;
const GENERATED_BYTES: usize = 20;
/// The endings of languages in which a text needs quotes, unlike in a shell.
const PROGRAMS: &str = ".py .js .mjs .cjs .ts .rb .php .pl .lua .exs .groovy";

/// Remembers what it has replaced.
#[derive(Default)]
pub(crate) struct StandIns {
    /// By what each secret means, once it is no longer escaped for a URL.
    given: BTreeMap<Vec<u8>, String>,
    made: BTreeSet<String>,
    replaced: BTreeSet<String>,
    /// Those that are names too, and so are not looked for in other texts.
    forgotten: BTreeSet<String>,
}

/// It cannot be anything but the secret, whereas `postgres` may be the password and the user at once.
pub(crate) fn is_distinct(secret: &str) -> bool {
    secret.len() >= 12 || secret.len() >= 8 && is_mixed(secret)
}

/// What no person has made up: long runs of letters and digits, or a whole value in Base64.
fn generated(text: &str) -> Vec<Range<usize>> {
    let is_base64 = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte));
    let is_whole = is_base64 && forms::has_both_cases(text) && !text.starts_with('/');
    let runs = text.split(|letter: char| !is_whole && !letter.is_ascii_alphanumeric());
    let start = |run: &str| run.as_ptr().addr() - text.as_ptr().addr();
    let found = runs.filter(|run| run.len() >= GENERATED_BYTES && is_mixed(run));
    found.map(|run| start(run)..start(run) + run.len()).collect()
}

/// Whether a place in a program is a call or a variable. A string may have begun on an earlier line, so to be outside the
/// quotes of its own line is not enough.
fn is_code(text: &str, place: &Range<usize>) -> bool {
    let before = text[..place.start].rsplit('\n').next().unwrap_or_default();
    let is_quoted = ['"', '\'', '`'].into_iter().any(|quote| before.matches(quote).count() % 2 == 1);
    let (value, is_of_a_name) =
        (&text[place.clone()], |letter: char| letter.is_alphanumeric() || letter == '_');
    let (name, rest) =
        text[place.start..].split_at(value.find(|it| !is_of_a_name(it)).unwrap_or(value.len()));
    let is_an_expression =
        rest.starts_with(['(', '[', '.', ' ']) && name.len() < value.len() || rest.starts_with('(');
    let is_a_variable = text.split(|it| !is_of_a_name(it)).filter(|word| *word == name).count() > 1;
    let is_a_comment = before.contains('#') || before.contains("//");
    !is_quoted
        && !is_a_comment
        && name.starts_with(|first: char| !first.is_numeric())
        && (is_an_expression || is_a_variable)
}

impl StandIns {
    pub(super) fn is_empty(&self) -> bool {
        self.replaced.is_empty()
    }

    /// One that was computed from another secret.
    pub(super) fn has_replaced_a_proof(&self) -> bool {
        self.replaced.iter().any(|secret| forms::is_a_hash(secret) || forms::is_a_token(secret))
    }

    /// What the services have in the place of this secret, if it was replaced.
    pub(super) fn of(&self, secret: &str) -> Option<String> {
        (self.replaced.contains(secret) || self.forgotten.contains(secret)).then_some(())?;
        self.given.get(&forms::unescaped(secret)).cloned()
    }

    /// By stand-in, the secret that it stands for.
    pub(super) fn secrets(&self) -> BTreeMap<String, String> {
        // One that also stands in a URL is there with its escapes, which make it longer.
        let mut written = Vec::from_iter(self.replaced.iter().chain(&self.forgotten));
        written.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        written.into_iter().filter_map(|secret| Some((self.of(secret)?, secret.clone()))).collect()
    }

    /// Equal secrets get equal ones, and different secrets different ones. A stand-in gets itself.
    fn stand_in(&mut self, secret: &str) -> String {
        if self.made.contains(secret) {
            return secret.to_owned();
        }
        let (meant, number) = (forms::unescaped(secret), self.given.len());
        let new = || forms::stand_in(&String::from_utf8_lossy(&meant), number);
        let stand_in = self.given.entry(meant.clone()).or_insert_with(new).clone();
        self.made.insert(stand_in.clone());
        stand_in
    }

    /// The text with a stand-in at each of these places. Those that overlap are one.
    pub(super) fn at(&mut self, text: &str, mut places: Vec<Range<usize>>) -> String {
        places.retain(|place| !place.is_empty() && !is_a_reference(&text[place.clone()]));
        places.sort_by_key(|place| place.start);
        places.dedup_by(|next, first| {
            let overlaps = next.start < first.end;
            first.end = if overlaps { first.end.max(next.end) } else { first.end };
            overlaps
        });
        let (mut shown, mut end) = (String::new(), 0);
        for place in places {
            let secret = &text[place.clone()];
            let other = self.stand_in(secret);
            if other != secret && self.replaced.len() < MOST_REMEMBERED {
                self.replaced.insert(secret.to_owned());
            }
            shown.extend([&text[end..place.start], &other]);
            end = place.end;
        }
        shown + &text[end..]
    }

    pub(super) fn in_variable(&mut self, name: &str, value: &str) -> String {
        self.at(value, in_value(name, value))
    }

    /// What is kept out of the Compose file may be a secret under any name.
    pub(super) fn in_private_variable(&mut self, name: &str, value: &str) -> String {
        self.at(value, [in_value(name, value), generated(value)].concat())
    }

    /// In a program, a call or a variable is no secret, whatever name it is assigned to.
    pub(super) fn in_file(&mut self, path: &str, text: &str) -> String {
        let is_a_program = PROGRAMS.split(' ').any(|ending| path.ends_with(ending));
        let mut places = [find::in_text(text), generated(text), self.known_in(text)].concat();
        places.retain(|place| !is_a_program || !is_code(text, place));
        self.at(text, [places, self.repeated_in(text)].concat())
    }

    /// Where a text has secrets that were replaced elsewhere, and that cannot be anything else.
    pub(super) fn repeated_in(&self, text: &str) -> Vec<Range<usize>> {
        let distinct = self.replaced.iter().filter(|secret| is_distinct(secret));
        let found = distinct.flat_map(|secret| text.match_indices(secret.as_str()));
        found.map(|(at, secret)| at..at + secret.len()).collect()
    }

    /// The same in a file, where the others count too if they stand as secrets do.
    pub(super) fn known_in(&self, text: &str) -> Vec<Range<usize>> {
        let mut places = find::in_text(text);
        places.push(0..text.trim_end().len());
        places.retain(|place| self.replaced.contains(&text[place.clone()]));
        [places, self.repeated_in(text)].concat()
    }

    /// These are names, even if they are passwords too.
    pub(super) fn forget<'a>(&mut self, names: impl Iterator<Item = &'a String>) {
        for name in names.filter(|name| is_distinct(name)) {
            self.forgotten.extend(self.replaced.take(name));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_copy_of_a_program_keeps_its_code() {
        let code = "password = read_password()\nconnect(secret=config.secret)\ncreateServerWithOptions2()\n";
        let copy =
            StandIns::default().in_file("/app/seed.py", &format!("{code}api_key = 'Velvet-otter-77'\n"));
        let settings =
            StandIns::default().in_file("/app/seed.py", "INI = \"\"\"\npassword=Velvet-otter-77\n\"\"\"\n");
        assert!(!settings.contains("Velvet"), "{settings}");
        assert!(copy.starts_with(code) && !copy.contains("Velvet"), "{copy}");
        assert!(
            !StandIns::default().in_file("/app/seed.sh", "password=Velvet-otter-77\n").contains("Velvet")
        );
    }
}
