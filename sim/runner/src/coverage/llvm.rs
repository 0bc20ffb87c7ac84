//! `llvm-profdata` and `llvm-cov`: where they are, and what they print.

use anyhow::{Context, ensure};
use serde::Deserialize;
use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::process::Command;

/// What `llvm-cov export` says of one program.
#[derive(Deserialize)]
pub(super) struct Export {
    pub(super) files: Vec<File>,
    pub(super) functions: Vec<Instance>,
}

#[derive(Deserialize)]
pub(super) struct File {
    pub(super) filename: PathBuf,
    pub(super) segments: Vec<Segment>,
    /// First line and column, last line and column, times true, times false, and more; once for each instance.
    pub(super) branches: Vec<Vec<u64>>,
}

/// Line, column, count, whether it is code, whether a region begins, whether it is a gap. It lasts until the next.
pub(super) type Segment = (usize, usize, u64, bool, bool, bool);

/// A closure, or a function with one choice of its type parameters.
#[derive(Deserialize)]
pub(super) struct Instance {
    pub(super) name: String,
    pub(super) filenames: Vec<PathBuf>,
    /// Each begins with its line.
    pub(super) regions: Vec<Vec<u64>>,
}

pub(super) struct Tools {
    profdata: PathBuf,
    cov: PathBuf,
}

fn output(command: &mut Command) -> anyhow::Result<String> {
    let name = command.get_program().display().to_string();
    let output = command.output().with_context(|| format!("cannot run {name}"))?;
    ensure!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8(output.stdout)?)
}

/// The major version of LLVM in what rustc or a tool says of itself.
fn major(version: &str) -> Option<u32> {
    version.split_once("LLVM version")?.1.trim_start_matches([':', ' ']).split('.').next()?.parse().ok()
}

impl Tools {
    /// The format of profiles changes with LLVM, so only tools of rustc's version will do.
    pub(super) fn find() -> anyhow::Result<Self> {
        let rustc = || Command::new(std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
        let wanted = major(&output(rustc().arg("-vV"))?).context("rustc names no version of LLVM")?;
        let libraries = output(rustc().args(["--print", "target-libdir"]))?;
        let find = |name: &str, variable: &str| {
            let own = Path::new(libraries.trim_end()).with_file_name("bin").join(name);
            let named = std::env::var_os(variable).map(PathBuf::from);
            let mut places =
                [own].into_iter().chain(named).chain([format!("{name}-{wanted}").into(), name.into()]);
            let version = |tool: &PathBuf| major(&output(Command::new(tool).arg("--version")).ok()?);
            places.find(|tool| version(tool) == Some(wanted)).with_context(|| {
                format!(
                    "there is no {name} of LLVM {wanted}, which rustc uses: run `rustup component add llvm-tools`, \
                     or set {variable} to its path"
                )
            })
        };
        Ok(Tools { profdata: find("llvm-profdata", "LLVM_PROFDATA")?, cov: find("llvm-cov", "LLVM_COV")? })
    }

    /// Replaces a raw profile with a text that has only the functions that ran.
    pub(super) fn condense(&self, raw: &Path) -> anyhow::Result<PathBuf> {
        let text = raw.with_extension("proftext");
        output(Command::new(&self.profdata).args(["merge", "--sparse", "--text", "-o"]).arg(&text).arg(raw))?;
        std::fs::remove_file(raw)?;
        Ok(text)
    }

    /// The counts of all profiles together, which are left in `sum`.
    pub(super) fn export(&self, binary: &Path, profiles: &[PathBuf], sum: &Path) -> anyhow::Result<Export> {
        #[derive(Deserialize)]
        struct Document {
            data: (Export,),
        }
        let list = sum.with_extension("list");
        std::fs::write(
            &list,
            profiles.iter().map(|it| format!("1,{}\n", it.display())).collect::<Vec<_>>().concat(),
        )?;
        output(Command::new(&self.profdata).args(["merge", "-o"]).arg(sum).arg("--input-files").arg(list))?;
        let json = output(Command::new(&self.cov).args(["export", "--instr-profile"]).arg(sum).arg(binary))?;
        Ok(serde_json::from_str::<Document>(&json).context("cannot read what llvm-cov says")?.data.0)
    }
}

/// The functions in a profile as text.
pub(super) fn symbols(profile: &str) -> HashSet<&str> {
    let pairs = profile.lines().zip(profile.lines().skip(1));
    pairs.filter(|(_, next)| *next == "# Func Hash:").map(|(name, _)| name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_and_profiles_are_read() {
        assert_eq!(major("release: 1.95.0\nLLVM version: 22.1.2"), Some(22));
        assert_eq!(major("Debian LLVM version 19.1.7"), Some(19));
        assert_eq!(symbols("_Ra\n# Func Hash:\n7\n\n_Rb\n# Func Hash:\n8\n"), ["_Ra", "_Rb"].into());
    }
}
