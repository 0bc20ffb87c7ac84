//! The commands of a file as guests.

use super::context::{Context, Start};
use crate::container::Container;
use crate::driver::{Halt, Host, Purpose, tail};
use crate::system::{Load, Machine, Process};
use rt::sim::machine::MachineId;
use rt::time::timeout;
use seedstorm::guest::inspect::RECORDS;
use seedstorm::guest::{Command, Output, SpawnError};
use std::path::{Path, PathBuf};
use std::time::Duration;

impl Context {
    /// `words` on the machine of a client or an invariant.
    pub(super) fn command(&self, process: &Process, words: &[String]) -> Command {
        self.system.limits.apply(self.surrounded(process, words))
    }

    /// That of a workload. Each of its runs has other variables, so a start that was kept would only take memory.
    pub(super) fn client_command(&self, load: &Load, process: &Process) -> Command {
        let command = self.command(process, &process.words).afresh();
        load.mounts.iter().fold(command, |command, (place, path)| command.mount(path, place))
    }

    /// `words` in the surroundings of `process`. It looks at no file of the host: a simulation refuses that.
    fn surrounded(&self, process: &Process, words: &[String]) -> Command {
        let places = &self.launcher.places;
        // The file may lie in a directory such as `/app`, which an image has too.
        let is_in_image = |path: &Path| process.container.as_ref().is_some_and(|it| it.image.has(path));
        let directory = if is_in_image(&process.directory) {
            process.directory.clone()
        } else {
            places.path(&process.directory)
        };
        let words = Vec::from_iter(words.iter().map(|word| places.text(word)));
        let words = self.notes().outputs.fill_command(&words);
        let [uid, gid] = process.owner();
        // A relative path begins in the working directory, and not in that of `seedstorm`.
        let program =
            if words[0].contains('/') { directory.join(&words[0]) } else { words[0].clone().into() };
        let mut command = Command::new(program)
            .args(&words[1..])
            .current_dir(directory)
            .user(uid, gid)
            .env("ANTITHESIS_SDK_LOCAL_OUTPUT", RECORDS)
            .env("ANTITHESIS_OUTPUT_DIR", RECORDS.trim_end_matches("/sdk.jsonl"))
            // Lines must come when they are printed.
            .env("PYTHONUNBUFFERED", "1");
        let shares = places.shares.iter().filter(|share| share.is_for_images || process.image.is_none());
        let shares = shares.filter(|share| !is_in_image(&share.place));
        command = shares.fold(command, |command, share| command.share_as(&share.on_host, &share.place));
        command = places.unlisted.iter().fold(command, Command::unlisted);
        command = match &process.image {
            Some(image) => command.root(image),
            None => places.env.iter().fold(command, |command, (name, value)| command.env(name, value)),
        };
        if let Some(Container { image, groups, .. }) = &process.container {
            command = command.container(groups, &image.config().volumes);
        }
        let command =
            process.env.iter().fold(command, |command, (name, value)| command.env(name, self.text(value)));
        self.system.secrets.all().fold(command, Command::secret)
    }

    /// A value or the contents of a file, as a machine gets it.
    fn text(&self, text: &str) -> String {
        self.notes().outputs.fill(&self.launcher.places.text(text))
    }

    /// `words` on one of the system's machines. Whichever command comes first after a restart boots it.
    pub(super) fn command_on(&self, purpose: Purpose, index: usize, words: &[String]) -> Command {
        let machine = self.notes().roster.version(&self.system, index);
        let command = self.dated(index, self.installed(machine, &machine.process, words));
        if purpose == Purpose::Look { command.spared() } else { command }
    }

    /// `words` on one of the system's machines or else on the observer, with that machine.
    pub(super) fn placed(
        &self,
        purpose: Purpose,
        machine: Option<usize>,
        words: &[String],
    ) -> (MachineId, Command) {
        let plain = Process { directory: self.system.directory.clone(), ..Process::default() };
        match machine {
            Some(index) => (self.machine(index), self.command_on(purpose, index, words)),
            None => (self.observer(), self.command(&plain, words)),
        }
    }

    /// What the machine runs when it starts now.
    pub(super) fn next_start(&self, index: usize) -> Option<Command> {
        if self.shared.held_down.lock().contains(&index) {
            return None;
        }
        let addition = self.notes().roster.next_start(&self.system, index)?;
        let machine = self.notes().roster.version(&self.system, index);
        let (process, deaths) = (machine.process.with(addition), Host::deaths(self, index));
        self.notes().starts.count(index, deaths);
        *self.shared.program_starts.lock().entry(index).or_default() += 1;
        self.finish_installing(index);
        self.note_start(index, machine, &process);
        Some(self.dated(index, self.installed(machine, &process, &process.words).main()))
    }

