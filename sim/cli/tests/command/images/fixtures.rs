//! Small images, made of this host's shell and a few of its tools.

use seedstorm_image::Digest;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io::Write;
use std::process::Command;
use std::sync::LazyLock;
use tar::{Builder, EntryType, Header};

const TOOLS: [&str; 6] = ["sh", "cat", "id", "sleep", "stat", "mkdir"];
const ENTRY: &str = "#!/bin/sh\necho \"seen $(id -u):$(id -G) in $PWD at $HOME, \
                     $FLAVOUR $(cat /version): $*\"\nexec \"$@\"\n";
/// A kind, a name, a mode, an owner, and contents or a target.
pub type Member<'a> = (EntryType, &'a str, u32, u64, &'a [u8]);

/// Names are written as they are, whatever they hold.
pub fn tar(members: &[Member<'_>]) -> Vec<u8> {
    let mut archive = Builder::new(Vec::new());
    for &(kind, name, mode, owner, bytes) in members {
        let mut header = Header::new_gnu();
        header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
        let contents = if kind.is_file() { bytes } else { &[][..] };
        header.as_old_mut().linkname[..bytes.len() - contents.len()]
            .copy_from_slice(&bytes[contents.len()..]);
        header.set_entry_type(kind);
        header.set_mode(mode);
        header.set_uid(owner);
        header.set_gid(owner);
        header.set_size(contents.len() as u64);
        header.set_cksum();
        archive.append(&header, contents).unwrap();
    }
    archive.into_inner().unwrap()
}

pub fn file<'a>(name: &'a str, bytes: &'a [u8]) -> Member<'a> {
    (EntryType::Regular, name, 0o755, 0, bytes)
}

static PROGRAMS: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let tools = TOOLS.map(|name| format!("/bin/{name}"));
    let linked = String::from_utf8(Command::new("ldd").args(&tools).output().unwrap().stdout).unwrap();
    let paths =
        linked.split_whitespace().filter(|word| word.starts_with('/')).map(|word| word.trim_end_matches(':'));
    let files = Vec::from_iter(
        BTreeSet::from_iter(paths).into_iter().map(|path| (path, std::fs::read(path).unwrap())),
    );
    tar(&Vec::from_iter(files.iter().map(|(path, bytes)| file(&path[1..], bytes))))
});

pub struct Image {
    pub config: Value,
    pub layers: Vec<Vec<u8>>,
}

impl Image {
    /// With a plain layer, one of gzip and one of zstd.
    pub fn of_version(version: &str) -> Self {
        let first = tar(&[
            file("entry", ENTRY.as_bytes()),
            file("etc/passwd", b"root:x:0:0::/root:/bin/sh\napp:x:70:71::/home/app:/bin/sh\n"),
            file("etc/group", b"root:x:0:\napp:x:71:\nstaff:x:50:other,app\n"),
            (EntryType::Directory, "var/lib/app/", 0o2750, 70, b""),
            (EntryType::Regular, "var/lib/app/seed", 0o640, 70, b"seed\n"),
            file("version", b"0"),
            file("removed", b""),
        ]);
        let mut zipped = flate2::write::GzEncoder::new(Vec::new(), Default::default());
        zipped.write_all(&first).unwrap();
        let second = tar(&[file("version", version.as_bytes()), file(".wh.removed", b"")]);
        let config = json!({ "architecture": "amd64", "os": "linux", "config": {
            "Entrypoint": ["/entry"], "Cmd": ["sleep", "9999"], "User": "app", "WorkingDir": "/work",
            "Env": ["PATH=/bin", "FLAVOUR=mint"], "Volumes": { "/volume": {} }, "StopSignal": "SIGUSR1",
        }});
        Image {
            config,
            layers: vec![
                PROGRAMS.clone(),
                zipped.finish().unwrap(),
                zstd::encode_all(&second[..], 1).unwrap(),
            ],
        }
    }

    /// As `docker save` writes it.
    pub fn archive(&self) -> Vec<u8> {
        let names = Vec::from_iter((0..self.layers.len()).map(|number| format!("{number}/layer.tar")));
        let manifest = json!([{ "Config": "config.json", "Layers": names }]).to_string();
        let config = self.config.to_string();
        let mut members =
            vec![file("manifest.json", manifest.as_bytes()), file("config.json", config.as_bytes())];
        members.extend(names.iter().zip(&self.layers).map(|(name, layer)| file(name, layer)));
        tar(&members)
    }

    pub fn id(&self) -> Digest {
        Digest::of(&[self.config.to_string().into_bytes(), self.layers[1..].concat()].concat())
    }
}
