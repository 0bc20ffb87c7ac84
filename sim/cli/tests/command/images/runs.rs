//! What a program takes from its image.

use super::fixtures::{Image, file, tar};
use super::registry::Registry;
use super::{TEST, TRACE};
use crate::{Outcome, Sandbox};
use std::fs;
use tar::EntryType::{Link, Symlink};

const EVERY_KEY: &str = include_str!("../../../../../tests/manual/images/seedstorm.toml");
/// What a load needs beside the machine with the image.
const STORE: &str = "[[machine]]\nname = 'store'\nready = { tcp = 80 }\n\
    command = ['${seedstorm}', 'example-server', '--listen', '${host}:80', '--data', '${data}']\n\
    [workload]\nkind = 'set'\nprotocol = 'http'\nport = 80\n\
    add = 'PUT /items/${value}'\nread = 'GET /items'";

fn with_archive() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("app.tar", Image::of_version("1").archive());
    sandbox
}

#[test]
fn the_image_decides_unless_the_file_does() {
    let (sandbox, registry) = (with_archive(), Registry::new());
    registry.push("1", &Image::of_version("1"));
    let (name, own) = (registry.name("1"), "command = ['/entry', 'sleep', '7777']");
    let chosen = "arguments = ['sleep', 8888]\nuser = 'root:staff'\ndirectory = '/new'\nenv.FLAVOUR = 'lime'";
    for (image, keys, line) in [
        (&*name, "", "seen 70:71 50 in /work at /home/app, mint 1: sleep 9999"),
        ("app.tar", "", "seen 70:71 50 in /work at /home/app, mint 1: sleep 9999"),
        (&name, chosen, "seen 0:50 in /new at /root, lime 1: sleep 8888"),
        (&name, own, "seen 70:71 50 in /work at /home/app, mint 1: sleep 7777"),
        ("app.tar", own, "seen 1000:1000 in /data at /data, mint 1: sleep 7777"),
    ] {
        sandbox.use_image(image, keys);
        sandbox.outcome(TRACE).shows(0, &[line]);
    }
}

#[test]
fn files_keep_their_owners_and_modes_in_a_container() {
    let sandbox = with_archive();
    let script = "show() { echo $1 $(stat -c %u:%a /etc /var/lib /var/lib/app /var/lib/app/seed); }; show before; \
                  echo more >>/var/lib/app/seed && mkdir /volume/a /work/a /data/a && show after; \
                  mkdir /etc/a || test -e /removed || echo refused; exec sleep 9999";
    sandbox.use_image("app.tar", &format!("arguments = ['sh', '-c', '{script}']"));
    let owners = "0:755 0:755 70:2750 70:640";
    sandbox.outcome(TRACE).shows(0, &[&format!("before {owners}"), &format!("after {owners}"), "refused"]);
    sandbox.use_image("app.tar", &format!("command = '{script}'"));
    sandbox.outcome(TRACE).shows(0, &["before 1000:755 1000:755 1000:755 1000:640"]);
}

#[test]
fn a_mount_hides_what_the_image_has_in_its_place() {
    let sandbox = with_archive();
    sandbox.write("own/file", "");
    let script = "cd /var/lib/app; echo it has * alone; exec sleep 9999";
    sandbox.use_image(
        "app.tar",
        &format!("arguments = ['sh', '-c', '{script}']\nmounts.'/var/lib/app' = 'own'"),
    );
    sandbox.outcome(TRACE).shows(0, &["it has file alone"]);
}

#[test]
fn a_job_a_client_and_an_upgrade_run_their_images() {
    let sandbox = with_archive();
    sandbox.write("next.tar", Image::of_version("2").archive());
    sandbox.write("seedstorm.toml", EVERY_KEY);
    let fault = "[[fault]]\nat_ms = 500\nfor_ms = 100\nkind = 'upgrade'\nnode = 'app'";
    sandbox.write("case.toml", format!("scenario = 'app'\nseed = 1\nduration_ms = 3000\n{fault}"));
    let lines =
        ["mint 1: sh -c echo migrated", "mint 1: sleep 1", "stopped by its signal", "mint 2: sleep 9999"];
    sandbox.outcome("replay case.toml --trace").shows(0, &lines);
}

