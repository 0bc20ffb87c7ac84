//! Requests to any HTTP service, as a file describes them.
//!
//! | file | holds |
//! |---|---|
//! | `names`, `visit` | what placeholders may stand for, and what they do in one arrival |
//! | `call`, `body` | one request |
//! | `expected`, `extraction` | what counts as its success, and what is kept of its response |
//! | `flow`, `condition`, `wait` | steps that one user sends in order, whether each is sent, and until when |
//! | `sockets` | the steps that share a WebSocket |
//! | `page` | the words of a page that was not expected |
//! | `verify` | a number of the service that writes make grow |
//! | `order` | which extracted values are there when |
//! | `source`, `builder`, `imported`, `overheard` | where a scenario comes from: a file, code, or a recording |
//! | `session`, `mix` | a scenario under way, and several by weight |
//! | `script`, `walk` | a scenario at the pace of a caller, and one request at a time |

use crate::LoadError;
use crate::measurement::{Extent, Slo};
use http::HeaderMap;
use seedstorm_console::read_text;
use seedstorm_load_inputs::import::Provenance;
use seedstorm_load_inputs::scenario_file as file;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};
use toml::Spanned;

mod body;
mod builder;
mod call;
mod condition;
mod expected;
mod extraction;
mod fields;
mod flow;
mod imported;
mod mix;
mod names;
mod order;
mod overheard;
mod page;
mod script;
mod session;
mod sockets;
mod source;
mod verify;
mod visit;
mod wait;
pub mod walk;

pub use builder::{Request, ScenarioBuilder};
pub use extraction::Extractor;
pub use flow::Logins;
pub(crate) use mix::Mix;
pub use overheard::{Capture, Recorded};
pub use script::{Script, ScriptRun, Setback, Visitor};
pub(crate) use session::Session;
pub use source::ScenarioSource;
pub(crate) use verify::Counter;

use call::{Call, Setting, When};
use file::{Entry, Fault, File};
use flow::Flow;
use names::{Binding, Environment, Names};
use seedstorm_template::Template;
use verify::Verify;

/// Of a scenario file. As TOML, it may take a hundred times as much memory.
const BYTES_MAX: u64 = 16 << 20;

/// A scenario that was found good.
#[derive(Debug)]
pub(crate) struct Scenario {
    names: Names,
    setup: Vec<Call>,
    /// The requests that stand alone, then the steps of each flow.
    load: Vec<Call>,
    flows: Vec<Flow>,
    verify: Vec<Verify>,
    teardown: Vec<Call>,
    /// By name: the request to send as long as there is no such value yet.
    sources: Vec<Option<usize>>,
    /// By name: the longest time that somebody thinks before such a value is used.
    thinks: Vec<Duration>,
    /// Weights of the requests that stand alone and of the flows, added up.
    sums: Vec<u64>,
    pub(crate) slo: Slo,
    /// The data files and bodies that were read.
    files: Vec<PathBuf>,
    provenance: Provenance,
}

