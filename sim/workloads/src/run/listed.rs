//! The `requests` of an availability workload. Nobody has said which of them work, or work more than once, so that is
//! learnt before the faults. Only those that were served again and again have to be served after them.

use super::health::Health;
use super::{Client, Run, Shared};
use crate::listed::Listed;
use crate::protocol::{Failure, Reason, Sign};
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::Duration;

/// A request that creates something may work only once, and then meet its own traces.
const ENOUGH: u32 = 3;
/// These 4xx speak of the server: it is too slow, not the leader, or too busy, or a gateway has given up on it.
const OF_THE_SERVER: [u16; 4] = [408, 421, 429, 499];
/// The refusals of gRPC that are about the request: `INVALID_ARGUMENT`, `PERMISSION_DENIED`, `UNIMPLEMENTED` and
/// `UNAUTHENTICATED`.
const OF_THE_CALL: [u8; 4] = [3, 7, 12, 16];

/// What the requests begin with that may wait for news: a GET, and the blocking commands of Redis.
const WAITING: [&str; 5] = ["GET /", "BL", "BRPOP", "BZ", "XREAD"];

/// The time beyond `recovery` that a flow gets for its steps with `wait`.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Overtime {
    #[default]
    NotBegun,
    UnderWay,
    /// A request that is owed has failed in it, which no wait explains.
    Forfeited,
}

/// What has become of one request.
#[derive(Clone, Default)]
pub(super) struct Record {
    successes: u32,
    served: u32,
    failed: usize,
    /// It has to be served after the faults.
    is_expected: bool,
    /// The last round in which it was served.
    round: u32,
    last_failure: String,
    /// The clients that are within its `wait`.
    polling: BTreeSet<u32>,
    /// The clients that were told to log in, each with the round.
    turned_away: BTreeSet<(u32, u32)>,
}

impl Record {
    fn works(&self) -> bool {
        self.successes > 0 && self.served >= ENOUGH
    }

    fn is_owed(&self, round: u32) -> bool {
        self.is_expected && self.round < round
    }
}

/// An answer that rejects the request itself, such as "exists already" or "log in first", is service. It is not if its
/// step says what a good reply is, unless the step's `fail` foresees it.
fn as_service(failure: Failure) -> Failure {
    let reason = failure.reason().clone();
    let is_about_the_request = match (reason.sign, &failure) {
        (_, Failure::Declined(_) | Failure::Missing(_)) => true,
        (Some(Sign::Http(status)), _) => (400..500).contains(&status) && !OF_THE_SERVER.contains(&status),
        (Some(Sign::Grpc(code)), Failure::Refused(_)) => OF_THE_CALL.contains(&code),
        _ => false,
    };
    match is_about_the_request {
        true if reason.is_checked && !reason.is_foreseen => Failure::Refused(reason),
        true => Failure::Declined(reason),
        false => failure,
    }
}

impl Run {
    /// True while some of the workload's `requests` has not been tried often enough to tell whether it works.
    pub fn is_learning(&self) -> bool {
        let (shared, most_failures) = (self.shared.lock(), 2 + self.targets.len().min(5));
        shared.listed.iter().any(|it| it.served < ENOUGH && it.failed < most_failures)
    }

    /// True while a client is within the `wait` of a step.
    #[doc(hidden)]
    pub fn is_polling(&self) -> bool {
        self.shared.lock().listed.iter().any(|record| !record.polling.is_empty())
    }

    /// The most that such steps can take in the laps that show whether a flow works.
    #[doc(hidden)]
    pub fn longest_polling(&self) -> Duration {
        self.workload.flow.iter().map(|step| step.longest_wait).sum::<Duration>() * ENOUGH
    }

    /// `recovery` has passed, and the flow has spent some of it polling.
    #[doc(hidden)]
    pub fn begin_overtime(&self) {
        self.shared.lock().overtime = Overtime::UnderWay;
    }

    /// True if a request that is owed has failed since [`Run::begin_overtime`].
    #[doc(hidden)]
    pub fn has_failed_in_overtime(&self) -> bool {
        self.shared.lock().overtime == Overtime::Forfeited
    }

