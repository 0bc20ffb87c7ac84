//! Names, accounts, layers, pulls and the cache. The command's tests run images.

#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]

mod archives;
mod engines;
mod fixtures;
mod host;
mod layers;
mod logins;
mod pulls;
mod registry;

use fixtures::{header, layer, merged};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use seedstorm_image::{Account, BadReference, Digest, Reference};
use seedstorm_rootfs::{Cache, ImageError, Kind};
use std::io::{self, Read};
use std::path::{Component, Path};
use tar::EntryType;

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
    host::in_its_own_process(|| {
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
    });
}

#[test]
fn what_an_older_release_has_merged_is_not_used_and_goes_when_room_is_needed() {
    host::in_its_own_process(|| {
        let directory = tempfile::tempdir().unwrap();
        let (cache, old) = (Cache::at(directory.path()).unwrap(), |name| directory.path().join(name));
        std::fs::create_dir(old("app.root")).unwrap();
        std::fs::write(old("app.lock"), "")
            .and(std::fs::write(old("app.image"), "seedstorm-root-1"))
            .unwrap();
        std::fs::File::options().write(true).open(old("app.image")).unwrap().set_len(1 << 40).unwrap();
        assert!(!cache.path("app").exists());
        assert_ne!(cache.unpacked("app", |_| Ok(())).unwrap().file_name(), old("app.root").file_name());
        cache.get_or_merge("app", |_| Ok::<_, ImageError>(())).unwrap();
        assert_eq!(
            [old("app.image"), old("app.root"), cache.path("app")].map(|it| it.exists()),
            [false, false, true]
        );
    });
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
        let root = match merged([&layer(first)[..], &layer(second)]) {
            Err(ImageError::BrokenLink(_)) => return Ok(()),
            root => root.unwrap(),
        };
        for (path, entry) in root.subtree(Path::new("/")) {
            prop_assert!(path.components().skip(1).all(|part| matches!(part, Component::Normal(_))));
            prop_assert!(path.parent().is_none_or(|it| root.get(it).is_some_and(|it| it.kind == Kind::Directory)));
            prop_assert!(root.resolve(path).is_none_or(|it| it.is_absolute() && !it.iter().any(|part| part == "..")));
            if let Kind::File { offset, len, .. } = entry.kind {
                prop_assert!(offset % 4096 == 0 && offset + len <= root.file().metadata().unwrap().len());
            }
        }
    }
}
