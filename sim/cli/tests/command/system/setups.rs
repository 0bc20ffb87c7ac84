//! The disk of a set-up is kept between commands, and the cache changes nothing but their time.

use crate::{Outcome, Sandbox};
use std::collections::BTreeSet;
use std::fs::{self, File, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, SystemTime};

const REPLAY: [&str; 7] = ["replay", "--seed", "0", "--faults", "calm", "--seed-wall-limit", "1h"];

const SYSTEM: &str = r#"
faults = { duration = "100ms" }
invariant = [{ name = "nothing", command = ["/bin/sh", "-c", ":"] }]

[[machine]]
name = "db"
setup = ["/bin/sh", "setup.sh", "word"]
command = ["/bin/sh", "main.sh"]
files = { given = "one" }
env = { MODE = "plain", PASSWORD = "planted/secret" }
user = 1000
cores = 2
"#;

/// What it prints is a part of the run's hash.
const MAIN: &str = r#"while read -r line; do echo "$line"; done </data/made; exec sleep 1000"#;

/// It reads, lists, finds and misses.
const SETUP: &str = r#"
exec >/data/made
read -r line <read; echo "$line" $1 $MODE listed/*
read -r line <link; echo "$line"
[ -x seen ]; echo $?
[ -e absent ]; echo $?
"#;

/// A system, and a home beside it.
struct Project(Sandbox);

/// Where the disk of a run came from.
#[derive(Debug, PartialEq)]
enum Disk {
    Made,
    Found,
}

impl Project {
    fn new(setup: &str) -> Self {
        let sandbox = Sandbox::new();
        let files = [("seedstorm.toml", SYSTEM), ("main.sh", MAIN), ("setup.sh", setup), ("read", "a\n")];
        for (name, text) in files.into_iter().chain(["other", "seen", "listed/a"].map(|name| (name, "b\n"))) {
            sandbox.write(&format!("app/{name}"), text);
        }
        symlink("read", sandbox.path("app/link")).unwrap();
        Project(sandbox)
    }

    fn command(&self) -> Command {
        let mut command = self.0.command(&REPLAY);
        command.current_dir(self.0.path("app")).env("HOME", self.0.path("home"));
        command
    }

    fn cache(&self) -> PathBuf {
        self.0.path("home/.cache/seedstorm/setups")
    }

    fn entries(&self) -> Vec<PathBuf> {
        let files = fs::read_dir(self.cache()).into_iter().flatten();
        Vec::from_iter(BTreeSet::from_iter(files.map(|file| file.unwrap().path())))
    }

    /// Where `run` has got its disk. Old entries are held open, so that no new one gets the inode number of one.
    fn watching<T>(&self, run: impl FnOnce() -> T) -> (Disk, T) {
        let files =
            || self.entries().into_iter().filter(|path| path.is_file()).map(|it| File::open(it).unwrap());
        let ino = |file: &File| file.metadata().unwrap().ino();
        let (before, output) = (Vec::from_iter(files()), run());
        assert!(files().next().is_some(), "nothing is kept");
        let is_new = |file: File| before.iter().all(|old| ino(old) != ino(&file));
        (if files().any(is_new) { Disk::Made } else { Disk::Found }, output)
    }

    fn run(&self) -> (Disk, String) {
        self.watching(|| hash(&mut self.command()))
    }

    fn edit(&self, old: &str, new: &str) {
        let text = self.0.read("app/seedstorm.toml");
        assert!(text.contains(old), "{old}");
        self.0.write("app/seedstorm.toml", text.replace(old, new));
    }

    fn start(&self) -> Child {
        self.command().stdout(Stdio::piped()).spawn().unwrap()
    }
}

fn hash_in(screen: &str) -> String {
    screen.split_once(" hash ").expect(screen).1[..16].to_owned()
}

#[track_caller]
fn hash(command: &mut Command) -> String {
    hash_in(&Outcome::of(command).exits_with(0))
}

fn hash_of(child: Child) -> String {
    hash_in(&String::from_utf8(child.wait_with_output().unwrap().stdout).unwrap())
}

fn set_modified(path: &Path, time: SystemTime) {
    File::open(path).unwrap().set_modified(time).unwrap();
}

#[test]
fn a_run_and_its_case_are_the_same_with_a_disk_that_was_made_or_found() {
    let project = Project::new(
        "cd /data; echo gone >gone; mkdir -m 1750 deep; rm gone; echo text >deep/file; ln deep/file hard
         ln -s deep/file soft; mkfifo pipe; truncate -s 20000 holes; echo end >>holes; chmod 4710 holes
         touch -d @5.25 hard",
    );
    let shown =
        "cd /data; stat -c '%N %i %f %h %u %g %s %b %.9W %.9X %.9Y %.9Z' . * deep/*; cksum holes soft";
    project.0.write("app/main.sh", format!("{shown}; exec sleep 1000"));
    let saved = |cache: &str| {
        let hash = hash(project.command().args(["--save", "../saved"]).env("SEEDSTORM_CACHE", cache));
        let files = ["case.toml", "output.log"].map(|name| project.0.read(&format!("saved/{name}")));
        fs::remove_dir_all(project.0.path("saved")).unwrap();
        (hash, files)
    };
    let uncached = saved("off");
    let [case, output] = &uncached.1;
    assert!(
        case.contains("setup.sh") && output.contains("deep/file") && output.contains("20004"),
        "{uncached:?}"
    );
    assert!(!project.0.path("home").exists() && !project.0.path("app/off").exists());
    assert_eq!(project.watching(|| saved("")), (Disk::Made, uncached.clone()));
    assert_eq!(project.watching(|| saved("")), (Disk::Found, uncached));
    let modes =
        [project.cache(), project.entries().remove(0)].map(|it| it.metadata().unwrap().mode() & 0o777);
    assert_eq!(modes, [0o700, 0o600]);
}

#[test]
fn a_disk_is_made_again_when_the_host_answers_otherwise() {
    let project = Project::new(SETUP);
    let path = |name: &str| project.0.path(&format!("app/{name}"));
    let mut hashes = BTreeSet::from([project.run().1]);
    let mut has_changed = |what: &str| {
        let (disk, hash) = project.run();
        assert!(disk == Disk::Made && hashes.insert(hash), "{what}: {disk:?}");
    };
    let modified = path("read").metadata().unwrap().modified().unwrap();
    project.0.write("app/read", "c\n");
    set_modified(&path("read"), modified);
    has_changed("the bytes of a file, with the same length and time");
    project.0.write("app/listed/b", "");
    has_changed("a list");
    fs::set_permissions(path("seen"), Permissions::from_mode(0o755)).unwrap();
    has_changed("the mode of a file that was not read");
    project.0.write("app/absent", "");
    has_changed("a file that was missing");
    fs::remove_file(path("link")).and_then(|()| symlink("other", path("link"))).unwrap();
    has_changed("the target of a link");
    set_modified(&path("seen"), SystemTime::UNIX_EPOCH);
    assert_eq!(project.run().0, Disk::Made);
    project.0.write("app/unasked", "");
    assert_eq!((project.run().0, project.entries().len()), (Disk::Found, 1));
}

#[test]
fn reports_beside_the_file_change_no_list() {
    let project = Project::new("echo * >/data/made");
    let (_, first) = project.run();
    hash(project.command().args(["--save", "saved"]).env("SEEDSTORM_CACHE", "off"));
    assert_eq!(project.run(), (Disk::Found, first));
    fs::remove_file(project.0.path("app/saved/events.log")).unwrap();
    assert_eq!(project.run().0, Disk::Made);
}

#[test]
fn each_recipe_and_each_build_has_its_own_disk() {
    let project = Project::new(SETUP);
    project.run();
    let edits = [
        ("word", "other"),
        ("plain", "fancy"),
        ("\"one\"", "\"two\""),
        ("user = 1000", "user = 0"),
        ("cores = 2", "cores = 3"),
        ("\"db\"", "\"store\""),
        // It moves the machine to another address.
        ("[[machine]]", "[[machine]]\nname = 'first'\ncommand = ['sleep', '1000']\n[[machine]]"),
    ];
    for (count, (old, new)) in (2..).zip(edits) {
        project.edit(old, new);
        assert_eq!((project.run().0, project.entries().len()), (Disk::Made, count), "{new}");
    }
    project.edit("100ms", "200ms");
    assert_eq!(project.run().0, Disk::Found);

    // By another process: a child of another test would hold a file open that this one writes.
    let rebuild = r#"cp "$0" "$1"; /usr/bin/python3 -c '
import sys
with open(sys.argv[1], "r+b") as file:
    note = file.read(4096).find(b"\3\0\0\0GNU\0")
    if note > 0: file.seek(note + 8); file.write(b"another")' "$1""#;
    let other = project.0.path("other");
    let mut shell = Command::new("/bin/sh");
    Outcome::of(shell.args(["-ec", rebuild, env!("CARGO_BIN_EXE_seedstorm")]).arg(&other)).exits_with(0);
    let mut command = Command::new(other);
    command.args(REPLAY).current_dir(project.0.path("app")).env_clear().env("HOME", project.0.path("home"));
    assert_eq!(project.watching(|| hash(&mut command)).0, Disk::Made);
}

#[test]
fn a_damaged_cache_costs_only_time() {
    let project = Project::new(SETUP);
    project.edit("word", "foreign");
    project.run();
    let foreign = fs::read(&project.entries()[0]).unwrap();
    fs::remove_dir_all(project.0.path("home")).unwrap();
    project.edit("foreign", "word");
    let (_, expected) = project.run();
    let entry = project.entries().remove(0);
    let whole = fs::read(&entry).unwrap();
    let mut flipped = whole.clone();
    flipped[whole.windows(5).position(|bytes| bytes == b"plain").unwrap()] ^= 1;
    for damaged in [&flipped, &whole[..whole.len() / 2], &whole[..3], &[], &foreign] {
        fs::write(&entry, damaged).unwrap();
        assert_eq!(project.run(), (Disk::Made, expected.clone()), "{} bytes", damaged.len());
    }
    fs::remove_file(&entry).unwrap();
    assert!(Command::new("mkfifo").arg(&entry).status().unwrap().success());
    assert_eq!(project.run(), (Disk::Made, expected.clone()));
    assert_eq!(project.run(), (Disk::Found, expected.clone()));
    assert_eq!(hash(project.command().env("SEEDSTORM_CACHE", entry.join("below a file"))), expected);
}

#[test]
fn the_cache_lies_where_the_user_says() {
    let project = Project::new(SETUP);
    for (variable, below) in [("XDG_CACHE_HOME", "seedstorm/setups"), ("SEEDSTORM_CACHE", "setups")] {
        hash(project.command().env(variable, project.0.path(variable)));
        assert_eq!(fs::read_dir(project.0.path(variable).join(below)).unwrap().count(), 1);
    }
    assert!(!project.0.path("home").exists());
}

#[test]
fn the_least_recently_used_disks_make_room() {
    let project = Project::new("printf %0${SIZE}d 0 >/data/large; : >/data/made");
    project.edit("MODE = \"plain\"", "SIZE = \"${env:SIZE}\"");
    let run = |size: u32| {
        let mut command = project.command();
        command.env("SEEDSTORM_CACHE_MIB", "1").env("SIZE", size.to_string());
        project.watching(|| hash(&mut command)).0
    };
    let sizes = || Vec::from_iter(project.entries().iter().map(|it| it.metadata().unwrap().len()));
    run(230_000);
    project.0.write("home/.cache/seedstorm/setups/notes.disk", "");
    let rest = [230_001, 230_002, 230_003, 230_000, 230_004, 230_000, 230_001].map(run);
    assert_eq!(rest, [Disk::Made, Disk::Made, Disk::Made, Disk::Found, Disk::Made, Disk::Found, Disk::Made]);
    run(300_000);
    let (empty, kept): (Vec<u64>, Vec<u64>) = sizes().into_iter().partition(|len| *len == 0);
    assert!(empty.len() == 2 && kept.len() == 4 && kept.iter().sum::<u64>() <= 1 << 20, "{:?}", sizes());
}

#[test]
fn a_disk_with_a_secret_is_not_kept() {
    for written in
        ["echo x${PASSWORD}x >made", "echo planted%2Fsecret >made", "ln -s $PASSWORD link; : >made"]
    {
        let project = Project::new(&format!("cd /data; {written}"));
        project.run();
        assert_eq!(
            Vec::from_iter(project.entries().iter().map(|it| fs::read(it).unwrap())),
            [b""],
            "{written}"
        );
    }
}

#[test]
fn several_commands_share_one_cache() {
    let project = Project::new(SETUP);
    let hashes = BTreeSet::from([(); 4].map(|()| project.start()).map(hash_of));
    let (disk, expected) = project.run();
    assert_eq!((disk, hashes), (Disk::Found, BTreeSet::from([expected])));
    assert_eq!(project.entries().len(), 1);
}

/// How many processes have a file open.
fn holders(path: &Path) -> usize {
    let descriptors = |process: fs::DirEntry| fs::read_dir(process.path().join("fd")).into_iter().flatten();
    let all = fs::read_dir("/proc")
        .unwrap()
        .flatten()
        .filter(|it| it.file_name().as_encoded_bytes()[0].is_ascii_digit())
        .flat_map(descriptors);
    all.flatten().filter(|it| fs::read_link(it.path()).is_ok_and(|target| target == path)).count()
}

#[test]
fn others_wait_for_whoever_makes_a_disk_unless_it_stands_still() {
    let project = Project::new(SETUP);
    let (_, expected) = project.run();
    let (entry, aside) = (project.entries().remove(0).canonicalize().unwrap(), project.0.path("aside"));
    let claim = || File::create(entry.with_extension("lock")).inspect(|file| file.lock().unwrap()).unwrap();
    fs::rename(&entry, &aside).unwrap();
    let (lock, ino) = (claim(), aside.metadata().unwrap().ino());
    let mut waiting = [(); 2].map(|()| project.start());
    for beats in (1..).take_while(|_| holders(&entry.with_extension("lock")) < 3) {
        assert!(waiting.iter_mut().all(|child| child.try_wait().unwrap().is_none()), "one has not waited");
        lock.set_len(beats).unwrap();
        std::thread::sleep(Duration::from_millis(50));
    }
    fs::hard_link(&aside, &entry).and_then(|()| lock.unlock()).unwrap();
    assert_eq!(waiting.map(hash_of), [expected.as_str(); 2]);
    assert_eq!(entry.metadata().unwrap().ino(), ino);

    fs::remove_file(&entry).unwrap();
    let _silent = claim();
    assert_eq!(project.run(), (Disk::Made, expected));
}
