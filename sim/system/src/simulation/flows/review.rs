//! What a rehearsal shows of a flow: its mistakes, and what no trial will check.

use super::rehearsal::{MOST_OF_A_ROUTE, MOST_SUBJECTS, Rehearsal, Role};
use super::staging::MOST_READS;
use super::stores::covers;
use super::user::User;
use crate::driver::Driver;
use crate::simulation::dry_run::advice;
use seedstorm_template::secrets::cut;
use std::collections::BTreeSet;
use std::time::{Duration, UNIX_EPOCH};

impl User<'_> {
    /// An error is a mistake in the file. What was recorded or generated may have steps that cannot work here.
    pub(super) fn review(&self, rehearsal: &Rehearsal) -> Result<(), String> {
        let (context, script) = (self.context, self.workload.script());
        let is_made = self.load.client.is_some() || script.is_some_and(|it| it.is_generated());
        let is_recorded = script.is_some_and(|it| it.recorded_at_ms().is_some());
        let failed = Vec::from_iter(
            rehearsal
                .parts
                .iter()
                .enumerate()
                .filter_map(|(step, it)| Some((step, it.failure.as_ref()?, it.status))),
        );
        let works = rehearsal.parts.iter().any(|it| it.role != Role::None);
        // A login that has failed often redirects as one does that has worked, and then so do all forms.
        let turned_away = failed.iter().filter(|it| rehearsal.parts[it.0].is_logged_out).count();
        let is_anonymous = is_recorded && 2 * turned_away >= rehearsal.with_role(Role::Read).count();
        let is_needed = |step: usize| {
            let (part, own) = (&rehearsal.parts[step], &self.steps()[step]);
            let may_fail = is_recorded && (own.is_safe() && own.gives.is_empty() || part.has_only_errors);
            !works || is_anonymous && part.is_logged_out || !(is_made || may_fail)
        };
        if let Some((step, words, status)) = failed.iter().find(|it| is_needed(it.0)) {
            return Err(format!(
                "the step `{}` fails: {words}\n{}\n{}The simulated date is {:.10}.",
                self.name(*step),
                advice(if rehearsal.parts[*step].is_logged_out { Some(401) } else { *status }),
                if context.listener.is_none() { "`seedstorm test --dry-run` shows each reply. " } else { "" },
                humantime::format_rfc3339(
                    UNIX_EPOCH + Duration::from_millis(context.stage.world().date_ms())
                )
                .to_string()
            ));
        }
        let effects = BTreeSet::from_iter(rehearsal.heard().filter_map(|it| self.effect_of(it)));
        if let Some(promise) =
            self.load.spec.promises.iter().find(|it| !effects.iter().any(|effect| covers(it, effect)))
        {
            return Err(format!(
                "the flow makes no call that the promise {promise:?} names. Its calls to `external` machines, without TLS, are {:?}",
                Vec::from_iter(effects)
            ));
        }
        self.tell_what_is_left_out(rehearsal, &failed);
        Ok(())
    }

    /// `failed` has the steps that may fail, each with its words and its status.
    fn tell_what_is_left_out(&self, rehearsal: &Rehearsal, failed: &[(usize, &String, Option<u16>)]) {
        let (context, driver) = (self.context, Driver::new(self.context));
        let warn = |checker, text: String| {
            driver.warn(driver.found(checker, text).about(&context.system, self.load))
        };
        if !failed.is_empty() {
            let named = Vec::from_iter(
                failed
                    .iter()
                    .take(5)
                    .map(|(step, words, _)| format!("`{}` ({})", self.name(*step), cut(words, 60))),
            );
            warn(
                "failing-requests",
                format!(
                    "{} of the {} steps fail, so what lies behind them was not tested: {}",
                    failed.len(),
                    self.steps().len(),
                    named.join(", ")
                ),
            );
        }
        let (reads, writes) = (rehearsal.reads().count(), rehearsal.with_role(Role::Write).count());
        match (reads, writes) {
            (_, 0) => warn("no-flow", "no step of the flow writes, so only service is checked. Record a visit that changes something".into()),
            (0, _) => warn("no-flow", "no step of the flow reads, so damage can only be warned of. Add the requests that list what it writes".into()),
            (1, _) if rehearsal.with_role(Role::Read).next().is_none() => warn("no-flow", "the only step that reads also writes, so its own damage can only be warned of. Add the requests that list what it writes".into()),
            _ => {}
        }
        if self.tried(rehearsal).len() < writes {
            context.omit(format!(
                "only {MOST_OF_A_ROUTE} steps of one route, and {MOST_SUBJECTS} in all, are put on trial"
            ));
        }
        self.untried(rehearsal).for_each(|clause| context.omit(clause));
        self.load.spec.ignore.iter().for_each(|name| context.omit(format!("the workload ignores {name}")));
        if reads > MOST_READS {
            context.omit(format!(
                "a trial sends only the {MOST_READS} distinct reads that are nearest to its step"
            ));
        }
    }

    /// A clause for each step that may be expected to be put on trial, and is not.
    fn untried(&self, rehearsal: &Rehearsal) -> impl Iterator<Item = String> {
        rehearsal.parts.iter().zip(self.steps()).enumerate().filter_map(move |(number, (part, step))| {
            let why = match part.role {
                Role::Read if !step.is_safe() => "changes nothing, and counts as a read",
                Role::Read if part.is_a_writing_link => {
                    "writes, but looks like a login, and is not put on trial"
                }
                Role::Read if !rehearsal.written(part).is_empty() => {
                    "writes, but counts as a read for its method"
                }
                Role::Login if !self.replica_links(&rehearsal.stores).is_empty() => {
                    "logs in, and is tried only with lagging replicas"
                }
                Role::Login | Role::Logout => "logs in or out, and is not put on trial",
                _ => return None,
            };
            Some(format!("`{}` {why}", self.name(number)))
        })
    }

    pub(super) async fn sum_up(&self, rehearsal: &Rehearsal) {
        let (_, names) = self.open_stores(&rehearsal.stores).await;
        let stores =
            if names.is_empty() { "no store that Seedstorm can read".to_owned() } else { names.join(", ") };
        let [reads, writes] = [Role::Read, Role::Write].map(|role| rehearsal.with_role(role).count());
        self.context.show(&format!(
            "\nOf {} steps, {writes} change data and {reads} show it. The data is in {stores}.",
            self.steps().len()
        ));
    }
}
