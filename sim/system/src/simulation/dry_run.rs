//! `test --dry-run`: one boot and each request once, with the replies as they come.

use super::SystemScenario;
use super::context::Context;
use super::outcome::Aftermath;
use crate::driver::Host;
use crate::search::Survey;
use crate::system::Load;
use check::history::Outcome;
use reports::model::SeedVerdict;
use reports::record::RunRecord;
use seedstorm::plan::shortcuts::KEPT_DISKS;
use seedstorm::scenario::{Choice, Keep, Scenario, Trial};
use seedstorm::{Plan, PlanError};
use seedstorm_workloads::flows::Reply;
use seedstorm_workloads::{Client, Run};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// A generator has drawn each of its requests by then.
const DRAWS: usize = 40;
/// With its share of reference runs, an aim costs as much as so many steps of a rehearsal, and the time of their forks.
const STEPS_FOR_AN_AIM: u32 = 3;
const FORKS_FOR_AN_AIM: Duration = Duration::from_millis(600);
/// Two cores do not finish such a sweep in the ten minutes that the next step proposes.
const LONG_SWEEP: Duration = Duration::from_secs(20 * 60);

/// A longer segment of a path may be a token.
const LONGEST_WORD: usize = 12;

const ONLY_ON_DISK: &str = "the system was restarted after its jobs, as it is in most seeds. If they leave data only in \
    memory, set `keep_disks = false` in [faults]";
const ONLY_FROM_EMPTY_DISKS: &str = "the workload works from empty disks, but fails if the system is restarted after its \
    jobs. If they leave data only in memory, set `keep_disks = false` in [faults]";

/// What to change in a request that has got this status.
pub(super) fn advice(status: Option<u16>) -> &'static str {
    match status {
        None => "Check the workload's `machines`, `port` and `tls`, and that the server listens on 0.0.0.0.",
        Some(401 | 403 | 419) => {
            "The system starts empty: create the user in an earlier step or in a [[job]], and begin a recording before the login. \
             If the login has worked, this step lacks a token or a right."
        }
        Some(404 | 410) => {
            "Check the path. The system starts empty, so whatever it names has to be made by an earlier step or by a [[job]]."
        }
        Some(500..) => {
            "`seedstorm replay --seed 0 --logs` shows what the server prints. If tables are missing, run the migrations in a [[job]]."
        }
        Some(400..) => {
            "Compare the method, the headers and the body with what the server expects. If this is a proper answer, name it in `status`."
        }
        Some(_) => {
            "The reply is not what the step expects. A form that comes back says what it lacks, and a login page means \
             that the session is lost."
        }
    }
}

/// The plain words in the path of a location. All else may grant access.
fn route(location: &str) -> String {
    let url = location.split(['?', '#', ';']).next().unwrap_or_default();
    let path = url.split_once("//").map_or(url, |(_, rest)| rest.find('/').map_or("/", |it| &rest[it..]));
    let is_a_word = |it: &str| {
        it.len() <= LONGEST_WORD && it.bytes().all(|it| it.is_ascii_lowercase() || b"._-".contains(&it))
    };
    Vec::from_iter(path.split('/').map(|it| if is_a_word(it) { it } else { "…" })).join("/")
}

#[allow(clippy::disallowed_methods, reason = "it is only shown, and no run depends on it")]
pub(super) fn wall_time() -> Instant {
    rt::sim::outside(Instant::now)
}

impl SystemScenario {
    /// A sentence about the sweep, by what the dry run has taken. Failures add their confirmations to that.
    fn estimate(
        &self,
        Aftermath { subjects, rehearsed: (rehearsals, steps), .. }: Aftermath,
        run: Duration,
    ) -> Option<String> {
        self.search.survey_of_its_agenda()?;
        let survey = Survey { subjects, ..Survey::default() };
        let agenda = self.search.agenda(&survey);
        let sweep = Vec::from_iter(agenda.items.iter().filter(|it| it.is_of_the_sweep));
        let aims = sweep.iter().map(|it| it.aims).sum::<u64>();
        let each = rehearsals.checked_div(steps as u32).filter(|_| aims > 0)?;
        let seconds = (run + (each * STEPS_FOR_AN_AIM + FORKS_FOR_AN_AIM) * aims as u32).as_secs();
        let time = if seconds < 90 {
            format!("{} seconds", seconds / 10 * 10 + 10)
        } else {
            format!("{} minutes", (seconds + 30) / 60)
        };
        let remedy = if seconds > LONG_SWEEP.as_secs() {
            " Ten minutes cover only a part of it, unless you have many cores or record a shorter visit."
        } else {
            ""
        };
        let second_pass =
            match self.search.grid(&survey).trials().filter(|cell| !cell.is_of_the_sweep).count() {
                0 => String::new(),
                more => format!(" With --for, a second pass follows, which has up to {more} more."),
            };
        Some(format!(
            "The sweep has up to {} trials with about {aims} injection points. `seedstorm test` runs it, in roughly {time} on one \
             core, and longer if it finds failures.{remedy}{second_pass}",
            sweep.len()
        ))
    }

