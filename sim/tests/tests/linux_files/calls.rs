//! The system calls that are compared, what they give, and the calls that look at the whole tree.

use std::path::{Path, PathBuf};

/// Times that calls set lie before this second, and those of any clock after it.
pub const LONG_AGO: i64 = 1000;

#[derive(Clone, Debug)]
pub struct Sequence {
    pub umask: u32,
    pub calls: Vec<Call>,
}

/// Handles and users go by number, modulo how many there are.
#[derive(Clone, Debug, PartialEq)]
pub enum Call {
    /// Closes all handles and goes on as another user.
    Become(usize),
    /// Opens the sandbox to its owner again, by a handle: whoever may not search it has no path to it.
    Unlock,
    Open(Place, i32, u32),
    Dup(usize),
    Close(usize),
    Path(Place, PathCall),
    File(usize, FileCall),
}

#[derive(Clone, Debug, PartialEq)]
pub struct Place(pub Start, pub String);

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Start {
    /// Relative to a handle of the sequence's directory.
    Sandbox,
    /// Behind the absolute path of that directory.
    Absolute,
    Handle(usize),
}

#[derive(Clone, Debug, PartialEq)]
pub enum PathCall {
    Stat { follow: bool },
    Access(i32),
    Mkdir(u32),
    Unlink,
    Rmdir,
    Rename(Place, u32),
    Link { to: Place, follow: bool },
    Symlink { target: Place },
    ReadLink,
    Chmod(u32),
    Chown { user: Option<usize>, group: Option<usize>, follow: bool },
    SetModified { to: Option<i64>, follow: bool },
    Canonicalize,
}

#[derive(Clone, Debug, PartialEq)]
pub enum FileCall {
    Read { at: Option<u64>, len: usize },
    Write { at: Option<u64>, len: usize, first: u8 },
    Seek(std::io::SeekFrom),
    Truncate(u64),
    Allocate { mode: i32, at: u64, len: u64 },
    Sync { is_full: bool },
    Stat,
    Chmod(u32),
    SetModified(Option<i64>),
    SetAppend(bool),
    List,
    Flock { is_exclusive: Option<bool> },
}

/// A value, or an error number.
pub type Outcome = Result<Value, i32>;
pub type Transcript = Vec<(Call, Outcome)>;

/// The call was not made: it has no handle, would leave the sandbox, or meets a documented difference.
pub const SKIPPED: Outcome = Ok(Value::Skipped);

#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    Skipped,
    Done,
    Number(u64),
    /// How many, and their hash.
    Bytes(usize, u64),
    Path(String),
    /// Sorted, each with the type bits of its mode.
    Names(Vec<(String, u32)>),
    Stat {
        mode: u32,
        links: u64,
        owner: (u32, u32),
        size: Option<u64>,
        modified: Option<i64>,
    },
}

impl Value {
    pub fn bytes(bytes: &[u8]) -> Value {
        let mut hasher = std::hash::DefaultHasher::new();
        std::hash::Hasher::write(&mut hasher, bytes);
        Value::Bytes(bytes.len(), std::hash::Hasher::finish(&hasher))
    }

    /// Without what differs between file systems or clocks: the size of a directory, and a recent time.
    pub fn stat(mode: u32, links: u64, owner: (u32, u32), size: u64, modified: i64) -> Value {
        let size = (mode & libc::S_IFMT != libc::S_IFDIR).then_some(size);
        Value::Stat { mode, links, owner, size, modified: Some(modified).filter(|second| *second < LONG_AGO) }
    }
}

impl Place {
    /// The path as the system call gets it.
    pub fn path(&self, sandbox: &Path) -> PathBuf {
        if self.0 == Start::Absolute { self.absolute(sandbox) } else { PathBuf::from(&self.1) }
    }

    pub fn absolute(&self, sandbox: &Path) -> PathBuf {
        // With nothing behind it, the path would name the sandbox itself, which no call may remove or rename.
        let path = if self.1.is_empty() { "." } else { &self.1 };
        PathBuf::from(format!("{}/{path}", sandbox.display()))
    }
}

/// What a write writes: no two neighbours are alike, so that a wrong offset shows.
pub fn payload(len: usize, first: u8) -> Vec<u8> {
    let period: Vec<u8> = (0..251).map(|step| first.wrapping_add(step)).collect();
    period.repeat(len.div_ceil(period.len()))[..len].to_vec()
}

/// Looks at everything at and below `path`, and leaves it removable. No handle may be open.
pub fn look_at_tree(path: &str, kind: u32, call: &mut impl FnMut(Call) -> Outcome) {
    let place = || Place(Start::Absolute, path.to_owned());
    let _ = call(Call::Path(place(), PathCall::Stat { follow: false }));
    if kind == libc::S_IFLNK {
        let _ = call(Call::Path(place(), PathCall::ReadLink));
        return;
    }
    let _ = call(Call::Path(place(), PathCall::Chmod(0o700)));
    let _ = call(Call::Open(place(), libc::O_RDONLY, 0));
    let look = if kind == libc::S_IFDIR { FileCall::List } else { FileCall::Read { at: None, len: 1 << 17 } };
    let found = call(Call::File(0, look));
    let _ = call(Call::Close(0));
    if let Ok(Value::Names(names)) = found {
        names.into_iter().for_each(|(name, kind)| look_at_tree(&format!("{path}/{name}"), kind, call));
    }
}
