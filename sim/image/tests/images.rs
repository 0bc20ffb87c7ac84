//! Names, accounts, layers and the cache. The command's tests pull and run images.

#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use seedstorm_image::{Account, BadReference, Digest, Reference};
use seedstorm_rootfs::{Cache, ImageError, Kind, Layers, RootFs};
use std::io::{self, BufReader, Read};
use std::path::{Component, Path};
use tar::{Builder, EntryType, Header};

fn header(kind: EntryType, name: &str, target: &str, size: u64) -> Header {
    let mut header = Header::new_gnu();
    header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
    header.as_old_mut().linkname[..target.len()].copy_from_slice(target.as_bytes());
    header.set_entry_type(kind);
    header.set_size(size);
    header.set_cksum();
    header
}

/// Each file holds the text that a link has as its target.
fn layer(members: &[(EntryType, impl AsRef<str>, impl AsRef<str>)]) -> Vec<u8> {
    let mut archive = Builder::new(Vec::new());
    for (kind, name, text) in members {
        let (target, contents) = if kind.is_file() { ("", text.as_ref()) } else { (text.as_ref(), "") };
        archive
            .append(&header(*kind, name.as_ref(), target, contents.len() as u64), contents.as_bytes())
            .unwrap();
    }
    archive.into_inner().unwrap()
}

fn merged(all: impl IntoIterator<Item: Read>) -> Result<RootFs, ImageError> {
    let mut layers = Layers::new(tempfile::tempfile()?);
    all.into_iter().try_for_each(|layer| layers.add(BufReader::new(layer)))?;
    RootFs::open(layers.finish()?)
}

#[test]
fn names_are_read_as_docker_reads_them() {
    let pinned = format!("a.test/b:1@{}", Digest::of(b""));
    for (text, registry, repository, shown) in [
        ("postgres", "docker.io", "library/postgres", "postgres:latest"),
        ("team/app:1.2_b-C", "docker.io", "team/app", "team/app:1.2_b-C"),
        ("index.docker.io/redis:7", "docker.io", "library/redis", "index.docker.io/redis:7"),
        ("localhost/a__b--c", "localhost", "a__b--c", "localhost/a__b--c:latest"),
        ("localhost:5000", "docker.io", "library/localhost", "localhost:5000"),
        ("[::1]:5000/a/b", "[::1]:5000", "a/b", "[::1]:5000/a/b:latest"),
        (&*pinned, "a.test", "b", &*pinned),
    ] {
        let it: Reference = text.parse().unwrap();
        assert_eq!((it.registry(), it.repository(), &*it.to_string()), (registry, repository, shown));
    }
    for (text, error) in [
        ("", BadReference::Name),
        ("--help", BadReference::Name),
        ("a.test/../b", BadReference::Name),
        ("http://a.test/b", BadReference::Registry),
        ("a.test:70000/b", BadReference::Registry),
        ("a:", BadReference::Tag),
        ("a:b?c", BadReference::Tag),
        ("a@md5:0", BadReference::Digest),
    ] {
        assert_eq!(text.parse::<Reference>(), Err(error), "{text}");
    }
}

#[test]
fn users_are_looked_up_as_docker_does() {
    let (users, groups) = ("broken\napp:x:70:71::/home/app:/bin/sh", "staff:x:50:other,app\nrest:x:51:apps");
    let look_up =
        |wanted| Account::look_up(wanted, users, groups).ok().map(|it| (it.owner, it.groups, it.home));
    assert_eq!(look_up(""), Some(([0, 0], vec![], "/".into())));
    assert_eq!(look_up("70"), Some(([70, 71], vec![50], "/home/app".into())));
    assert_eq!(look_up("app:rest"), Some(([70, 51], vec![], "/home/app".into())));
    assert_eq!(look_up("1234"), Some(([1234, 0], vec![], "/".into())));
    assert_eq!((look_up("other"), look_up("app:none")), (None, None));
}

#[test]
fn files_are_read_through_the_links_of_the_image() {
    let (file, link) = (EntryType::Regular, EntryType::Symlink);
    let members =
        [(file, "usr/a", "1"), (link, "lib", "../../usr"), (link, "usr/b", "/lib/./a"), (link, "c", "c")];
    let root = merged([&layer(&members)[..]]).unwrap();
    let read = |path: &str| root.read(path.as_ref(), 1);
    assert_eq!([read("/lib/b"), read("/c"), read("/usr")], [Some(b"1".to_vec()), None, None]);
}

#[test]
fn bombs_are_refused_before_they_are_read() {
    let endless = |kind| io::Cursor::new(*header(kind, "a", "", 17 << 30).as_bytes()).chain(io::repeat(b'a'));
    assert!(matches!(merged([endless(EntryType::Regular)]), Err(ImageError::TooLarge)));
    for kind in [EntryType::GNULongName, EntryType::XHeader] {
        assert!(merged([endless(kind)]).is_err_and(|error| error.to_string().contains("longer than 1 MiB")));
    }
    assert!(matches!(merged([&[0_u8; 1024][..]; 257]), Err(ImageError::TooLarge)));
}

#[test]
fn a_full_cache_drops_only_images_that_nobody_uses() {
    let directory = tempfile::tempdir().unwrap();
    let cache = Cache::at(directory.path()).unwrap();
    let make = |name| cache.get_or_merge(name, |_| Ok::<_, ImageError>(())).unwrap();
    let _used = make("used");
    make("idle");
    // Holes count, and take no room.
    for name in ["used", "idle"] {
        std::fs::File::options().write(true).open(cache.path(name)).unwrap().set_len(1 << 40).unwrap();
    }
    make("new");
    assert_eq!(["used", "idle", "new"].map(|name| cache.path(name).exists()), [true, false, true]);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn a_name_comes_back_and_is_safe_in_a_url(text in "[ab1A./:_@?# -]{0,12}") {
        if let Ok(reference) = text.parse::<Reference>() {
            let shown = reference.to_string();
            prop_assert!(!shown.contains(['?', '#', ' ']) && !shown.starts_with('-'));
            prop_assert!(!reference.repository().contains(".."));
            prop_assert_eq!(shown.parse::<Reference>(), Ok(reference));
        }
    }

    #[test]
    fn no_member_leaves_the_root(
        members in prop::collection::vec((0..4_usize, "(a|b|/|\\.\\./|\\.wh\\.){1,6}", "(a|/|\\.\\./){1,4}"), 0..8),
    ) {
        let kinds = [EntryType::Regular, EntryType::Directory, EntryType::Symlink, EntryType::Link];
        let members = Vec::from_iter(members.iter().map(|(kind, name, text)| (kinds[*kind], name, text)));
        let (first, second) = members.split_at(members.len() / 2);
        let root = merged([&layer(first)[..], &layer(second)]).unwrap();
        for (path, entry) in root.subtree(Path::new("/")) {
            prop_assert!(path.components().skip(1).all(|part| matches!(part, Component::Normal(_))));
            prop_assert!(root.resolve(path).is_none_or(|it| it.is_absolute() && !it.iter().any(|part| part == "..")));
            if let Kind::File { offset, len, .. } = entry.kind {
                prop_assert!(offset % 4096 == 0 && offset + len <= root.file().metadata().unwrap().len());
            }
        }
    }
}
