//! A client's connection and its values, and what the steps of a request come to.

use super::{Client, Run, Target};
use crate::protocol::{Connection, Failure, Reply};
use crate::reply::{brief, decode_base64, select, text};
use crate::request::Step;
use crate::spec::StepSpec;
use check::reply::Reading;
use seedstorm_template::{Context, Random};
use serde_json::Value;
use std::collections::BTreeMap;

pub(super) struct Session {
    run: Run,
    target: usize,
    connection: Option<Connection>,
    pub(super) values: BTreeMap<String, String>,
    /// The beginning of the last reply, for a message.
    pub(super) last_reply: String,
    /// Operations in a row that no machine has served.
    pub(super) setbacks: u32,
}

impl Client {
    /// Closes its connection. Its next operation opens another to the same machine.
    pub fn hang_up(&mut self) {
        self.session.connection = None;
    }
}

impl Session {
    pub(super) fn new(run: &Run, process: u32) -> Self {
        let mut values = run.shared.lock().values.clone();
        values.insert("client".to_owned(), process.to_string());
        let target = process.saturating_sub(1) as usize;
        Session { run: run.clone(), target, connection: None, values, last_reply: String::new(), setbacks: 0 }
    }

    pub(super) fn target(&self) -> &Target {
        &self.run.targets[self.target % self.run.targets.len()]
    }

    pub(super) fn set(&mut self, name: &str, value: impl ToString) {
        self.values.insert(name.to_owned(), value.to_string());
    }

    /// Ends an operation. A machine that has not served it is left for the next one, which is how clients find a
    /// leader.
    pub(super) fn finish<T>(&mut self, mut result: Result<T, Failure>) -> Result<T, Failure> {
        if self.connection.take_if(|connection| connection.is_in_transaction()).is_some() && result.is_ok() {
            result = Err(Failure::unknown("the request has left a transaction open"));
        }
        if matches!(result, Ok(_) | Err(Failure::Declined(_))) {
            self.setbacks = 0;
        } else {
            self.setbacks += 1;
            self.move_on();
        }
        result
    }

    pub(super) fn move_on(&mut self) {
        (self.connection, self.target) = (None, self.target + 1);
    }

    /// The result of a request: what the step with `result` points at, or else the last reply.
    pub(super) async fn send(&mut self, request: &str) -> Result<Option<Value>, Failure> {
        let workload = self.run.workload.clone();
        let (mut pointed, mut last, mut may_have_effect) = (None, None, false);
        let wants_rows = ["read", "dequeue", "txn", "watch"].contains(&request);
        for step in workload.steps(request) {
            let reply = match self.exchange_for(step, wants_rows).await {
                Err(failure) if may_have_effect => return Err(Failure::unknown(failure)),
                reply => reply?,
            };
            may_have_effect |= !self.connection.as_ref().is_some_and(Connection::awaits_a_commit);
            let decoded = |value| if step.spec.decode.is_some() { decode_base64(value) } else { value };
            let Some(pointer) = &step.spec.result else {
                last = reply.map(decoded).or(last);
                continue;
            };
            let found = select(&reply.unwrap_or_default(), pointer);
            // Later steps would acknowledge what was taken.
            if request == "dequeue" && may_have_effect && found.iter().all(Value::is_null) {
                return Ok(Some(Value::Null));
            }
            pointed = Some(decoded(<[Value; 1]>::try_from(found).map_or_else(Value::Array, |[one]| one)));
        }
        Ok(pointed.or(last))
    }

    pub(super) async fn exchange(&mut self, step: &Step) -> Result<Option<Value>, Failure> {
        self.exchange_for(step, false).await
    }

    /// Of several statements of SQL, whoever looks at data means the last with rows, and not a later count.
    async fn exchange_for(&mut self, step: &Step, wants_rows: bool) -> Result<Option<Value>, Failure> {
        let (settings, counter) = (&self.run.workload.settings, self.run.count());
        let message = step.message(&mut Context {
            counter,
            run: &self.run.seed.to_string(),
            token: settings.password.as_deref().unwrap_or_default(),
            values: self.values.values().cloned().collect(),
            random: Random::new(self.run.seed, !counter),
        });
        let mut connection = match self.connection.take() {
            Some(connection) => connection,
            None => Connection::open(self.target().host, settings, counter).await?,
        };
        let answered = connection.exchange(&message, settings.timeout).await;
        self.connection = step.spec.listen.is_none().then_some(connection);
        let Reply { value, earlier_rows, reply_to } = answered?;
        let value = earlier_rows.filter(|_| wants_rows || step.spec.uses_the_reply()).or(value);
        let reply = value.as_ref().unwrap_or(&Value::Null);
        if !self.run.shared.lock().has_seen_data {
            self.last_reply = brief(reply);
        }
        check_expectations(&step.spec, reply)?;
        self.values.extend(reply_to.map(|subject| ("reply".to_owned(), subject)));
        for (name, pointer) in &step.spec.extract {
            self.values.extend(select(reply, pointer).last().map(|found| (name.clone(), text(found))));
        }
        Ok(value)
    }
}

fn check_expectations(spec: &StepSpec, reply: &Value) -> Result<(), Failure> {
    let has = |(pointer, expected): (&String, &Value)| {
        select(reply, pointer).first().map(text) == Some(text(expected))
    };
    // The reply's own spacing is gone by now.
    let whole = text(reply);
    let contains = |part: &str| whole.replace(' ', "").contains(&part.replace(' ', ""));
    let usual = match spec.json.iter().all(has) && spec.contains.as_deref().is_none_or(contains) {
        true if spec.checks_the_reply() => Reading::Acknowledged,
        true => Reading::of_body(reply),
        false => Reading::Unknown,
    };
    match spec.overrides().apply(usual, "", &whole) {
        Reading::Acknowledged => Ok(()),
        Reading::Unknown => Err(Failure::Unknown(format!("unexpected reply {}", brief(reply)))),
        reading => Err(Failure::of(reading, brief(reply))),
    }
}

#[cfg(test)]
mod tests;
