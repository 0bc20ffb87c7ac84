//! What a program takes from its image: its command line, its user and its directory.
//!
//! A path with a `command` is only a root, in which the program runs as on any machine. Every other image makes a
//! container.

use crate::container::Container;
use crate::file::read_small;
use crate::placeholders::{DATA, Scope};
use crate::system::Process;
use seedstorm_image::{Account, Image, Reference};
use seedstorm_workloads::spec::{CommandLine, Mistake, Text, nearest};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

const ARCHIVES: [&str; 5] = [".tar", ".tar.gz", ".tgz", ".tar.zst", ".oci"];
/// Stands for the command line of an image that is not fetched yet.
const UNKNOWN_COMMAND: &str = "entry-point";

/// The keys of a table that say what runs.
#[derive(Clone, Copy)]
pub(super) struct Program<'a> {
    pub(super) command: Option<&'a CommandLine>,
    pub(super) arguments: Option<&'a [Text]>,
    pub(super) env: &'a BTreeMap<String, Text>,
    pub(super) image: Option<&'a String>,
    pub(super) user: Option<&'a Text>,
    /// An archive makes a container even though there is a `command`.
    pub(super) was_container: bool,
}

impl<'a> Program<'a> {
    /// With no other key.
    pub(super) fn new(env: &'a BTreeMap<String, Text>, image: Option<&'a String>) -> Self {
        Program { command: None, arguments: None, env, image, user: None, was_container: false }
    }
}

/// What `image` names.
enum Root {
    Host,
    Path(PathBuf),
    Container(Arc<Image>),
    NotFetched(Reference),
}

