//! What cannot be simulated ends the run, and nothing reaches the host.

use super::{assert_has, edges, harness_fault, output, play, sh};
use seedstorm::guest::{Command, Exit, inspect};
use seedstorm::{Stage, Verdict};
use std::time::Duration;
use std::{fs, io};

#[test]
fn a_call_that_is_not_simulated_names_program_call_and_arguments() {
    assert_has(
        &harness_fault(edges("unknown_call")),
        &["client-1", "edges (pid 100)", "msgget(0x1234, 0x56,", "edges.c:"],
    );
}

#[test]
fn io_uring_is_absent() {
    assert_eq!(output(1, edges("io_uring")).text(), "1");
}

#[test]
fn a_spin_that_counts_ends_the_run() {
    let reason = harness_fault(edges("count").compute_limit(Duration::from_millis(100)));
    assert_has(&reason, &["edges (pid 100) ran for 100ms", "edges.c:"]);
}

#[test]
fn a_deadlock_names_what_each_thread_waits_in() {
    assert_has(
        &harness_fault(edges("deadlock")),
        &["edges (pid 100) on client-1 waits in futex", "waits in pause"],
    );
}

#[test]
fn memory_and_processes_are_limited() {
    assert_has(&harness_fault(edges("fill_memory").memory_mib(16)), &["memory limit of 16 MiB"]);
    assert_eq!(output(1, edges("fork_many").max_processes(10)).text(), "9 1");
}

#[test]
fn what_cannot_start_says_why() {
    assert_has(
        &harness_fault(Command::new("no-such-program")),
        &["cannot find the program \"no-such-program\""],
    );
    assert_has(&harness_fault(Command::new("/data/x").file("x", "#!/no/shell\n")), &["interpreter"]);
    assert_has(&harness_fault(sh("").current_dir("/no/where")), &["cannot use \"/no/where\""]);
    assert_has(&harness_fault(sh("").arg("x".repeat(3 << 20))), &["Argument list too long"]);
}

#[test]
fn a_crash_gives_signal_backtrace_and_core() {
    let directory = tempfile::tempdir().unwrap();
    let cores = directory.path().to_owned();
    let (output, _) = play(1, async |stage| {
        inspect::keep_cores(cores);
        stage.output(edges("crash").env("MARK", "on the stack")).await
    });
    let Exit::Crashed(crash) = output.exit else { panic!("{output:?}") };
    assert_has(
        &crash.to_string(),
        &["SIGSEGV accessing 0x10", "#0 innermost (", "#1 crash (", "#2 main (", "edges.c:"],
    );
    let core = fs::read(crash.core.unwrap()).unwrap();
    assert!(core.starts_with(b"\x7fELF") && core.windows(12).any(|bytes| bytes == b"on the stack"));
}

#[test]
fn a_host_file_that_changes_under_a_run_ends_it() {
    let directory = tempfile::tempdir().unwrap();
    let (file, cat) =
        (directory.path().join("library"), sh("cat /given/library").share_as(directory.path(), "/given"));
    let run = seedstorm::run(1, async move |stage: Stage| {
        for version in ["old", "upgraded"] {
            rt::sim::outside(|| fs::write(&file, version)).unwrap();
            stage.output(cat.clone()).await;
        }
    });
    let Verdict::Fault(reason) = run.verdict else { panic!("{run}") };
    assert_has(&reason, &["/library\", which has changed on the host"]);
}

#[test]
fn nothing_is_written_on_the_host() {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("old"), "old").unwrap();
    let before = || {
        fs::metadata(directory.path().join("old"))
            .map(|it| (it.modified().unwrap(), it.permissions()))
            .unwrap()
    };
    let (was, script) = (
        before(),
        "echo er >>old; chmod 0 old; mkdir sub; mv old sub/new; ls; cat sub/new; rm -r $PWD; sync",
    );
    let done = output(1, sh(script).user(0, 0).share(&directory).current_dir(&directory));
    assert_eq!((done.text().as_str(), &done.stderr[..]), ("sub\nolder", &b""[..]));
    assert_eq!(fs::read_to_string(directory.path().join("old")).unwrap(), "old");
    assert_eq!((before(), fs::read_dir(&directory).unwrap().count()), (was, 1));
}

#[test]
fn no_real_address_is_reached() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let tried = output(1, edges(&format!("talk 127.0.0.1 {}", listener.local_addr().unwrap().port())));
    assert_eq!(tried.exit, Exit::Code(libc::ECONNREFUSED as u8));
    assert_eq!(listener.accept().unwrap_err().kind(), io::ErrorKind::WouldBlock);
}

#[test]
fn a_machine_that_stops_leaves_no_process() {
    let children = || fs::read_to_string("/proc/thread-self/children").unwrap().split_whitespace().count();
    play(1, async move |stage| {
        stage.program("box", sh("sleep 100 & sleep 100 & wait"));
        rt::time::sleep(Duration::from_secs(9)).await;
        assert_eq!(children(), 3);
        stage.crash("box");
        rt::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(children(), 0);
    });
}

/// The harness's thread may trap `rdtsc` as its guests do. A real program would die of that.
#[test]
fn real_programs_start_beside_a_guest() {
    fn use_the_host() {
        rt::sim::outside(|| assert!(std::process::Command::new("true").status().unwrap().success()));
    }
    let (ended, _) = play(1, async |stage| {
        inspect::on_output(|_| use_the_host());
        stage.program("box", sh("echo one; while :; do sleep 0.01; done"));
        for _ in 0..3 {
            rt::time::sleep(Duration::from_millis(15)).await;
            use_the_host();
        }
        stage.output(sh("echo two")).await.text()
    });
    assert_eq!(ended, "two");
}
