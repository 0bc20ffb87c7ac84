//! What jobs have left on the disks is kept between commands, and no verdict rests on that.

use super::jobs::CALL;
use crate::{Outcome, Sandbox};
use std::os::unix::fs::MetadataExt;

const KEPT: &str = "began from disks that were kept after the first start of store and the job fill";

/// Its job makes enough system calls to be worth keeping.
fn file(flags: &str, rate: u32) -> String {
    format!(
        r#"
[[machine]]
name = "store"
command = ["${{seedstorm}}", "example-server", "--listen", "${{host}}:80", "--data", "${{data}}"{flags}]
ready = {{ tcp = 80 }}

[[job]]
name = "fill"
after = ["store"]
command = "dd if=/dev/zero of=/dev/null bs=1 count=16000 && /usr/bin/python3 -S call.py PUT store /items/$(cat item)"

[workload]
kind = "availability"
protocol = "http"
port = 80
rate = {rate}
read = "GET /items"

[[invariant]]
name = "filled"
command = "/usr/bin/python3 -S has.py $(cat item)"
"#
    )
}

const HAS: &str = "import socket, sys\nlink = socket.create_connection(('store', 80), 1)\n\
    link.send(b'GET /items HTTP/1.1\\r\\nhost: a\\r\\nconnection: close\\r\\n\\r\\n')\n\
    sys.exit(sys.argv[1].encode() not in link.makefile('rb').read())\n";

/// It works only from an empty disk.
const FUSSY: &str = "[[machine]]\nname = 'fussy'\nready.log = 'is up'\n\
    command = '[ ! -e /data/left ] || exit 3; trap \"touch /data/left; exit\" TERM; echo is up; sleep 999 & wait'\n";

struct Project(Sandbox);

impl Project {
    fn new() -> Self {
        let sandbox = Sandbox::new();
        for (name, text) in [("call.py", CALL), ("has.py", HAS), ("item", "7777771")] {
            sandbox.write(&format!("app/{name}"), text);
        }
        Project(sandbox)
    }

    /// The screen, with its lines joined.
    #[track_caller]
    fn test(&self, file: &str, seeds: &str, code: i32) -> String {
        self.run(file, &["test", "--seeds", seeds, "--jobs", "1", "--no-shrink", "--out", "../out"], code)
    }

    #[track_caller]
    fn run(&self, file: &str, words: &[&str], code: i32) -> String {
        self.0.write("app/seedstorm.toml", file);
        let mut command = self.0.command(words);
        command.current_dir(self.0.path("app")).env("SEEDSTORM_CACHE", self.0.path("cache"));
        let outcome = Outcome::of(&mut command);
        let screen = outcome.stderr.clone() + &outcome.exits_with(code);
        Vec::from_iter(screen.split_whitespace()).join(" ")
    }

    /// When each entry of the cache was made.
    fn entries(&self) -> Vec<(u64, std::time::SystemTime)> {
        let files = std::fs::read_dir(self.0.path("cache/setups")).into_iter().flatten();
        let of_file = |it: std::fs::Metadata| (it.ino(), it.created().unwrap_or(std::time::UNIX_EPOCH));
        files.map(|file| of_file(file.unwrap().metadata().unwrap())).collect()
    }

    fn hashes(&self) -> Vec<String> {
        self.0.seeds().into_iter().map(|seed| seed.event_hash).collect()
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn an_edit_of_the_workload_finds_the_disks_and_an_edit_of_the_job_s_input_does_not() {
    let project = Project::new();
    assert!(project.test(&file("", 5), "3", 0).contains(KEPT));
    let (made, hashes) = (project.entries(), project.hashes());
    assert_eq!(made.len(), 1);
    project.test(&file("", 5), "3", 0);
    assert_eq!(project.hashes(), hashes);
    assert!(project.test(&file("", 10), "1", 0).contains(KEPT));
    assert_eq!(project.entries(), made);
    project.0.write("app/item", "7777772");
    assert!(project.test(&file("", 5), "1", 0).contains(KEPT));
    assert_ne!(project.entries(), made);
}

#[test]
fn a_file_can_do_without_them() {
    let project = Project::new();
    assert!(!project.test(&format!("faults.keep_disks = false\n{}", file("", 5)), "1", 0).contains("kept"));
    assert!(project.entries().is_empty());
}

#[test]
#[cfg(feature = "second-tier")]
fn a_lost_write_is_still_found() {
    let project = Project::new();
    let set = "kind = 'set'\nadd = 'PUT /items/${value}'";
    let forgetful = file(", '--no-sync'", 20).replace("kind = \"availability\"", set);
    assert!(project.test(&forgetful, "1", 1).contains("lost-write"));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_file_that_expects_no_restart_gets_none() {
    let project = Project::new();
    assert!(!project.test(&format!("faults.without = ['process']\n{}", file("", 5)), "1", 0).contains(KEPT));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_survey_that_fails_only_on_kept_disks_is_no_finding() {
    let project = Project::new();
    let screen = project.test(&(file("", 5) + FUSSY), "1", 0);
    assert!(screen.contains("`keep_disks = false`") && screen.contains("It passed without them"), "{screen}");
    assert!(!screen.contains(KEPT), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_campaign_finds_the_disks_of_a_dry_run() {
    let project = Project::new();
    project.run(&file("", 5), &["test", "--dry-run"], 0);
    let made = project.entries();
    assert_eq!(made.len(), 1);
    assert!(project.test(&file("", 5), "1", 0).contains(KEPT));
    assert_eq!(project.entries(), made);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_dry_run_that_fails_only_on_kept_disks_passes() {
    let screen = Project::new().run(&(file("", 5) + FUSSY), &["test", "--dry-run"], 0);
    assert!(screen.contains("Trying again with empty ones"), "{screen}");
    assert!(screen.contains("note: the workload works from empty disks"), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn disks_with_a_secret_serve_all_boots_of_a_worker_and_the_report_says_why_they_are_not_kept() {
    let project = Project::new();
    let vault = "[[machine]]\nname = 'vault'\nenv.PASSWORD = 'planted-secret'\nready.log = 'is up'\n\
        command = 'echo $PASSWORD >/data/kept; sync; echo is up; exec sleep 999'\n";
    let secret = file("", 5)
        .replace("[\"store\"]", "['store', 'vault']")
        .replace("port = 80", "machines = 'store'\nport = 80")
        + vault;
    let run = |jobs| {
        let words = ["test", "--first-seed", "24", "--seeds", "2", "--jobs", jobs, "--out", "../out"];
        assert!(project.run(&secret, &words, 0).contains("since they hold a secret"));
        project.hashes()
    };
    assert_eq!(run("1"), run("2"));
}
