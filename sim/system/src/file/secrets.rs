//! Where a system has passwords and tokens: its commands, environments and files, once they are filled in.

use super::read_small;
use crate::system::System;
use seedstorm_template::secrets::Secrets;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A file with such an ending is read for its secrets if a command or a variable names it.
const CONFIGURATION: &str = ".conf .cfg .cnf .ini .json .yaml .yml .toml .xml .acl .properties .env";

impl System {
    /// Those that were noted while the file was read, and all others.
    pub(crate) fn gather_secrets(&self) -> Secrets {
        let mut secrets = self.secrets.clone();
        self.commands().into_iter().for_each(|words| secrets.note_words(words));
        let passwords = self.loads.iter().flat_map(|load| &load.spec.password);
        passwords.for_each(|password| secrets.note("password", &password.0));
        let recorded =
            self.loads.iter().filter_map(|load| load.workload.script()).flat_map(|it| it.secrets());
        recorded.for_each(|secret| secrets.note("secret", &secret));
        let clients = self.loads.iter().flat_map(|load| &load.client).chain(&self.tests);
        // Machines of a group have much in common, and each is looked at once.
        let (mut variables, mut of_host) = (BTreeSet::new(), BTreeSet::new());
        for process in self.versions().map(|machine| &machine.process).chain(clients) {
            variables.extend(&process.env);
            let texts = process.words.iter().chain(process.env.values()).filter(|_| process.image.is_none());
            of_host.extend(texts.flat_map(|text| configuration_files(text, &process.directory)));
        }
        let of_first_starts = self.machines.iter().flat_map(|machine| &machine.first_start);
        for addition in
            self.operations.iter().flat_map(|operation| operation.additions()).chain(of_first_starts)
        {
            variables.extend(&addition.env);
            secrets.note_words(&addition.words);
        }
        variables.into_iter().for_each(|(name, value)| secrets.note(name, value));
        of_host.extend(self.versions().flat_map(|it| it.copies.values().chain(it.mounts.values()).cloned()));
        // What is large or no text is not configuration.
        let read = Vec::from_iter(of_host.iter().filter_map(|path| Some((path, read_small(path).ok()?))));
        let written = self.versions().flat_map(|machine| &machine.files);
        let files = written.chain(read.iter().map(|(path, text)| (*path, text)));
        for (name, text) in BTreeSet::from_iter(files.map(|(path, text)| (path.file_name(), text))) {
            secrets.note_file(&name.unwrap_or_default().to_string_lossy(), text);
        }
        secrets
    }
}

fn configuration_files(text: &str, directory: &Path) -> impl Iterator<Item = PathBuf> {
    let words = text.split([' ', '\n', '=', '"', '\'', ';']);
    words
        .filter(|word| CONFIGURATION.split(' ').any(|end| word.ends_with(end)))
        .map(|word| directory.join(word))
}
