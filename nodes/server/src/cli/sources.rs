//! Where a node's settings come from: flags, an environment variable for each of them, the configuration file, or
//! defaults. `node config` says it.

use super::merge::options_of;
use super::{Cli, Run};
use crate::config::{self, FileConfig};
use crate::node;
use crate::options::NodeOptions;
use crate::{print, println};
use clap::builder::BoolishValueParser;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, CommandFactory, FromArgMatches};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt::{Debug, Write};
use std::path::Path;
use std::process::ExitCode;

/// Reads a command line. Where a flag of a node is missing, its environment variable is read.
pub(super) fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<(Cli, ArgMatches), clap::Error> {
    let mut command = Cli::command();
    for name in ["run", "config"] {
        command = command.mut_subcommand(name, |command| command.mut_args(with_variable));
    }
    let given = command.try_get_matches_from_mut(arguments)?;
    let cli = Cli::from_arg_matches(&given).map_err(|error| error.format(&mut command))?;
    Ok((cli, given))
}

/// The flag of that id with its environment variable, which `--help` shows only where the flag itself says so.
fn with_variable(flag: Arg) -> Arg {
    if flag.get_env().is_some() || flag.get_id().as_str() == "print" {
        return flag;
    }
    let variable = variable_of(flag.get_id().as_str());
    let takes_value = flag.get_action().takes_values();
    let flag = if takes_value { flag } else { flag.value_parser(BoolishValueParser::new()) };
    flag.env(variable).hide_env(true)
}

fn variable_of(flag: &str) -> String {
    format!("SEEDSTORM_{}", flag.to_uppercase())
}

/// `node config`.
#[derive(Args)]
pub(super) struct Config {
    /// Prints all that holds as a configuration file, and where each line comes from.
    #[arg(long)]
    print: bool,
    #[command(flatten)]
    run: Run,
}

impl Config {
    /// Checks the settings, and prints them if that was asked for. `given` is the whole command line.
    pub(super) fn run(&self, given: &ArgMatches) -> anyhow::Result<ExitCode> {
        let options = options_of(&self.run)?;
        let apps = node::check(&options)?;
        if !self.print {
            println!("a node would start with these settings");
            return Ok(ExitCode::SUCCESS);
        }
        let path = self.run.config.as_deref();
        let file = path.map(config::read::<FileConfig>).transpose()?.unwrap_or_default();
        let holds = toml::Table::try_from(holding(&self.run, &file, &options, apps))?;
        let sources = Sources {
            flags: given.subcommand().map_or(given, |(_, flags)| flags),
            file: path.map(config::read::<toml::Table>).transpose()?.unwrap_or_default(),
            path: path.unwrap_or(Path::new("")),
            memory: options.memory.total,
        };
        let mut text = String::new();
        sources.tell(&mut text, "", &holds);
        print!("{text}");
        Ok(ExitCode::SUCCESS)
    }
}

/// A file that leaves nothing to defaults, but for what is off or nowhere without being set.
fn holding(
    run: &Run,
    file: &FileConfig,
    options: &NodeOptions,
    apps: BTreeMap<String, serde_json::Value>,
) -> FileConfig {
    let joins = !options.join.is_empty();
    let [tls, peer_tls] = run.tls.files(file);
    let peers = options.peers.iter().map(|(id, address)| (id.to_string(), address.clone()));
    let listeners = options.listeners.iter().map(|(profile, address)| (profile.to_string(), address.clone()));
    FileConfig {
        id: (!joins).then_some(options.id),
        role: Some(word(options.role)),
        name: Some(options.name()),
        region: options.region.clone(),
        control: (!joins).then(|| options.control.clone()),
        listen: Some(options.listen.clone()),
        peer_listen: Some(options.peer_listen.clone()),
        peers: (!joins).then(|| peers.collect()),
        join: joins.then(|| options.join.clone()),
        peer: options.peer.clone(),
        data: Some(options.data.clone()),
        profile: Some(options.profile.to_string()),
        listeners: Some(listeners.collect()),
        mode: Some(word(options.mode)),
        auth: Some(word(options.auth)),
        token: Some(options.token.clone()),
        allow_dev_token: Some(options.allow_dev_token),
        prometheus_open: Some(options.prometheus_open),
        secret_file: run.secret_file.clone().or_else(|| file.secret_file.clone()),
        tls: Some(tls),
        peer_tls: Some(peer_tls),
        accept_unproven_peers: Some(options.accept_unproven_peers),
        partitions: Some(options.partitions),
        max_body_bytes: Some(options.max_body_bytes),
        rate_limit: options.rate_limit.map(|limit| limit.to_string()),
        // Longer than a day is refused.
        request_deadline_ms: u64::try_from(options.request_deadline.as_millis()).ok(),
        connections: options.http.limits.into(),
        memory: options.memory.into(),
        apps: apps.into_iter().map(|(app, table)| (app, without_nulls(table))).collect(),
    }
}