impl Scope<'_> {
    pub(super) fn process(&self, program: Program<'_>) -> Result<Process, Mistake> {
        let command = program.command.map(|command| self.words("command", command)).transpose()?;
        self.process_of(command, program)
    }

    /// With words that are filled in already, in place of its `command`.
    pub(super) fn process_of(
        &self,
        command: Option<Vec<String>>,
        program: Program<'_>,
    ) -> Result<Process, Mistake> {
        if program.arguments.is_some() && program.image.is_none() {
            return Err(Mistake::at(
                "arguments",
                "`arguments` follow the entry point of an `image`; write a `command`",
            ));
        } else if command.is_some() && program.arguments.is_some() {
            let cause = "`command` is the whole command line, and `arguments` follow the image's entry point; give one";
            return Err(Mistake::at("arguments", cause));
        }
        let arguments = program.arguments.map(|words| self.word_list("arguments", words)).transpose()?;
        let user = program.user.map(|user| self.fill_now("user", &user.0)).transpose()?;
        let process = Process { env: self.environment(program.env)?, ..Process::default() };
        let root = program.image.map(|image| self.root(image, command.is_none() || program.was_container));
        let (image, words) = match (root.unwrap_or(Ok(Root::Host))?, command) {
            (Root::Container(image), command) => {
                let config = image.config();
                let usual = || {
                    [config.entry_point.clone(), arguments.unwrap_or_else(|| config.command.clone())].concat()
                };
                let words = command.unwrap_or_else(usual);
                return self.contained(Process { words, ..process }, image, user);
            }
            (Root::NotFetched(reference), command) => {
                let words = command.unwrap_or_else(|| {
                    [vec![UNKNOWN_COMMAND.into()], arguments.unwrap_or_default()].concat()
                });
                return Ok(Process {
                    words,
                    image: Some(reference.to_string().into()),
                    directory: "/".into(),
                    ..process
                });
            }
            (Root::Host, Some(words)) => (None, words),
            (Root::Path(path), Some(words)) => (Some(path), words),
            (Root::Host, None) => {
                return Err(Mistake::at("", "this table needs the key `command`, or an `image`"));
            }
            (Root::Path(path), None) => {
                let cause = format!(
                    "{path:?} is a directory, which has no entry point; give a `command`. If an image of that name is \
                     meant, add its tag, such as `:latest`"
                );
                return Err(Mistake::at("image", cause));
            }
        };
        Ok(Process {
            words,
            owner: user.map(|user| self.owner(&user, image.as_deref())).transpose()?,
            directory: if image.is_some() { DATA.into() } else { self.directory.into() },
            image,
            ..process
        })
    }

    fn contained(
        &self,
        mut process: Process,
        image: Arc<Image>,
        user: Option<String>,
    ) -> Result<Process, Mistake> {
        if process.words.first().is_none_or(String::is_empty) {
            return Err(Mistake::at(
                "image",
                "this image has neither an entry point nor a command; give a `command`",
            ));
        }
        let (config, key) = (image.config(), if user.is_some() { "user" } else { "image" });
        let account = image.account(user.as_ref().unwrap_or(&config.user));
        let Account { owner, groups, home, .. } = account.map_err(|error| Mistake::at(key, error))?;
        // An engine sets these two. The image's own variables are not the file's, so none of them counts as a secret.
        let usual = [("HOME", home)].into_iter().chain(self.own.map(|own| ("HOSTNAME", own.name.clone())));
        for (name, value) in usual.filter(|(name, _)| !config.environment.contains_key(*name)) {
            process.env.entry(name.into()).or_insert(value);
        }
        Ok(Process {
            image: Some(image.path().into()),
            directory: config.directory.clone(),
            owner: Some(owner),
            container: Some(Container::new(image.clone(), groups, &process.words[0])),
            ..process
        })
    }

    /// Outside a container, a number alone is that of the group too.
    fn owner(&self, user: &str, root: Option<&Path>) -> Result<[u32; 2], Mistake> {
        let (uid, gid) = user.split_once(':').unwrap_or((user, user));
        let number = |text: &str| text.parse().ok().or((text == "root").then_some(0));
        if let (Some(uid), Some(gid)) = (number(uid), number(gid)) {
            return Ok([uid, gid]);
        }
        let account = match root {
            None => {
                let cause = "without an `image`, `user` is a number, or two as in \"1000:1000\"";
                return Err(Mistake::at("user", cause));
            }
            Some(root) if root.is_dir() => {
                let text = |path: &str| read_small(&root.join(path)).unwrap_or_default();
                Account::look_up(user, &text("etc/passwd"), &text("etc/group"))
            }
            Some(archive) => {
                self.images.of_archive(archive).map_err(|error| Mistake::at("image", error))?.account(user)
            }
        };
        account.map(|it| it.owner).map_err(|error| Mistake::at("user", error))
    }

    fn root(&self, image: &str, wants_container: bool) -> Result<Root, Mistake> {
        let (text, mistake) = (self.fill_now("image", image)?, |cause: String| Mistake::at("image", cause));
        let path = self.directory.join(&text);
        let missing = match path.canonicalize() {
            Ok(path) if wants_container && !path.is_dir() => {
                return self
                    .images
                    .of_archive(&path)
                    .map(Root::Container)
                    .map_err(|it| mistake(it.to_string()));
            }
            Ok(path) => return Ok(Root::Path(path)),
            Err(error) => error,
        };
        let hint = similar(&path).map(|name| format!("; did you mean `{name}`?"));
        if self.is_meant_as_a_path(&text) {
            return Err(mistake(format!("cannot use {path:?}: {missing}{}", hint.unwrap_or_default())));
        }
        let reference: Reference = text.parse().map_err(|error| {
            let hint = hint.as_deref().unwrap_or_default();
            mistake(format!(
                "{text:?} is neither a path beside this file nor the name of an image: {error}{hint}"
            ))
        })?;
        let image = self.images.named(&reference).map_err(|error| match &hint {
            Some(hint) if !text.contains([':', '@']) => {
                mistake(format!("{error}. Nor is it a path here{hint}"))
            }
            _ => mistake(error.to_string()),
        })?;
        Ok(image.map_or(Root::NotFetched(reference), Root::Container))
    }

    /// No registry is asked for what looks like a path that is missing.
    fn is_meant_as_a_path(&self, text: &str) -> bool {
        let is_below = text.split_once('/').is_some_and(|(first, _)| self.directory.join(first).is_dir());
        text.starts_with(['.', '/', '~'])
            || !text.contains([':', '@']) && (is_below || ARCHIVES.iter().any(|end| text.ends_with(end)))
    }
}

/// The name beside a missing path that is nearest to its own.
fn similar(path: &Path) -> Option<String> {
    let names = path.parent()?.read_dir().ok()?.flatten().filter_map(|it| it.file_name().into_string().ok());
    nearest(path.file_name()?.to_str()?, &Vec::from_iter(BTreeSet::from_iter(names))).cloned()
}
