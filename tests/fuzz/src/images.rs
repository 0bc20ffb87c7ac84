//! The names of images, their accounts and their archives.

use crate::{Target, comes_back};
use seedstorm_image::{Account, Reference};
use seedstorm_rootfs::{Archive, ImageError, Layers, RootFs};
use std::io::Write;
use std::path::Path;

/// The decoders.
pub const TARGETS: &[Target] = &[
    Target { name: "image_name", run: read_name, seeds: || vec![b"a.test:5000/b/c__d:1.2".into()] },
    Target {
        name: "image_accounts",
        run: read_accounts,
        seeds: || vec![b"a:b\na:x:1:2::/c:/d\nb:x:3:e,a".into()],
    },
    Target { name: "image_archive", run: read_archive, seeds: || vec![archive()] },
];

fn read_name(bytes: &[u8]) {
    comes_back(bytes, |bytes| {
        Some(str::from_utf8(bytes).ok()?.parse::<Reference>().ok()?.to_string().into())
    });
}

fn read_accounts(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    if let Ok(account) = Account::look_up(text.lines().next().unwrap_or_default(), &text, &text) {
        assert!(!account.home.is_empty());
    }
}

fn tar(members: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = tar::Builder::new(Vec::new());
    for (name, bytes) in members {
        let mut header = tar::Header::new_gnu();
        header.set_size(bytes.len() as u64);
        archive.append_data(&mut header, name, *bytes).expect("memory takes it");
    }
    archive.into_inner().expect("memory takes it")
}

fn archive() -> Vec<u8> {
    tar(&[
        ("manifest.json", br#"[{"Config":"c","Layers":["1","2"]}]"#),
        ("c", br#"{"architecture":"amd64","config":{"Env":["A=b"]}}"#),
        ("1", &tar(&[("a/b", b"c")])),
        ("2", &tar(&[("a/.wh.b", b""), ("d", b"e")])),
    ])
}

/// What is merged can be opened, and has only absolute paths.
fn read_archive(bytes: &[u8]) {
    let merge = || -> Result<_, ImageError> {
        let (mut file, mut layers) = (tempfile::tempfile()?, Layers::new(tempfile::tempfile()?));
        file.write_all(bytes)?;
        Archive::open(file)?.merge(&mut layers)?;
        Ok(layers.finish()?)
    };
    if let Ok(file) = merge() {
        let root = RootFs::open(file).expect("what was merged can be opened");
        assert!(root.subtree(Path::new("/")).all(|(path, _)| path.iter().all(|part| part != "..")));
    }
}
