//! Where an image comes from, and what the cache and a case keep of it.

use super::fixtures::Image;
use super::registry::{LOGIN, PASSWORD, Registry};
use super::{TEST, TRACE};
use crate::{Outcome, Sandbox};
use seedstorm_image::Digest;
use serde_json::json;
use std::fs;
use std::process::Stdio;

const REPLAY: &str = "replay out/failures/seed-0/case.toml";
/// Only version 1 ends by itself.
const FAILS_IN_1: &str =
    "arguments = ['sh', '-c', 'sleep 1.5; test $(cat /version) != 1 && exec sleep 9999']";

fn with_version_1() -> (Sandbox, Registry) {
    let (sandbox, registry) = (Sandbox::new(), Registry::new());
    registry.push("new", &Image::of_version("1"));
    sandbox.use_image(&registry.name("new"), "");
    (sandbox, registry)
}

#[test]
fn an_image_is_pulled_once_follows_its_tag_and_works_offline() {
    let (sandbox, registry) = with_version_1();
    let start = |_| sandbox.at_home(TRACE).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    [0, 1, 2].map(start).iter_mut().for_each(|child| assert!(child.wait().unwrap().success()));
    assert!(!sandbox.outcome(TRACE).shows(0, &["mint 1"]).contains("pulling"));
    assert_eq!((registry.downloads(), &*sandbox.cached().join(" ")), (4, "image layer layer layer tag"));

    registry.push("new", &Image::of_version("2"));
    Outcome::of(sandbox.at_home(TRACE).env("SEEDSTORM_PULL", "missing")).shows(0, &["mint 1"]);
    sandbox.outcome(TRACE).shows(0, &["pulling", "mint 2"]);
    assert_eq!(registry.downloads(), 6, "only the configuration and the new layer");
    registry.state().is_down = true;
    sandbox.outcome(TRACE).shows(0, &["is taken from the cache", "mint 2"]);
    sandbox.outcome(TEST).shows(0, &["differs from your system in 1"]);
}

#[test]
fn a_failed_pull_leaves_the_cache_whole() {
    let (sandbox, registry) = with_version_1();
    sandbox.outcome(TRACE).shows(0, &["mint 1"]);
    let (image, before) = (Image::of_version("2"), sandbox.cached());
    registry.push("new", &image);
    let (name, sound) = (Digest::of(&image.layers[2]).to_string(), &image.layers[2]);
    for wrong in [sound.iter().map(|byte| !byte).collect(), sound[..9].to_vec(), sound.repeat(2)] {
        registry.state().documents.insert(name.clone(), wrong);
        sandbox.outcome(TRACE).shows(2, &["line 3", &name, "has another digest"]);
        assert_eq!(sandbox.cached(), before);
    }
    Outcome::of(sandbox.at_home(TRACE).env("SEEDSTORM_PULL", "never")).shows(0, &["mint 1"]);
    registry.push("new", &image);
    sandbox.outcome(TRACE).shows(0, &["mint 2"]);

    for file in fs::read_dir(sandbox.path("home/.cache/seedstorm/images")).unwrap().flatten() {
        let len = file.metadata().unwrap().len();
        fs::File::options().write(true).open(file.path()).unwrap().set_len(len / 2).unwrap();
    }
    sandbox.outcome(TRACE).shows(0, &["pulling", "mint 2"]);
}

