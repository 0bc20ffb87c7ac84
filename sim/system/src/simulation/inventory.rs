//! What somebody else has to know of a system: its files, its programs, and what they must not see.

use super::SystemScenario;
use super::context::Context;
use crate::redaction::Redaction;
use crate::redaction::masked;

use crate::launcher::text::words_of;
use crate::system::Process;
use parking_lot::Mutex;
use seedstorm::{Plan, PlanError, Verdict};
use std::path::{Path, PathBuf};
use std::sync::Arc;

impl SystemScenario {
    /// The file that it extends, if any, and last its own.
    pub fn system_files(&self) -> impl Iterator<Item = &PathBuf> {
        self.system.files.iter().filter(|file| file.extension().is_some_and(|it| it == "toml"))
    }

    /// The paths of this host that its machines are given. The file is refused without them, even if no run looks there.
    pub fn given_paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.system
            .versions()
            .flat_map(|machine| machine.copies.values().chain(machine.mounts.values()))
            .chain(self.system.loads.iter().flat_map(|load| load.mounts.values()))
    }

    /// Where its relative paths begin.
    pub fn directory(&self) -> &Path {
        &self.system.directory
    }

    /// A text without the secrets of the file.
    pub fn hide(&self, text: &str) -> String {
        self.system.secrets.hide(text)
    }

    /// The bytes of a file without them, at the same length; `None` if it has none.
    pub fn mask(&self, bytes: &[u8]) -> Option<Vec<u8>> {
        Some(masked(&self.system.secrets, bytes)).filter(|masked| masked != bytes)
    }

    /// Begins with the secrets of the file, and with those that its jobs hand on under `plan`.
    #[doc(hidden)]
    pub fn redaction(&self, plan: &Plan) -> Result<Redaction, PlanError> {
        let known = Arc::new(Mutex::new(self.system.secrets.clone()));
        if !self.system.outputs.is_empty() {
            let known = known.clone();
            self.run_for(plan.clone(), move |context: Context, scenario: SystemScenario| async move {
                let _ = context.clone().play(&scenario).await;
                known.lock().clone_from(context.notes().outputs.secrets(&scenario.system));
                Verdict::Held
            })?;
        }
        Ok(Redaction::new(std::mem::take(&mut known.lock())))
    }

    /// The programs that its machines start, each with a machine that has it. Of a script, those words count that name one
    /// of the `executables`.
    pub fn programs(&self, executables: &[&str]) -> Vec<(&str, &str)> {
        let mut all: Vec<(&str, &str)> = Vec::new();
        let mut known = Vec::new();
        for machine in &self.system.machines {
            // Another image is on no machine before its upgrade.
            let next = machine.next.iter().map(|next| &next.process);
            let next = next.filter(|next| next.image == machine.process.image);
            for Process { words, image, container, .. } in [&machine.process].into_iter().chain(next) {
                let is_executable =
                    |word: &&str| word.rsplit('/').next().is_some_and(|it| executables.contains(&it));
                let named = match &words[..] {
                    [.., shell, flag, script] if shell.ends_with("sh") && flag == "-c" => {
                        words_of(script).filter(is_executable).collect()
                    }
                    [_, program, ..] if container.as_ref().is_some_and(|it| it.has_entry_script) => {
                        vec![&**program]
                    }
                    words => Vec::from_iter(words.first().map(String::as_str)),
                };
                for program in named {
                    if !known.contains(&(image, program)) {
                        known.push((image, program));
                        all.push((&machine.name, program));
                    }
                }
            }
        }
        all
    }
}
