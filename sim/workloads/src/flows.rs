//! The steps of a flows workload. Here they are only sent again and again; a simulation also puts them on trial.

use crate::Workload;
use crate::spec::{Mistake, Protocol, WorkloadSpec};
use seedstorm_load::Script;
pub use seedstorm_load::Visitor;
pub use seedstorm_load::connection::Failure;
pub use seedstorm_load::walk::{Blank, Edit, MissingLinks, Replayed, Reply, Step, Walk};
use std::num::NonZeroU16;

const MOST_STEPS: usize = 2000;

/// What only a run can show.
pub enum Origin<'a> {
    /// What a suite has sent and got: the connection, whether the suite has written, and the bytes.
    Traffic(&'a [(u64, bool, Vec<u8>)]),
    /// The path of an OpenAPI document that is served, and its text.
    Document(&'a str, &'a str),
}

/// A port of this host at which a visit reaches the system.
#[derive(Clone)]
pub struct Port {
    /// As a browser knows it.
    pub published: u16,
    /// The machine or the group that it leads to. `None` for those of the workload.
    pub machine: Option<String>,
    /// The port there.
    pub own: u16,
}

/// The workload's own is the first.
pub(crate) fn ports(spec: &WorkloadSpec) -> Result<Vec<Port>, Mistake> {
    let port = |(published, server): (&String, &String)| {
        let (machine, own) = server.rsplit_once(':')?;
        let [published, own] = [published, own].map(|it| it.parse::<NonZeroU16>().ok().map(NonZeroU16::get));
        let is_a_target =
            spec.machines.iter().all(|all| all.0.iter().any(|it| it == machine)) && own == spec.port;
        Some(Port { published: published?, machine: (!is_a_target).then(|| machine.to_owned()), own: own? })
    };
    let all = spec.ports.iter().map(port).collect::<Option<Vec<_>>>();
    let mut all = all.ok_or_else(|| {
        Mistake::at(
            "ports",
            "expected ports of this host with where they lead, such as { 8080 = \"web:80\" }",
        )
    })?;
    if let Some(own) =
        spec.port.filter(|own| all.iter().all(|it| it.machine.is_some() && it.published != *own))
    {
        all.push(Port { published: own, machine: None, own });
    }
    all.sort_by_key(|it| (it.machine.is_some(), it.published != it.own, it.published));
    match all.first() {
        Some(Port { machine: Some(_), .. }) => {
            Err(Mistake::at("ports", "none of them leads to the workload's `machines` and `port`; add one"))
        }
        _ => Ok(all),
    }
}

pub(crate) fn refuse_misfits(spec: &WorkloadSpec) -> Result<(), Mistake> {
    let has_suite = spec.command.is_some();
    let misfits = [
        ("protocol", spec.protocol != Some(Protocol::Http), "flows need protocol = \"http\""),
        ("requests", spec.requests.is_some(), "flows take their requests from a `scenario` or a `command`"),
        (
            "scenario",
            has_suite && spec.scenario.is_some(),
            "flows come from a `scenario` or from a `command`, not from both",
        ),
        (
            "tls",
            has_suite && spec.tls.is_some(),
            "the requests of a `command` cannot be read through TLS; use a plain port",
        ),
    ];
    misfits.into_iter().find(|it| it.1).map_or(Ok(()), |(key, _, cause)| Err(Mistake::at(key, cause)))
}

#[doc(hidden)]
impl Workload {
    /// Gives their names.
    pub(crate) fn take_steps(&mut self, script: &Script) -> Result<Vec<String>, Mistake> {
        self.flow = script.steps().take(MOST_STEPS + 1).collect();
        if self.flow.len() > MOST_STEPS {
            let cause = format!(
                "flows may have {MOST_STEPS} requests at most; take a shorter visit, or a part of the suite"
            );
            return Err(Mistake::at("scenario", cause));
        }
        Ok(self.flow.iter().map(|step| step.name.clone()).collect())
    }

    /// Empty unless it is a flows workload.
    pub fn flow(&self) -> &[Step] {
        &self.flow
    }

    /// Where a visit reaches the system, its own first.
    pub fn ports(&self) -> &[Port] {
        &self.ports
    }

    /// What its `scenario` has become.
    pub fn script(&self) -> Option<&Script> {
        self.script.as_ref()
    }

    /// The same with its `scenario` imported again, and these links added. `spec` is its own.
    ///
    /// # Errors
    /// If the file can no longer be read.
    pub fn with_links(&self, spec: &WorkloadSpec, links: &MissingLinks) -> Result<Self, Mistake> {
        let mut workload = self.with_values_of(spec)?;
        // The scenario is the last of its files.
        let path = workload.files.pop().unwrap_or_default();
        workload.listed.clear();
        workload.read_scenario(spec, path, links).map(|()| workload)
    }

    /// The same with steps. `spec` is its own.
    ///
    /// # Errors
    /// If none can be made of `origin`.
    pub fn with_flow_of(&self, spec: &WorkloadSpec, origin: &Origin<'_>) -> Result<Self, Mistake> {
        let (mut workload, headers) = (self.with_values_of(spec)?, self.plain_headers(spec)?);
        let script = match origin {
            Origin::Traffic(traffic) => Script::of_traffic(traffic, &headers),
            Origin::Document(path, text) => Script::of_text(path, text, &spec.variables(), &headers),
        };
        workload.take_script(spec, script.map_err(|error| Mistake::at("scenario", error))?)?;
        Ok(workload)
    }
}
