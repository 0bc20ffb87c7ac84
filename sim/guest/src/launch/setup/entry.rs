//! What the cache keeps under a key: a head of bytes, and some disks.
//!
//! | part of the file | what it is |
//! |---|---|
//! | blocks | the bytes of the disks' files, which are read and checked when a program asks for them |
//! | table | the head, and for each disk its inodes with the places and checksums of their blocks |
//! | end | the length of the table, and its checksum |

use super::cache::Cache;
use super::key::Key;
use kernel::disk::{Snapshot, Store};
use memchr::memmem;
use seedstorm_template::secrets::Secrets;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use xxhash_rust::xxh3::Xxh3;

/// Up to here all blocks are checked at once, so that damage costs only time, and no run.
const CHECKED_BYTES: u64 = 64 << 20;
/// A damaged length must not take all memory.
const LONGEST_TABLE: u64 = 256 << 20;
const END_BYTES: u64 = 8 + 16;
/// How many times as long as a secret it may be when it is escaped.
const ESCAPED_TIMES: usize = 16;
/// [`Secrets::hide`] knows a secret that was cut off by so many first bytes.
const KNOWN_BYTES: usize = 12;

pub(super) struct Entry {
    pub(super) head: Vec<u8>,
    pub(super) disks: Vec<Snapshot>,
}

impl Entry {
    /// Its disks stay in the file, which may be deleted meanwhile.
    pub(super) fn load(cache: &Cache, key: Key) -> Option<Entry> {
        let (file, path) = cache.find(key)?;
        Entry::read_from(file, Some(path), key)
    }

    pub(super) fn read_from(file: File, path: Option<PathBuf>, key: Key) -> Option<Entry> {
        let end_at = file.metadata().ok()?.len().checked_sub(END_BYTES)?;
        let end = read(&file, end_at, END_BYTES)?;
        let (len, found) = end.split_first_chunk()?;
        let len = Some(u64::from_le_bytes(*len)).filter(|len| *len <= LONGEST_TABLE)?;
        let table_at = end_at.checked_sub(len)?;
        let (table, mut hash) = (read(&file, table_at, len)?, checksum_for(key));
        for at in (0..table_at).step_by(1 << 20).take_while(|_| table_at <= CHECKED_BYTES) {
            hash.update(&read(&file, at, (table_at - at).min(1 << 20))?);
        }
        if *found != finish(hash, table_at, &table) {
            return None;
        }
        let (head, indexes) = postcard::from_bytes::<(&[u8], Vec<&[u8]>)>(&table).ok()?;
        let store = Store::new(file, path);
        let disks = indexes.into_iter().map(|index| Snapshot::open(index, &store)).collect::<Option<_>>()?;
        Some(Entry { head: head.to_vec(), disks })
    }

    /// Keeps it unless it reveals a secret or is too large. Gives the same disks, which lie in the cache if they can.
    pub(super) fn save(self, cache: &Cache, key: Key, secrets: &Secrets) -> Vec<Snapshot> {
        // First without a file: not even a part of one may hold a secret.
        let mut search = Search::new(secrets);
        match self.write(key, &mut search).ok().filter(|len| cache.takes(*len)) {
            Some(len) if cache.replace(key, len, |file| self.write(key, file).map(drop)) => {
                // Another process may have put its own there.
                let kept = Entry::load(cache, key).filter(|kept| kept.head == self.head);
                return kept.unwrap_or(self).disks;
            }
            Some(_) => {}
            None => cache.refuse(key),
        }
        self.disks
    }

    /// Gives its length.
    pub(super) fn write(&self, key: Key, out: &mut dyn Write) -> io::Result<u64> {
        let (mut len, mut blocks) = (0, checksum_for(key));
        let mut put = |bytes: &[u8]| {
            let at = len;
            len += bytes.len() as u64;
            if len <= CHECKED_BYTES {
                blocks.update(bytes);
            }
            out.write_all(bytes).map(|()| at)
        };
        let indexes = self.disks.iter().map(|disk| disk.store(&mut put)).collect::<io::Result<Vec<_>>>()?;
        let table = postcard::to_stdvec(&(&self.head, indexes)).ok();
        let table = table.filter(|it| it.len() as u64 <= LONGEST_TABLE).ok_or(io::ErrorKind::FileTooLarge)?;
        let checksum = finish(if len <= CHECKED_BYTES { blocks } else { checksum_for(key) }, len, &table);
        out.write_all(&table)?;
        out.write_all(&[&(table.len() as u64).to_le_bytes()[..], &checksum].concat())?;
        Ok(len + table.len() as u64 + END_BYTES)
    }
}

fn read(file: &File, at: u64, len: u64) -> Option<Vec<u8>> {
    let mut bytes = vec![0; len as usize];
    file.read_exact_at(&mut bytes, at).ok().map(|()| bytes)
}

/// With the key in it, an entry under another name is damaged.
fn checksum_for(key: Key) -> Xxh3 {
    let mut hash = Xxh3::new();
    hash.update(&key.0.to_le_bytes());
    hash
}

fn finish(mut hash: Xxh3, table_at: u64, table: &[u8]) -> [u8; 16] {
    hash.update(&table_at.to_le_bytes());
    hash.update(table);
    hash.digest128().to_le_bytes()
}

