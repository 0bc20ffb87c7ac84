//! The public items of `seedstorm::guest`.

mod _root {
    use ::seedstorm::guest::{
        Child, Command, Crash, Exit, Fault, ImageError, Output, SpawnError, Trigger, copy_out, fingerprint,
        host_files, inspect as _, note_read,
    };

    fn _fault_match(it: Fault) {
        match it {
            Fault::Unsupported(a) => drop::<&'static str>(a),
            Fault::Host { action, error } => drop::<(&'static str, std::io::Error)>((action, error)),
            Fault::Unmodelled(a) => drop::<String>(a),
            Fault::Spins { limit } => drop::<std::time::Duration>(limit),
            Fault::HostFileChanged(a) => drop::<std::path::PathBuf>(a),
            Fault::OutOfMemory { limit_mib } => drop::<u64>(limit_mib),
            _ => {}
        }
    }
    implements!(Fault: Debug, Display, Send, Sync, std::error::Error);

    fn _crash_fields(it: Crash) {
        let _: i32 = it.signal;
        let _: Option<u64> = it.address;
        let _: Vec<String> = it.backtrace;
        let _: Option<std::path::PathBuf> = it.core;
    }
    implements!(Crash: Clone, Debug, Display, Eq, PartialEq, Send, Sync);

    fn _exit_match(it: Exit) {
        match it {
            Exit::Code(a) => drop::<u8>(a),
            Exit::Killed(a) => drop::<i32>(a),
            Exit::Crashed(a) => drop::<Crash>(a),
            _ => {}
        }
    }
    implements!(Exit: Clone, Debug, Display, Eq, PartialEq, Send, Sync);
    fn _exit_success(it: &Exit) -> bool {
        Exit::success(it)
    }
    fn _exit_shell_code(it: &Exit) -> u8 {
        Exit::shell_code(it)
    }

    fn _copy_out(disk: &kernel::disk::Snapshot, directory: &std::path::Path) -> std::io::Result<usize> {
        copy_out(disk, directory)
    }

    fn _image_error_match(it: ImageError) {
        match it {
            ImageError::Unreadable(a) => drop::<std::io::Error>(a),
            ImageError::Lacks(a) => drop::<String>(a),
            ImageError::Malformed(a, b) => drop::<(String, serde_json::Error)>((a, b)),
            ImageError::NoImage | ImageError::OtherPlatform | ImageError::Zstd | ImageError::TooLarge => {}
            _ => {}
        }
    }
    implements!(ImageError: Debug, Display, From<std::io::Error>, Send, Sync, std::error::Error);

    fn _fingerprint(path: &std::path::Path) -> std::io::Result<u64> {
        fingerprint(path)
    }

    fn _host_files() -> Vec<std::path::PathBuf> {
        host_files()
    }

    fn _note_read(path: &std::path::Path) {
        note_read(path)
    }

    implements!(Child: Send, Sync);
    fn _child_id(it: &Child) -> u32 {
        Child::id(it)
    }
    fn _child_signal(it: &Child, signal: i32) {
        Child::signal(it, signal)
    }
    fn _child_terminate(it: &Child) {
        Child::terminate(it)
    }
    fn _child_kill(it: &Child) {
        Child::kill(it)
    }
    async fn _child_wait(it: &mut Child) -> Exit {
        Child::wait(it).await
    }
    fn _child_epitaph(it: &Child, exit: &Exit) -> String {
        Child::epitaph(it, exit)
    }
    fn _child_has_company(it: &Child) -> bool {
        Child::has_company(it)
    }
    fn _child_has_unfinished_line(it: &Child) -> bool {
        Child::has_unfinished_line(it)
    }
    fn _child_met_disk_error(it: &Child) -> bool {
        Child::met_disk_error(it)
    }

    implements!(Command: Clone, Debug, Eq, From<&'static mut std::process::Command>, From<&'static std::process::Command>, From<std::process::Command>, PartialEq, Send, Sync);
    fn _command_new(program: impl AsRef<std::path::Path>) -> Command {
        Command::new(program)
    }
    fn _command_arg(it: Command, argument: impl AsRef<std::ffi::OsStr>) -> Command {
        Command::arg(it, argument)
    }
    fn _command_args(it: Command, arguments: impl IntoIterator<Item: AsRef<std::ffi::OsStr>>) -> Command {
        Command::args(it, arguments)
    }
    fn _command_env(
        it: Command,
        name: impl AsRef<std::ffi::OsStr>,
        value: impl AsRef<std::ffi::OsStr>,
    ) -> Command {
        Command::env(it, name, value)
    }
    fn _command_current_dir(it: Command, directory: impl AsRef<std::path::Path>) -> Command {
        Command::current_dir(it, directory)
    }
    fn _command_user(it: Command, uid: u32, gid: u32) -> Command {
        Command::user(it, uid, gid)
    }
    fn _command_stdin(it: Command, bytes: impl AsRef<[u8]>) -> Command {
        Command::stdin(it, bytes)
    }
    fn _command_inherit_streams(it: Command) -> Command {
        Command::inherit_streams(it)
    }
    fn _command_stop_signal(it: Command, signal: i32) -> Command {
        Command::stop_signal(it, signal)
    }
    fn _command_quiet(it: Command) -> Command {
        Command::quiet(it)
    }
    fn _command_secret(it: Command, text: impl Into<String>) -> Command {
        Command::secret(it, text)
    }
    fn _command_file(it: Command, path: impl AsRef<std::path::Path>, contents: impl AsRef<[u8]>) -> Command {
        Command::file(it, path, contents)
    }
    fn _command_share(it: Command, path: impl AsRef<std::path::Path>) -> Command {
        Command::share(it, path)
    }
    fn _command_share_as(
        it: Command,
        path: impl AsRef<std::path::Path>,
        on_machine: impl AsRef<std::path::Path>,
    ) -> Command {
        Command::share_as(it, path, on_machine)
    }
    fn _command_root(it: Command, path: impl AsRef<std::path::Path>) -> Command {
        Command::root(it, path)
    }
    fn _command_setup(it: Command, command: impl Into<Command>) -> Command {
        Command::setup(it, command)
    }
    fn _command_cores(it: Command, cores: u32) -> Command {
        Command::cores(it, cores)
    }
    fn _command_memory_mib(it: Command, mib: u32) -> Command {
        Command::memory_mib(it, mib)
    }
    fn _command_max_processes(it: Command, count: usize) -> Command {
        Command::max_processes(it, count)
    }
    fn _command_compute_limit(it: Command, limit: std::time::Duration) -> Command {
        Command::compute_limit(it, limit)
    }
    fn _command_host_processor(it: Command) -> Command {
        Command::host_processor(it)
    }
    fn _command_spawn(it: &Command) -> Result<Child, SpawnError> {
        Command::spawn(it)
    }
    fn _command_spawn_reading(
        it: &Command,
        read: impl FnMut(&[u8]) -> bool + Send + 'static,
    ) -> Result<Child, SpawnError> {
        Command::spawn_reading(it, read)
    }
    async fn _command_output(it: Command) -> Result<Output, SpawnError> {
        Command::output(it).await
    }

    fn _output_fields(it: Output) {
        let _: Exit = it.exit;
        let _: Vec<u8> = it.stdout;
        let _: Vec<u8> = it.stderr;
    }
    implements!(Output: Clone, Debug, Eq, PartialEq, Send, Sync);
    fn _output_text(it: &Output) -> String {
        Output::text(it)
    }

    fn _spawn_error_match(it: SpawnError) {
        match it {
            SpawnError::NotFound(a) => drop::<std::path::PathBuf>(a),
            SpawnError::NotExecutable { program, error } => {
                drop::<(std::path::PathBuf, std::io::Error)>((program, error))
            }
            SpawnError::Path(a, b) => drop::<(std::path::PathBuf, std::io::Error)>((a, b)),
            SpawnError::Root(a, b) => drop::<(std::path::PathBuf, ImageError)>((a, b)),
            SpawnError::Setup(a) => drop::<String>(a),
            SpawnError::Machine(a) => drop::<std::io::Error>(a),
            SpawnError::Harness(a) => drop::<Fault>(a),
            SpawnError::NoMachine => {}
            _ => {}
        }
    }
    implements!(SpawnError: Debug, Display, Send, Sync, std::error::Error);

    implements!(Trigger: Clone, Debug, Display, Send, Sync);
    fn _trigger_write(pattern: &str) -> Trigger {
        Trigger::write(pattern)
    }
    fn _trigger_sync(pattern: &str) -> Trigger {
        Trigger::sync(pattern)
    }
    fn _trigger_rename(pattern: &str) -> Trigger {
        Trigger::rename(pattern)
    }
    fn _trigger_change(pattern: &str) -> Trigger {
        Trigger::change(pattern)
    }
    fn _trigger_log(text: &str) -> Trigger {
        Trigger::log(text)
    }
    fn _trigger_message() -> Trigger {
        Trigger::message()
    }
    fn _trigger_nth(it: Trigger, nth: u64) -> Trigger {
        Trigger::nth(it, nth)
    }
    fn _trigger_arm(
        it: Trigger,
        machine: kernel::machine::MachineId,
        act: impl FnMut(&str) -> bool + 'static,
    ) {
        Trigger::arm(it, machine, act)
    }
}

mod _inspect {
    use ::seedstorm::guest::inspect::{Line, RECORDS, keep_cores, on_call, on_output, on_record};

    const _: &str = RECORDS;

    fn _line_fields<'a>(it: Line<'a>) {
        let _: u64 = it.at_ns;
        let _: &'a str = it.machine;
        let _: &'a str = it.text;
    }

    fn _on_output(listen: impl Fn(&Line<'_>) + 'static) {
        on_output(listen)
    }

    fn _on_call(listen: impl Fn(&Line<'_>) + 'static) {
        on_call(listen)
    }

    fn _on_record(listen: impl Fn(&[u8]) + 'static) {
        on_record(listen)
    }

    fn _keep_cores(directory: std::path::PathBuf) {
        keep_cores(directory)
    }
}
