//! `image`, against a registry on loopback and a script that stands in for Docker.

mod drafts;
mod fixtures;
mod pulls;
mod registry;
mod runs;

use crate::{Outcome, Sandbox};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

const TRACE: &str = "replay --seed 0 --trace --faults calm";
const TEST: &str = "test --seeds 1 --jobs 1 --no-shrink --faults calm --seed-wall-limit 1h --out out";
const CHECKS: &str =
    "[[invariant]]\nname = 'shell'\nmachine = 'app'\ncommand = ':'\n[faults]\nduration = '1s'";

impl Sandbox {
    /// A file whose one machine has this image, and these keys.
    fn use_image(&self, image: &str, keys: &str) {
        self.write(
            "seedstorm.toml",
            format!("[[machine]]\nname = 'app'\nimage = '{image}'\n{keys}\n{CHECKS}"),
        );
    }

    /// With a home of its own, and only the programs in `bin`: no engine of this host is asked.
    fn at_home(&self, line: &str) -> Command {
        let mut command = self.command(&Vec::from_iter(line.split(' ')));
        command.env("HOME", self.path("home")).env("PATH", self.path("bin"));
        command
    }

    fn outcome(&self, line: &str) -> Outcome {
        Outcome::of(&mut self.at_home(line))
    }

    fn install(&self, name: &str, script: &str) {
        // A child of another test's thread could inherit a descriptor for writing, and Linux would refuse to run it.
        self.write(
            "script",
            format!("#!/bin/sh\nPATH=/usr/bin:/bin\ncd '{}'\n{script}\n", self.path("").display()),
        );
        fs::set_permissions(self.path("script"), Permissions::from_mode(0o755)).unwrap();
        fs::create_dir_all(self.path("bin")).unwrap();
        assert!(
            Command::new("cp")
                .arg(self.path("script"))
                .arg(self.path("bin").join(name))
                .status()
                .unwrap()
                .success()
        );
    }

    /// The endings of the files in the cache, but for locks.
    fn cached(&self) -> Vec<String> {
        let files = fs::read_dir(self.path("home/.cache/seedstorm/images")).unwrap().flatten();
        let endings = files.map(|it| it.file_name().to_string_lossy().rsplit('.').next().unwrap().to_owned());
        let mut endings = Vec::from_iter(endings.filter(|ending| ending != "lock"));
        endings.sort();
        endings
    }
}

impl Outcome {
    /// It has ended with `code`, and printed all of `texts` to either stream.
    #[track_caller]
    fn shows(self, code: i32, texts: &[&str]) -> String {
        let screen = format!("{}{}", self.stdout, self.stderr);
        assert!(
            self.code == Some(code) && texts.iter().all(|text| screen.contains(text)),
            "{texts:?}: {self:#?}"
        );
        screen
    }
}