    /// From now on, those of the workload's `requests` that have worked so far are expected to.
    pub fn expect_what_works(&self) {
        let (shared, listed) = (&mut *self.shared.lock(), &self.workload.listed);
        let is_safe =
            |it: &Listed| it.part.and_then(|part| self.workload.flow.get(part)).map(|it| it.is_safe());
        let can_read = listed
            .iter()
            .zip(&shared.listed)
            .any(|(request, it)| is_safe(request) == Some(true) && it.works());
        for (request, it) in listed.iter().zip(&mut shared.listed) {
            // One that has worked only once or twice may be a long poll.
            let may_wait = WAITING.iter().any(|it| request.title.starts_with(it));
            let hangs = shared.health.get(&request.title).is_some_and(Health::hangs);
            it.is_expected = it.works() || hangs && !may_wait;
            // A step that writes may meet what a broken lap of its flow has left behind, so it shows the service only
            // if no step that reads can.
            it.is_expected &= is_safe(request) != Some(false) || hangs || !can_read;
        }
    }

    /// The request of this name is known to be broken.
    #[doc(hidden)]
    pub fn stop_expecting(&self, title: &str) {
        let index = self.workload.listed.iter().position(|it| it.title == title);
        index.into_iter().for_each(|index| self.shared.lock().listed[index].is_expected = false);
    }

    /// Those of the workload's `requests` that are not expected to work, each with its last failure.
    pub fn unexpected_requests(&self) -> Vec<(String, String)> {
        let shared = self.shared.lock();
        let all = self
            .workload
            .listed
            .iter()
            .zip(&shared.listed)
            .filter(|(_, it)| !it.is_expected && self.workload.flow.is_empty());
        all.map(|(request, it)| (request.title.clone(), it.last_failure.clone())).collect()
    }

    /// True if some of the workload's `requests` have been served since [`Run::start_over`], which others may not have.
    pub fn serves_in_part(&self) -> bool {
        let shared = self.shared.lock();
        shared.listed.iter().any(|it| it.round == shared.round)
    }

    pub(super) fn complaints_of_requests(&self) -> Vec<(Option<String>, String)> {
        let shared = self.shared.lock();
        let mut all = self.workload.listed.iter().zip(&shared.listed);
        if shared.round > 0 {
            let complaint = |(Listed { title, .. }, Record { last_failure, .. }): (&Listed, &Record)| {
                let text = format!(
                    "`{title}` was not served, as it was before the faults; the last: {last_failure}"
                );
                (Some(title.clone()), text)
            };
            return all.filter(|(_, it)| it.is_owed(shared.round)).map(complaint).collect();
        }
        let failed = all.clone().filter(|(_, record)| !record.last_failure.is_empty()).take(3);
        let first = failed.map(|(request, record)| format!("; `{}`: {}", request.title, record.last_failure));
        let complaint =
            || format!("none of the `requests` worked {ENOUGH} times{}", String::from_iter(first));
        Vec::from_iter(all.all(|(_, it)| !it.works()).then(|| (None, complaint())))
    }
}

impl Client {
    /// Goes through the list in its order, since a request may use what an earlier one has extracted.
    pub(super) async fn send_the_next_request(&mut self, roll: u64) -> Result<Value, Failure> {
        let owed: Vec<usize> = {
            let shared = self.run.shared.lock();
            (0..shared.listed.len()).filter(|index| shared.listed[*index].is_owed(shared.round)).collect()
        };
        // A run that waits for a request must not wait for all the others.
        let due = owed.get(self.random.below(owed.len() as u64) as usize).filter(|_| roll < 5).copied();
        let (count, clients) = (self.run.workload.listed.len(), usize::from(self.run.workload.clients));
        let start = self.process.saturating_sub(1) as usize * count / clients;
        let index = due.unwrap_or((start + self.turns) % count);
        self.turns += usize::from(due.is_none());
        self.send_listed(index).await
    }

