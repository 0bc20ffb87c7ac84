//! Values that follow the name of a secret, in JSON, YAML, TOML, XML, ini files, SQL, shell scripts and queries.
//!
//! No format is parsed: a text does not say which it has, and one often stands inside another.

use super::find::place;
use super::names::{holds_secret, is_in_name, is_secret};

const QUOTES: [char; 2] = ['"', '\''];
const BLANKS: [char; 2] = [' ', '\t'];
/// Names within a longer value are not looked at, which keeps the time linear.
const LONGEST_NESTING: usize = 256;

/// The name of a secret in its surroundings.
#[derive(Clone, Copy)]
struct Mention<'a> {
    /// From the beginning of its line.
    before: &'a str,
    name: &'a str,
    /// To the end of the text.
    after: &'a str,
}

pub(super) fn secrets(text: &str) -> Vec<&str> {
    let (mut found, mut skipped, mut section) = (Vec::new(), 0, "");
    for line in text.lines() {
        let (start, mut covered) = (place(text, line).start, 0);
        if line.trim_start().starts_with('[') {
            section = line.trim();
        } else if section == "[admins]" && !is_comment(line) {
            // CouchDB lists its users with their passwords.
            found.extend(line.split_once('=').map(|(_, password)| password.trim()));
        }
        for name in line.split(|letter| !is_in_name(letter)).filter(|name| name.len() > 1) {
            let at = place(text, name);
            let (before, after) = (&text[start..at.start], &text[at.end..]);
            let is_sql_login = name.eq_ignore_ascii_case("by") && ends_in(before.trim_end(), "identified");
            let name = if is_sql_login { "password" } else { name };
            if at.start < skipped || before.ends_with(['/', '@']) || !is_secret(name) {
                continue;
            }
            let mention = Mention { before, name, after };
            let spaced = || mention.after_space().filter(|_| at.start >= covered).map(|value| vec![value]);
            for value in mention.paired().unwrap_or(mention).assigned().or_else(spaced).unwrap_or_default() {
                let end = place(text, value).end;
                skipped = if value.len() > LONGEST_NESTING { end } else { skipped };
                if holds_secret(name, value) {
                    found.push(value);
                    covered = end;
                }
            }
        }
    }
    found
}

fn is_comment(line: &str) -> bool {
    ["#", ";", "//", "-- "].iter().any(|mark| line.trim_start().starts_with(mark))
}

fn ends_in(text: &str, word: &str) -> bool {
    text.get(text.len().saturating_sub(word.len())..).is_some_and(|end| end.eq_ignore_ascii_case(word))
}

impl<'a> Mention<'a> {
    fn is_first(&self) -> bool {
        self.before.trim_end_matches([' ', '\t', '-']).is_empty()
    }

    /// The name is itself a value, beside one that is called `value`: `name="password" value="…"`.
    fn paired(self) -> Option<Self> {
        let rest = self.after.trim_start_matches(QUOTES);
        let rest = rest.strip_prefix("</name>").or(rest.strip_prefix("</key>")).unwrap_or(rest);
        let rest = rest.trim_start_matches([' ', '\t', '\r', '\n', ',']);
        let before = if rest.starts_with('<') { "<" } else { "" };
        let after = rest.trim_start_matches(['<', '"']).strip_prefix("value")?;
        after.starts_with(['=', ':', '"', '>']).then_some(Self { before, after, ..self })
    }

    /// What a sign gives to the name.
    fn assigned(self) -> Option<Vec<&'a str>> {
        let unquoted = self.after.trim_start_matches(['\\', '"', '\'', ']']);
        let is_quoted = unquoted.len() < self.after.len();
        if self.before.ends_with('<') || is_quoted && unquoted.starts_with('>') {
            return element(unquoted).map(|value| vec![value]);
        }
        let rest = unquoted.trim_start_matches(BLANKS);
        if let Some(default) = rest.strip_prefix(":-") {
            return Some(vec![quoted(default).unwrap_or_else(|| word(default, '}'))]);
        }
        if let Some(second) = rest.strip_prefix(',').filter(|_| is_quoted || self.before.ends_with('{')) {
            // A call or a tuple; in JSON, the next key looks the same.
            let value = quoted(second.trim_start_matches([' ', '<']))?;
            let end = second[place(second, value).end..].trim_start_matches(['"', '\'', '>', ' ']);
            return end.starts_with([')', '}']).then(|| vec![value]);
        }
        let signed = ["=>", ":=", "=", ":"].iter().find_map(|sign| rest.strip_prefix(sign))?;
        let value = signed.trim_start_matches(BLANKS);
        let is_spaced = value.len() < signed.len();
        let is_port =
            rest.starts_with(':') && !is_quoted && signed.starts_with(|it: char| it.is_ascii_digit());
        // To a shell, `A= b` sets nothing.
        let is_empty = is_spaced && self.after.starts_with('=') && !self.is_first();
        if is_port || is_empty || signed.starts_with(['=', ':']) || value.starts_with('{') {
            return Some(Vec::new());
        }
        Some(match value.strip_prefix('[') {
            Some(list) => items(list),
            None => Vec::from_iter(self.value(value, is_spaced && !is_quoted && self.is_first())),
        })
    }

    fn value(&self, rest: &'a str, fills_line: bool) -> Option<&'a str> {
        if begins_quoted(rest) {
            return quoted(rest).map(|value| without_scheme(self.name, value));
        } else if !fills_line {
            return Some(word(without_scheme("", rest), ' '));
        }
        let (line, below) = rest.split_at(rest.find('\n').unwrap_or(rest.len()));
        let line = line.split(" #").next()?.trim_end().trim_end_matches([',', ';']);
        if ["|", "|-", "|+", ">", ">-"].contains(&line) {
            // A block of YAML is what is indented below its key.
            let is_inside = |line: &&str| line.len() - line.trim_start().len() > self.before.len();
            let last = below.lines().skip(1).take_while(is_inside).last()?;
            return Some(below[..place(below, last).end].trim());
        }
        Some(without_scheme(self.name, line))
    }

    /// `requirepass word`, `--password word` and `PASSWORD 'word'`. Prose looks the same, so it takes more care.
    fn after_space(self) -> Option<&'a str> {
        let rest = self.after.strip_prefix(BLANKS)?.trim_start_matches(BLANKS);
        let stands_alone = self.before.is_empty() || self.before.ends_with([' ', '\t', '"', '\'']);
        if !stands_alone || is_comment(self.before) || rest.starts_with(['{', '|', '&', '<', '>', '#', '\\'])
        {
            return None;
        } else if begins_quoted(rest) {
            return quoted(rest);
        }
        let mut value = word(rest, ' ');
        if self.name == "auth-pass" {
            // Redis Sentinel names the master first.
            value = word(rest[value.len()..].trim_start_matches(BLANKS), ' ');
        }
        let behind = rest[place(rest, value).end..].trim_start_matches(BLANKS);
        let is_last = behind.is_empty() || behind.starts_with(['\r', '\n', ';', '"', '\'', '&', '|', '>']);
        (self.is_first() && !value.starts_with('-') || follows(self.name, value, is_last)).then_some(value)
    }
}

