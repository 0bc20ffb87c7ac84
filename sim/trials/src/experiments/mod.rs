//! The rehearsal: the whole flow once without faults, and the experiments that find out what its steps do.
//!
//! | module | the question | the experiment |
//! |---|---|---|
//! | `writes` | Does a step write? | The stores are read before it and after it. |
//! | `credentials` | What logs the user in? | A request is sent without its cookies and tokens, and then after each candidate. |
//! | `caches` | Is a key or a file data? | It is deleted in a fork, and the reads are compared. |
//! | `sessions` | Do keys hold sessions? | The user logs in again, and then they are deleted. |
//! | `second_user` | How does another user get in? | The sign-up and the login are sent again with other values. |
//! | `repetitions` | By what does a mock know a repeated call? | The call is made again, with one value changed at a time. |
//! | `openings` | Which earlier messages does one need on a new WebSocket? | It is sent there with and without them. |
//! | `schedules` | What runs by the clock? | An hour, a day and a real minute pass in a fork. |
//! | `start` | What does a start look at? | The application is left alone for some minutes, in a fork. |
//! | `casting` | What is each step good for? | None: it follows from the first three. |

mod caches;
mod casting;
mod credentials;
mod openings;
mod repetitions;
mod schedules;
mod second_user;
mod sessions;
mod start;
mod writes;

use crate::lab::{Asset, Lab, StoreLocations};
use crate::observation::Answer;
use crate::player::user::{go_on, pause_after};
use crate::rehearsal::{Footprint, PAUSE, Rehearsal, StepProfile};
use crate::subjects::fingerprint;
use rt::time::sleep;
use seedstorm_load::connection::Failure;
use seedstorm_load::walk::{Reply, Walk};
use seedstorm_protocols::pattern::without_numbers;
use serde_json::Value;
use std::time::Duration;
use writes::Watch;

/// What programs still say so long after the flow, and for as long again, they say all the time.
const IDLING: Duration = Duration::from_secs(6);
/// A rehearsal begins again at most so often, for a store that it had not known before a step.
const MOST_BEGINNINGS: usize = 4;

/// Rehearses in a fork, so that the system stays as it is. `None` if a program has ended there.
///
/// # Errors
/// If no fork can be made on this host.
pub async fn rehearse_aside(lab: &impl Lab) -> Result<Option<Rehearsal>, String> {
    if let Some(known) = lab.recall::<Rehearsal>(&()) {
        lab.set_openings(&known.openings);
        return Ok(Some(known));
    }
    let mut known = StoreLocations::default();
    for count in 1.. {
        let rehearsed = async {
            let starts = lab.starts();
            let all = experiment(lab, visit(lab, known, count < MOST_BEGINNINGS, |_, _| ()).await?).await;
            Ok((lab.starts() != starts || caches::may_restart(&all), all))
        };
        match lab.fork(Box::pin(rehearsed)).await? {
            Some(Err(more)) => known = more,
            Some(Ok((has_a_start, all))) => {
                if !has_a_start {
                    lab.note(&(), &all);
                }
                lab.set_openings(&all.openings);
                return Ok(Some(all));
            }
            None => break,
        }
    }
    Ok(None)
}

/// The stores that the visit uses. A rehearsal in the run itself cannot begin again for one that it meets late.
pub async fn find_stores(lab: &impl Lab) -> StoreLocations {
    let mut known = StoreLocations::default();
    for _ in 1..MOST_BEGINNINGS {
        let missed = async { visit(lab, known.clone(), true, |_, _| ()).await.err() };
        let Ok(Some(Some(more))) = lab.fork(Box::pin(missed)).await else { break };
        known = more;
    }
    known
}

/// Rehearses in the run itself, with the stores that are `known`. `tell` gets each reply as it comes.
pub async fn rehearse(
    lab: &impl Lab,
    known: StoreLocations,
    tell: impl Fn(usize, Option<&Reply>),
) -> Rehearsal {
    // Only a visit that may begin again gives an error.
    let Ok(visit) = Box::pin(visit(lab, known, false, tell)).await else { return Rehearsal::default() };
    Box::pin(experiment(lab, visit)).await
}

/// The visit before any experiment.
struct Visit {
    rehearsal: Rehearsal,
    /// The answer to each step, with what the user had before it.
    answers: Vec<(Answer, Walk)>,
    /// What the user has at the end.
    walk: Walk,
}

