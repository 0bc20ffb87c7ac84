//! `seedstorm completions`: a completion script for a shell.

use anyhow::Context;
use clap_complete::Shell;
use seedstorm_console::print_result;

pub(crate) const EXAMPLES: &str = "\
Examples:
  source <(seedstorm completions bash)       for this shell, or in ~/.bashrc
  seedstorm completions zsh > \"${fpath[1]}/_seedstorm\"
  seedstorm completions fish > ~/.config/fish/completions/seedstorm.fish

Exit codes: 0 the script was printed; 2 wrong usage, or it could not be written.";

#[derive(clap::Args)]
pub(crate) struct CompletionsCommand {
    /// The shell that will read the script
    shell: Shell,
}

impl CompletionsCommand {
    /// Prints the script that completes `program`.
    pub(crate) fn run(&self, mut program: clap::Command) -> anyhow::Result<u8> {
        // Into memory first: the generator panics when a write fails.
        let mut script = Vec::new();
        let name = program.get_name().to_owned();
        clap_complete::generate(self.shell, &mut program, name, &mut script);
        print_result(&script).context("cannot write the script")?;
        Ok(0)
    }
}
