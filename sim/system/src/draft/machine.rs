//! The `[[machine]]` or the `[[job]]` of a service.

use super::compose::{Condition, Restart};
use super::known::{Role, Store};
use super::part::Part;
use super::stack::Stack;
use super::text::{all_escaped, escaped, line, table};
use crate::resolve::isolation::is_host_name;
use std::collections::BTreeMap;

/// What a machine runs, as the draft spells it.
#[derive(Default)]
pub(super) struct Program {
    pub(super) command: Option<Vec<String>>,
    pub(super) arguments: Option<Vec<String>>,
    pub(super) setup: Option<String>,
    pub(super) directory: Option<String>,
    pub(super) user: Option<String>,
    pub(super) env: BTreeMap<String, String>,
}

impl Part {
    fn program(&self) -> Program {
        let (service, words) = (&self.service, all_escaped(&self.service.words()));
        // An `entrypoint` also does away with the image's command.
        let (command, arguments) = match (&service.entrypoint, &service.command) {
            (Some(_), _) => (Some(words).filter(|words| !words.is_empty()), None),
            (None, given) => (None, given.as_ref().filter(|given| !given.is_empty()).map(|_| words)),
        };
        Program {
            command,
            arguments,
            setup: None,
            directory: service.directory.as_deref().map(escaped),
            user: service.user.as_deref().map(escaped),
            env: service.env.iter().map(|(name, value)| (name.clone(), escaped(value))).collect(),
        }
    }

    /// A plain `depends_on` waits only for a start. But a job or an application is let wait for a well-known server or
    /// a job, since it may expect to win that race. A job may be what makes a server healthy, as by forming its cluster.
    fn wait_for(&self, other: &Part) -> Option<String> {
        let is_early = self.service.needs[&other.service.name].condition == Condition::Started;
        let is_checked = other.health().is_some() && other.store() != Some(Store::Postgres);
        let is_patient =
            self.is_job && !other.is_application() || self.store().is_none() && other.store().is_some();
        match other.port() {
            // That job may wait for this very service.
            _ if other.is_job && is_early && other.mentions(&self.service.name) => None,
            _ if other.is_job || !is_early || is_patient && !is_checked => Some(other.name.clone()),
            Some(port) if is_patient => Some(format!("{}:{port}", other.name)),
            _ => Some(format!("{}:started", other.name)),
        }
    }

    /// Whether its command or its variables have this name where a host stands.
    fn mentions(&self, name: &str) -> bool {
        let mut variables = self.service.env.iter();
        let line = [self.service.words(), self.service.env.values().cloned().collect()].concat().join(" ");
        let is_host = |word: &str| {
            let (is_url, rest) = word.split_once("://").map_or((false, word), |(_, rest)| (true, rest));
            let authority = rest.split('/').next().unwrap_or_default().rsplit('@').next().unwrap_or_default();
            let (host, port) = authority.split_once(':').unwrap_or((authority, ""));
            host == name && (is_url || port.parse::<u16>().is_ok())
        };
        line.split([' ', '\n', '"', '\'', ',', ';', '=']).any(is_host)
            || variables.any(|(key, value)| key.contains("HOST") && value == name)
    }

    /// Compose has no word for a service that ends, and one without a port or a health check may be such.
    pub(super) fn on_exit(&self) -> Option<&'static str> {
        match self.service.restart {
            Restart::Always => Some("restart"),
            Restart::OnFailure => Some("restart-on-failure"),
            Restart::Never => self.ready().is_none().then_some("may-finish"),
        }
    }

    /// A probe is asked far more often than a health check is, so it would meet the server that an entry script runs
    /// for itself before the real one.
    fn ready(&self) -> Option<String> {
        let port = self.port().map(|port| format!("ready = {{ tcp = {port} }}\n"));
        let prefers_its_port = self.image.is_none() || self.store() == Some(Store::StartsTwice);
        let Some(check) = self.health().filter(|_| !prefers_its_port || port.is_none()) else { return port };
        let mut words = all_escaped(check);
        if self.store() == Some(Store::Postgres) && !self.service.env.contains_key("PGHOST") {
            words.splice(..0, ["env", "PGHOST=127.0.0.1"].map(str::to_owned));
        }
        Some(format!("ready = {{ command = {} }}\n", toml::Value::from(words)))
    }
}