#[test]
fn the_files_of_the_next_image_are_newer_than_what_was_cached_of_the_first() {
    let sandbox = with_archive();
    sandbox.write("next.tar", Image::of_version("2").archive());
    let next =
        r#"["sh", "-c", "test /version -nt /data/cache && echo $((6 * 7)) is stale; exec sleep 9999"]"#;
    sandbox.write(
        "seedstorm.toml",
        EVERY_KEY.replace("trap ", ": >/data/cache; trap ").replace(r#"["sleep", "9999"]"#, next),
    );
    let fault = "[[fault]]\nat_ms = 1500\nfor_ms = 100\nkind = 'upgrade'\nnode = 'app'";
    sandbox.write("case.toml", format!("scenario = 'app'\nseed = 1\nduration_ms = 3000\n{fault}"));
    sandbox.outcome("replay case.toml --trace").shows(0, &["42 is stale"]);
}

#[test]
fn a_hostile_archive_runs_for_real_and_writes_nothing_outside_the_cache() {
    let (sandbox, mut image) = (Sandbox::new(), Image::of_version("1"));
    sandbox.write("outside/secret", "kept");
    let outside = sandbox.path("outside").display().to_string();
    let (planted, secret) = (format!("{outside}/planted"), format!("{outside}/secret"));
    image.layers.push(tar(&[
        file("../../../../../outside/planted", b"x"),
        file(&planted, b"x"),
        (Symlink, "away", 0o777, 0, outside.as_bytes()),
        file("away/planted", b"x"),
        file("late/secret", b"x"),
        (Symlink, "late", 0o777, 0, outside.as_bytes()),
        (Symlink, "soft", 0o777, 0, secret.as_bytes()),
        file("soft", b"x"),
        (Link, "hard", 0o777, 0, secret.as_bytes()),
        file("hard", b"x"),
        (Symlink, "volume", 0o777, 0, b"../../../../outside/planted"),
        (Symlink, "etc/hosts", 0o777, 0, secret.as_bytes()),
    ]));
    sandbox.write("app.tar", image.archive());
    let keys = "arguments = ['sh', '-c', 'cat /var/lib/app/seed; exec sleep 9999']\nready = { log = 'seed' }";
    sandbox.use_image("app.tar", &format!("{keys}\n{STORE}"));
    sandbox.outcome(TEST).shows(0, &[]);
    Outcome::of(&mut sandbox.at_home("load --duration 200ms --settle 100ms --save saved")).assert_load_ran();
    let log = fs::read_to_string(sandbox.path("saved/app.log")).unwrap();
    assert!(log.contains("seen 70:71") && log.contains("in /work at /home/app, mint 1"), "{log}");
    assert_eq!(sandbox.cached(), ["image", "root"]);
    assert_eq!(
        (fs::read_dir(&outside).unwrap().count(), fs::read_to_string(&secret).unwrap()),
        (1, "kept".into())
    );
}

#[test]
fn first_words_reach_a_shell_line_behind_an_entry_point() {
    let sandbox = with_archive();
    let keys = "arguments = ['/bin/sh', '-c', 'say() { echo told $1; exec sleep 9999; }; say']\n\
                first_start.words = ['--new']";
    sandbox.use_image("app.tar", keys);
    sandbox.outcome(TRACE).shows(0, &["told --new"]);
}

#[test]
fn a_real_wipe_leaves_what_the_image_has() {
    let (sandbox, mut image) = (Sandbox::new(), Image::of_version("1"));
    image.config["config"]["Volumes"] = serde_json::json!({ "/var/lib/volume": {} });
    sandbox.write("app.tar", image.archive());
    let script = "cd /var/lib; mkdir app/made volume/made && echo holds $(cat app/seed); echo more >>app/seed; \
                  echo is up; exec sleep 9999";
    let renew =
        "[[operation]]\nname = 'renew'\nmachine = 'app'\nsteps = [{ wipe = 'app' }, { start = 'app' }]";
    let keys = format!("arguments = ['sh', '-c', '{script}']\nready = {{ log = 'is up' }}");
    sandbox.use_image("app.tar", &format!("{keys}\n{STORE}\n{renew}"));
    let mut load = sandbox.at_home("load --duration 200ms --settle 100ms --save saved");
    Outcome::of(load.args(["--fault", "at 0s operation renew app"])).assert_load_ran();
    let log = fs::read_to_string(sandbox.path("saved/app.log")).unwrap();
    assert_eq!(log.lines().filter(|line| *line == "holds seed").count(), 2, "{log}");
}

#[test]
fn a_shell_has_the_user_and_the_programs_of_the_image() {
    let sandbox = with_archive();
    sandbox.use_image("app.tar", "");
    let shell = |command| sandbox.outcome(&format!("shell --seed 0 --faults calm --at 1s -- {command}"));
    assert_eq!(shell("id -u").exits_with(0), "70\n");
    shell("ls").shows(127, &["app has no program \"ls\": its image lacks it"]);
}

#[test]
fn record_fetches_the_image_that_it_boots() {
    let (sandbox, registry) = (Sandbox::new(), Registry::new());
    registry.push("1", &Image::of_version("1"));
    let flow = "[workload]\nkind = 'flows'\nprotocol = 'http'\nport = 8080";
    sandbox.use_image(&registry.name("1"), &format!("ready.log = 'seen'\n{flow}"));
    sandbox.outcome("record --port 0 -- /bin/true").shows(2, &["is app:8080"]);
}
