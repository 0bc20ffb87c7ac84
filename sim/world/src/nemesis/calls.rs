//! Faults of one call, and lookups that fail.

use super::{Effect, Nemesis};
use crate::plan::Kind;
use rt::sim::injection::Injection;
use rt::sim::machine::MachineId;
use rt::sim::net::{Call, Mishap, request_name};
use rt::time;
use std::sync::Arc;
use std::time::Duration;

/// How long a fault waits for its call, and for the reply that it is to lose.
const PATIENCE: Duration = Duration::from_secs(5);

/// Callers, each with a callee.
type Ways = Vec<(MachineId, MachineId)>;

/// Takes the secrets out of a text.
pub(super) type Hide = Arc<dyn Fn(&str) -> String + Send + Sync>;

impl Nemesis {
    /// Hides what `hide` does wherever a request is named.
    pub fn with_secrets(mut self, hide: impl Fn(&str) -> String + Send + Sync + 'static) -> Self {
        self.hide = Some(Arc::new(hide));
        self
    }

    /// A sentence for each fault that has hit a call so far.
    pub fn calls_hit(&self) -> Vec<String> {
        self.state().calls_hit.clone()
    }

    /// True if a lookup of a machine that has been restarted has failed since this was last asked. Many a program
    /// rightly refuses to start without the names in its configuration.
    pub(crate) fn has_lookup_failed(&self, machine: MachineId) -> bool {
        self.has_bitten_again(self.state().lookups.entry(machine).or_default())
            && self.world.deaths(machine) > 0
    }

    pub(super) fn ways(&self, from: &[String], to: &[String]) -> Ways {
        ways(&self.side(from), &self.callees(to))
    }

    pub(super) async fn answer_with(
        &self,
        node: &str,
        status: u64,
        is_applied: bool,
        nth: u64,
        pause: Duration,
    ) -> Effect {
        let mut callees = self.side(&[node.to_owned()]);
        callees.retain(|callee| self.is_external(*callee));
        let mishap = Mishap::Answer { status: status as u16, is_applied };
        self.disturb_call(Kind::ErrorReply, ways(&self.own_machines(), &callees), nth, mishap, pause).await
    }

    pub(super) async fn crash_client(&self, node: &str, nth: u64, pause: Duration) -> Effect {
        let mut ways = self.ways(&[node.to_owned()], &[]);
        ways.retain(|(client, _)| self.all_clients().iter().any(|(_, known)| known == client));
        self.disturb_call(Kind::ClientCrash, ways, nth, Mishap::HangUp, pause).await
    }

    pub(super) async fn disturb_call(
        &self,
        kind: Kind,
        ways: Ways,
        nth: u64,
        mishap: Mishap,
        pause: Duration,
    ) -> Effect {
        if ways.is_empty() {
            return Effect::default();
        }
        let (injection, mut hits) = self.world.trap_call(&ways, nth, mishap);
        self.strike.follow(&[injection]);
        let Ok(Some(call)) = time::timeout(PATIENCE, hits.recv()).await else {
            // It may have bitten in the last moment.
            return Effect { bit: self.world.mend(injection) > 0, ..Effect::default() };
        };
        self.strike.set_time(self.world.now_ns());
        self.strike.note(true);
        self.tell_of(kind, &call);
        if mishap == Mishap::HangUp {
            self.kill_client(call.caller, pause);
        }
        self.last(pause).await;
        self.end_call(kind, &call, injection);
        Effect { hit: vec![call.caller, call.callee], bit: true, ..Effect::default() }
    }

    /// Those named, or else all machines of the cluster.
    fn callees(&self, names: &[String]) -> Vec<MachineId> {
        if names.is_empty() { self.machines.values().copied().collect() } else { self.side(names) }
    }

    fn own_machines(&self) -> Vec<MachineId> {
        self.machines.values().copied().filter(|machine| !self.is_external(*machine)).collect()
    }

    fn end_call(&self, kind: Kind, call: &Call, injection: Injection) {
        // A client that hangs says nothing about the system.
        if kind == Kind::HungConnection && self.own_machines().contains(&call.caller) {
            // Somebody else's web service stands behind a proxy, which answers probes. Only a timeout helps there.
            self.world.hang_call(injection, call.is_web && self.is_external(call.callee));
        } else {
            self.world.mend(injection);
        }
    }

    /// In the timeline and the log.
    fn tell_of(&self, kind: Kind, call: &Call) {
        // A name may have only a part of a secret, which would not be recognised.
        let whole = String::from_utf8_lossy(&call.request);
        let hidden = self.hide.as_ref().map(|hide| hide(&whole)).filter(|hidden| *hidden != whole);
        let name = request_name(hidden.as_ref().map_or(&call.request[..], String::as_bytes));
        let is_nameless = name.is_empty() || self.state().hides_payloads;
        let request = if is_nameless { "a call".to_owned() } else { format!("`{name}`") };
        let [caller, callee] = [call.caller, call.callee].map(|machine| self.world.host(machine).0);
        let text = format!("{} hits {request} from {caller} to {callee}", kind.name());
        tracing::info!("{text}");
        let mut state = self.state();
        state.calls_hit.push(format!("{text} at {:.3} s", self.world.now_ns() as f64 / 1e9));
        state.lanes.note(text);
    }

    pub(super) async fn fail_lookups(&self, node: &str, pause: Duration) -> Effect {
        let machines = self.side(&[node.to_owned()]);
        let injections = Vec::from_iter(machines.iter().map(|machine| self.world.fail_lookups(*machine)));
        for (machine, injection) in machines.iter().zip(&injections) {
            self.state().lookups.entry(*machine).or_default().insert(*injection, 0);
        }
        self.for_a_while(machines, injections, pause).await
    }
}

fn ways(callers: &[MachineId], callees: &[MachineId]) -> Ways {
    callers.iter().flat_map(|from| callees.iter().map(|to| (*from, *to))).collect()
}