    /// Until its machine serves one of the first that are expected to work.
    pub(super) async fn send_any_request(&mut self) -> Result<Value, Failure> {
        let records = self.run.shared.lock().listed.clone();
        let mut answer = Err(Failure::unknown("no request is known to work"));
        for index in (0..records.len()).filter(|index| records[*index].is_expected).take(ENOUGH as usize) {
            // A failure would take this client to the next machine.
            answer = Client::new(&self.run, self.process).send_listed(index).await;
            if matches!(answer, Ok(_) | Err(Failure::Declined(_))) {
                break;
            }
        }
        self.knock().await;
        answer
    }

    /// All reads of a flow may need a login, so that a new client sends none. A machine that has answered nothing yet
    /// gets the steps that need no values.
    async fn knock(&mut self) {
        let (flow, machine) = (&self.run.workload.flow, &self.session.target().name);
        let is_sendable = |step: &usize| self.session.walk.values_for(&flow[*step]).is_some();
        let mut steps = Vec::from_iter((0..flow.len()).filter(is_sendable));
        steps.sort_by_key(|step| !flow[*step].is_safe());
        for step in steps.into_iter().take(ENOUGH as usize) {
            if !self.run.has_answered(machine) {
                let _ = Client::new(&self.run, self.process).send_listed(step).await;
            }
        }
    }

    pub(super) async fn send_listed(&mut self, index: usize) -> Result<Value, Failure> {
        let (workload, machine) = (self.run.workload.clone(), self.session.target().name.clone());
        let (request, round) = (&workload.listed[index], self.run.shared.lock().round);
        let value = self.run.next_value();
        self.session.set("value", value);
        // A step to which its flow has given no id is not sent, and so is no operation.
        let is_sent =
            workload.flow.get(index).is_none_or(|step| self.session.walk.values_for(step).is_some());
        let pending = is_sent.then(|| self.invoke_as("request", &request.title, None, Value::Null));
        let waits = workload.flow.get(index).is_some_and(|step| step.waits);
        self.run.shared.lock().listed[index].polling.extend(waits.then_some(self.process));
        let answer = match request.part {
            Some(part) => self.session.visit(part).await,
            None => self.session.send(&request.key).await.map(drop),
        };
        let answer = answer.map(|()| Value::Null).map_err(as_service);
        let answer = match pending {
            Some(pending) => self.complete(pending, answer),
            None => answer,
        };
        let Shared { listed, overtime, .. } = &mut *self.run.shared.lock();
        let record = &mut listed[index];
        record.polling.remove(&self.process);
        record.successes += u32::from(answer.is_ok());
        let is_late = *overtime != Overtime::NotBegun && record.is_owed(round);
        if matches!(answer, Ok(_) | Err(Failure::Declined(_))) {
            // A client that has lost its session logs in again, and only then shows whether its flow works.
            let lacks_a_login =
                answer.as_ref().is_err_and(|it| matches!(it.reason().sign, Some(Sign::Http(401 | 403))));
            let tries_again =
                lacks_a_login && request.part.is_some() && record.turned_away.insert((round, self.process));
            // The overtime is for a result that takes long, and not for one that no longer comes.
            let lacks_its_result = is_late && waits && answer.is_err() && record.successes >= ENOUGH;
            let round = if tries_again || lacks_its_result { 0 } else { round };
            (record.served, record.round) = (record.served + 1, record.round.max(round));
        } else {
            record.failed += 1;
            if is_late {
                *overtime = Overtime::Forfeited;
            }
        }
        if let Err(failure) = &answer {
            record.last_failure = format!("{failure} ({machine})");
            let is_rejection = matches!(
                failure.reason(),
                Reason { is_checked: true, is_foreseen: false, sign: Some(Sign::Http(400..500)), .. }
            );
            record
                .last_failure
                .extend(is_rejection.then_some(". If that is a proper answer, name it in `fail`"));
        }
        answer
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_is_service_only_if_it_is_about_the_request() {
        for (sign, expected) in [
            (Sign::Http(401), true),
            (Sign::Http(421), false),
            (Sign::Grpc(3), true),
            (Sign::Grpc(16), true),
            (Sign::Grpc(14), false),
            (Sign::Grpc(8), false),
        ] {
            let is_service =
                matches!(as_service(Failure::refused("no").shown_by(sign)), Failure::Declined(_));
            assert_eq!(is_service, expected, "{sign:?}");
        }
    }
}
