//! The further public items of `seedstorm::guest`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::guest::{
        Child, Command, FrozenGuests, Preempting, Preemption, Trigger, fingerprint_of_bytes,
        fingerprint_where, has_met_a_disk_error, host_lookups, keep_to_one_core, load_image, pause_caller,
        repeat_process_ids,
    };

    call!(FrozenGuests::new() -> std::io::Result<FrozenGuests>);
    call!(FrozenGuests::own_bytes(&FrozenGuests) -> u64);
    call!(FrozenGuests::copy_into_fork(FrozenGuests) -> std::io::Result<()>);
    call!(keep_to_one_core());
    call!(fingerprint_of_bytes(&[u8]) -> u64);
    fn _fingerprint_where(path: &Path, is_listed: impl Fn(&Path) -> bool) {
        let _: std::io::Result<u64> = fingerprint_where(path, is_listed);
    }
    call!(host_lookups() -> Vec<PathBuf>);
    call!(Child::terminate_company(&Child));
    call!(Child::titles(&Child) -> [&str; 2]);
    call!(Child::overtaken_lines(&Child) -> Vec<(String, usize)>);
    fn _command_mount(it: Command, path: impl AsRef<Path>, on_machine: impl AsRef<Path>) {
        let _: Command = Command::mount(it, path, on_machine);
    }
    fn _command_unlisted(it: Command, on_machine: impl AsRef<Path>) {
        let _: Command = Command::unlisted(it, on_machine);
    }
    call!(Command::container(Command, &[u32], &[PathBuf]) -> Command);
    call!(Command::max_open_files(Command, u32) -> Command);
    call!(load_image(&Path));
    call!(Preempting::end(Preempting) -> u64);
    implements!(Preempting: Debug, Send, Sync);
    call!(Preemption::new(u64, Duration) -> Preemption);
    call!(Preemption::in_part(Preemption, u64) -> Preemption);
    call!(Preemption::begin(Preemption, kernel::machine::MachineId) -> Preempting);
    call!(Preemption::stalled_functions() -> BTreeMap<u64, Vec<String>>);
    implements!(Preemption: Clone, Copy, Debug, Send, Sync);
    call!(has_met_a_disk_error(&kernel::World, kernel::machine::MachineId) -> bool);
    call!(repeat_process_ids(&kernel::World, kernel::machine::MachineId));
    call!(Trigger::site(&str) -> Trigger);
    call!(Trigger::before_site(&str) -> Trigger);
    call!(pause_caller(kernel::machine::MachineId, Duration) -> bool);
}

mod _coverage {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::guest::coverage::{Covered, CoveredFunction, DIRECTORY, read};

    value!(DIRECTORY: &str);
    fields!(Covered: name: String, functions: Vec<CoveredFunction>);
    implements!(Covered: Clone, Debug, Send, Sync);
    fields!(CoveredFunction: name: String, is_own: bool, is_reached: bool);
    implements!(CoveredFunction: Clone, Debug, Send, Sync);
    call!(read(&Path) -> std::io::Result<Vec<Covered>>);
}

mod _debugger {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::guest::debugger::{
        Debuggee, Debugger, End, Life, Lives, MachineFile, Reason, Resume, attach, list,
    };

    struct Own;
    impl Debugger for Own {
        fn stopped(&mut self, _: &std::rc::Rc<Debuggee>, _: i32, _: Reason) -> Resume {
            any()
        }
        fn interrupts(&mut self) -> bool {
            any()
        }
        fn ended(&mut self, _: &End) {}
    }

