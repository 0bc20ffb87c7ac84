//! Where a machine's files come from: a directory, an image, or a set-up.

use super::{assert_has, built, harness_fault, on, output, play, sh};
use seedstorm::guest::Command;
use std::fs;
use std::io::Write;

/// A name that ends with `@` is a symbolic link.
fn tar(members: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = tar::Builder::new(Vec::new());
    for (name, bytes) in members {
        let mut header = tar::Header::new_gnu();
        header.set_mode(0o755);
        header.set_size(0);
        if let Some(link) = name.strip_suffix('@') {
            header.set_entry_type(tar::EntryType::Symlink);
            archive.append_link(&mut header, link, str::from_utf8(bytes).unwrap()).unwrap();
        } else {
            header.set_size(bytes.len() as u64);
            archive.append_data(&mut header, name, *bytes).unwrap();
        }
    }
    archive.into_inner().unwrap()
}

/// Two layers, of which the second replaces, removes and hides. `top` leads to them.
fn image(architecture: &str, top: (&str, &[u8])) -> Vec<u8> {
    let cat = fs::read(built("cat")).unwrap();
    let first = tar(&[
        ("app/cat", &cat),
        ("kept", b"1"),
        ("replaced", b"1"),
        ("removed", b"1"),
        ("opaque/old", b"1"),
    ]);
    let second = tar(&[
        ("replaced", b"2"),
        (".wh.removed", b""),
        ("opaque/new", b"2"),
        ("opaque/.wh..wh..opq", b""),
        ("link@", b"/kept"),
    ]);
    let mut zipped = flate2::write::GzEncoder::new(Vec::new(), Default::default());
    zipped.write_all(&second).unwrap();
    let config = format!(r#"{{"architecture":"{architecture}","config":{{"Env":["PATH=/app"]}}}}"#);
    let manifest =
        br#"{"config":{"digest":"sha256:c"},"layers":[{"digest":"sha256:1"},{"digest":"sha256:2"}]}"#;
    tar(&[
        top,
        ("blobs/sha256/m", manifest),
        ("blobs/sha256/c", config.as_bytes()),
        ("blobs/sha256/1", &first),
        ("blobs/sha256/2", &zipped.finish().unwrap()),
    ])
}

const OCI: (&str, &[u8]) = (
    "index.json",
    br#"{"manifests":[{"digest":"sha256:0","platform":{"architecture":"arm64"}},{"digest":"sha256:m"}]}"#,
);
const DOCKER: (&str, &[u8]) =
    ("manifest.json", br#"[{"Config":"blobs/sha256/c","Layers":["blobs/sha256/1","blobs/sha256/2"]}]"#);

fn in_archive<T>(bytes: &[u8], run: impl FnOnce(Command) -> T) -> T {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(bytes).unwrap();
    let paths = "/kept /replaced /removed /opaque/old /opaque/new /link /bin/sh /etc/hostname".split(' ');
    run(Command::new("cat").args(paths).root(&file))
}

#[test]
fn the_layers_of_an_image_are_merged() {
    for top in [OCI, DOCKER] {
        assert_eq!(in_archive(&image("amd64", top), |cat| output(1, cat)).text(), "12--21-client-1");
    }
}

#[test]
fn a_wrong_archive_says_what_is_wrong() {
    assert_has(&in_archive(b"hello", harness_fault), &["docker save"]);
    assert_has(&in_archive(&image("arm64", OCI), harness_fault), &["linux/amd64"]);
    assert_has(
        &in_archive(&image("amd64", ("index.json", b"{")), harness_fault),
        &["\"index.json\" in the archive"],
    );
    assert_has(&in_archive(&image("amd64", OCI)[..6000], harness_fault), &["cut short"]);
}

#[test]
fn links_do_not_lead_out_of_a_directory_that_is_the_root() {
    let outer = tempfile::tempdir().unwrap();
    let root = outer.path().join("root");
    fs::create_dir(&root).and(fs::copy(built("cat"), root.join("cat"))).unwrap();
    fs::write(outer.path().join("file"), "out").and(fs::write(root.join("file"), "in")).unwrap();
    std::os::unix::fs::symlink("../file", root.join("up")).unwrap();
    std::os::unix::fs::symlink(outer.path().join("file"), root.join("away")).unwrap();
    assert_eq!(output(1, Command::new("/cat").args(["/up", "/away", "/../file"]).root(root)).text(), "in-in");
}

#[test]
fn a_set_up_runs_once_and_leaves_no_trace_of_when() {
    let directory = tempfile::tempdir().unwrap();
    let command = sh("echo started >>made").share_as(&directory, "/given").setup(sh("cp /given/input made"));
    let made = |seed, input| {
        fs::write(directory.path().join("input"), input).unwrap();
        let command = command.clone();
        play(seed, async |stage| {
            stage.program("db", command);
            on(&stage, "db", "sleep 1").await;
            stage.crash("db");
            stage.start("db");
            on(&stage, "db", "sleep 1; cat made").await
        })
    };
    let first = made(1, "first\n");
    assert_eq!(first.0, "first\nstarted\nstarted");
    assert_eq!((made(2, "second\n").0, made(1, "third\n").1), first);
    assert_has(
        &harness_fault(sh("").setup(sh("echo no room; exit 4"))),
        &["set-up failed", "code 4", "| no room"],
    );
}
