//! `${host}` and its kin in commands, environments and files.

use crate::container::Images;
use crate::outputs::{job_of, marked, names_in};
use seedstorm_template::lexer::{self, Piece, UNCLOSED};
use seedstorm_workloads::spec::{Mistake, unknown};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::path::Path;

pub(crate) const NAMES: [&str; 8] = ["host", "name", "index", "data", "machines", "each", "dir", "seedstorm"];
pub(crate) const DATA: &str = "/data";
/// For all strings of a file together, once they are filled in.
pub(crate) const MOST_BYTES: usize = 8 << 20;

/// A machine or a job as placeholders know it.
pub(crate) struct Member {
    pub(crate) name: String,
    /// The name of its `[[machine]]`, and the index of that.
    pub(crate) group: String,
    pub(crate) table: usize,
    /// Within that, from 1.
    pub(crate) index: u32,
    pub(crate) host: IpAddr,
    pub(crate) is_external: bool,
    pub(crate) is_spare: bool,
}

#[derive(Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub(crate) members: &'a [Member],
    pub(crate) jobs: &'a [Member],
    /// The names of all outputs of those that the file uses.
    pub(crate) outputs: &'a BTreeSet<String>,
    /// The machine whose text it is.
    pub(crate) own: Option<&'a Member>,
    pub(crate) directory: &'a Path,
    /// The file's own. They are replaced already, and only suggested here.
    pub(crate) variables: &'a [String],
    pub(crate) bytes: &'a Cell<usize>,
    pub(crate) images: &'a Images,
}

impl Scope<'_> {
    /// The indices of the machine or the group of this name.
    pub(crate) fn find(&self, key: &str, name: &str) -> Result<Vec<usize>, Mistake> {
        let is_meant =
            |index: &usize| self.members[*index].name == name || self.members[*index].group == name;
        let found: Vec<usize> = (0..self.members.len()).filter(is_meant).collect();
        let known = || self.members.iter().flat_map(|it| [&it.group, &it.name]).collect::<BTreeSet<_>>();
        if found.is_empty() { Err(Mistake::at(key, unknown("machine", name, known()))) } else { Ok(found) }
    }

    /// The indices of those that are not `external`: what is meant where no machine is named.
    pub(crate) fn own_machines(&self) -> Vec<usize> {
        (0..self.members.len()).filter(|index| !self.members[*index].is_external).collect()
    }

    /// Fills in the text at `key`.
    pub(crate) fn fill(&self, key: &str, text: &str) -> Result<String, Mistake> {
        let mut filled = String::new();
        self.spend(key, text.len() + 1)?;
        if let Some(name) =
            text.split([':', '/']).next().and_then(|it| it.strip_prefix('$')).filter(|it| NAMES.contains(it))
        {
            return Err(Mistake::at(key, format!("a placeholder needs its braces: ${{{name}}}")));
        }
        for piece in lexer::pieces(text) {
            match piece {
                Piece::Text(text) | Piece::Escape { meant: text, .. } => filled += text,
                Piece::Placeholder(word) => {
                    let value = self.value(key, word)?;
                    self.spend(key, value.len())?;
                    filled += &value;
                }
                Piece::Unclosed(_) => return Err(Mistake::at(key, UNCLOSED)),
            }
        }
        Ok(filled)
    }

    /// The same for a text that is needed before any job has run.
    pub(crate) fn fill_now(&self, key: &str, text: &str) -> Result<String, Mistake> {
        let filled = self.fill(key, text)?;
        if names_in(&filled).next().is_some() {
            return Err(Mistake::at(
                key,
                "this is needed before any job has run, so it cannot use ${output:…}",
            ));
        }
        Ok(filled)
    }

    /// The same for a word of a list. If that is only an `${each}` with spaces between, it becomes several words.
    pub(crate) fn fill_word(&self, key: &str, text: &str) -> Result<Vec<String>, Mistake> {
        let filled = self.fill(key, text)?;
        let [Piece::Placeholder(word)] = Vec::from_iter(lexer::pieces(text))[..] else {
            return Ok(vec![filled]);
        };
        let Some(Each { group, separator: " ", text }) = Each::of(word) else { return Ok(vec![filled]) };
        let mut words = Vec::new();
        for scope in self.scopes_of(key, group.unwrap_or(self.own_group()))? {
            for part in text.split(' ').filter(|part| !part.is_empty()) {
                words.push(scope.fill(key, part)?);
            }
        }
        Ok(words)
    }

    /// What stands for `${output:NAME}` until its job has run.
    pub(crate) fn output(&self, key: &str, name: &str) -> Result<String, Mistake> {
        if self.jobs.is_empty() {
            return Err(Mistake::at(key, "${output:NAME} is what a [[job]] prints, and this file has none"));
        } else if self.jobs.iter().all(|job| job.name != job_of(name)) {
            return Err(Mistake::at(
                key,
                unknown("job", job_of(name), self.jobs.iter().map(|job| &job.name)),
            ));
        }
        // Keys are not searched for outputs, and a name is not filled in.
        let cause = "${output:…} cannot stand in a path, and cannot hold a placeholder of a machine";
        if self.outputs.contains(name) && !name.contains("${") {
            Ok(marked(name))
        } else {
            Err(Mistake::at(key, cause))
        }
    }

    fn own_group(&self) -> &str {
        self.own.map_or("", |own| &own.group)
    }

    fn spend(&self, key: &str, bytes: usize) -> Result<(), Mistake> {
        self.bytes.update(|spent| spent + bytes);
        let cause = "with its placeholders filled in, the file is larger than 8 MiB";
        if self.bytes.get() > MOST_BYTES { Err(Mistake::at(key, cause)) } else { Ok(()) }
    }

    fn value(&self, key: &str, word: &str) -> Result<String, Mistake> {
        let lacking = || {
            Mistake::at(
                key,
                format!("${{{word}}} is a machine's own; here, use ${{machines}} or ${{host:NAME}}"),
            )
        };
        let own = || self.own.ok_or_else(lacking);
        if let Some(Each { group, separator, text }) = Each::of(word).filter(|it| !it.text.contains("${each"))
        {
            return self.each(key, group.unwrap_or(self.own_group()), text, separator);
        }
        match word.split_once(':').unwrap_or((word, "")) {
            ("host", "") => Ok(own()?.host.to_string()),
            ("name", "") => Ok(own()?.name.clone()),
            ("index", "") => Ok(own()?.index.to_string()),
            ("data", "") => Ok(DATA.to_owned()),
            ("dir", "") => Ok(self.directory.display().to_string()),
            ("seedstorm", "") => {
                std::env::current_exe().map(|it| it.display().to_string()).map_err(|it| Mistake::at(key, it))
            }
            ("host" | "machines", group) => self.each(key, group, "${host}", ","),
            ("output", name) if word.contains(':') => self.output(key, name),
            (_, inner) if inner.contains("${each") => {
                Err(Mistake::at(key, "${each} cannot stand inside another"))
            }
            (head, _) if head.starts_with("each ") => Err(Mistake::at(
                key,
                "a separator stands in quotes before the colon: ${each db ';': ${host}}",
            )),
            (head, _) => {
                let cause = unknown(
                    "placeholder",
                    head,
                    NAMES.into_iter().chain(self.variables.iter().map(String::as_str)),
                );
                Err(Mistake::at(
                    key,
                    format!("{cause} (a shell's is written $${{NAME}}, and one of this host ${{env:NAME}})"),
                ))
            }
        }
    }

    /// `text` for each machine of a group, with `separator` between.
    fn each(&self, key: &str, group: &str, text: &str, separator: &str) -> Result<String, Mistake> {
        let texts = self.scopes_of(key, group)?.into_iter().map(|scope| scope.fill(key, text));
        Ok(texts.collect::<Result<Vec<_>, _>>()?.join(separator))
    }

    /// Those of the machines of a group; without one, of all that are not `external`.
    fn scopes_of(&self, key: &str, group: &str) -> Result<Vec<Self>, Mistake> {
        let mut chosen = if group.is_empty() { self.own_machines() } else { self.find(key, group)? };
        // A spare is no member, unless the text is its own or asks for it by name.
        let is_meant = |it: &Member| it.name == group || self.own.is_some_and(|own| own.name == it.name);
        chosen.retain(|index| !self.members[*index].is_spare || is_meant(&self.members[*index]));
        Ok(chosen.into_iter().map(|index| Scope { own: Some(&self.members[index]), ..*self }).collect())
    }
}