#[test]
fn credentials_come_from_docker_a_helper_or_podman_and_are_never_shown() {
    let (sandbox, registry) = with_version_1();
    registry.state().is_private = true;
    let (host, login) = (registry.address.to_string(), format!("docker login {}", registry.address));
    sandbox.outcome(TRACE).shows(2, &["you have none", &login]);
    sandbox.install(
        "docker-credential-broken",
        &format!("cat >/dev/null; echo {PASSWORD}; echo {PASSWORD} >&2; exit 1"),
    );
    let answer = json!({ "Username": "tester", "Secret": PASSWORD });
    sandbox.install("docker-credential-vault", &format!("test $(cat) = {host} && echo '{answer}'"));
    sandbox.install("docker-credential-blank", r#"cat >/dev/null; echo '{"Username": "", "Secret": ""}'"#);
    let (docker, podman) = ("home/.docker/config.json", "home/.config/containers/auth.json");
    for (file, text, code, words) in [
        (
            docker,
            json!({ "auths": { &host: { "username": "other", "password": PASSWORD } } }),
            2,
            "refuses your credentials",
        ),
        (docker, json!({ "credsStore": "broken" }), 2, "helper gives none"),
        (docker, json!({ "credsStore": "blank" }), 2, "you have none"),
        (docker, json!({ "auths": { &host: { "auth": LOGIN } } }), 0, "pulling"),
        (docker, json!({ "credHelpers": { &host: "vault" } }), 0, "pulling"),
        (podman, json!({ "auths": { &host: { "auth": LOGIN } } }), 0, "pulling"),
    ] {
        fs::remove_dir_all(sandbox.path("home")).unwrap();
        sandbox.write(file, text.to_string());
        let screen = sandbox.outcome(TRACE).shows(code, &[words]);
        assert!(![PASSWORD, LOGIN, "granted-token"].iter().any(|secret| screen.contains(secret)), "{screen}");
    }
    fs::remove_dir_all(sandbox.path("home/.cache")).unwrap();
    registry.state().realm = Some("ftp://127.0.0.1:1/token");
    sandbox.outcome(TRACE).shows(2, &["no service for tokens that speaks HTTPS"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_case_keeps_its_digest_when_the_tag_moves() {
    let (sandbox, registry) = (Sandbox::new(), Registry::new());
    let digest = registry.push("new", &Image::of_version("1"));
    sandbox.use_image(&registry.name("new"), FAILS_IN_1);
    sandbox.outcome(TEST).shows(1, &["no-stop"]);
    registry.push("new", &Image::of_version("2"));
    Outcome::of(sandbox.at_home(REPLAY).env("SEEDSTORM_CACHE", "seedstorm.toml"))
        .shows(2, &["the cache cannot be used"]);
    sandbox.outcome(&format!("{REPLAY} --current-env")).shows(0, &[&format!("was {digest}, and is")]);
    fs::remove_dir_all(sandbox.path("home")).unwrap();
    sandbox.outcome(REPLAY).shows(1, &["the same run as recorded", &digest]);

    fs::remove_dir_all(sandbox.path("home")).unwrap();
    registry.state().documents.remove(&digest);
    sandbox.outcome(REPLAY).shows(2, &[&digest, "cannot be had", "--current-env"]);
}

#[test]
fn the_store_of_docker_or_podman_comes_first() {
    for (engine, prefix) in [("docker", "sha256:"), ("podman", "")] {
        let (sandbox, registry) = (Sandbox::new(), Registry::new());
        let name = registry.name("built");
        let build = |version| {
            let image = Image::of_version(version);
            let id = image.id().to_string().replace("sha256:", prefix);
            sandbox.write(
                "inspected",
                json!([{ "Id": id, "Architecture": "amd64", "RepoDigests": [] }]).to_string(),
            );
            sandbox.write(&image.id().to_string(), image.archive());
        };
        let script = format!(
            "case \"$*\" in 'image inspect {name}') cat inspected;; 'image save '*) cat $3;; *) exit 1;; esac"
        );
        sandbox.install(engine, &script);
        sandbox.use_image(&name, FAILS_IN_1);
        build("1");
        sandbox.outcome(TEST).shows(1, &[&format!("from {engine}")]);
        build("2");
        sandbox.outcome(TRACE).shows(0, &["mint 2"]);
        sandbox.outcome(REPLAY).shows(1, &["the same run as recorded"]);
        build("3");
        fs::remove_file(sandbox.path(&Image::of_version("3").id().to_string())).unwrap();
        sandbox.outcome(TRACE).shows(2, &[&format!("`{engine} image save` has failed: cat")]);
        assert_eq!((registry.state().requests.len(), sandbox.cached()), (0, vec!["image".into(); 2]));
    }
}

#[test]
fn an_error_says_what_to_do_and_a_wrong_file_pulls_nothing() {
    let (sandbox, registry) = with_version_1();
    sandbox.write("rootfs/etc/passwd", "");
    sandbox.write("images/app.tar", "");
    let name = registry.name("new");
    for (image, keys, words) in [
        (&*name, "after = 'nobody'", "unknown machine"),
        (&name, "command = ['a']\narguments = ['b']", "line 5: `command` is the whole command line"),
        ("images/ap.tar", "", "did you mean `app.tar`?"),
        ("images/app.tar", "", "docker save"),
        ("./missing", "", "No such file"),
        ("rootsf", "", "did you mean `rootfs`?"),
        ("rootfs", "", "is a directory, which has no entry point"),
        ("rootfs", "command = ['a']\nuser = 'app'", "has no user \"app\""),
        ("App:1", "", "lowercase letters"),
        ("app@sha256:0", "", "64 hexadecimal digits"),
        ("shop-web", "", "docker compose build"),
    ] {
        sandbox.use_image(image, keys);
        // Only a name on loopback may be pulled.
        let policy = if image == name { "newer" } else { "never" };
        Outcome::of(sandbox.at_home(TEST).env("SEEDSTORM_PULL", policy)).assert_error(words);
    }
    assert_eq!(registry.state().requests, [""; 0]);

    let mut foreign = Image::of_version("1");
    foreign.config["architecture"] = "riscv64".into();
    registry.push("foreign", &foreign);
    for (tag, keys, words) in [
        ("old", "", "check its name and its tag"),
        ("foreign", "", "linux/amd64"),
        ("new", "user = 'ap'", "line 4"),
    ] {
        sandbox.use_image(&registry.name(tag), keys);
        sandbox.outcome(TEST).shows(2, &[words]);
    }
}
