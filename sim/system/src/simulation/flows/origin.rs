//! The steps of a workload that has no `scenario`: those of its suite, or of an OpenAPI document that is served.

use crate::driver::{Driver, Host};
use crate::simulation::context::Context;
use crate::system::{Load, Process};
use parking_lot::Mutex;
use rt::sim::net::tap::{Dialed, Fate};
use seedstorm_workloads::Workload;
use seedstorm_workloads::flows::Origin;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

/// Where frameworks serve their documents.
const DOCUMENTS: &str = "/openapi.json /api/openapi.json /api/v1/openapi.json /v3/api-docs /v2/api-docs /swagger.json \
    /swagger/v1/swagger.json /swagger/doc.json /swagger.v1.json /openapi/v1.json /api-json /api/schema/ /q/openapi \
    /openapi.yaml /api-docs/v1/swagger.yaml /v1/__api__";
const PATIENCE: Duration = Duration::from_secs(10);
const LONGEST_SUITE: Duration = Duration::from_secs(900);
const NO_FLOW: &str = "the workload has no steps, so only service is checked, and no data. Record a visit with \
    `seedstorm record`";

type Traffic = Vec<(u64, bool, Vec<u8>)>;

impl Context {
    /// An error is a mistake in the file.
    pub(super) async fn with_steps(
        &self,
        load: &Load,
        workload: Arc<Workload>,
    ) -> Result<Arc<Workload>, String> {
        if !workload.flow().is_empty() {
            return Ok(workload);
        }
        let (spec, port) =
            (self.notes().outputs.filled(load.spec.clone()), workload.port().unwrap_or_default());
        if let Some(suite) = &load.client {
            let traffic = self.detour(self.overhear(load, suite, port)).await?.ok_or(
                "the `command` has not come to an end; raise --seed-wall-limit, or run fewer tests",
            )??;
            let made = workload.with_flow_of(&spec, &Origin::Traffic(&traffic));
            return made
                .map(Arc::new)
                .map_err(|it| format!("the requests of the `command` make no flow: {}", it.cause));
        }
        let server = SocketAddr::new(self.system.machines[load.targets[0]].host, port).to_string();
        for path in DOCUMENTS.split(' ') {
            let Some(text) = self.observe(fetch(server.clone(), path)).await.flatten() else { continue };
            match workload.with_flow_of(&spec, &Origin::Document(path, &text)) {
                Ok(made) => return Ok(made.into()),
                Err(mistake) => self.omit(format!("the document at {path} was not used: {}", mistake.cause)),
            }
        }
        let driver = Driver::new(self);
        driver.warn(driver.found("no-flow", NO_FLOW.into()));
        Ok(workload)
    }

    /// Runs the suite, and gives all that has passed between it and the workload's machines.
    async fn overhear(&self, load: &Load, suite: &Process, port: u16) -> Result<Traffic, String> {
        let (client, servers) =
            (self.client_machine(load, 1), Vec::from_iter(load.targets.iter().map(|it| self.machine(*it))));
        let heard = Arc::<Mutex<(BTreeSet<u64>, Traffic)>>::default();
        let tap = heard.clone();
        self.stage.world().set_tap(Some(Arc::new(move |_, write| {
            let ((connections, traffic), [from, to]) = (&mut *tap.lock(), write.machines);
            connections.extend(
                (from == client
                    && servers.contains(&to)
                    && matches!(write.dialed, Some(Dialed::Port(own)) if own == port))
                .then_some(write.connection),
            );
            traffic.extend(
                connections
                    .get(&write.connection)
                    .map(|id| (*id, write.dialed.is_some(), write.bytes.to_vec())),
            );
            Fate::Pass
        })));
        let command = self.client_command(load, suite);
        let ended = rt::time::timeout(LONGEST_SUITE, self.on(client, command.output())).await.ok().flatten();
        let output = ended.ok_or(format!(
            "the `command` still runs after {LONGEST_SUITE:?}; let it make one pass and exit"
        ))?;
        let (output, traffic) =
            (output.map_err(|error| error.to_string())?, std::mem::take(&mut heard.lock().1));
        let url = format!("http://{}:{port}", self.system.machines[load.targets[0]].name);
        match (output.exit.success(), traffic.is_empty()) {
            (_, true) => Err(format!(
                "the `command` has sent nothing to {url}; give it that address in `env`. It {}",
                self.ending(&output)
            )),
            (false, _) => Err(format!("the `command` has to pass, but it {}", self.ending(&output))),
            (true, _) => Ok(traffic),
        }
    }
}

/// A single-page application answers every path with its page.
async fn fetch(server: String, path: &str) -> Option<String> {
    let request = http::Request::get(path).body(Default::default()).ok()?;
    let response = rt::http::Client::new(Default::default()).send(&server, request, PATIENCE).await.ok()?;
    let text = String::from_utf8_lossy(response.body()).into_owned();
    let is_document = text.contains("paths") && !text.trim_start().starts_with('<');
    (response.status().is_success() && is_document).then_some(text)
}
