//! What `cargo test --workspace --features sim` needs of its host. This test runs before all others, so whatever is
//! missing is named in one message, and not by many failures. It builds in a moment:
//! `cargo test -p all-prerequisites`.

use std::path::Path;
use std::process::{Command, Stdio};

/// Programs, and their packages in Debian. Tests set `PATH` themselves, so that their results do not depend on the
/// caller's.
const IN_USR_BIN: [(&str, &str); 10] = [
    ("bash", "bash"),
    ("cc", "gcc"),
    ("getent", "libc-bin"),
    ("git", "git"),
    ("ldd", "libc-bin"),
    ("mount", "mount"),
    ("python3", "python3"),
    ("setsid", "util-linux"),
    ("tar", "tar"),
    ("unshare", "util-linux"),
];

/// Minimal installations of Python lack these modules.
const PYTHON: &str = "import ctypes, http.server, sqlite3, ssl, sys; sys.exit(sys.version_info < (3, 10))";

/// Some hosts grant the namespaces, and then refuse every mount in them.
const NAMESPACES: &str = "--user --map-root-user --net --pid --fork --mount-proc mount -t tmpfs tmpfs /proc";

/// Something that is there, and still does not do what the tests ask of it.
struct Trial {
    program: &'static str,
    arguments: Vec<&'static str>,
    need: &'static str,
}

impl Trial {
    fn all() -> [Trial; 3] {
        [
            Trial {
                program: "/usr/bin/python3",
                arguments: vec!["-I", "-c", PYTHON],
                need: "Python 3.10 or newer as /usr/bin/python3, with all of its standard library",
            },
            Trial {
                program: "unshare",
                arguments: NAMESPACES.split(' ').collect(),
                need: "user namespaces; `cargo run -p seedstorm-cli -- doctor` says how to allow them here",
            },
            Trial {
                program: "git",
                arguments: vec!["rev-parse", "--git-dir"],
                need: "a clone that git accepts from this user, and not an unpacked archive",
            },
        ]
    }

    /// `None` if it succeeds, and also if its program is missing, which is reported by name.
    fn complaint(&self) -> Option<String> {
        let mut command = Command::new(self.program);
        command.args(&self.arguments).current_dir(env!("CARGO_MANIFEST_DIR")).stdin(Stdio::null());
        let output = command.output().ok().filter(|output| !output.status.success())?;
        let said = String::from_utf8_lossy(&output.stderr);
        let cause = said.lines().last().map(|line| format!("\n    ({line})"));
        Some(format!("{}{}", self.need, cause.unwrap_or_default()))
    }
}

#[test]
fn this_host_has_what_the_tests_need() {
    let is_missing =
        |program: &str| !["/usr/bin", "/bin"].iter().any(|at| Path::new(at).join(program).is_file());
    let (mut complaints, mut packages) = (Vec::new(), Vec::new());
    for (program, package) in IN_USR_BIN.into_iter().filter(|(program, _)| is_missing(program)) {
        complaints.push(format!("`{program}` in /usr/bin"));
        packages.push(package);
    }
    complaints.extend(Trial::all().iter().filter_map(Trial::complaint));
    packages.sort_unstable();
    packages.dedup();
    let install = match packages.is_empty() {
        true => String::new(),
        false => format!("On Debian or Ubuntu: sudo apt-get install {}\n", packages.join(" ")),
    };
    assert!(
        complaints.is_empty(),
        "\nThe tests need what this host lacks:\n  - {}\n\n{install}\
         To run them all the same, add --no-fail-fast. Those that need any of this will fail.\n",
        complaints.join("\n  - ")
    );
}
