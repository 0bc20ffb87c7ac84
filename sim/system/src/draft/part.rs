//! A service, with what is known of its image and what follows from both.

use super::compose::{Condition, Health, Restart, Service};
use super::image::Facts;
use super::known::{Role, Server, Store};

/// A service of such a name, with no port and no health check, is taken to end by itself.
const ONE_SHOTS: &str = "init initialize initializer migrate migration migrations migrator setup seed seeder bootstrap \
    provision prestart createbuckets collectstatic flyway liquibase";
/// So is one with one of the first words and none of the second.
const CHORES: &str = "chown configure create install permissions";
const SERVERS: &str = "api consumer server service worker";
/// The most usual first.
const WEB_PORTS: [u16; 10] = [80, 8080, 8000, 3000, 5000, 4000, 8888, 8081, 3001, 9080];
/// Those of debuggers and of live reloading, which listen only on demand.
const IDLE_PORTS: [u16; 7] = [2345, 5005, 5678, 5858, 9229, 9230, 35729];
/// Those of TLS, mail, SSH, DNS and gRPC, and inputs for logs.
const OTHER_PORTS: [u16; 19] = [
    22, 25, 53, 443, 465, 514, 587, 993, 1514, 1883, 2222, 4317, 5044, 5140, 8443, 9443, 12201, 24224, 50051,
];

pub(super) struct Part {
    pub(super) service: Service,
    /// That of its machine or its job.
    pub(super) name: String,
    /// `None` if it runs a program of this host.
    pub(super) image: Option<String>,
    /// The name of its image, or of the one that this is built on.
    pub(super) base: String,
    pub(super) facts: Facts,
    pub(super) server: Option<&'static Server>,
    pub(super) role: Option<Role>,
    pub(super) is_job: bool,
}

impl Service {
    /// Those that the Compose file gives it.
    pub(super) fn words(&self) -> Vec<String> {
        self.entrypoint.iter().chain(&self.command).flatten().cloned().collect()
    }

    /// Compose names what it builds after the project and the service.
    pub(super) fn image_name(&self, project: &str) -> Option<String> {
        let built = self.build.as_ref().map(|_| format!("{project}-{}", self.name).to_lowercase());
        self.image.clone().or(built)
    }

    pub(super) fn is_awaited(&self, condition: Condition, all: &[Service]) -> bool {
        all.iter().filter_map(|other| other.needs.get(&self.name)).any(|need| need.condition == condition)
    }

    /// Compose has no word for a job that nothing waits for.
    pub(super) fn looks_like_a_job(&self) -> bool {
        let has =
            |list: &str| self.name.split(['-', '_', '.']).any(|word| list.split(' ').any(|it| it == word));
        let is_named_so = has(ONE_SHOTS) || has(CHORES) && !has(SERVERS);
        let serves = !self.published.is_empty()
            || !self.exposed.is_empty()
            || matches!(self.health, Health::Command(_));
        is_named_so && !serves && self.restart != Restart::Always
    }
}

impl Part {
    pub(super) fn store(&self) -> Option<Store> {
        self.server.map(|server| server.store)
    }

    pub(super) fn is_application(&self) -> bool {
        self.role.is_none() && !self.is_job
    }

    /// A worker often shares the image of a web server, and has neither its port nor its health check.
    pub(super) fn runs_as_its_image_says(&self) -> bool {
        let is_same =
            |own: &Option<Vec<String>>, usual: &Vec<String>| own.as_ref().is_none_or(|own| own == usual);
        is_same(&self.service.entrypoint, &self.facts.entrypoint)
            && is_same(&self.service.command, &self.facts.command)
    }

    /// The word behind a flag of its command, also within a script.
    pub(super) fn flag(&self, name: &str) -> Option<String> {
        let line = self.service.words().join(" ");
        let mut words =
            line.split([' ', '\n', '=']).filter(|word| !word.is_empty()).skip_while(|word| *word != name);
        words.nth(1).map(|word| word.trim_matches(['"', '\'']).to_owned())
    }

    pub(super) fn health(&self) -> Option<&[String]> {
        if let Health::Command(words) = &self.service.health { Some(words) } else { None }
    }

    /// The port and the path, if its health check asks itself over HTTP.
    pub(super) fn health_url(&self) -> Option<(u16, String)> {
        let line = self.health()?.join(" ");
        let is_a_client = line.contains("curl") || line.contains("wget");
        let words = line.split([' ', '"', '\'', '(', ')', ';', '|', '&', '\n']);
        // A whole URL comes first, since an address without a scheme may be that of the header `Host`.
        words.clone().filter(|it| it.starts_with("http://")).chain(words).find_map(|word| {
            let url = word.strip_prefix("http://").or(is_a_client.then_some(word))?;
            let (authority, path) = url.split_once('/').unwrap_or((url, ""));
            let (host, port) = authority.split_once(':').unwrap_or((authority, "80"));
            let is_own = ["localhost", "127.0.0.1", "0.0.0.0", &self.service.name].contains(&host);
            let is_plain = path.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/-_.?=".contains(&byte));
            let path = if is_plain { path } else { "" };
            port.parse::<u16>().ok().filter(|port| is_own && *port > 0).map(|port| (port, format!("/{path}")))
        })
    }