    call!(Debuggee::pid(&Debuggee) -> i32);
    call!(Debuggee::path(&Debuggee) -> &Path);
    call!(Debuggee::auxiliary(&Debuggee) -> &[u8]);
    call!(Debuggee::is_changed(&Debuggee) -> bool);
    call!(Debuggee::threads(&Debuggee) -> Vec<i32>);
    call!(Debuggee::thread_name(&Debuggee, i32) -> Option<String>);
    call!(Debuggee::registers(&Debuggee, i32) -> Option<Vec<u8>>);
    call!(Debuggee::set_registers(&Debuggee, i32, &[u8]) -> Option<()>);
    call!(Debuggee::read(&Debuggee, u64, &mut [u8]) -> Option<usize>);
    call!(Debuggee::write(&Debuggee, u64, &[u8]) -> Option<()>);
    call!(Debuggee::add_breakpoint(&Debuggee, u64) -> bool);
    call!(Debuggee::remove_breakpoint(&Debuggee, u64) -> bool);
    call!(Debuggee::open(&Debuggee, &Path) -> Option<MachineFile>);
    call!(MachineFile::size(&MachineFile) -> u64);
    call!(MachineFile::read(&MachineFile, u64, u64) -> Option<Vec<u8>>);
    implements!(MachineFile: Send, Sync);
    fields!(End: at_ns: u64, exit: Option<seedstorm::guest::Exit>);
    implements!(End: Clone, Debug, Send, Sync);
    fields!(Life: machine: String, machine_number: u16, pid: i32, name: String, path: PathBuf, is_fork: bool,
        started_ns: u64, turns: u64, end: Option<End>);
    implements!(Life: Clone, Debug, Send, Sync);
    call!(Lives::so_far(&Lives) -> Vec<Life>);
    call!(Lives::at_moment(&Lives) -> Option<Vec<Life>>);
    implements!(Lives: Clone, Default, Send, Sync);
    all_variants!(Reason: Attached, Breakpoint, Step, Interrupt, Signal { 0: i32 });
    implements!(Reason: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    all_variants!(Resume: Continue, Step { tid: i32, is_alone: bool }, Detach);
    implements!(Resume: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    fn _debugger_stopped<S: Debugger>(
        it: &mut S,
        debuggee: &std::rc::Rc<Debuggee>,
        tid: i32,
        reason: Reason,
    ) {
        let _: Resume = S::stopped(it, debuggee, tid, reason);
    }
    fn _debugger_interrupts<S: Debugger>(it: &mut S) {
        let _: bool = S::interrupts(it);
    }
    fn _debugger_ended<S: Debugger>(it: &mut S, end: &End) {
        let _: () = S::ended(it, end);
    }
    call!(list(Lives, Option<kernel::stops::Until>));
    call!(attach(usize, Option<kernel::stops::Until>, Box<dyn Debugger>));
}

mod _inspect {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::guest::inspect::{Line, Usage, hide, usage};

    fields!(Line: at_ns: u64, machine: &str, text: &str);
    implements!(Line: Clone, Copy, Debug, Display, Send, Sync);
    fields!(Usage: machine: String, calls: u64, cpu: Duration);
    implements!(Usage: Clone, Debug, Eq, PartialEq, Send, Sync);
    call!(usage() -> Vec<Usage>);
    call!(hide(&str));
}

mod _masking {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::guest::masking::Mask;

    call!(Mask::of_this_run() -> Mask);
    call!(Mask::secrets(&Mask) -> &seedstorm_template::secrets::Secrets);
    call!(Mask::is_empty(&Mask) -> bool);
    call!(Mask::text(&Mask, &mut String));
    call!(Mask::bytes(&Mask, &mut [u8]));
    implements!(Mask: Clone, Debug, Default, Send, Sync);
}

mod _sites {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::guest::sites::{Site, record, recorded};

    fields!(Site: machine: kernel::machine::MachineId, name: String, visits_ms: Vec<u64>, was_hit: bool);
    implements!(Site: Clone, Debug, Send, Sync);
    call!(record());
    call!(recorded() -> Vec<Site>);
}

mod _spins {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::guest::spins::{Attempt, SpinLoop, once};

    call!(SpinLoop::to_knob(&SpinLoop) -> (String, u64));
    call!(SpinLoop::of_knob(&str, u64) -> Option<SpinLoop>);
    implements!(SpinLoop: Clone, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync);
    call!(Attempt::knowing(Vec<SpinLoop>) -> Attempt);
    fn _attempt_repeat<T>(it: Attempt, run: impl FnMut(Attempt) -> T) {
        let _: T = Attempt::repeat(it, run);
    }
    call!(Attempt::begin(&Attempt));
    call!(Attempt::known(&Attempt) -> Vec<SpinLoop>);
    implements!(Attempt: Clone, Default, Send, Sync);
    fn _once(print: impl FnOnce()) {
        let _: () = once(print);
    }
}

mod _threads {
    use crate::of_6911aa84::common::*;
    use ::seedstorm::guest::threads::{
        Dump, Process, Runtime, Thread, Wait, WaitKind, ask, look, sends, spin,
    };

    call!(Dump::is_whole(&Dump) -> bool);
    call!(Dump::text(&Dump) -> String);
    implements!(Dump: Clone, Default, Send, Sync);
    all_variants!(Runtime: Go, Java, Python);
    implements!(Runtime: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    call!(ask(&kernel::World, kernel::machine::MachineId, i32, Runtime) -> Dump);
    fields!(Process: machine: kernel::machine::MachineId, pid: i32, title: String, runtime: Option<Runtime>,
        threads: Vec<Thread>, watched: Vec<(u64, Wait)>);
    implements!(Process: Clone, Debug, Send, Sync);
    fields!(Thread: id: u32, name: String, pointer: u64, wait: Wait, frames: Vec<String>,
        own_frame: Option<usize>);
    implements!(Thread: Clone, Debug, Send, Sync);
    fields!(Wait: kind: WaitKind, words: String, for_ns: u64);
    implements!(Wait: Clone, Debug, Eq, PartialEq, Send, Sync);
    all_variants!(WaitKind: Reply, Lock, Other, Futex, Idle);
    implements!(WaitKind: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync);
    call!(spin(&kernel::World, kernel::machine::MachineId) -> Option<String>);
    call!(sends(&kernel::World, kernel::machine::MachineId) -> u64);
    call!(look(&kernel::World, kernel::machine::MachineId) -> Vec<Process>);
}
