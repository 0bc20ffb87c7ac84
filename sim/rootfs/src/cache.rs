//! The directory of merged images. An image appears in it by a rename, once it is whole and synced, so a process may be
//! killed at any moment. One process makes an image, and the others wait for it.
//!
//! | file | what it is |
//! |---|---|
//! | `NAME.image` | a merged image; whoever uses it holds a shared lock |
//! | `NAME.root` | the same as a directory, for real processes |
//! | `NAME.part` | one of those that is being written |
//! | `NAME.lock` | held by whoever makes or removes them; its time is that of their last use |

use crate::{Archive, ImageError, Layers, RootFs};
use std::fs::{self, DirBuilder, File};
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::{env, io};

const BOUND: &str = "SEEDSTORM_IMAGES_MIB";
const USUAL_MIB: u64 = 10 << 10;

fn usual_directory() -> Option<PathBuf> {
    // The XDG specification has a relative path ignored.
    let absolute = |name| env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    Some(absolute("XDG_CACHE_HOME").or_else(|| Some(absolute("HOME")?.join(".cache")))?.join("seedstorm"))
}

/// Where Seedstorm keeps things between commands. `None` if `SEEDSTORM_CACHE` is `off`, or there is no home directory.
pub fn cache_directory() -> Option<PathBuf> {
    match env::var_os("SEEDSTORM_CACHE").filter(|chosen| !chosen.is_empty()) {
        Some(chosen) => (chosen != "off").then(|| chosen.into()),
        None => usual_directory(),
    }
}

/// The user's merged images. Their names are letters, digits and hyphens.
pub struct Cache {
    directory: PathBuf,
}

impl Cache {
    /// That of the user, even if `SEEDSTORM_CACHE` is `off`: an image that is pulled has to lie somewhere.
    ///
    /// # Errors
    /// As [`Cache::at`], and if there is no home directory.
    pub fn open() -> io::Result<Self> {
        let top = cache_directory().or_else(usual_directory);
        Cache::at(&top.ok_or_else(|| io::Error::other("there is no home directory"))?.join("images"))
    }

    /// The one in this directory, which is made if need be.
    ///
    /// # Errors
    /// If that fails, or if it belongs to somebody else.
    pub fn at(directory: &Path) -> io::Result<Self> {
        let named =
            |error: io::Error| io::Error::new(error.kind(), format!("{}: {error}", directory.display()));
        directory.parent().map_or(Ok(()), fs::create_dir_all).map_err(named)?;
        DirBuilder::new().recursive(true).mode(0o700).create(directory).map_err(named)?;
        if fs::metadata(directory)?.uid() != rustix::process::geteuid().as_raw() {
            return Err(named(io::Error::other("it belongs to another user")));
        }
        Ok(Cache { directory: directory.canonicalize()? })
    }

    /// An absolute path.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// Where the image of this name is, or would be.
    pub fn path(&self, name: &str) -> PathBuf {
        self.file(name, "image")
    }

    fn file(&self, name: &str, ending: &str) -> PathBuf {
        self.directory.join(format!("{name}.{ending}"))
    }

    fn lock_file(&self, name: &str) -> io::Result<File> {
        File::options().write(true).create(true).truncate(false).open(self.file(name, "lock"))
    }

    /// Waits for whoever makes this image, and removes what one that was killed has left.
    fn claim(&self, name: &str) -> io::Result<File> {
        let claim = self.lock_file(name)?;
        claim.lock()?;
        self.remove(name, "part");
        Ok(claim)
    }

    fn remove(&self, name: &str, ending: &str) {
        let path = self.file(name, ending);
        let _ = fs::remove_file(&path).or_else(|_| fs::remove_dir_all(&path));
    }

    /// `None` if it is not there, or damaged.
    pub fn get(&self, name: &str) -> Option<RootFs> {
        let file = File::open(self.path(name)).ok()?;
        // This waits for a process that is removing it.
        let _ = file.lock_shared();
        let root = RootFs::open(file).ok().filter(|_| self.path(name).exists())?;
        let _ = self.lock_file(name).and_then(|file| file.write_all_at(b"\n", 0));
        Some(root)
    }

