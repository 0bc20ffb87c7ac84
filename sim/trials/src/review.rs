//! What a rehearsal shows of a flow: its mistakes, and what no trial will check. Pure.

use crate::lab::Asset;
use crate::player::{MOST_READS, covers, effect_of};
use crate::rehearsal::{Effect, Rehearsal, StepProfile};
use crate::subjects::{MOST_OF_AN_ACTION, MOST_SUBJECTS};
use seedstorm_template::secrets::cut;
use std::collections::BTreeSet;

/// Steps of one kind that get a note each. The page of a campaign names them all.
const MOST_NAMED: usize = 5;

/// Where the steps of a flow come from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Source {
    /// Somebody has written them, so each has to work.
    Written,
    /// A browser has recorded them, with reads that cannot work here.
    Recorded,
    /// They were made of a suite or of an OpenAPI document.
    Generated,
}

/// What is wrong with a system file.
pub enum Mistake<'r> {
    /// A step fails without any fault.
    FailingStep {
        /// Its name.
        name: &'r str,
        /// How it fails.
        words: &'r str,
        /// Its status, or 401 if the user is turned away in some other way.
        status: Option<u16>,
    },
    /// The flow makes no call that this promise names, but those others.
    UnmadePromise(&'r str, Vec<String>),
}

/// What the report says about a flow that works.
#[derive(Default)]
pub struct Remarks {
    /// Each with its checker.
    pub warnings: Vec<(&'static str, String)>,
    /// A clause for each thing that is not checked.
    pub omissions: Vec<String>,
}

/// A login that has failed often redirects as one does that has worked, and then so do all pages.
fn is_turned_away(profile: &StepProfile) -> bool {
    profile.failure.is_some() && (profile.redirects() || matches!(profile.status, Some(401 | 403 | 419)))
}

impl Rehearsal {
    /// `machines` has the name of each.
    ///
    /// # Errors
    /// The first mistake. What was recorded or generated may have steps that cannot work here.
    pub fn review<'r>(
        &'r self,
        source: Source,
        promises: &'r [String],
        machines: &[String],
    ) -> Result<Remarks, Mistake<'r>> {
        let works = self.profiles.iter().any(|it| it.effect != Effect::Failed && it.failure.is_none());
        let is_polled = |step: usize| self.is_a_progress_page(step) && !self.profiles[step].gives.is_empty();
        let turned_away =
            (0..).zip(&self.profiles).filter(|(step, it)| is_turned_away(it) && !is_polled(*step)).count();
        let is_anonymous = 2 * turned_away >= self.reads().count().max(1);
        let is_needed = |step: usize, profile: &StepProfile| match source {
            _ if !works => true,
            Source::Written => true,
            Source::Recorded => {
                is_anonymous && is_turned_away(profile)
                    || !(profile.is_safe && (profile.gives.is_empty() || self.is_a_progress_page(step))
                        || profile.has_only_errors)
            }
            Source::Generated => false,
        };
        let failed = Vec::from_iter(self.profiles.iter().filter_map(|it| Some((it, it.failure.as_deref()?))));
        let needed = self.profiles.iter().enumerate().filter(|(step, profile)| is_needed(*step, profile));
        if let Some((profile, words)) = needed.filter_map(|(_, it)| Some((it, it.failure.as_deref()?))).next()
        {
            let status = if is_turned_away(profile) && source == Source::Recorded {
                Some(401)
            } else {
                profile.status
            };
            return Err(Mistake::FailingStep { name: &profile.name, words, status });
        }
        let effects = BTreeSet::from_iter(self.events().filter_map(|it| effect_of(it, machines)));
        if let Some(promise) = promises.iter().find(|it| !effects.iter().any(|effect| covers(it, effect))) {
            return Err(Mistake::UnmadePromise(promise, effects.into_iter().collect()));
        }
        let mut remarks = Remarks { omissions: self.omissions(), ..Remarks::default() };
        if !failed.is_empty() {
            let named = Vec::from_iter(
                failed
                    .iter()
                    .take(MOST_NAMED)
                    .map(|(it, words)| format!("`{}` ({})", it.name, cut(words, 60))),
            );
            let (count, all, named) = (failed.len(), self.profiles.len(), named.join(", "));
            let text =
                format!("{count} of the {all} steps fail, so what lies behind them was not tested: {named}");
            let mut skipped = self.profiles.iter().filter(|it| it.status.is_none() && it.failure.is_none());
            let first = skipped.next().map(|it| format!(". `{}` was not sent", it.name));
            let more = Some(skipped.count()).filter(|it| *it > 0).map(|it| format!(", and {it} more"));
            remarks
                .warnings
                .push(("failing-requests", text + &first.unwrap_or_default() + &more.unwrap_or_default()));
        }
        remarks.warnings.extend(self.lack().map(|it| ("no-flow", it.to_owned())));
        Ok(remarks)
    }

    /// Whether a page redirects now, as it does once its job is done, and gives values only to the polls of one path.
    fn is_a_progress_page(&self, step: usize) -> bool {
        let page = &self.profiles[step];
        let polls =
            self.profiles[step + 1..].iter().filter(|it| it.needs.iter().any(|it| page.gives.contains(it)));
        page.redirects()
            && polls.clone().all(|it| it.is_safe && it.gives.is_empty())
            && BTreeSet::from_iter(polls.map(|it| &it.path)).len() <= 1
    }

    /// How many steps change data, and how many only show it.
    pub fn counts(&self) -> [usize; 2] {
        [
            (0..self.profiles.len()).filter(|it| self.writes(*it)).count(),
            self.reads().filter(|it| !self.writes(*it)).count(),
        ]
    }

    /// The steps that write only tables which no later read looks at, or after which nothing is read.
    pub fn unshown(&self) -> Vec<&str> {
        let is_shown = |step: &usize| {
            let written =
                BTreeSet::from_iter(self.profiles[*step].own.iter().flat_map(|it| self.tables_written(it)));
            let shows = |read: usize| {
                let mut tables = self.profiles[read].own.iter().flat_map(|it| &it.statement.reads);
                written.is_empty() || tables.any(|it| written.contains(it))
            };
            self.reads().filter(|it| it > step).any(shows)
        };
        self.tried()
            .into_iter()
            .filter(|it| self.writes(*it) && !is_shown(it))
            .map(|it| self.name(it))
            .collect()
    }

    fn lack(&self) -> Option<&'static str> {
        let is_tried = self.profiles.iter().any(|it| it.may_write() && it.failure.is_none());
        Some(match (self.reads().count(), self.counts()[1]) {
            _ if !is_tried => {
                "no step of the flow writes, so only service is checked. Record a visit that changes something, with \
                 `seedstorm record`"
            }
            (0, _) => {
                "no step of the flow reads, so damage can only be warned of. Add the requests that list what it writes"
            }
            (1, 0) => {
                "the only step that reads also writes, so its own damage can only be warned of. Add the requests that list \
                 what it writes"
            }
            _ => return None,
        })
    }

    /// The steps that may write and are not on trial, each with a clause that says why.
    pub fn left_out(&self) -> Vec<(String, String)> {
        let tried = self.tried();
        let why = |profile: &StepProfile| match profile.effect {
            Effect::None if profile.is_safe && self.data_changes(profile).next().is_some() => {
                Some("it writes only files of a kind that many pages write, and counts as a read".to_owned())
            }
            Effect::None if self.footprint(profile).any(|(asset, _)| matches!(asset, Asset::File(..))) => {
                Some("it writes only files that can be lost, so no fault breaks off those writes".to_owned())
            }
            _ if profile.is_safe && !profile.may_write() => None,
            Effect::None => Some("it changes nothing, and counts as a read".to_owned()),
            _ if profile.is_unanswered => {
                Some("the server does not answer it, so it promises nothing".to_owned())
            }
            Effect::LogsIn => Some("it only logs in".to_owned()),
            Effect::Failed => Some("it fails without any fault, or was not sent".to_owned()),
            _ if tried.len() >= MOST_SUBJECTS => Some(format!("only {MOST_SUBJECTS} steps are")),
            _ => Some(format!("{MOST_OF_AN_ACTION} earlier steps do the same")),
        };
        let others = self.profiles.iter().enumerate().filter(|it| !tried.contains(&it.0));
        others.filter_map(|(_, profile)| Some((profile.name.clone(), why(profile)?))).collect()
    }

    /// How many of those write, and are no login and no repetition of a step that is on trial.
    pub fn untried_writes(&self) -> u64 {
        let tried = self.tried();
        let counts = |(step, profile): &(usize, &StepProfile)| {
            !tried.contains(step)
                && (profile.may_write() && (profile.is_unanswered || tried.len() >= MOST_SUBJECTS)
                    || !profile.is_safe && profile.failure.is_some())
        };
        self.profiles.iter().enumerate().filter(counts).count() as u64
    }

    fn omissions(&self) -> Vec<String> {
        let is_a_read = |it: &&StepProfile| it.effect == Effect::None && !it.is_safe;
        let reads = Vec::from_iter(self.profiles.iter().filter(is_a_read).map(|it| &it.name));
        let mut all = match reads[..] {
            [first, ..] if reads.len() > MOST_NAMED => {
                vec![format!(
                    "`{first}` and {} more steps change nothing, and count as reads",
                    reads.len() - 1
                )]
            }
            _ => reads.iter().map(|it| format!("`{it}` changes nothing, and counts as a read")).collect(),
        };
        if self.credentials.is_some() && self.second_user.is_none() && self.counts()[0] > 0 {
            all.push(
                "no step was sent by two users at once, since no further user could sign in as the first one has: begin the \
                 visit with a sign-up, or name two accounts in the workload's `env`, as USERNAME and PASSWORD, and \
                 USERNAME_2 and PASSWORD_2"
                    .into(),
            );
        }
        if self.schedules.is_unknown {
            all.push(
                "no schedule was looked for, because a program ended when the clocks leapt ahead".into(),
            );
        }
        if self.reads().count() > MOST_READS {
            all.push(format!(
                "a trial sends only the {MOST_READS} distinct reads that are nearest to its step"
            ));
        }
        all.extend(self.reads_that_come_too_early());
        all
    }

    /// The last step that has to be sent before a read can be, apart from other reads.
    fn command_behind(&self, read: usize) -> Option<usize> {
        let first_giver = |name: &usize| (0..read).find(|step| self.profiles[*step].gives.contains(name));
        let givers = self.profiles[read].needs.iter().filter_map(first_giver);
        givers
            .filter_map(
                |giver| if self.profiles[giver].shows { self.command_behind(giver) } else { Some(giver) },
            )
            .max()
    }

    /// A clause about the reads that might show the damage of a step, and need a value from a later one that writes.
    fn reads_that_come_too_early(&self) -> Option<String> {
        let may_show = |read: usize, step: usize| {
            let written =
                Vec::from_iter(self.profiles[step].own.iter().flat_map(|event| self.tables_written(event)));
            let mut tables = self.profiles[read].own.iter().flat_map(|event| &event.statement.reads);
            written.is_empty() || tables.any(|table| written.contains(&table))
        };
        let tried = self.tried();
        let is_left_out = |read: &usize| {
            let command = self.command_behind(*read).unwrap_or_default();
            tried.iter().any(|step| *step < command && self.writes(*step) && may_show(*read, *step))
        };
        let names = BTreeSet::from_iter(
            self.reads().filter(is_left_out).map(|read| format!("`{}`", self.name(read))),
        );
        let names = names.into_iter().reduce(|all, next| format!("{all}, {next}"))?;
        Some(format!("a trial leaves out the reads that need a value from a later step that writes: {names}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recorded_page_that_gives_a_value_may_fail_only_as_a_progress_page() {
        let read = |path: &str| StepProfile {
            is_safe: true,
            effect: Effect::None,
            path: path.into(),
            ..StepProfile::default()
        };
        let is_usable = |status, later: &[(bool, &str)]| {
            let page = StepProfile {
                failure: Some(String::new()),
                status: Some(status),
                gives: vec![1],
                ..read("/job")
            };
            let later = later.iter().map(|(is_safe, path)| StepProfile {
                is_safe: *is_safe,
                needs: vec![1],
                ..read(path)
            });
            let shown = vec![StepProfile { shows: true, ..read("/") }; 3];
            let profiles = shown.into_iter().chain([page]).chain(later).collect();
            Rehearsal { profiles, ..Rehearsal::default() }.review(Source::Recorded, &[], &[]).is_ok()
        };
        let poll = (true, "/tasks");
        assert!(is_usable(302, &[poll, poll]));
        assert!(!is_usable(404, &[poll]) && !is_usable(302, &[(false, "/tasks")]));
        assert!(!is_usable(302, &[poll, (true, "/claim")]));
    }
}
