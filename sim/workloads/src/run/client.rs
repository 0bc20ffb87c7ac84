//! A client: it runs one operation at a time, and records each.

use super::session::Session;
use super::{RequestFailed, Run, Sent};
use crate::journal::Call;
use crate::protocol::{Failure, Sign};
use crate::reply::{brief, numbers, truth};
use crate::spec::{Kind, Protocol};
use check::history::Outcome;
use seedstorm_template::Random;
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::Duration;

/// A client of a [`Run`]. Whoever has it decides when it acts.
pub struct Client {
    pub(super) run: Run,
    pub(super) process: u32,
    pub(super) session: Session,
    pub(super) random: Random,
    /// The lock or the lease that it has, or may have.
    pub(super) holds: Option<i64>,
    /// Owners whose acquire got no answer, and may arrive after their release.
    pub(super) doubtful: Vec<i64>,
    /// How far it has come in the workload's `requests`.
    pub(super) turns: usize,
    setup_steps_done: usize,
    ending: Ending,
    pub(super) sent: Option<Sent>,
}

/// An operation as a matter of service. The history says only whether it may have had an effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// A machine has answered, if only that a condition does not hold.
    Served,
    /// It was turned away.
    Refused,
    /// No answer came, or none that could be understood.
    Unanswered,
}

/// An operation that has been invoked.
pub(super) struct Pending {
    id: u64,
    function: &'static str,
    round: u32,
    title: String,
}

impl Client {
    /// The client with this number. Client 1 begins with the first machine, client 2 with the second.
    pub fn new(run: &Run, process: u32) -> Self {
        let (session, random) = (Session::new(run, process), run.random(run.seed, process));
        Client {
            run: run.clone(),
            process,
            session,
            random,
            holds: None,
            doubtful: Vec::new(),
            turns: 0,
            setup_steps_done: 0,
            ending: Ending::Served,
            sent: None,
        }
    }

    /// Chooses its operations by another seed from now on.
    pub fn draw_from(&mut self, seed: u64) {
        self.random = self.run.random(seed, self.process);
    }

    /// How long to wait at least before the next operation. It grows while the system is out of service, where each try
    /// costs a connection and shows nothing.
    pub fn backoff(&self) -> Duration {
        Duration::from_millis(self.session.setbacks.saturating_pow(2).min(2000).into())
    }

    /// How its last operation has ended.
    pub fn ending(&self) -> Ending {
        self.ending
    }

    /// Runs the workload's `setup`. Another call goes on with the step that has failed.
    ///
    /// # Errors
    /// Why that step has failed.
    pub async fn set_up(&mut self) -> Result<(), RequestFailed> {
        let workload = self.run.workload.clone();
        for step in &workload.steps("setup")[self.setup_steps_done..] {
            self.session
                .exchange(step)
                .await
                .inspect_err(|_| self.session.move_on())
                .map_err(RequestFailed)?;
            self.setup_steps_done += 1;
        }
        let scenario = self.session.set_up_the_scenario().await;
        scenario.inspect_err(|_| self.session.move_on()).map_err(RequestFailed)?;
        self.run.shared.lock().values = self.session.values.clone();
        self.run.shared.lock().cookies = self.session.cookies.clone();
        if workload.kind == Kind::Bank { self.open_the_books().await.map_err(RequestFailed) } else { Ok(()) }
    }

    /// The first read tells the checker the total, so every machine that answers has to know the accounts by then.
    async fn open_the_books(&mut self) -> Result<(), Failure> {
        let mut totals = BTreeSet::new();
        for _ in 0..self.run.targets.len() {
            if let Ok(Value::Array(balances)) =
                self.session.send("read").await.and_then(|it| self.balances_in(it.unwrap_or_default()))
            {
                totals.insert(balances.iter().filter_map(Value::as_i64).reduce(i64::wrapping_add));
            }
            self.session.move_on();
        }
        if totals.len() > 1 || totals.contains(&None) && self.run.workload.has("setup") {
            return Err(Failure::unknown(
                "`read` does not give the same accounts on every machine, or gives none",
            ));
        }
        self.read(None).await.map(drop)
    }

    /// Sends the workload's `background` request, if it has one, each time to another machine.
    ///
    /// # Errors
    /// Why it has failed.
    pub async fn work_in_background(&mut self) -> Result<(), RequestFailed> {
        let sent = self.session.send("background").await;
        self.run.shared.lock().succeeded.extend(sent.is_ok().then_some("background"));
        self.session.move_on();
        sent.map(drop).map_err(RequestFailed)
    }

    pub(super) fn invoke(&mut self, function: &'static str, key: Option<u64>, value: Value) -> Pending {
        self.invoke_as(function, function, key, value)
    }

    /// The history has it under `title`.
    pub(super) fn invoke_as(
        &mut self,
        function: &'static str,
        title: &str,
        key: Option<u64>,
        value: Value,
    ) -> Pending {
        self.session.set("key", key.unwrap_or(0));
        let call =
            Call { f: title.into(), key: key.into(), value, node: Some(self.session.target().name.clone()) };
        let function =
            if function == "txn" && call.is_write() { super::WRITING_TRANSACTION } else { function };
        Pending {
            id: self.run.journal.invoke(self.process, call),
            function,
            round: self.run.shared.lock().round,
            title: title.to_owned(),
        }
    }