    /// The image of this name. If it is not there, `fill` gives its configuration and its layers.
    ///
    /// # Errors
    /// That of `fill`, or if the cache cannot be written. It is then as it was.
    pub fn get_or_merge<E: From<ImageError>>(
        &self,
        name: &str,
        fill: impl FnOnce(&mut Layers) -> Result<(), E>,
    ) -> Result<RootFs, E> {
        if let Some(root) = self.get(name) {
            return Ok(root);
        }
        let _claim = self.claim(name).map_err(ImageError::from)?;
        if let Some(root) = self.get(name) {
            return Ok(root);
        }
        let part = self.file(name, "part");
        let publish = |layers: Layers| -> Result<RootFs, ImageError> {
            layers.finish()?.sync_all()?;
            let root = RootFs::open(File::open(&part)?)?;
            fs::rename(&part, self.path(name))?;
            Ok(root)
        };
        let mut layers = Layers::new(File::create_new(&part).map_err(ImageError::from)?);
        let made = fill(&mut layers).and_then(|()| Ok(publish(layers)?));
        match made {
            Ok(_) => self.trim(),
            Err(_) => self.remove(name, "part"),
        }
        made
    }

    /// The image in an archive as that is now, with its name here.
    ///
    /// # Errors
    /// As [`Cache::get_or_merge`] and [`Archive::merge`].
    pub fn of_archive(&self, file: File) -> Result<(String, RootFs), ImageError> {
        let it = file.metadata()?;
        let stamp = format!("{:?}", (it.dev(), it.ino(), it.len(), it.mtime(), it.ctime(), it.ctime_nsec()));
        let name = format!("archive-{:032x}", xxhash_rust::xxh3::xxh3_128(stamp.as_bytes()));
        let root = self.get_or_merge(&name, |layers| Archive::open(file)?.merge(layers))?;
        Ok((name, root))
    }

    /// The directory that goes with an image. If it is not there, `unpack` fills an empty one.
    ///
    /// # Errors
    /// That of `unpack`, or if the cache cannot be written. It is then as it was.
    pub fn unpacked(&self, name: &str, unpack: impl FnOnce(&Path) -> io::Result<()>) -> io::Result<PathBuf> {
        let (whole, part) = (self.file(name, "root"), self.file(name, "part"));
        let _claim = self.claim(name)?;
        if !whole.is_dir() {
            let made = fs::create_dir(&part).and_then(|()| unpack(&part));
            made.and_then(|()| fs::rename(&part, &whole)).inspect_err(|_| self.remove(name, "part"))?;
        }
        Ok(whole)
    }

    /// Removes the images that were used least recently, but none that is in use.
    fn trim(&self) {
        let mib = env::var(BOUND).ok().and_then(|text| text.parse().ok()).unwrap_or(USUAL_MIB);
        let files = fs::read_dir(&self.directory).into_iter().flatten().flatten();
        let mut names = Vec::from_iter(files.filter_map(|file| {
            let name = file.file_name().to_str()?.strip_suffix(".lock")?.to_owned();
            Some((file.metadata().ok()?.modified().ok()?, name))
        }));
        names.sort();
        let mut total_bytes = 0;
        for (_, name) in names.iter().rev() {
            let copies = 1 + u64::from(self.file(name, "root").exists());
            total_bytes += fs::metadata(self.path(name)).map_or(0, |it| it.len() * copies);
            let Some(_claim) = self.lock_file(name).ok().filter(|it| it.try_lock().is_ok()) else { continue };
            self.remove(name, "part");
            let spare = (total_bytes > mib.saturating_mul(1 << 20)).then(|| File::open(self.path(name)).ok());
            if let Some(_unused) = spare.flatten().filter(|file| file.try_lock().is_ok()) {
                // Half of a directory must not keep the name of a whole one.
                let _ = fs::rename(self.file(name, "root"), self.file(name, "part"));
                self.remove(name, "part");
                self.remove(name, "image");
            }
        }
    }
}
