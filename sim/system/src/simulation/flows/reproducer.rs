//! A failed trial for real processes: its requests, its aim, and the values by which its damage shows. The script that
//! carries this out belongs to `seedstorm export`.

use super::judge::Alarm;
use super::references::{Order, References, reference};
use super::rehearsal::Role;
use super::scene::{Depth, Sight};
use super::staging::Setting;
use crate::simulation::SystemScenario;
use crate::simulation::context::Context;
use crate::simulation::reproducer::Reproducer;
use crate::simulation::wiretap::Peer;
use crate::states::{Change, Source};
use parking_lot::Mutex;
use seedstorm::plan::TrialKind;
use seedstorm::{Plan, PlanError, Verdict};
use seedstorm_template::secrets::is_secret;
use seedstorm_workloads::flows::Blank;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Its number in a mark, beyond those of all extracted values.
const FIRST_SECRET: usize = 99_000;
/// A shorter value may stand in a request for another reason.
const SHORTEST_STAND_IN: usize = 8;

impl SystemScenario {
    /// Runs `plan` to learn it. `None` unless a trial fails whose fault real processes can be given.
    ///
    /// # Errors
    /// If the plan cannot be carried out.
    #[doc(hidden)]
    pub fn reproducer(&self, plan: Plan) -> Result<Option<Reproducer>, PlanError> {
        let found = Arc::new(Mutex::new(None));
        let kept = found.clone();
        if self.system.flows().next().is_some() && plan.has(&crate::search::ON_TRIAL) {
            self.run_for(plan, move |context: Context, scenario: SystemScenario| async move {
                *context.shared.reproducer.lock() = Some(kept);
                let _ = context.play(&scenario).await;
                Verdict::Held
            })?;
        }
        Ok(found.lock().take())
    }
}