    /// It boots as the survey does from which a campaign has its trials. In another history, a job might end during
    /// another page, and the sweep would have other trials.
    fn plan_of_a_dry_run(&self) -> Plan {
        if let Some(survey) = self.search.survey_of_its_agenda() {
            return Plan { faults: Vec::new(), ..self.plan(survey, Choice::default()) };
        }
        let mut plan = self.system.calm(0);
        plan.knobs.extend(self.system.faults.has_surveys().then(|| (KEPT_DISKS.name.to_owned(), 1)));
        plan
    }

    /// Runs without faults until each request was sent, and gives `show` a line for each. It makes the disks that a
    /// campaign would keep, so that neither that nor the next dry run has to. As there, no failure rests on them:
    /// `begin_again` is called before a second run, from empty disks.
    ///
    /// # Errors
    /// As any run.
    #[doc(hidden)]
    pub fn dry_run(&self, show: fn(&str), begin_again: impl FnOnce()) -> Result<RunRecord, PlanError> {
        let scenario = SystemScenario { listener: Some(show), ..self.clone() };
        let run = |plan| {
            let (mut rests_on_kept_disks, mut estimate, began) = (false, None, wall_time());
            let outcome = Trial::new(plan, Keep::default()).in_attempts(|trial| {
                let (outcome, aftermath) = scenario.simulate(trial);
                rests_on_kept_disks = aftermath.notes.starts.rest_on_kept_disks;
                estimate = self.estimate(aftermath, began.elapsed());
                Ok(outcome)
            })?;
            estimate.filter(|_| outcome.result.verdict == SeedVerdict::Held).inspect(|it| show(it));
            Ok::<_, PlanError>((outcome.result.record(), rests_on_kept_disks))
        };
        let works = |record: &RunRecord| record.violations().next().is_none() && record.no_result.is_none();
        let (mut record, rests_on_kept_disks) = run(self.plan_of_a_dry_run())?;
        if !rests_on_kept_disks || works(&record) || std::env::var_os(crate::visit::ONLY_ONCE).is_some() {
            let may_have_lost_data = rests_on_kept_disks && !record.warnings.is_empty();
            record.omissions.extend(may_have_lost_data.then(|| ONLY_ON_DISK.to_owned()));
            return Ok(record);
        }
        begin_again();
        let (mut record, _) = run(self.system.calm(0))?;
        record.omissions.extend(works(&record).then(|| ONLY_FROM_EMPTY_DISKS.to_owned()));
        Ok(record)
    }
}

impl Context {
    pub(super) fn show(&self, text: &str) {
        let text = self.notes().outputs.secrets(&self.system).hide(text);
        self.listener.iter().for_each(|show| rt::sim::outside(|| show(&text)));
    }

    pub(super) fn show_reply(&self, name: &str, reply: Option<&Reply>) {
        self.show(&match reply {
            None => format!(
                "skipped  {name}: an earlier step has given it no value, or its condition does not hold"
            ),
            Some(Reply { failure: Some((_, words)), status, location, .. }) => {
                let hidden = location.as_ref().map(|it| self.notes().outputs.secrets(&self.system).hide(it));
                let target = hidden.map(|it| format!("It redirects to {}. ", route(&it)));
                format!(
                    "FAILED   {name} ⇒ {words}\n         {}{}",
                    target.unwrap_or_default(),
                    advice(*status)
                )
            }
            Some(Reply { status, body, .. }) => {
                format!("ok       {name} ⇒ {}, {} bytes", status.unwrap_or_default(), body.len())
            }
        });
    }

    /// For any other kind of workload. Gives the requests that have never succeeded.
    pub(super) async fn send_each_request(&self, load: &Load, run: &Run) -> Vec<String> {
        let (mut client, mut shown) = (Some(Client::new(run, 1)), BTreeSet::new());
        for _ in 0..Some(load.workload.listed_count()).filter(|count| *count > 0).unwrap_or(DRAWS) {
            let (Some(mut own), first) = (client, self.with_history(load, <[_]>::len)) else { break };
            client = self
                .observe(async move {
                    own.act().await;
                    own
                })
                .await;
            for entry in self.with_history(load, |history| history[first..].to_vec()) {
                let (name, is_ok) = (entry.call.f, matches!(entry.outcome, Outcome::Ok(_)));
                match entry.outcome {
                    _ if shown.contains(&(name.clone(), true)) || !shown.insert((name.clone(), is_ok)) => {}
                    Outcome::Ok(value) => self.show(
                        format!(
                            "ok       {name} ⇒ {}",
                            seedstorm_template::secrets::cut(&value.to_string(), 80)
                        )
                        .trim_end_matches(" ⇒ null"),
                    ),
                    Outcome::Rejected(words) | Outcome::Unknown(words) => {
                        self.show(&format!("FAILED   {name} ⇒ {words}"))
                    }
                }
            }
        }
        let is_needed = |name: &String| name != "cas" && !shown.contains(&(name.clone(), true));
        shown.iter().map(|(name, _)| name.clone()).filter(is_needed).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::route;

    #[test]
    fn a_location_shows_only_its_plain_words() {
        for (location, shown) in [
            ("/accounts/login/?next=/a", "/accounts/login/"),
            ("http://admin:swordfish@web/home#access_token=abc", "/home"),
            ("/reset/kqzv-wxtr-plmn-ghys;jsessionid=abc", "/reset/…"),
            ("//admin:swordfish@web", "/"),
            ("orders/7", "orders/…"),
        ] {
            assert_eq!(route(location), shown);
        }
    }
}
