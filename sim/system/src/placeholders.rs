//! `${host}` and its kin in commands, environments and files.

use seedstorm_template::lexer::{self, Piece, UNCLOSED};
use seedstorm_workloads::spec::{Mistake, unknown};
use std::cell::Cell;
use std::net::IpAddr;
use std::path::Path;

pub(crate) const NAMES: [&str; 8] = ["host", "name", "index", "data", "machines", "each", "dir", "seedstorm"];
pub(crate) const DATA: &str = "/data";
/// For all strings of a file together, once they are filled in.
pub(crate) const MOST_BYTES: usize = 8 << 20;

/// A machine as placeholders know it.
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
    /// The machine whose text it is.
    pub(crate) own: Option<&'a Member>,
    pub(crate) directory: &'a Path,
    /// The file's own. They are replaced already, and only suggested here.
    pub(crate) variables: &'a [String],
    pub(crate) bytes: &'a Cell<usize>,
}

impl Scope<'_> {
    /// The indices of the machine or the group of this name.
    pub(crate) fn find(&self, key: &str, name: &str) -> Result<Vec<usize>, Mistake> {
        let is_meant =
            |index: &usize| self.members[*index].name == name || self.members[*index].group == name;
        let found: Vec<usize> = (0..self.members.len()).filter(is_meant).collect();
        let known = || {
            self.members
                .iter()
                .flat_map(|it| [&it.group, &it.name])
                .collect::<std::collections::BTreeSet<_>>()
        };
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
        match word.split_once(':').unwrap_or((word, "")) {
            ("host", "") => Ok(own()?.host.to_string()),
            ("name", "") => Ok(own()?.name.clone()),
            ("index", "") => Ok(own()?.index.to_string()),
            ("data", "") => Ok(DATA.to_owned()),
            ("dir", "") => Ok(self.directory.display().to_string()),
            ("seedstorm", "") => {
                std::env::current_exe().map(|it| it.display().to_string()).map_err(|it| Mistake::at(key, it))
            }
            ("host" | "machines", group) => self.each(key, group, "${host}"),
            (_, inner) if inner.contains("${each") => {
                Err(Mistake::at(key, "${each} cannot stand inside another"))
            }
            ("each", inner) => self.each(key, self.own.map_or("", |own| &own.group), inner.trim_start()),
            (head, inner) if head.starts_with("each ") => {
                self.each(key, head["each".len()..].trim(), inner.trim_start())
            }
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

    /// `text` for each machine of a group, or of all that are not `external`, with commas between.
    fn each(&self, key: &str, group: &str, text: &str) -> Result<String, Mistake> {
        let mut chosen = if group.is_empty() { self.own_machines() } else { self.find(key, group)? };
        // A spare is no member, unless the text is its own or asks for it by name.
        let is_meant = |it: &Member| it.name == group || self.own.is_some_and(|own| own.name == it.name);
        chosen.retain(|index| !self.members[*index].is_spare || is_meant(&self.members[*index]));
        let texts = chosen
            .into_iter()
            .map(|index| Scope { own: Some(&self.members[index]), ..*self }.fill(key, text));
        Ok(texts.collect::<Result<Vec<_>, _>>()?.join(","))
    }
}
