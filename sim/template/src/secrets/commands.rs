//! Secrets that only their place in a command gives away, such as the word after `redis-cli -a`.

use super::find::place;
use super::logins::password;
use super::names::{holds_secret, is_in_name};
use super::settings::{begins_quoted, follows, quoted, word};

/// How a flag takes its secret.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// As the next word.
    Next,
    /// Within its own word: `-pSECRET`.
    Joined,
    /// As `user:SECRET` in the next word.
    Login,
}

/// Programs by the beginnings of their names. `acl` stands for a rule of Redis, in a file or a command.
const FLAGS: [(&[&str], &str, Form); 11] = [
    (&["redis-", "valkey-", "keydb-"], "-a", Form::Next),
    (&["mysql", "mariadb"], "-p", Form::Joined),
    (&["mongo", "sshpass", "cqlsh", "cypher-shell"], "-p", Form::Next),
    (&["sqlcmd", "mosquitto_"], "-P", Form::Next),
    (&["ldap"], "-w", Form::Next),
    (&["openssl"], "-k", Form::Next),
    (&["curl"], "-u", Form::Login),
    (&["curl", "etcdctl"], "--user", Form::Login),
    (&["etcdctl"], "--user=", Form::Joined),
    (&["acl"], ">", Form::Joined),
    (&["acl"], "'>", Form::Joined),
];

/// The words in which a secret begins: the index, the offset, and how it stands there.
fn flagged(words: &[&str]) -> Vec<(usize, usize, Form)> {
    let (mut found, mut known) = (Vec::new(), Vec::<usize>::new());
    let is =
        |index: usize, name: &str| words[index].trim_matches(['"', '\'', '-']).eq_ignore_ascii_case(name);
    for (index, word) in words.iter().enumerate() {
        for (_, flag, form) in known.iter().map(|row| FLAGS[*row]) {
            match word.strip_prefix(flag) {
                Some("") if form != Form::Joined && index + 1 < words.len() => {
                    found.push((index + 1, 0, form))
                }
                Some(rest)
                    if form == Form::Joined && !rest.is_empty() && !rest.starts_with(['&', '>', '/']) =>
                {
                    found.push((index, flag.len(), if flag.ends_with('=') { Form::Login } else { form }));
                }
                _ => {}
            }
        }
        let is_switched = index >= 2 && is(index - 2, "user") && (is(index, "on") || is(index, "off"));
        let is_rule = is_switched || is(index, "setuser") || index == 0 && is(0, "user");
        let program =
            if is_rule { "acl" } else { word.rsplit(['/', '"', '\'', '(', '`']).next().unwrap_or(word) };
        let closes_quote = word.ends_with(['"', '\'']) && !begins_quoted(word);
        if closes_quote || word.ends_with([';', '&', '|']) {
            known.clear();
        }
        let is_its = |row: &usize| FLAGS[*row].0.iter().any(|start| program.starts_with(start));
        let rows: Vec<usize> = (0..FLAGS.len()).filter(is_its).filter(|row| !known.contains(row)).collect();
        known.extend(rows);
    }
    found
}

fn in_form(value: &str, form: Form) -> Option<&str> {
    if form == Form::Login { password(value) } else { Some(value).filter(|value| !value.starts_with('-')) }
}

/// In a command whose words are apart, with the index of each one's word.
pub(super) fn in_words<'a>(words: &[&'a str]) -> Vec<(usize, &'a str)> {
    let value =
        |(index, offset, form): (usize, usize, Form)| Some((index, in_form(&words[index][offset..], form)?));
    let mut found: Vec<_> = flagged(words).into_iter().filter_map(value).collect();
    let mut is_value = vec![false; words.len()];
    found.iter().for_each(|(index, _)| is_value[*index] = true);
    for index in 1..words.len() {
        let (name, word) = (words[index - 1], words[index]);
        let is_name = !is_value[index - 1] && name.chars().all(is_in_name);
        if is_name && follows(name, word, index + 1 == words.len()) && holds_secret(name, word) {
            is_value[index] = true;
            found.push((index, word));
        }
    }
    found
}

/// In the lines of a script or a file.
pub(super) fn in_script(text: &str) -> Vec<&str> {
    let (mut found, mut words) = (Vec::new(), Vec::new());
    for line in text.lines().chain([""]) {
        words.extend(line.split_whitespace().filter(|word| *word != "\\"));
        if line.ends_with('\\') {
            continue;
        }
        for (index, offset, form) in flagged(&words) {
            let rest = &text[place(text, words[index]).start + offset..];
            let value = if begins_quoted(rest) { quoted(rest) } else { Some(word(rest, ' ')) };
            found.extend(value.and_then(|value| in_form(value, form)));
        }
        words.clear();
    }
    found
}