    pub(super) fn complete(
        &mut self,
        pending: Pending,
        result: Result<Value, Failure>,
    ) -> Result<Value, Failure> {
        let Pending { id, function, round, title } = pending;
        let machine = self.last_stop(id, &result);
        let result = self.session.finish(result);
        self.ending = match &result {
            Ok(_) | Err(Failure::Declined(_)) => Ending::Served,
            Err(Failure::Missing(_) | Failure::Refused(_)) => Ending::Refused,
            Err(Failure::Unknown(_)) => Ending::Unanswered,
        };
        let is_shed = result.as_ref().is_err_and(|it| it.reason().sign == Some(Sign::Http(429)));
        self.sent =
            Some(Sent { request: title.clone(), is_served: self.ending == Ending::Served || is_shed });
        let outcome = match &result {
            Ok(answer) => Outcome::Ok(answer.clone()),
            Err(Failure::Unknown(reason)) if !["read", "watch"].contains(&function) => {
                Outcome::Unknown(reason.text.clone())
            }
            Err(failure) => Outcome::Rejected(failure.to_string()),
        };
        self.run.journal.complete(id, outcome);

        let shared = &mut *self.run.shared.lock();
        shared.health.entry(title).or_default().note(id, &machine, result.as_ref().err());
        let last = result.as_ref().map_or_else(Failure::to_string, |_| self.session.last_reply.clone());
        shared.complaints.insert(function, format!("{last} ({machine})"));
        shared.answering.extend((self.ending != Ending::Unanswered).then_some(machine));
        match &result {
            _ if round != shared.round => {}
            Ok(_) => shared.working.extend([function]),
            // A client that gave up may hold the lock for good, and refusing it is all that is left to do.
            Err(Failure::Declined(_)) if function == "acquire" && round > 0 => {
                shared.working.extend(["acquire", "release"])
            }
            Err(_) => {}
        }
        shared.succeeded.extend(result.is_ok().then_some(function));
        let is_declined = matches!(result, Err(Failure::Declined(_)));
        shared.declined.extend((is_declined && self.run.workload.max_outage.is_some()).then_some(id));
        result
    }

    pub(super) fn note_data(&self, has_data: bool) {
        self.run.shared.lock().has_seen_data |= has_data;
    }

    /// Sends a request that changes something.
    pub(super) async fn change(&mut self, request: &str) -> Result<Option<Value>, Failure> {
        let reply = self.session.send(request).await?;
        // Which statement of several has changed nothing, the count does not say.
        let has_missed = self.run.workload.settings.protocol == Protocol::Postgres && reply == Some(0.into());
        if has_missed { Err(Failure::unknown("no row was changed")) } else { Ok(reply) }
    }

    /// Sends a request that is answered with yes or no. A bare acknowledgement is a yes.
    pub(super) async fn ask(&mut self, request: &str) -> Result<bool, Failure> {
        let workload = self.run.workload.clone();
        let steps = workload.steps(request);
        let last = steps
            .last()
            .map(|step| &step.spec)
            .filter(|_| steps.iter().all(|step| step.spec.result.is_none()));
        match self.session.send(request).await {
            Ok(_) if last.is_some_and(|spec| spec.contains.is_some() || !spec.json.is_empty()) => Ok(true),
            Ok(Some(reply)) => {
                let by_status = last.and_then(|spec| spec.status.as_ref()).map(|_| true);
                truth(&reply).or(by_status).ok_or_else(|| unreadable(&reply, "yes or no"))
            }
            Ok(None) => Ok(true),
            Err(Failure::Missing(_)) => Ok(false),
            Err(failure) => Err(failure),
        }
    }

    /// Sends a request for something that need not exist.
    pub(super) async fn look_up(&mut self, request: &str) -> Result<Value, Failure> {
        match self.session.send(request).await {
            Err(Failure::Missing(reason)) => {
                self.session.last_reply = reason.text;
                Ok(Value::Null)
            }
            reply => reply.map(Option::unwrap_or_default),
        }
    }

    pub(super) fn list_in(&self, reply: &Value) -> Result<Value, Failure> {
        let all = numbers(reply).ok_or_else(|| unreadable(reply, "a list of numbers"))?;
        self.note_data(!all.is_empty());
        Ok(all.into())
    }

    pub(super) fn elements_in(&self, reply: &Value) -> Result<Value, Failure> {
        let shared = &mut *self.run.shared.lock();
        let all = shared.earlier_rows.others_in(reply, shared.last_value);
        let all = all.ok_or_else(|| unreadable(reply, "a list of numbers"))?;
        shared.has_seen_data |= all.iter().any(|value| !shared.earlier_rows.may_share(*value));
        Ok(all.into())
    }

    pub(super) fn balances_in(&self, reply: Value) -> Result<Value, Failure> {
        match reply {
            Value::Object(mut fields) if fields.len() == 1 => {
                self.balances_in(fields.values_mut().map(Value::take).next().into())
            }
            Value::Object(accounts) => self.list_in(&accounts.into_values().collect()),
            list => self.list_in(&list),
        }
    }

    /// Values begin at 1, so 0 is what a store has for nothing.
    pub(super) fn number_in(&self, reply: &Value) -> Result<Value, Failure> {
        let all =
            numbers(reply).filter(|all| all.len() <= 1).ok_or_else(|| unreadable(reply, "one number"))?;
        let number = all.first().copied().filter(|number| *number != 0);
        self.note_data(number.is_some());
        Ok(number.into())
    }
}

pub(super) fn unreadable(reply: &Value, expected: &str) -> Failure {
    Failure::unknown(format!("the reply {} is not {expected}; point at it with `result`", brief(reply)))
}