/// An error has the stores with which to begin again.
async fn visit(
    lab: &impl Lab,
    known: StoreLocations,
    may_begin_again: bool,
    tell: impl Fn(usize, Option<&Reply>),
) -> Result<Visit, StoreLocations> {
    let (mut walk, mut all, mut answers) = (Walk::default(), Rehearsal::default(), Vec::new());
    all.start = start::find(lab).await;
    let mut watch = Watch::begin(lab, known).await;
    all.fronts = lab.with_trace(|trace| trace.shared_machines.clone());
    let mut openings = openings::Search::default();
    for (number, step) in lab.steps().iter().enumerate() {
        openings.extend_to(lab, number, &walk).await;
        let (calls_before, syncs_before, before) = (lab.calls(), lab.syncs(), walk.clone());
        let mut reply = go_on(lab, number, &mut walk).await;
        let (own, syncs) = (lab.with_trace(|trace| trace.take()), lab.syncs().saturating_sub(syncs_before));
        let has_only_errors = reply.as_ref().is_some_and(has_only_errors);
        if let Some(reply) = reply.as_mut().filter(|_| has_only_errors) {
            reply.failure.get_or_insert((Failure::Unexpected, "its reply has only `errors`".into()));
        }
        tell(number, reply.as_ref());
        let (failure, cost) = (reply.as_ref().and_then(|it| it.failure.clone()), lab.calls() - calls_before);
        let changes = watch.changes(lab, &own, step.is_safe()).await;
        if watch.has_missed_a_store && may_begin_again {
            return Err(watch.stores);
        }
        pause_after(lab.steps(), number).await;
        // A link that redirects is a command, as a rule, and may leave its work to the background.
        if step.is_safe() && reply.as_ref().is_some_and(|it| it.location.is_some()) {
            sleep(PAUSE).await;
        }
        let (late, answer) = (lab.with_trace(|trace| trace.take()), Answer::of(reply, [0; 2]));
        all.profiles.push(StepProfile {
            name: lab.hide(&step.name),
            method: step.method.clone(),
            path: step.path.clone(),
            is_safe: step.is_safe(),
            needs: step.needs.clone(),
            gives: step.gives.clone(),
            status: answer.status,
            failure: failure.map(|it| it.1),
            has_only_errors,
            is_unanswered: step.is_unanswered,
            is_in_a_session: step.session.is_some(),
            waits: step.waits,
            leads_to_a_page: answer.location.is_some(),
            columns: answer.columns().into_iter().cloned().collect(),
            has_body: !answer.sent[1].is_empty(),
            request: fingerprint(&without_numbers(&answer.sent.concat())),
            sets_a_cookie: before.cookies() != walk.cookies(),
            is_a_callback: lab.callbacks().contains(&step.name),
            cost,
            syncs,
            changes,
            temporary_files: writes::temporary_files(lab, own.iter().chain(&late)),
            late_changes: watch.changes(lab, &late, true).await,
            own,
            late,
            ..StepProfile::default()
        });
        answers.push((answer, before));
    }
    all.openings = openings.found;
    let restless = idle(lab, &mut watch, &mut all).await;
    (all.stores, all.replicas) = (watch.used_in(&all), lab.replicas());
    casting::leave_out(&mut all, &answers, &restless);
    Ok(Visit { rehearsal: all, answers, walk })
}

async fn experiment(lab: &impl Lab, Visit { mut rehearsal, answers, walk }: Visit) -> Rehearsal {
    let (all, answers) = (&mut rehearsal, &answers[..]);
    casting::cast(all, answers);
    all.credentials = credentials::find(lab, all, (answers, &walk)).await;
    casting::cast(all, answers);
    all.second_user = second_user::find(lab, all, answers).await;
    let sessions = sessions::find(lab, all, &walk).await;
    (all.session_keys, all.session_tables) =
        sessions.into_iter().partition(|asset| matches!(asset, Asset::Keys(..)));
    all.caches = caches::find(lab, all, walk).await;
    casting::cast(all, answers);
    all.key_names = repetitions::find(lab, all).await;
    all.schedules = schedules::find(lab, all).await;
    all.stores_without_routines = lab.stores_without_routines().await;
    all.declared_ids = lab.declared_ids().await;
    all.foreign_keys = lab.foreign_keys().await;
    rehearsal
}

/// Gives the last step its late work, and then notes what needs no request. The result is what that has changed.
async fn idle(lab: &impl Lab, watch: &mut Watch, all: &mut Rehearsal) -> Footprint {
    sleep(IDLING).await;
    let last = lab.with_trace(|trace| trace.take());
    let changes = watch.changes(lab, &last, false).await;
    if let Some(profile) = all.profiles.last_mut() {
        profile.late.extend(last);
        profile.late_changes.extend(changes);
    }
    sleep(IDLING).await;
    let idle = lab.with_trace(|trace| trace.take());
    let restless = watch.changes(lab, &idle, false).await;
    all.background = idle.iter().map(|it| it.shape().to_owned()).collect();
    restless
}

/// Whether a reply is one of GraphQL that says that its request has failed.
fn has_only_errors(reply: &Reply) -> bool {
    let [sent, body] = [reply.sent[1].as_bytes(), &reply.body]
        .map(|it| serde_json::from_slice::<Value>(it).unwrap_or_default());
    let is_empty =
        |data: &Value| data.is_null() || data.as_object().is_some_and(|it| it.values().all(Value::is_null));
    reply.status == Some(200)
        && (sent["query"].is_string() || body.get("data").is_some())
        && body["errors"][0]["message"].is_string()
        && body.as_object().is_some_and(|it| {
            it.iter().all(|(key, it)| ["errors", "extensions"].contains(&&**key) || is_empty(it))
        })
}
