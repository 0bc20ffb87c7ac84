//! What is checked and sent before the load, and after it.

use super::consistency::Before;
use crate::connection::{prepare, reach};
use crate::generator::{Executor, Traffic};
use crate::measurement::cpu::Snapshot;
use crate::options::Plan;
use crate::progress::Progress;
use crate::scenario::Mix;
use crate::{CancelToken, LoadError};
use std::pin::pin;
use std::time::Duration;

/// How soon a cancelled run is seen.
const LOOK: Duration = Duration::from_millis(20);

/// Says which addresses cannot be reached and how many users are missing, and sends what a scenario has before the
/// load. Gives the numbers that its writes are checked by.
pub(super) fn open<'a>(
    traffic: &'a Traffic,
    plan: &Plan,
    executor: &Executor,
    progress: &dyn Progress,
) -> Result<Vec<Before<'a>>, LoadError> {
    let (users, wanted) = (executor.users(), plan.users);
    if users < wanted {
        let reason = "for more connections, raise the limit of open files (ulimit -n)";
        progress.note(&format!("only {users} of {wanted} users: {reason}"));
    }
    if Snapshot::take().is_none() {
        progress.note("the generator's CPU use cannot be measured on this system, so it is not checked");
    }
    if plan.is_token_unused() {
        progress.note("--token is not sent: nothing says ${token}; add the header 'authorization: Bearer …'");
    }
    if matches!(traffic, Traffic::Metrics(_)) && plan.options.credentials()?.is_some() {
        progress.note("the URL's user and password are not sent: this API takes --token");
    }
    for (url, address) in plan.targets.iter().zip(plan.addresses()?) {
        if let Err(reason) = executor.block_on(reach(&address.target)) {
            progress.note(&format!("{url} cannot be reached: {reason}"));
        }
    }
    if let Traffic::Single(single) = traffic {
        let (target, request) = single.request(0);
        executor.block_on(prepare(target, request, plan.request_timeout)).map_err(LoadError::Scenario)?;
    }
    if let Traffic::Metrics(requests) = traffic
        && let Some(Some((target, status))) = executor
            .block_on(unless_cancelled(requests.find_stranger(plan.request_timeout), &plan.options.cancel))
    {
        let url = &plan.targets[target];
        let reason = format!(
            "{url} is not a RaftMetrics cluster: it answers `POST metrics` with status {status}. To load this URL, run \
             `loadgen {url}`; for requests of your own, add --scenario FILE"
        );
        return Err(LoadError::Option { option: "--target", reason });
    }
    let Traffic::Scenario(session) = traffic else { return Ok(Vec::new()) };
    let set_up =
        executor.block_on(unless_cancelled(session.set_up(plan.request_timeout), &plan.options.cancel));
    let Some(set_up) = set_up else { return Ok(Vec::new()) };
    set_up.map_err(|reason| LoadError::Scenario(format!("setup failed: {reason}")))?;
    let mut counters = Vec::new();
    for counter in session.counters() {
        if plan.options.shard.is_some() {
            progress.note("writes are not verified: those of the other shards would count as duplicates");
            break;
        }
        let before =
            executor.block_on(unless_cancelled(counter.read(plan.request_timeout), &plan.options.cancel));
        let before = before.unwrap_or_else(|| Err("interrupted".to_owned()));
        if let Err(reason) = &before {
            progress.note(&format!("writes cannot be verified: {}: {reason}", counter.name()));
        }
        counters.push((counter, before));
    }
    Ok(counters)
}

/// Ends a scenario, and says what its writer should know.
pub(super) fn close(session: &Mix, plan: &Plan, executor: &Executor, progress: &dyn Progress) {
    if let Some(failure) = session.first_failure() {
        progress.note(&format!("first unexpected response: {failure}"));
    }
    if let Err(reason) = executor.block_on(session.tear_down(plan.request_timeout)) {
        progress.note(&format!("teardown failed: {reason}"));
    }
}

/// What `work` comes to; `None` once the run is cancelled.
async fn unless_cancelled<T>(work: impl Future<Output = T>, cancel: &CancelToken) -> Option<T> {
    let mut work = pin!(work);
    while !cancel.is_cancelled() {
        if let Ok(done) = tokio::time::timeout(LOOK, work.as_mut()).await {
            return Some(done);
        }
    }
    None
}
