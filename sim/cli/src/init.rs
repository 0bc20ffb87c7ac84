//! `seedstorm init`.

use crate::answer::{Answer, Json};
use anyhow::{Context, ensure};
use seedstorm_console::{print, println};
use seedstorm_system::draft::{Draft, Images, Options, SCHEMA_NAME};
use seedstorm_system::{FILE_NAME, System, schema};
use std::fs;
use std::path::{Path, PathBuf};

pub(crate) const EXAMPLES: &str = "\
Examples:
  seedstorm init --demo                 a small web application with two bugs to find
  seedstorm init && seedstorm test      from compose.yaml or Cargo.toml; else a built-in example
  seedstorm init deploy/stack.yml       from this Compose file; writes deploy/seedstorm.toml
  seedstorm init -f a.yml -f b.yml      from both, as `docker compose` merges them
  seedstorm init --profile jobs         with the services of this profile too
  seedstorm init --schema               prints the JSON Schema that editors use

Exit codes: 0 written; 2 wrong usage, a bad input, or the file is there already.";

/// What `--demo` writes, beside the schema.
const DEMO: [(&str, &str); 3] = [
    ("app.py", include_str!("demo/app.py")),
    ("visit.toml", include_str!("demo/visit.toml")),
    (FILE_NAME, include_str!("demo/seedstorm.toml")),
];

#[derive(clap::Args)]
pub(crate) struct InitCommand {
    /// A Compose file or a Cargo.toml [default: the one in this directory]
    #[arg(value_name = "FILE", conflicts_with_all = ["example", "schema"])]
    from: Option<PathBuf>,
    /// A Compose file; each further one overrides those before it
    #[arg(short, long = "file", value_name = "FILE", conflicts_with_all = ["example", "schema"])]
    files: Vec<PathBuf>,
    /// Also draft the services of this profile of Compose
    #[arg(long = "profile", value_name = "NAME", conflicts_with_all = ["example", "schema"])]
    profiles: Vec<String>,
    /// Take Compose's variables from this file, and not from .env
    #[arg(long = "env-file", value_name = "FILE", conflicts_with_all = ["example", "schema"])]
    env_files: Vec<PathBuf>,
    /// The name of the Compose project, after which the images that it builds are named
    #[arg(short, long, value_name = "NAME", conflicts_with_all = ["example", "schema"])]
    project_name: Option<String>,
    /// Ask no registry. Otherwise the application's images are pulled, for their ports and health checks
    #[arg(long)]
    no_pull: bool,
    /// Run this host's programs in the place of the services' images
    #[arg(long)]
    host_programs: bool,
    /// Write the built-in example, whatever this directory has
    #[arg(long)]
    example: bool,
    /// Write a small web application with two bugs, and a visit of it. It needs python3
    #[arg(long, conflicts_with_all = ["from", "files", "profiles", "env_files", "project_name", "example", "schema"])]
    demo: bool,
    /// Replace a seedstorm.toml that is there, or the files of the demo
    #[arg(long)]
    force: bool,
    /// Only print the JSON Schema of seedstorm.toml
    #[arg(long, conflicts_with = "json")]
    schema: bool,
    #[command(flatten)]
    json: Json,
}

impl InitCommand {
    pub(crate) fn run(self) -> anyhow::Result<u8> {
        if self.schema {
            print!("{}", schema());
            return Ok(0);
        }
        self.json.of(|| if self.demo { self.write_the_demo() } else { self.write() })
    }

    fn ensure_it_may_write(&self, file: &Path) -> anyhow::Result<()> {
        ensure!(
            self.force || file.symlink_metadata().is_err(),
            "{} is there already; --force replaces it",
            file.display()
        );
        Ok(())
    }

    fn write_the_demo(&self) -> anyhow::Result<Answer> {
        DEMO.iter().try_for_each(|(name, _)| self.ensure_it_may_write(Path::new(name)))?;
        let (schema, mut files) = (schema(), Vec::new());
        for (name, text) in DEMO.into_iter().chain([(SCHEMA_NAME, schema.as_str())]) {
            fs::write(name, text).with_context(|| format!("cannot write {name}"))?;
            files.push(name.to_owned());
        }
        let summary =
            format!("wrote app.py, a web application with two bugs; visit.toml, its visit; and {FILE_NAME}");
        let next = "seedstorm test".to_owned();
        println!("{summary}\nnext: {next}");
        Ok(Answer { summary, files, next: Some(next), ..Answer::default() })
    }

    fn write(&self) -> anyhow::Result<Answer> {
        let options = self.options();
        let file = options.files.first().map_or(FILE_NAME.into(), |first| first.with_file_name(FILE_NAME));
        self.ensure_it_may_write(&file)?;
        let directory = file.parent().unwrap_or(Path::new(""));
        let draft = if self.example { Draft::example() } else { Draft::of_project(directory, &options)? };
        for (path, text) in [(&file, &draft.text), (&file.with_file_name(SCHEMA_NAME), &schema())] {
            fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))?;
        }
        draft.write_copies(directory).context("cannot write the copy of an OpenAPI document")?;
        let summary =
            format!("wrote {} from {}, and {SCHEMA_NAME} for your editor", file.display(), draft.origin);
        println!("{summary}");
        let mistake = System::parse(&file, &draft.text).err().map(|error| error.to_string());
        let mut notes =
            Vec::from_iter(draft.notes.iter().chain(&mistake).map(|it| it.replace(char::is_control, " ")));
        notes.iter().for_each(|note| println!("note: {note}"));
        let named = if file == Path::new(FILE_NAME) {
            String::new()
        } else {
            format!(" {}", shlex::try_quote(&file.to_string_lossy())?)
        };
        let command = if draft.lacks_a_visit() { "record" } else { "test" };
        let first_step = draft.first_step.map(|command| format!("{command} && ")).unwrap_or_default();
        println!("next: {first_step}seedstorm {command}{named}");
        // A script may run this one, and `record` waits for a visitor.
        let next = format!("{first_step}seedstorm test{named}");
        let more = draft.next_step.map(|step| format!("to check more: {step}; see the end of the file"));
        notes.extend(more.inspect(|line| println!("{line}")));
        let files = [&file, &file.with_file_name(SCHEMA_NAME)].map(|it| it.display().to_string()).into();
        Ok(Answer { summary, notes, files, next: Some(next), ..Answer::default() })
    }

    fn options(&self) -> Options {
        let mut options = Options::of_this_process();
        options.files = self.from.iter().chain(&self.files).cloned().collect();
        options.profiles.clone_from(&self.profiles);
        options.env_files.clone_from(&self.env_files);
        options.project_name.clone_from(&self.project_name);
        options.images = match (self.host_programs, self.no_pull) {
            (true, _) => Images::Replaced,
            (false, true) => Images::Local,
            (false, false) => Images::Pulled,
        };
        options
    }
}