/// Fails once a secret is written to it, also in several writes.
struct Search<'a> {
    secrets: &'a Secrets,
    /// The last bytes, in which one may have begun.
    recent: Vec<u8>,
    recent_bytes: usize,
}

impl<'a> Search<'a> {
    fn new(secrets: &'a Secrets) -> Self {
        let recent_bytes = ESCAPED_TIMES * secrets.all().map(String::len).max().unwrap_or(0);
        Search { secrets, recent: Vec::new(), recent_bytes }
    }
}

impl Write for Search<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.recent.drain(..self.recent.len().saturating_sub(self.recent_bytes));
        self.recent.extend_from_slice(bytes);
        if reveals(&self.recent, self.secrets) {
            Err(io::ErrorKind::InvalidData.into())
        } else {
            Ok(bytes.len())
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn reveals(bytes: &[u8], secrets: &Secrets) -> bool {
    let has = |part: &[u8]| memmem::find(bytes, part).is_some();
    // Looking for escapes takes much longer. Letters and digits need none, so they are there as they are.
    let may_be_escaped = |secret: &[u8]| {
        let is_special = |byte: &u8| !byte.is_ascii_alphanumeric();
        secret.iter().any(is_special) && secret[..secret.len().min(KNOWN_BYTES)].split(is_special).all(has)
    };
    let is_hidden = |text: &str| text.contains(['%', '+', '\\', '&', '\'']) && secrets.hide(text) != text;
    secrets.all().any(|secret| has(secret.as_bytes()))
        || secrets.all().any(|secret| may_be_escaped(secret.as_bytes()))
            && bytes.utf8_chunks().flat_map(|chunk| chunk.valid().split('\0')).any(is_hidden)
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::{Options, Simulation};
    use std::path::Path;

    const KEY: Key = Key(1);
    const BLOCK: u64 = 64 << 10;

    /// An empty cache of its own.
    struct Place(Cache, std::path::PathBuf);

    impl Place {
        fn new(name: &str, mib: Option<u64>) -> Place {
            let directory =
                std::env::temp_dir().join(format!("seedstorm-entry-{}-{name}", std::process::id()));
            Place(Cache::at(directory.clone(), mib).unwrap(), directory)
        }

        fn damage(&self, change: impl FnOnce(&File) -> io::Result<()>) {
            change(&File::options().write(true).open(self.0.find(KEY).unwrap().1).unwrap()).unwrap();
        }
    }

    impl Drop for Place {
        fn drop(&mut self) {
            let _ = std::fs::remove_dir_all(&self.1);
        }
    }

    fn disk_with(offset: u64, bytes: Vec<u8>) -> Snapshot {
        let made = Simulation::run(0, Options::default(), move |world| async move {
            let machine = world.add_machine("one", [10, 0, 0, 1].into(), std::future::pending::<()>);
            let disk = world.clone();
            let write = async move { disk.disk()?.open(Path::new("/file"), true)?.write_at(offset, &bytes) };
            world.spawn_on(machine, write).await.unwrap().unwrap();
            world.snapshot_disk(machine)
        });
        made.unwrap()
    }

    fn save(place: &Place, key: Key, disks: &[Snapshot], secret: &str) -> Option<Entry> {
        let mut secrets = Secrets::default();
        secrets.insert(secret);
        Entry { head: b"head".into(), disks: disks.into() }.save(&place.0, key, &secrets);
        Entry::load(&place.0, key)
    }

    #[test]
    fn a_head_and_several_disks_come_back_unless_the_file_is_damaged() {
        let place = Place::new("several", None);
        let disks =
            [disk_with(3 * BLOCK - 1, b"one".into()), Snapshot::default(), disk_with(0, b"two".into())];
        let found = save(&place, KEY, &disks, "absent").unwrap();
        let files = |disks: &[Snapshot]| Vec::from_iter(disks.iter().map(|it| Vec::from_iter(it.entries())));
        assert!(found.head == b"head" && files(&found.disks) == files(&disks));
        place.damage(|file| file.write_all_at(b"x", 5));
        assert!(Entry::load(&place.0, KEY).is_none());
    }

    #[test]
    fn a_secret_is_found_across_the_border_of_two_blocks() {
        let place = Place::new("secret", None);
        for (text, is_kept) in [("planted/secret", false), ("planted%2Fsecret", false), ("planted%2F", true)]
        {
            let disks = [disk_with(BLOCK - 9, text.into())];
            assert_eq!(save(&place, KEY, &disks, "planted/secret").is_some(), is_kept, "{text}");
        }
    }

    #[test]
    fn a_large_entry_is_loaded_without_its_blocks_but_not_if_it_was_cut() {
        let place = Place::new("large", None);
        save(&place, KEY, &[disk_with(0, vec![7; (CHECKED_BYTES + BLOCK) as usize])], "absent").unwrap();
        place.damage(|file| file.write_all_at(b"x", 5));
        assert!(Entry::load(&place.0, KEY).is_some());
        place.damage(|file| file.set_len(file.metadata()?.len() - 1));
        assert!(Entry::load(&place.0, KEY).is_none());
    }
}
