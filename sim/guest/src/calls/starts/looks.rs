//! What a start has seen of the file tree, and whether a new one would see the same.

use crate::abi::Result;
use crate::fs::{Found, path_of};
use crate::tasks::Thread;
use crate::tasks::start::{Aspect, Look, Past};
use std::os::unix::ffi::OsStrExt;

/// Directories in which Python and Rails keep compiled code. A program does the same with and without what is in them,
/// and its first start fills them.
const CACHES: [&[u8]; 2] = [b"__pycache__", b"bootsnap"];
/// A start that opens more of the disk is reading its data.
const MOST_HASHED_BYTES: u64 = 64 << 20;

pub(super) fn is_in_a_cache(path: &[u8]) -> bool {
    path.split(|byte| *byte == b'/').any(|name| CACHES.contains(&name))
}

/// For `/proc/PID/rest`, the number and the rest.
fn in_a_process(path: &[u8]) -> Option<(i32, &str)> {
    let path = str::from_utf8(path.strip_prefix(b"/proc/")?).ok()?;
    let (pid, rest) = path.split_once('/').unwrap_or((path, ""));
    Some((pid.parse().ok()?, rest))
}

impl Thread {
    /// Before the program learns anything of it.
    pub(crate) fn note_look(&self, found: &Found, aspect: Aspect) -> Result<()> {
        let (path, recording) = (found.path.as_os_str().as_bytes(), self.process.recording.borrow());
        // Others look for a thread too, such as a debugger.
        let Some(known) = recording.as_ref().filter(|_| self.is_trapped.get()) else { return Ok(()) };
        if known.past.looks.get(path).is_some_and(|looks| looks.contains_key(&aspect)) || is_in_a_cache(path)
        {
            return Ok(());
        }
        let len = if aspect == Aspect::Contents { found.status()?.size } else { 0 };
        let (is_doubted, has_room) =
            (known.doubts.contains(path), known.past.hashed_bytes + len <= MOST_HASHED_BYTES);
        drop(recording);
        let hash = match in_a_process(path) {
            Some((pid, rest)) if pid == self.process.pid && !rest.starts_with("net") => return Ok(()),
            Some(_) => None,
            None => has_room.then(|| self.hash_of(found, aspect)).flatten(),
        };
        let Some(hash) = hash else { return self.end_start() };
        if is_doubted {
            self.keep_start()?;
        }
        if let Some(recording) = self.process.recording.borrow_mut().as_mut() {
            let (past, untouched_on) =
                (&mut recording.past, found.is_untouched().then_some(found.mount.device));
            let look = Look { number: past.looks.len(), hash, untouched_on };
            past.looks.entry(path.into()).or_default().insert(aspect, look);
            past.hashed_bytes += len;
        }
        Ok(())
    }

    fn hash_of(&self, found: &Found, aspect: Aspect) -> Option<u64> {
        match aspect {
            Aspect::Entry => found.hash_of_entry(),
            Aspect::Contents => self.tree().hash_of_contents(found),
            Aspect::Names => self.tree().hash_of_names(found, |name| !is_in_a_cache(name.as_bytes())),
        }
    }

    /// Of the paths that would look otherwise now, the one that was looked at first.
    pub(super) fn first_change(&self, past: &Past) -> Option<Vec<u8>> {
        // The latest directory of which the disk has nothing. Most paths lie below a few of those.
        let mut untouched: Option<(&[u8], [u32; 2])> = None;
        let mut changed = Vec::new();
        for (path, looks) in &past.looks {
            let is_covered = |(top, device): (&[u8], _)| {
                path.strip_prefix(top).is_some_and(|rest| rest.starts_with(b"/"))
                    && looks.values().all(|look| look.untouched_on == Some(device))
            };
            if untouched.is_some_and(is_covered) {
                continue;
            }
            let found = self.tree().find(path_of(path), false).ok();
            let holds = |aspect, look: &Look| {
                found.as_ref().and_then(|it| self.hash_of(it, aspect)) == Some(look.hash)
            };
            changed.extend(
                looks.iter().filter(|(it, look)| !holds(**it, look)).map(|(_, it)| (it.number, path)),
            );
            // What is generated below these is listed by no disk.
            if let Some(found) = found.filter(|it| it.is_untouched() && it.is_directory())
                && !["/proc", "/sys"].iter().any(|top| found.path.starts_with(top))
            {
                untouched = Some((path, found.mount.device));
            }
        }
        changed.into_iter().min().map(|(_, path)| path.clone())
    }
}