/// Whether a word is the value of the name before it, in the middle of a command.
pub(super) fn follows(name: &str, word: &str, is_last: bool) -> bool {
    let takes_value = match name.strip_prefix('-') {
        Some(flag) => !flag.starts_with("-no-"),
        None if name.ends_with("requirepass") || name == "masterauth" => true,
        None => !name.contains('.') && (is_last || word.contains(|letter: char| letter.is_ascii_digit())),
    };
    takes_value && !word.starts_with('-')
}

/// The credentials of `Bearer …` and its kin.
pub(super) fn without_scheme<'a>(name: &str, value: &'a str) -> &'a str {
    let after = |scheme: &str| {
        let (head, rest) = value.split_at_checked(scheme.len())?;
        head.eq_ignore_ascii_case(scheme).then_some(rest)
    };
    let of_any = || value.split_once(' ').map(|(_, rest)| rest).filter(|_| ends_in(name, "authorization"));
    ["Bearer ", "Basic ", "Token ", "ApiKey "].into_iter().find_map(after).or_else(of_any).unwrap_or(value)
}

/// The text of an element of XML, from within its opening tag.
fn element(rest: &str) -> Option<&str> {
    let (tag, text) = rest.split_at(rest.find(['<', '>'])?);
    let text = text.strip_prefix('>').filter(|_| !tag.ends_with('/'))?.trim_start();
    let (text, end) = text.strip_prefix("<![CDATA[").map_or((text, "<"), |data| (data, "]]>"));
    Some(text.split(end).next()?.trim())
}

/// The strings of a list, from behind its bracket.
fn items(list: &str) -> Vec<&str> {
    let next = |from: usize| quoted(list[from..].trim_start_matches([' ', '\t', '\r', '\n', ',']));
    let after = |item: &&str| {
        let end = place(list, item).end;
        next(end + list[end..].find(QUOTES)? + 1)
    };
    std::iter::successors(next(0), after).collect()
}

pub(super) fn begins_quoted(text: &str) -> bool {
    text.starts_with(QUOTES) || text.starts_with("\\\"")
}

/// What stands between the quote that a text begins with and its partner on that line, with its escapes.
pub(super) fn quoted(text: &str) -> Option<&str> {
    let quote = ["\\\"", "\"", "'"].into_iter().find(|quote| text.starts_with(quote))?;
    let inner = &text[quote.len()..];
    let mut letters = inner.char_indices().take_while(|(_, letter)| *letter != '\n');
    while let Some((at, letter)) = letters.next() {
        if quote == "'" && inner[at..].starts_with("''") || quote == "\"" && letter == '\\' {
            letters.next();
        } else if inner[at..].starts_with(quote) {
            return Some(&inner[..at]);
        }
    }
    None
}

/// A value without quotes. A password may hold `;`, `&` and `,`, so these end it only before another setting.
pub(super) fn word(text: &str, stop: char) -> &str {
    let is_setting = |rest: &str| {
        let behind = rest.trim_start_matches(|letter| is_in_name(letter) || letter == ' ');
        rest.starts_with([' ', '"', '\'']) || behind.len() < rest.len() && behind.starts_with(['=', ':'])
    };
    let is_end = |(at, letter): &(usize, char)| {
        letter.is_whitespace()
            || [stop, '"'].contains(letter)
            || ";&,".contains(*letter) && is_setting(&text[at + 1..])
    };
    let word = &text[..text.char_indices().find(is_end).map_or(text.len(), |(at, _)| at)];
    // What closes the surroundings is not part of it.
    let opened = [(')', '('), ('}', '{'), (']', '[')].map(|(close, open)| (close, word.contains(open)));
    word.trim_end_matches(|last| ";,'\\".contains(last) || opened.contains(&(last, false)))
}