    /// The numbers in what tells it where to listen. A port that is only published may be for something that is off.
    fn named_ports(&self) -> Vec<u16> {
        let is_about_it =
            |name: &str| ["HTTP", "BIND", "LISTEN", "ADDR", "WEB"].iter().any(|it| name.contains(it));
        let values =
            self.service.env.iter().filter(|(name, _)| is_about_it(name)).map(|(_, value)| value.clone());
        let words = self.service.words().into_iter().chain(self.health().into_iter().flatten().cloned());
        let usual = self.facts.command.iter().filter(|_| self.runs_as_its_image_says()).cloned();
        let line = Vec::from_iter(words.chain(usual).chain(values)).join(" ");
        line.split(|letter: char| !letter.is_ascii_digit()).filter_map(|number| number.parse().ok()).collect()
    }

    /// The one on which it most likely serves.
    pub(super) fn port(&self) -> Option<u16> {
        let listed = [&self.service.published[..], &self.service.exposed].concat();
        if let Some(server) = self.server {
            let of_postgres = || self.flag("-p").or_else(|| self.service.env.get("PGPORT").cloned());
            let given =
                self.flag("--port").or_else(|| of_postgres().filter(|_| server.store == Store::Postgres));
            let other = listed.first().copied().filter(|_| !listed.contains(&server.port));
            return given
                .and_then(|port| port.parse().ok())
                .or(other)
                .or(Some(server.port))
                .filter(|it| *it > 0);
        }
        let is_usual = listed.is_empty() && self.runs_as_its_image_says();
        let chosen = self.service.env.get("PORT").and_then(|port| port.parse::<u16>().ok());
        let mut ports = if is_usual { self.facts.ports.clone() } else { listed };
        ports.splice(..0, chosen.filter(|port| ports.contains(port) || is_usual && !ports.is_empty()));
        let named = self.named_ports();
        let rank = |port: &u16| {
            let usual = WEB_PORTS.iter().position(|it| it == port).unwrap_or(WEB_PORTS.len());
            let (is_named, is_exposed) = (named.contains(port), self.facts.ports.contains(port));
            (
                Some(*port) != chosen,
                OTHER_PORTS.contains(port),
                !(is_named || is_exposed && WEB_PORTS.contains(port)),
                !WEB_PORTS.contains(port),
                !is_named,
                !is_exposed,
                usual,
            )
        };
        ports.into_iter().filter(|port| *port > 0 && !IDLE_PORTS.contains(port)).min_by_key(rank)
    }

    /// Where it seems to speak HTTP, with a path to ask for.
    pub(super) fn http(&self) -> Option<(u16, String)> {
        let words = [&[self.base.clone()][..], &self.service.words(), &self.facts.command].concat().join(" ");
        let is_other = ["fpm", "grpc"].iter().any(|word| words.contains(word) || self.name.contains(word));
        let port = self.port().filter(|port| !OTHER_PORTS.contains(port));
        let port = port.filter(|port| !is_other || WEB_PORTS.contains(port));
        match (self.health_url(), port) {
            _ if self.is_job => None,
            // The check may have a port of its own.
            (Some((checked, _)), Some(port)) if checked != port && WEB_PORTS.contains(&port) => {
                Some((port, "/".into()))
            }
            (Some(url), _) => Some(url),
            (None, port) => port.map(|port| (port, "/".into())),
        }
    }

    /// Nothing but a web server is likely to look so.
    pub(super) fn is_a_web_application(&self) -> bool {
        let is_published = |port| WEB_PORTS.contains(&port) && self.service.published.contains(&port);
        self.is_application() && (self.health_url().is_some() || self.port().is_some_and(is_published))
    }

    /// The least is the likeliest to be what users talk to, and to speak HTTP. A port that is merely exposed says little,
    /// unless the stack has a proxy through which they can reach it.
    pub(super) fn rank(&self, has_a_proxy: bool) -> impl Ord + use<> {
        let is_certain =
            self.health_url().is_some() || self.port().is_some_and(|port| WEB_PORTS.contains(&port));
        let is_private = self.service.published.is_empty();
        (
            is_private && !has_a_proxy && self.health_url().is_none(),
            !is_certain,
            self.role.is_some(),
            is_private,
            self.service.build.is_none(),
        )
    }
}
