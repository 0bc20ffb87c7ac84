//! The name of a prepared disk: a hash of the inputs that are known before the set-up runs. What it then asks of the
//! host is in the entry, and is asked again when that is found.

use super::recipe::Recipe;
use crate::launch::Command;
use kernel::mutants::MUTANT;
use object::LittleEndian as LE;
use object::elf::{ELF_NOTE_GNU, FileHeader64, NT_GNU_BUILD_ID};
use object::read::elf::{FileHeader, ProgramHeader};
use std::collections::BTreeSet;
use std::fs::File;
use std::hash::Hash;
use std::io::{BufRead, BufReader, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{env, fmt};
use xxhash_rust::xxh3::Xxh3;

/// Linkers put the notes right behind the program headers.
const HEAD_BYTES: u64 = 16 << 10;
const PROCESSOR: [&str; 5] = ["vendor_id", "cpu family", "model", "stepping", "flags"];

#[derive(Clone, Copy)]
pub(super) struct Key(pub(super) u128);

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

/// `None` where an input cannot be told: the build, the processor, or what comes from the harness's standard input.
pub(super) fn of(recipe: &Recipe) -> Option<Key> {
    if recipe.steps.iter().any(|step| step.inherits_streams) {
        return None;
    }
    let (mut hash, unlisted) = (Xxh3::new(), recipe.unlisted());
    (build()?, env::var_os(MUTANT), processor()?, &recipe.machine).hash(&mut hash);
    recipe.steps.iter().for_each(|step| add_step(step, &unlisted, &mut hash));
    Some(Key(hash.digest128()))
}

impl Command {
    /// Equal for commands that give a program the same machine. What becomes of its streams is left out.
    pub(in crate::launch) fn key_of_its_start(&self) -> u64 {
        let (mut hash, (is_quiet, is_spared, input, secrets)) = (Xxh3::new(), Default::default());
        add_step(
            &Command { is_quiet, is_spared, input, secrets, ..self.clone() },
            &BTreeSet::new(),
            &mut hash,
        );
        hash.digest()
    }
}

/// It names every field, so that a new one cannot be forgotten. Paths go in as bytes: their own hash skips slashes.
fn add_step(step: &Command, unlisted_by_all: &BTreeSet<PathBuf>, hash: &mut Xxh3) {
    let Command {
        program,
        arguments,
        environment,
        directory,
        owner,
        input,
        inherits_streams,
        stop_signal,
        is_quiet,
        is_spared,
        installed_s,
        secrets,
        files,
        shares,
        mounts,
        unlisted,
        root,
        container,
        isolation,
        is_main,
        is_afresh: _,
        setup: _,
        hardware,
    } = step;
    (program.as_os_str(), arguments, environment, directory.as_os_str(), owner, input).hash(hash);
    (inherits_streams, stop_signal, is_quiet, secrets, format!("{hardware:?}")).hash(hash);
    (is_spared, Vec::from_iter(installed_s.iter().map(|(path, at)| (path.as_os_str(), at)))).hash(hash);
    (root.as_deref().map(Path::as_os_str), format!("{isolation:?}"), is_main).hash(hash);
    container
        .as_ref()
        .map(|it| (&it.groups, Vec::from_iter(it.volumes.iter().map(|path| path.as_os_str()))))
        .hash(hash);
    Vec::from_iter(files.iter().map(|(path, bytes)| (path.as_os_str(), bytes))).hash(hash);
    let shares = shares.iter().map(|(path, place)| (path.as_os_str(), place.as_deref().map(Path::as_os_str)));
    Vec::from_iter(shares).hash(hash);
    Vec::from_iter(mounts.iter().map(|place| place.as_os_str())).hash(hash);
    // The others count only where the set-up has listed their directory.
    let own = unlisted.iter().filter(|path| !unlisted_by_all.contains(*path));
    Vec::from_iter(own.map(|path| path.as_os_str())).hash(hash);
}

/// The linker's hash of this program, which every copy of it has. Without one, it is this very file as it is now.
fn build() -> Option<String> {
    let (file, mut head) = (File::open("/proc/self/exe").ok()?, Vec::new());
    let it = file.metadata().ok()?;
    file.take(HEAD_BYTES).read_to_end(&mut head).ok()?;
    Some(match build_id(&head) {
        Some(id) => format!("{id:?}"),
        None => format!("{:?}", (it.dev(), it.ino(), it.len(), it.ctime(), it.ctime_nsec())),
    })
}

fn build_id(head: &[u8]) -> Option<&[u8]> {
    let segments = FileHeader64::<LE>::parse(head).ok()?.program_headers(LE, head).ok()?;
    for mut notes in segments.iter().filter_map(|segment| segment.notes(LE, head).ok()?) {
        while let Ok(Some(note)) = notes.next() {
            if note.name() == ELF_NOTE_GNU && note.n_type(LE) == NT_GNU_BUILD_ID {
                return Some(note.desc());
            }
        }
    }
    None
}

/// Any guest can see it: in code that it generates, or in the results of approximate instructions.
fn processor() -> Option<Vec<String>> {
    let lines = BufReader::new(File::open("/proc/cpuinfo").ok()?).lines().map_while(Result::ok);
    let first = lines.take_while(|line| !line.is_empty());
    Some(first.filter(|line| PROCESSOR.iter().any(|name| line.starts_with(name))).collect())
}
