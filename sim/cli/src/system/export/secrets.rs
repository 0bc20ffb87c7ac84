//! Keeps secrets out of the files of an export, and remembers which files that has changed.

use seedstorm::campaign::failure_files::{CASE, EVENTS, HISTORY, OUTPUT, TIMELINE};
use seedstorm_system::redaction::{Author, Redaction};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// All paths begin at the export. The default changes nothing.
#[derive(Default)]
pub(super) struct Secrets {
    redaction: Option<Redaction>,
    /// Files of credentials, whose content is left out.
    pub(super) withheld: Vec<PathBuf>,
    /// Other files in which a secret was replaced.
    pub(super) masked: Vec<PathBuf>,
}

impl Secrets {
    pub(super) fn kept_back_by(redaction: Redaction) -> Self {
        Secrets { redaction: Some(redaction), ..Secrets::default() }
    }

    pub(super) fn are_included(&self) -> bool {
        self.redaction.is_none()
    }

    /// What the export gets of a file.
    pub(super) fn file(&mut self, author: Author, path: &Path, bytes: Vec<u8>) -> Vec<u8> {
        let Some(redaction) = &self.redaction else { return bytes };
        let name = self.name(path);
        let (shown, list) = match redaction.stand_in(&bytes) {
            Some(stand_in) => (stand_in, &mut self.withheld),
            None => (redaction.mask(author, &bytes), &mut self.masked),
        };
        list.extend((shown != bytes).then_some(name));
        shown
    }

    fn name(&self, path: &Path) -> PathBuf {
        path.to_str().map_or(path.into(), |path| self.text(Author::User, path).into())
    }

    /// A program may name a file after a token. Those below a directory have to come before it.
    pub(super) fn mask_name(&mut self, out: &Path, path: &Path) -> io::Result<()> {
        let mut shown = path.with_file_name(self.name(path.file_name().unwrap_or_default().as_ref()));
        let exists = |path: &Path| out.join(path).symlink_metadata().is_ok();
        if shown == path || !exists(path) {
            return Ok(());
        }
        while exists(&shown) {
            shown.as_mut_os_string().push("*");
        }
        self.masked.push(self.name(&shown));
        fs::rename(out.join(path), out.join(shown))
    }

    pub(super) fn text(&self, author: Author, text: &str) -> String {
        let masked = self.redaction.as_ref().map(|it| it.mask(author, text.as_bytes()));
        String::from_utf8_lossy(masked.as_deref().unwrap_or(text.as_bytes())).into_owned()
    }

    /// The run has hidden only the secrets that its system file names.
    pub(super) fn mask_the_run(&mut self, out: &Path) -> io::Result<()> {
        for name in [OUTPUT, EVENTS, HISTORY, TIMELINE, CASE].into_iter().filter(|it| out.join(it).exists()) {
            let text = fs::read_to_string(out.join(name))?;
            let shown = match name {
                HISTORY => self.json(&text),
                TIMELINE => self.page(&text),
                CASE => self.case(&text),
                _ => self.text(Author::Run, &text),
            };
            if shown != text {
                fs::write(out.join(name), shown)?;
                self.masked.push(name.into());
            }
        }
        Ok(())
    }

    /// Its evidence and its cause quote the run. The rest names machines and files, as the user's own files do.
    fn case(&self, text: &str) -> String {
        let mut is_of_the_run = false;
        let mask = |line: &str| {
            if let Some(table) = line.strip_prefix("#: [") {
                is_of_the_run = !["environment", "read", "seen"].iter().any(|it| table.starts_with(it));
            }
            let quotes = is_of_the_run || line.starts_with("# ") && !line.starts_with("# System ");
            self.text(if quotes { Author::Run } else { Author::User }, line)
        };
        text.split_inclusive('\n').map(mask).collect()
    }

    /// Only the strings among its values: a password may be a number that is also a time, or a word that is also a key.
    pub(super) fn json(&self, text: &str) -> String {
        let (mut bytes, masked) = (text.as_bytes().to_vec(), self.text(Author::Run, text));
        let (mut opened, mut is_escaped) = (None, false);
        for (at, byte) in text.bytes().enumerate() {
            if byte == b'"' && !is_escaped {
                match opened.take() {
                    None => opened = Some(at + 1),
                    Some(_) if text[at + 1..].starts_with(':') => {}
                    Some(start) => bytes[start..at].copy_from_slice(&masked.as_bytes()[start..at]),
                }
            }
            is_escaped = byte == b'\\' && !is_escaped;
        }
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// Its text and its data, but not its code.
    fn page(&self, text: &str) -> String {
        let part = |part: &str| {
            let (markup, element) =
                part.split_at(part.find("<script").or(part.find("<style")).unwrap_or(part.len()));
            let is_data = element.starts_with("<script id");
            self.text(Author::Run, markup) + &if is_data { self.json(element) } else { element.to_owned() }
        };
        text.split_inclusive("</script>").flat_map(|it| it.split_inclusive("</style>")).map(part).collect()
    }
}