fn of_this_process(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

impl Scenario {
    /// Reads a file.
    pub(crate) fn read(path: &Path) -> Result<Self, LoadError> {
        Self::read_with(path, &of_this_process)
    }

    fn read_with(path: &Path, environment: Environment<'_>) -> Result<Self, LoadError> {
        let file = path.display().to_string();
        if path.metadata().is_ok_and(|it| it.len() > BYTES_MAX) {
            let advice = "move long bodies to a `body_file`, and values to a `[[data]]` file";
            return Err(LoadError::Scenario(format!(
                "{file} is larger than {} MiB; {advice}",
                BYTES_MAX >> 20
            )));
        }
        let text =
            read_text(path).map_err(|error| LoadError::Scenario(format!("cannot read {file}: {error}")))?;
        let folder = path.parent().unwrap_or(path);
        Self::parse_with(&text, folder, environment)
            .map_err(|fault| LoadError::Scenario(fault.in_file(&file, &text)))
    }

    /// Gives every request these headers, as plain text: `headers` in place of its own of the same name, and `defaults`
    /// where it has none.
    pub(crate) fn set_headers(&mut self, headers: &HeaderMap, defaults: &HeaderMap) {
        let verify = self.verify.iter_mut().map(|verify| &mut verify.call);
        for call in self.setup.iter_mut().chain(&mut self.load).chain(verify).chain(&mut self.teardown) {
            call.set_headers(headers, defaults);
        }
    }

    /// Whether `--token` is sent anywhere.
    pub(crate) fn uses_token(&self) -> bool {
        self.templates().any(Template::uses_token)
    }

    /// The environment variables that it uses and that are not set.
    pub(crate) fn unset_variables(&self) -> Vec<&str> {
        let used: BTreeSet<usize> = self.templates().flat_map(Template::uses).collect();
        let unset =
            used.into_iter().filter(|name| matches!(self.names.bindings[*name], Binding::Variable(None)));
        unset.map(|name| self.names.name(name)).collect()
    }

    /// What reports call the requests of the load.
    pub(crate) fn request_names(&self) -> impl Iterator<Item = &str> {
        self.load.iter().map(|call| call.name.as_str())
    }

    pub(crate) fn extent(&self) -> Extent {
        self.flows.iter().map(|flow| flow.extent(&self.load)).fold(Extent::ONE_REQUEST, Extent::max)
    }

    /// How many requests of the load are in no flow.
    fn requests_alone(&self) -> usize {
        self.sums.len() - self.flows.len()
    }

    fn templates(&self) -> impl Iterator<Item = &Template> {
        self.calls().flat_map(Call::templates).chain(self.names.drawn())
    }

    /// All requests, in the order of their stages.
    fn calls(&self) -> impl Iterator<Item = &Call> {
        let verify = self.verify.iter().map(|verify| &verify.call);
        self.setup.iter().chain(&self.load).chain(verify).chain(&self.teardown)
    }

    /// The files that `text` names are in `folder`.
    fn parse(text: &str, folder: &Path) -> Result<Self, Fault> {
        Self::parse_with(text, folder, &of_this_process)
    }

    fn parse_with(text: &str, folder: &Path, environment: Environment<'_>) -> Result<Self, Fault> {
        let file = File::parse(text)?;
        let names = Names::new(&file, text, folder, environment)?;
        let setting =
            Setting { headers: &file.headers, names: &names, folder, recording: file.recording.as_ref() };
        let mut known = (0..names.bindings.len()).map(|name| !names.is_extracted(name)).collect();
        let setup = order::in_order(&file.setup, When::Around, &setting, &mut known)?;
        let set_up = known.clone();
        let (mut load, sources) = order::by_weight(&file.request, &setting, &mut known)?;
        let teardown = order::in_order(&file.teardown, When::Around, &setting, &mut known)?;
        let thinks = thinks(&load, &file.request, &names)?;
        let mut sums: Vec<u64> = load.iter().map(|call| call.count).collect();
        let flows = file.flow.iter().map(|flow| Flow::new(flow, &setting, set_up.clone(), &mut load));
        let flows = flows.collect::<Result<Vec<Flow>, Fault>>()?;
        sums.extend(flows.iter().map(|flow| flow.weight));
        for place in 1..sums.len() {
            sums[place] += sums[place - 1];
        }
        let verify = Verify::all(&file, &setting, |name| set_up[name])?;
        let slo = slo(&file, &load)?;
        let files = file.files().map(|name| folder.join(name)).collect();
        Ok(Self {
            names,
            setup,
            load,
            flows,
            verify,
            teardown,
            sources,
            thinks,
            sums,
            slo,
            files,
            provenance: provenance(&file)?,
        })
    }
}

fn provenance(file: &File) -> Result<Provenance, Fault> {
    let Some(file::Recording { origin, date, .. }) = &file.recording else {
        return Ok(Provenance::default());
    };
    let in_ms = |date: &Spanned<String>| {
        let time = humantime::parse_rfc3339_weak(date.get_ref());
        let time = time.map_err(|_| Fault::at(date, "expected a time such as \"2030-01-31T12:00:00Z\""))?;
        Ok(time.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64)
    };
    Ok(Provenance {
        origin: origin.clone(),
        recorded_at_ms: date.as_ref().map(in_ms).transpose()?,
        ..Provenance::default()
    })
}

/// The longest time to think, by name.
fn thinks(requests: &[Call], entries: &[Entry], names: &Names) -> Result<Vec<Duration>, Fault> {
    let mut thinks = vec![Duration::ZERO; names.bindings.len()];
    for (call, entry) in requests.iter().zip(entries) {
        if let Some(think) = &entry.think
            && !call.uses.iter().any(|name| names.is_extracted(*name))
        {
            let reason = "`think` is the time since a value was extracted, and this request uses none";
            return Err(Fault::at(think, reason));
        }
        for name in &call.uses {
            thinks[*name] = thinks[*name].max(*call.think.end());
        }
    }
    Ok(thinks)
}

/// The limits of the file and of its requests.
fn slo(file: &File, load: &[Call]) -> Result<Slo, Fault> {
    let around = file.setup.iter().chain(&file.verify).chain(&file.teardown);
    if let Some(limits) = around.filter_map(|entry| entry.slo.as_ref()).next() {
        return Err(Fault::at(limits, "`slo` is for the requests of the load"));
    }
    let of_requests =
        file.load().zip(load).filter_map(|(entry, call)| Some((entry.slo.as_ref()?, Some(&*call.name))));
    let mut all = Slo::default();
    for (text, request) in file.slo.iter().map(|text: &Spanned<String>| (text, None)).chain(of_requests) {
        all.extend(&text.get_ref().parse().map_err(|reason: String| Fault::at(text, reason))?, request);
    }
    Ok(all)
}

#[cfg(test)]
mod tests;