/// These are written as they are named.
fn word(value: impl Debug) -> String {
    format!("{value:?}").to_lowercase()
}

/// TOML has no null: what is not set is left out.
fn without_nulls(mut table: serde_json::Value) -> serde_json::Value {
    if let Some(table) = table.as_object_mut() {
        table.retain(|_, value| !value.is_null());
    }
    table
}

struct Sources<'a> {
    /// Flags and environment variables of the subcommand.
    flags: &'a ArgMatches,
    /// The configuration file as it is written.
    file: toml::Table,
    path: &'a Path,
    /// Bytes that the process may use.
    memory: Option<u64>,
}

impl Sources<'_> {
    /// Writes a table, which is at `place`, and those in it.
    fn tell(&self, text: &mut String, place: &str, table: &toml::Table) {
        let (tables, values): (Vec<_>, Vec<_>) = table.iter().partition(|(_, value)| value.is_table());
        let inside = |key: &str| if place.is_empty() { key.to_owned() } else { format!("{place}.{key}") };
        if !place.is_empty() && !values.is_empty() {
            let _ = writeln!(text, "\n[{place}]");
        }
        for (key, value) in values {
            let source = self.of(&inside(key));
            let _ = if is_secret(key, value) {
                writeln!(text, "# {key} is not shown  # {source}")
            } else {
                writeln!(text, "{key} = {value}  # {source}")
            };
        }
        for (key, value) in tables {
            if let Some(table) = value.as_table() {
                self.tell(text, &inside(key), table);
            }
        }
    }

    /// Where the setting at `place` in the file comes from.
    fn of(&self, place: &str) -> String {
        let flag = match place.split_once('.') {
            Some((table @ ("peers" | "listeners"), _)) => table.to_owned(),
            _ if place == "apps.metricstream.folder" => "metrics_folder".to_owned(),
            _ if place == "apps.analytics.engine" => "engine".to_owned(),
            _ => place.replace('.', "_"),
        };
        let known = self.flags.ids().any(|id| id.as_str() == flag);
        match known.then(|| self.flags.value_source(&flag)).flatten() {
            Some(ValueSource::CommandLine) => format!("--{}", flag.replace('_', "-")),
            Some(ValueSource::EnvVariable) => variable_of(&flag),
            _ if self.is_in_file(place) => self.path.display().to_string(),
            _ => match self.memory {
                Some(_) if place == "memory.total_mib" => "from the machine and its limits".to_owned(),
                Some(bytes) if place.starts_with("memory.") => format!("from {} MiB of memory", bytes >> 20),
                _ => "default".to_owned(),
            },
        }
    }

    fn is_in_file(&self, place: &str) -> bool {
        let mut keys = place.split('.');
        let first = keys.next().and_then(|key| self.file.get(key));
        keys.fold(first, |value, key| value?.get(key)).is_some()
    }
}

/// True for a token of one's own, and for addresses with a password.
fn is_secret(key: &str, value: &toml::Value) -> bool {
    let is_secret = |text: &str| match key {
        "token" => text != client::DEV_TOKEN,
        _ => text.contains("://") && text.contains('@'),
    };
    value.as_str().is_some_and(is_secret)
}
