//! A user's home, cache and programs. A fetch reads the environment, so each is made by this program as a child.

use seedstorm_image::{Cause, fetch};
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use tempfile::TempDir;

const WANTED: &str = "IMAGE_TO_FETCH";
const IS_ALONE: &str = "TEST_IS_ALONE";

pub struct Host {
    home: TempDir,
    pub variables: Vec<(&'static str, String)>,
}

/// In a child, this is what fetches.
#[test]
fn a_wrong_policy_is_refused() {
    let Ok(name) = std::env::var(WANTED) else {
        let host = Host { variables: vec![("SEEDSTORM_PULL", "always".into())], ..Host::new() };
        return drop(host.shows("127.0.0.1:1/app", &[&Cause::Policy.to_string()]));
    };
    match fetch(&name.parse().unwrap()) {
        Ok(image) => eprintln!("got {}.", String::from_utf8(image.read("/version").unwrap()).unwrap()),
        Err(error) => eprintln!("error: {error}"),
    }
}

/// Runs the body of the calling test in a process that runs no other test.
///
/// A test needs that if it expects a lock to end when its file is closed. A child that another test starts holds a copy
/// of every descriptor until its `exec`, and so keeps the lock for that long.
pub fn in_its_own_process(body: impl FnOnce()) {
    if std::env::var_os(IS_ALONE).is_some() {
        return body();
    }
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", std::thread::current().name().unwrap()]).env(IS_ALONE, "1");
    let said = String::from_utf8(child.output().unwrap().stdout).unwrap();
    assert!(said.contains(" 1 passed; 0 failed"), "{said}");
}

impl Host {
    pub fn new() -> Self {
        Host { home: tempfile::tempdir().unwrap(), variables: Vec::new() }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    pub fn write(&self, name: &str, bytes: impl AsRef<[u8]>) {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path(name), bytes).unwrap();
    }

    pub fn install(&self, name: &str, script: &str) {
        // A child of another test's thread could inherit a descriptor for writing, and Linux would refuse to run it.
        self.write("script", format!("#!/bin/sh\nPATH=/usr/bin:/bin\ncd \"$HOME\"\n{script}\n"));
        let mut install = Command::new("install");
        install.arg("-D").arg(self.path("script")).arg(self.path("bin").join(name));
        assert!(install.status().unwrap().success());
    }

    /// Fetches, and gives what was printed, which must hold all of `texts`. No engine of this host is asked.
    #[track_caller]
    pub fn shows(&self, name: &str, texts: &[&str]) -> String {
        let mut child = Command::new(std::env::current_exe().unwrap());
        child.args(["--exact", "host::a_wrong_policy_is_refused", "--nocapture"]).stdin(Stdio::null());
        child.env_clear().env(WANTED, name).env("PATH", self.path("bin")).envs(self.variables.clone());
        child.env("HOME", self.home.path()).env("XDG_RUNTIME_DIR", self.path("run"));
        let said = String::from_utf8(child.output().unwrap().stderr).unwrap();
        assert!(texts.iter().all(|text| said.contains(text)), "{texts:?}: {said}");
        said
    }

    /// The files of the cache with this ending, the longest first.
    pub fn cached(&self, ending: &str) -> Vec<PathBuf> {
        let files = fs::read_dir(self.path(".cache/seedstorm/images")).unwrap().map(|it| it.unwrap().path());
        let mut files = Vec::from_iter(files.filter(|path| path.extension().is_some_and(|it| it == ending)));
        files.sort_by_key(|path| std::cmp::Reverse(path.metadata().unwrap().len()));
        files
    }
}
