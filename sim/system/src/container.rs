//! Programs that run as their image has it, and the images of one file.

use seedstorm_image::{Digest, Image, Reference};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

/// An image whose files keep their owners, and whose user, directory and volumes apply.
#[derive(Clone)]
pub(crate) struct Container {
    pub(crate) image: Arc<Image>,
    /// The further groups of the program's user.
    pub(crate) groups: Vec<u32>,
    /// The image's entry point, or the program, is a shell script of the image.
    pub(crate) has_entry_script: bool,
}

impl Container {
    pub(crate) fn new(image: Arc<Image>, groups: Vec<u32>, program: &str) -> Self {
        // The script may follow a small init, as in `tini -- docker-entrypoint.sh`.
        let mut words = image.config().entry_point.iter().map(String::as_str).chain(Some(program));
        let has_entry_script = words.any(|word| is_shell_script(&image, word));
        Container { image, groups, has_entry_script }
    }
}

/// The bytes of the program that a word of a command line names; none if the image lacks it.
pub(crate) fn program_in(image: &Image, word: &str) -> Vec<u8> {
    let config = image.config();
    let search = config.environment.get("PATH").map_or("/usr/local/bin:/usr/bin:/bin", String::as_str);
    let mut places = search.split(':').map(Path::new).chain([config.directory.as_path()]);
    places.find_map(|place| image.read(place.join(word))).unwrap_or_default()
}

fn is_shell_script(image: &Image, word: &str) -> bool {
    let file = program_in(image, word);
    let line = file.strip_prefix(b"#!").and_then(|rest| rest.split(|byte| *byte == b'\n').next());
    line.is_some_and(|line| line.split(u8::is_ascii_whitespace).any(|word| word.ends_with(b"sh")))
}

/// By the name of each image that is no path, its digest.
pub(crate) type Pins = BTreeMap<String, String>;

/// Each image is opened once, however many machines have it.
#[derive(Default)]
pub(crate) struct Images {
    /// Those of a case or a campaign, which win over what the names stand for today.
    recorded: Pins,
    may_fetch: Cell<bool>,
    /// A name was met while none may be fetched.
    has_put_off: Cell<bool>,
    opened: RefCell<BTreeMap<String, Arc<Image>>>,
}

/// Why an image cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unusable {
    #[error(transparent)]
    Fetch(#[from] seedstorm_image::FetchError),
    #[error(
        "the case was found with {name} as {digest}, which cannot be had: {cause}. With --current-env, a replay \
         takes what that name stands for today"
    )]
    Pinned { name: String, digest: Digest, cause: seedstorm_image::Cause },
    #[error("the case has no valid digest for {0}")]
    BadPin(String),
    #[error("cannot use {0:?} as a machine's root: {1}")]
    Archive(String, seedstorm_image::Cause),
}

impl Images {
    pub(crate) fn new(recorded: Pins) -> Self {
        Images { recorded, ..Images::default() }
    }

    /// From now on names are fetched. False if none has been asked for.
    pub(crate) fn begin_to_fetch(&self) -> bool {
        self.may_fetch.set(true);
        self.has_put_off.get()
    }

    pub(crate) fn pins(&self) -> Pins {
        let pin = |(name, image): (&String, &Arc<Image>)| Some((name.clone(), image.digest()?.to_string()));
        self.opened.borrow().iter().filter_map(pin).collect()
    }

    fn once(
        &self,
        name: &str,
        open: impl FnOnce() -> Result<Image, Unusable>,
    ) -> Result<Arc<Image>, Unusable> {
        let mut opened = self.opened.borrow_mut();
        if !opened.contains_key(name) {
            opened.insert(name.into(), Arc::new(open()?));
        }
        Ok(opened[name].clone())
    }

    pub(crate) fn of_archive(&self, path: &Path) -> Result<Arc<Image>, Unusable> {
        let name = path.display().to_string();
        self.once(&name, || Image::of_archive(path).map_err(|cause| Unusable::Archive(name.clone(), cause)))
    }

    /// `None` until [`Images::begin_to_fetch`].
    pub(crate) fn named(&self, reference: &Reference) -> Result<Option<Arc<Image>>, Unusable> {
        if !self.may_fetch.get() {
            self.has_put_off.set(true);
            return Ok(None);
        }
        let name = reference.to_string();
        let fetch = || -> Result<Image, Unusable> {
            let Some(pin) = self.recorded.get(&name) else { return Ok(seedstorm_image::fetch(reference)?) };
            let digest: Digest = pin.parse().map_err(|_| Unusable::BadPin(name.clone()))?;
            let fetched = seedstorm_image::fetch_pinned(reference, &digest);
            fetched.map_err(|error| Unusable::Pinned { name: name.clone(), digest, cause: error.cause })
        };
        self.once(&name, fetch).map(Some)
    }
}