    /// What an upgrade or a downgrade has replaced is as new as that.
    fn dated(&self, index: usize, command: Command) -> Command {
        let Some(at_s) = self.notes().roster.installed_s.get(&index).copied() else { return command };
        let first = &self.system.machines[index];
        let has_two_images =
            first.next.as_ref().is_some_and(|next| next.process.image != first.process.image);
        let replaced = self.replaced_files(index).chain(has_two_images.then(|| "/".into()));
        replaced.fold(command, |command, path| command.installed_at(path, at_s))
    }

    /// The places of the `files` in which a machine's versions differ.
    fn replaced_files(&self, index: usize) -> impl Iterator<Item = PathBuf> {
        let first = &self.system.machines[index];
        let copies = first.next.iter().flat_map(|next| &next.copies);
        let copies = copies.filter(|(place, source)| first.copies.get(*place) != Some(source));
        let written =
            first.files_of_one_version().into_iter().flat_map(|path| self.launcher.places.of_file(path));
        written.chain(copies.map(|(place, _)| place.clone()))
    }

    fn note_start(&self, index: usize, version: &Machine, process: &Process) {
        let (world, mut starts) = (self.stage.world(), self.shared.starts.lock());
        let Some(starts) = starts.as_mut() else { return };
        let Ok(machine) = world.current_machine() else { return };
        let start = Start {
            at_ns: world.now_ns(),
            earlier: starts.get(&index).map_or(0, |last| last.earlier + 1),
            is_upgraded: !std::ptr::eq(version, &self.system.machines[index]),
            process: process.clone(),
            disk: world.snapshot_disk(machine),
        };
        starts.insert(index, start);
    }

    /// A program may have rewritten one of its `files`. That copy on its disk would hide the file of a new version.
    fn finish_installing(&self, index: usize) {
        if !self.notes().roster.newly_installed.contains(&index) {
            return;
        }
        let Ok(disk) = self.stage.world().disk() else { return };
        for path in self.replaced_files(index) {
            if disk.remove(&path).is_ok() {
                path.parent().into_iter().for_each(|parent| drop(disk.sync_dir(parent)));
            }
        }
        let (now_s, roster) =
            (self.stage.world().machine_wall_ms(self.machine(index)) / 1000, &mut self.notes().roster);
        roster.newly_installed.remove(&index);
        // Two versions never share a second, whatever the clock does.
        roster
            .installed_s
            .entry(index)
            .and_modify(|last_s| *last_s = now_s.max(*last_s + 1))
            .or_insert(now_s);
    }

    pub(super) fn installed(&self, machine: &Machine, process: &Process, words: &[String]) -> Command {
        let places = &self.launcher.places;
        let command = match self.readdressed(machine, process, words) {
            Some(process) => self.surrounded(&process, &process.words),
            None => self.surrounded(process, words),
        };
        let command = machine
            .limits
            .apply(command)
            .stop_signal(machine.stop_signal)
            .isolated(machine.isolation.for_guests());
        let files =
            machine.files.iter().flat_map(|(path, text)| places.of_file(path).map(move |path| (path, text)));
        let command = files.fold(command, |command, (path, text)| command.file(path, self.text(text)));
        let command =
            machine.copies.iter().fold(command, |command, (place, path)| command.share_as(path, place));
        let command =
            machine.mounts.iter().fold(command, |command, (place, path)| command.mount(path, place));
        machine
            .setup
            .iter()
            .fold(command, |command, words| command.setup(self.surrounded(&machine.process, words)))
    }

    /// Runs a command to its end. `None` if its machine does not let it, or not within `limit`.
    pub(super) async fn execute(
        &self,
        machine: MachineId,
        command: Command,
        limit: Duration,
    ) -> Option<Output> {
        match timeout(limit, self.on(machine, command.output())).await.ok()?? {
            Ok(output) => Some(output),
            Err(SpawnError::Machine(_)) => None,
            Err(error) => {
                self.halt(Halt::Inconclusive(error.to_string()));
                None
            }
        }
    }

    /// How a command has ended, with the last lines of both of its streams.
    pub(super) fn ending(&self, output: &Output) -> String {
        let tail = |bytes| tail(bytes, self.notes().outputs.secrets(&self.system));
        format!("{}{}{}", output.exit, tail(&output.stdout), tail(&output.stderr))
    }
}