impl Setting<'_> {
    /// If somebody wants one. `sight` is that of the alarm's scene.
    pub(super) fn offer_a_reproducer(
        &self,
        alarm: &Alarm,
        sight: &Sight,
        all: &References<'_>,
        evidence: &str,
    ) {
        if let Some(wanted) = &*self.user.context.shared.reproducer.lock() {
            *wanted.lock() = self.reproducer(alarm, sight, all, evidence.lines().next().unwrap_or_default());
        }
    }

    fn reproducer(
        &self,
        alarm: &Alarm,
        sight: &Sight,
        references: &References<'_>,
        finding: &str,
    ) -> Option<Reproducer> {
        let Alarm { scene, damage, .. } = alarm;
        let how = scene
            .how
            .filter(|it| !matches!(it, TrialKind::PowerLoss | TrialKind::Lag | TrialKind::EdgeValues))?;
        let steps_of = |order: &Order| Vec::from_iter(order.iter().map(|it| it.step));
        let count =
            |sight: &Sight, (step, text): &(usize, String)| sight.state.count(&self.user.name(*step), text);
        let usual = |order: &Order| references.sights.get(&reference(order, Depth::Shown));

        // Each allowed order needs a value of its own that tells it from the damage.
        let (mut signs, mut is_decisive) = (BTreeSet::new(), !damage.from_each.is_empty());
        for (order, changes) in &damage.from_each {
            let tells =
                |sign: &(usize, String)| usual(order).is_some_and(|it| count(it, sign) != count(sight, sign));
            let own = Vec::from_iter(changes.iter().flat_map(|it| self.values_in(it)).filter(tells));
            is_decisive &= !own.is_empty();
            signs.extend(own);
        }
        let mut reads = BTreeMap::<usize, Vec<Value>>::new();
        let damaged = damage.changes.iter().filter_map(|it| self.read_of(it));
        reads.extend(damaged.chain(sight.unserved.iter().map(|it| it.0)).map(|step| (step, Vec::new())));
        for sign in &signs {
            let usual = usual(&damage.order).map(|it| count(it, sign));
            let counts = json!({ "text": sign.1, "damaged": count(sight, sign), "usual": usual });
            reads.entry(sign.0).or_default().push(counts);
        }

        let own = steps_of(&scene.requests);
        let pages = own.iter().filter_map(|it| self.page_after(*it));
        let needed = self.before.iter().chain(&own).chain(reads.keys()).copied().chain(pages).collect();
        let blanks = self.blanks(&needed)?;
        let steps =
            BTreeMap::from_iter(blanks.iter().map(|(step, it)| (*step, self.about(*step, it, &needed))));
        let caught = sight.caught.map(|place| &sight.log[place]);
        let machine = caught.map(|it| self.user.context.system.machines[it.from].name.clone());
        let aim = scene.aim.as_ref().zip(caught).map(|(aim, heard)| {
            let port = if let Peer::Server(_, port) = heard.to { Some(port) } else { None };
            json!({ "machine": machine, "shape": aim.shape, "nth": aim.nth, "port": port })
        });
        let read = |(step, signs)| json!({ "step": step, "signs": signs, "is_sent": sight.state.has_read(&self.user.name(step)) });
        let mut secrets = self.user.workload.script().map(|it| it.secrets()).unwrap_or_default();
        secrets.extend(blanks.values().flat_map(|it| it.secrets.clone()));
        let mut requests = blanks.into_iter().map(|(step, it)| (step, it.request)).collect();
        let plan = json!({
            "values": self.mark_the_stand_ins(&mut requests),
            "finding": finding,
            "how": how,
            "aim": aim,
            "steps": steps,
            "before": self.before,
            "login": self.login(),
            "requests": own,
            "acknowledged": Vec::from_iter(sight.answers.iter().map(|it| it.status.filter(|_| it.is_success))),
            "retries": scene.retries,
            "usual": steps_of(&damage.order),
            "reads": Vec::from_iter(reads.into_iter().map(read)),
            "is_decisive": is_decisive,
        });
        Some(Reproducer { plan, requests, machine, secrets })
    }

    /// The real application has the secrets of the recording, and not their stand-ins. Gives those by their marks.
    fn mark_the_stand_ins(&self, requests: &mut BTreeMap<usize, Vec<u8>>) -> BTreeMap<usize, String> {
        let recorded = self.user.workload.script().into_iter().flat_map(|it| it.recorded_variables());
        let given = self.user.load.spec.variables();
        let pairs = recorded.filter_map(|(name, own)| {
            Some((given.get(name).filter(|it| it.len() >= SHORTEST_STAND_IN)?, own))
        });
        let mut values = BTreeMap::new();
        for (number, (stand_in, own)) in (FIRST_SECRET..).zip(pairs) {
            for request in requests.values_mut() {
                if let Ok(text) = str::from_utf8(request) {
                    *request = text.replace(stand_in, &Blank::mark(number)).into_bytes();
                }
            }
            values.insert(number, own.clone());
        }
        values
    }

    fn blanks(&self, steps: &BTreeSet<usize>) -> Option<BTreeMap<usize, Blank>> {
        let visitor = self.user.run.visitor(0, self.user.workload.timeout())?;
        steps.iter().map(|it| Some((*it, visitor.blank(&self.user.steps()[*it], &self.walk)?))).collect()
    }

    /// What the script knows of a step. It has only the steps that are `needed`.
    fn about(&self, step: usize, blank: &Blank, needed: &BTreeSet<usize>) -> Value {
        let part = &self.rehearsal.parts[step];
        json!({
            "name": self.user.name(step),
            "status": part.status.filter(|_| part.failure.is_none()),
            "writes": matches!(part.role, Role::Write | Role::Login),
            "poll_pause_s": self.user.pause_of_a_poll(step).unwrap_or_default().as_secs_f64(),
            "user": blank.user,
            "follows_redirects": blank.follows_redirects,
            "gives": blank.gives,
            "forms": Vec::from_iter(self.forms_of(step).intersection(needed)),
            "next_page": self.page_after(step).filter(|it| needed.contains(it)),
        })
    }

    fn page_after(&self, step: usize) -> Option<usize> {
        let redirects = self.rehearsal.parts[step].status.is_some_and(|status| status / 100 == 3);
        self.rehearsal.with_role(Role::Read).find(|it| redirects && *it > step)
    }

    /// The place of a change begins with the name of its read.
    fn read_of(&self, change: &Change) -> Option<usize> {
        let (source, place) = &change.place;
        let is_its = |step: &usize| {
            place.strip_prefix(&self.user.name(*step)).is_some_and(|it| it.is_empty() || it.starts_with(' '))
        };
        let reads = self.rehearsal.reads().filter(is_its).filter(|_| *source == Source::Read);
        reads.max_by_key(|it| self.user.name(*it).len())
    }

    /// The values that differ, each with the step that reads it.
    fn values_in(&self, change: &Change) -> Vec<(usize, String)> {
        let Some(step) = self.read_of(change) else { return Vec::new() };
        let columns = change.columns();
        let cells = change.got.iter().chain(&change.wanted).flatten();
        let cells = cells.filter(|(column, _)| columns.is_empty() || columns.contains(column));
        let cells = cells.filter(|(column, it)| !is_secret(column) && self.user.hide(it) == **it);
        cells.map(|(_, it)| (step, serde_json::from_str(it).unwrap_or_else(|_| it.clone()))).collect()
    }
}