/// The parts of `${each GROUP 'SEPARATOR': TEXT}`.
#[derive(Debug, PartialEq, Eq)]
struct Each<'a> {
    /// `None` is that of the text.
    group: Option<&'a str>,
    separator: &'a str,
    text: &'a str,
}

impl<'a> Each<'a> {
    fn of(word: &'a str) -> Option<Self> {
        let rest =
            word.strip_prefix("each").filter(|rest| rest.is_empty() || rest.starts_with([' ', ':']))?;
        let (head, rest) = rest.split_at(rest.find([':', '\'', '"']).unwrap_or(rest.len()));
        let Some(quote) = rest.chars().next().filter(|first| *first != ':') else {
            let text = rest.get(1..).unwrap_or_default().trim_start();
            return Some(Each { group: (!head.is_empty()).then(|| head.trim()), separator: ",", text });
        };
        let (separator, rest) = rest[1..].split_once(quote)?;
        let group = Some(head.trim()).filter(|group| !group.is_empty());
        Some(Each { group, separator, text: rest.strip_prefix(':')?.trim_start() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_separator_may_hold_colons_and_the_other_quote() {
        for (word, expected) in [
            ("each: a:'b'", Some((None, ",", "a:'b'"))),
            ("each db: a", Some((Some("db"), ",", "a"))),
            ("each ' ': a", Some((None, " ", "a"))),
            ("each db \"':'\":a", Some((Some("db"), "':'", "a"))),
            ("each db '': a", Some((Some("db"), "", "a"))),
            ("each db ';: a", None),
            ("each ';' db: a", None),
            ("eachdb: a", None),
        ] {
            assert_eq!(
                Each::of(word),
                expected.map(|(group, separator, text)| Each { group, separator, text })
            );
        }
    }
}
