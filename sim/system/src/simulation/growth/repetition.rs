//! The fault `repetition`. A copy of the run repeats requests or an outage while all other clients wait.

use super::pursuit::{Leak, Pursuit};
use super::repeater::{Outage, Repeater};
use crate::driver::{Driver, Found};
use crate::simulation::arrivals::Hush;
use crate::simulation::context::Context;
use rt::sim::net::tap::Fate;
use seedstorm_workloads::Client;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// A run may take so many times its limit of wall time.
const WALL_TIMES: u32 = 5;

/// What the copy tells the run.
#[derive(Serialize, Deserialize)]
struct Report {
    leaks: Vec<Leak>,
    repetitions: u64,
    /// Requests have begun to fail, or a program has ended; and no limit explains that.
    is_broken: bool,
    has_trouble: bool,
}

impl Context {
    pub(in crate::simulation) async fn repeat_and_count(&self, outage: Outage<'_>) -> bool {
        let outage = Some(outage).filter(|(machines, ..)| !machines.is_empty());
        self.stage.world().allow_wall_time(WALL_TIMES);
        let Ok(Some(report)) = self.stage.detour(Box::pin(self.look_for_leaks(outage))).await else {
            self.omit(
                "a search for leaks did not come to its end, perhaps for lack of memory or time".into(),
            );
            return false;
        };
        let Some(Report { leaks, repetitions, is_broken, has_trouble }) = report else { return false };
        self.notes().count("leak", repetitions, 0);
        let driver = Driver::new(self);
        for Leak { machine, what, request, function, evidence, is_at_its_limit } in leaks {
            let mut found = Found { machine: Some(machine), ..driver.found("leak", evidence) };
            let signature = &mut found.signature;
            (signature.machine, signature.error) =
                (Some(self.system.machines[machine].group.clone()), Some(what));
            // Without its file and line, which change with every edit.
            let function = function.and_then(|place| Some(place.split(" (").next()?.to_owned()));
            (signature.request, signature.function) = (request, function);
            match is_at_its_limit {
                true => driver.unless_known(driver.violation(found)).unwrap_or_else(|halt| self.halt(halt)),
                false => driver.warn(found),
            }
        }
        if is_broken {
            let why = if has_trouble { "a program ended" } else { "requests began to fail" };
            self.omit(format!("a search for leaks ended early, because {why}"));
        }
        // The usual checkers see it when it happens in the run itself. No other technique has so many outages.
        if has_trouble || is_broken && outage.is_some() {
            self.stage.world().allow_wall_time(WALL_TIMES);
            Box::pin(self.look_for_leaks(outage)).await;
        }
        true
    }

    async fn look_for_leaks(&self, outage: Option<Outage<'_>>) -> Option<Report> {
        let (load, run, widest) = self.unchecked_requests()?;
        let (context, rate) = (self.clone(), self.rate_of(load));
        let outage = outage.map(|(machines, length, kills)| (machines.to_vec(), length, kills));
        // Data takes memory, so that counts only while nobody else writes.
        let others_write =
            self.system.tests.is_some() || self.system.loads.iter().any(|it| it.client.is_some());
        let (client, sent_bytes) = (self.client_machine(load, 1), Arc::<AtomicU64>::default());
        let counter = sent_bytes.clone();
        self.stage.world().set_tap(Some(Arc::new(move |_, write| {
            let is_a_request = write.machines[0] == client && write.dialed.is_some();
            counter.fetch_add(if is_a_request { write.bytes.len() as u64 } else { 0 }, Ordering::Relaxed);
            Fate::Pass
        })));
        let search = async move {
            let outage = outage.as_ref().map(|(machines, length, kills)| (&machines[..], *length, *kills));
            let mut pursuit =
                Pursuit::new(Repeater::new(&context, outage, Client::new(&run, 1), rate), sent_bytes).await;
            pursuit.search_all(widest, !others_write).await;
            let Pursuit { repeater, leaks, .. } = pursuit;
            let is_broken = repeater.is_broken() && leaks.iter().all(|it| !it.is_at_its_limit);
            let has_trouble = is_broken && repeater.has_trouble();
            Report { leaks, repetitions: repeater.repetitions(), is_broken, has_trouble }
        };
        let before = std::mem::replace(&mut *self.shared.hush.lock(), Hush::All);
        let report = self.on(client, search).await;
        self.stage.world().set_tap(None);
        *self.shared.hush.lock() = before;
        report
    }
}
