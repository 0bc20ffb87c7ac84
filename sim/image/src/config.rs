//! How an image wants to be run.

use serde::Deserialize;
use serde::de::IgnoredAny;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const SIGNALS: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP \
                       TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";
const FIRST_REAL_TIME_SIGNAL: i32 = 34;

/// What the Dockerfile has set. It has no `Debug`: variables may hold secrets.
#[derive(Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Config {
    /// `ENTRYPOINT`.
    pub entry_point: Vec<String>,
    /// `CMD`.
    pub command: Vec<String>,
    /// `ENV`.
    pub environment: BTreeMap<String, String>,
    /// `USER`, for [`Image::account`](crate::Image::account). Empty for root.
    pub user: String,
    /// `WORKDIR`, as an absolute path.
    pub directory: PathBuf,
    /// The TCP ports of `EXPOSE`, in ascending order.
    pub ports: Vec<u16>,
    /// `HEALTHCHECK`.
    pub health_check: Option<HealthCheck>,
    /// `VOLUME`, as absolute paths.
    pub volumes: Vec<PathBuf>,
    /// `STOPSIGNAL`, by its number in Linux.
    pub stop_signal: Option<i32>,
}

/// A command that exits with 0 while the container is healthy.
#[derive(Clone, PartialEq, Eq)]
pub enum HealthCheck {
    /// A program and its arguments.
    Words(Vec<String>),
    /// A line for `sh -c`.
    Shell(String),
}

#[derive(Deserialize)]
struct Document {
    config: Option<Written>,
}

/// Docker writes `null` for whatever is not set.
#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Written {
    entrypoint: Option<Vec<String>>,
    cmd: Option<Vec<String>>,
    env: Option<Vec<String>>,
    user: Option<String>,
    working_dir: Option<String>,
    exposed_ports: Option<BTreeMap<String, IgnoredAny>>,
    healthcheck: Option<WrittenCheck>,
    volumes: Option<BTreeMap<String, IgnoredAny>>,
    stop_signal: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct WrittenCheck {
    test: Option<Vec<String>>,
}

/// Of `SIGINT`, `INT`, `2` or `SIGRTMIN+3`.
fn signal_number(text: &str) -> Option<i32> {
    let text = text.to_ascii_uppercase();
    let name = text.strip_prefix("SIG").unwrap_or(&text);
    let named = (1..).zip(SIGNALS.split(' ')).find_map(|(number, known)| (known == name).then_some(number));
    let real_time =
        || name.strip_prefix("RTMIN+")?.parse::<u8>().ok().map(|it| FIRST_REAL_TIME_SIGNAL + i32::from(it));
    named.or_else(real_time).or_else(|| name.parse().ok()).filter(|number| (1..=64).contains(number))
}

fn health_check(test: &[String]) -> Option<HealthCheck> {
    match test {
        [kind, line] if kind == "CMD-SHELL" => Some(HealthCheck::Shell(line.clone())),
        [kind, words @ ..] if kind == "CMD" && !words.is_empty() => Some(HealthCheck::Words(words.to_vec())),
        _ => None,
    }
}

impl Config {
    pub(crate) fn parse(json: &[u8]) -> serde_json::Result<Self> {
        let it = serde_json::from_slice::<Document>(json)?.config.unwrap_or_default();
        let ports = it.exposed_ports.unwrap_or_default().into_keys();
        let mut ports: Vec<u16> =
            ports.filter_map(|port| port.trim_end_matches("/tcp").parse().ok()).collect();
        ports.sort_unstable();
        let variables = it.env.iter().flatten().filter_map(|variable| variable.split_once('='));
        let absolute = |path: String| Path::new("/").join(path).components().collect::<PathBuf>();
        Ok(Config {
            // `ENTRYPOINT [""]` takes back that of the base image.
            entry_point: it.entrypoint.filter(|words| *words != [""]).unwrap_or_default(),
            command: it.cmd.unwrap_or_default(),
            environment: variables.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            user: it.user.unwrap_or_default(),
            directory: absolute(it.working_dir.unwrap_or_default()),
            ports,
            health_check: it.healthcheck.and_then(|check| health_check(&check.test?)),
            volumes: it.volumes.unwrap_or_default().into_keys().map(absolute).collect(),
            stop_signal: it.stop_signal.as_deref().and_then(signal_number),
        })
    }
}