impl Stack {
    pub(super) fn table(&mut self, part: &Part, all: &[Part]) -> String {
        let service = &part.service;
        let mut program = part.program();
        if part.image.is_none() {
            self.run_on_this_host(part, &mut program);
        }
        let disk = self.disk(part, all);
        let list = |key, items: Vec<String>| (!items.is_empty()).then(|| line(key, items));
        let after = all.iter().filter(|other| service.needs.contains_key(&other.service.name));
        let after = Vec::from_iter(after.filter_map(|other| part.wait_for(other)));
        let user =
            |user: String| user.parse::<u32>().map_or_else(|_| line("user", &*user), |id| line("user", id));
        let mut lines = vec![
            Some(format!("\n[[{}]]\n", if part.is_job { "job" } else { "machine" })),
            Some(line("name", &*part.name)),
            (service.replicas > 1 && !part.is_job).then(|| line("count", service.replicas)),
            part.image.as_deref().map(|image| line("image", escaped(image))),
            program.setup.map(|script| line("setup", script)),
            program.command.map(|words| line("command", words)),
            program.arguments.map(|words| line("arguments", words)),
            program.directory.map(|directory| line("directory", directory)),
            program.user.map(user),
            Some(table("env", &program.env) + &table("mounts", &disk.mounts) + &table("files", &disk.files)),
            list("volumes", disk.volumes),
            list("tmpfs", disk.tmpfs),
            Some(self.isolation(part, all)),
            list("after", after),
        ];
        let mut left_out = service.left_out.clone();
        if part.is_job {
            lines.push((service.restart != Restart::Never).then(|| line("restart", true)));
            left_out.extend((service.replicas > 1).then(|| "replicas".to_owned()));
        } else {
            let aliases = self.aliases(part, all);
            let signal = service.stop_signal.as_deref().and_then(stop_signal);
            left_out.extend(
                (signal.is_none() && service.stop_signal.is_some()).then(|| "stop_signal".to_owned()),
            );
            lines.extend([
                list("aliases", aliases),
                (part.role == Some(Role::MailCatcher) && all.iter().any(Part::is_application))
                    .then(|| line("external", true)),
                part.ready(),
                signal.map(|signal| line("stop_signal", signal)),
                Some(part.stop_grace()),
                part.on_exit().map(|it| line("on_exit", it)),
            ]);
        }
        left_out.iter().for_each(|key| self.remark(&format!("`{key}`"), part, "is left out"));
        lines.into_iter().flatten().collect()
    }

    fn aliases(&mut self, part: &Part, all: &[Part]) -> Vec<String> {
        let own = &part.service;
        let linked = all.iter().flat_map(|other| &other.service.links).filter(|(_, to)| *to == own.name);
        let mut aliases = own.aliases.clone();
        aliases.extend(linked.map(|(alias, _)| alias).chain([&own.name]).cloned());
        // The name of a group stands for all of its machines.
        if own.replicas == 1 {
            aliases.remove(&part.name);
        }
        let is_usable = |alias: &String| {
            let is_taken = super::stack::is_taken(alias, all.iter().map(|it| &it.service));
            is_host_name(alias) && (!is_taken || *alias == part.name)
        };
        let (mut usable, others): (Vec<_>, Vec<_>) = aliases.into_iter().partition(is_usable);
        // The names that Compose gives to containers.
        let start = format!("{}-{}", self.project, own.name);
        let is_used = all.iter().any(|it| it.mentions(&format!("{start}-1")));
        let number = if own.replicas > 1 { "${index}" } else { "1" };
        let is_needed = is_host_name(&start) && (own.replicas > 1 || is_used);
        usable.extend(is_needed.then(|| format!("{start}-{number}")).filter(|it| !usable.contains(it)));
        self.left_out
            .extend(others.iter().map(|alias| format!("{} cannot have the name `{alias}`", part.name)));
        usable
    }
}

fn stop_signal(written: &str) -> Option<&'static str> {
    match written.to_uppercase().trim_start_matches("SIG") {
        "INT" | "2" => Some("SIGINT"),
        "QUIT" | "3" => Some("SIGQUIT"),
        "TERM" | "15" => Some("SIGTERM"),
        "HUP" | "1" => Some("SIGHUP"),
        "KILL" | "9" => Some("SIGKILL"),
        "USR1" | "10" => Some("SIGUSR1"),
        "USR2" | "12" => Some("SIGUSR2"),
        "WINCH" | "28" => Some("SIGWINCH"),
        "PWR" | "30" => Some("SIGPWR"),
        _ => None,
    }
}
