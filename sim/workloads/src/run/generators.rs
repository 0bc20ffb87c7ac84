//! What a client of each kind does next. Values are unique within a run, so each read tells which write it has seen.

use super::{Client, RequestFailed};
use crate::protocol::Failure;
use crate::reply::numbers;
use crate::spec::Kind;
use check::workload::IGNORED_ROWS;
use futures::future::BoxFuture;
use serde_json::{Value, json};

type Answer = Result<Value, Failure>;

impl Client {
    /// Runs one operation. Its outcome is in the journal.
    pub async fn act(&mut self) {
        self.acting().await;
    }

    /// Boxed, so that operations are compiled here, with optimisation, and not in the crate that awaits them.
    fn acting(&mut self) -> BoxFuture<'_, ()> {
        Box::pin(self.run_an_operation())
    }

    /// Boxed for the same reason.
    pub(super) fn reading_finally(self) -> BoxFuture<'static, Result<(), RequestFailed>> {
        Box::pin(self.read_finally())
    }

    /// Boxed for the same reason.
    pub(super) fn asking_for_service(self) -> BoxFuture<'static, Result<(), RequestFailed>> {
        Box::pin(self.ask_for_service())
    }

    async fn run_an_operation(&mut self) {
        let (roll, key) = (self.random.below(10), self.random.below(self.run.workload.keys));
        // A read of a set takes all of it, so reads get rarer as it grows.
        let may_read_all = self.random.below(self.run.shared.lock().last_value.unsigned_abs() / 300 + 1) == 0;
        // A run that waits for a read to show that the system serves must not depend on luck.
        let is_read_due = self.run.is_waiting_for_a_read();
        let _recorded = match (self.run.workload.kind, roll) {
            _ if !self.run.workload.listed.is_empty() => self.send_the_next_request(roll).await,
            (Kind::Register, 0..5) => self.read(Some(key)).await,
            (Kind::Register, 5..7) if self.run.workload.has("cas") => self.compare_and_set(key).await,
            (Kind::Register, _) => self.write("write", Some(key), self.run.next_value()).await,
            (Kind::Set, 0) if may_read_all => self.read(None).await,
            (Kind::Set | Kind::Counter | Kind::Bank, _) if is_read_due => self.read(None).await,
            (Kind::Counter | Kind::Bank, 0..4) | (Kind::Availability | Kind::Flows | Kind::Driver, _) => {
                self.read(None).await
            }
            (Kind::Set, _) => self.write("add", None, self.run.next_value()).await,
            (Kind::Counter, _) => self.write("add", None, 1).await,
            (Kind::Queue, 0..4) => self.dequeue().await,
            (Kind::Queue, _) => self.write("enqueue", None, self.run.next_value()).await,
            (Kind::Mutex, _) => self.use_lock(roll).await,
            (Kind::Bank, _) => self.transfer(key).await,
            (Kind::ListAppend | Kind::RwRegister, _) => self.transact().await,
            (Kind::Watch, _) if self.process.is_multiple_of(2) => self.watch().await,
            (Kind::Watch, _) => self.write("write", None, self.run.next_value()).await,
            (Kind::Lease, _) => self.use_lease(roll).await,
        };
    }

    async fn read_finally(mut self) -> Result<(), RequestFailed> {
        match self.run.workload.kind {
            Kind::Set | Kind::Counter | Kind::Bank => drop(self.read(None).await.map_err(RequestFailed)?),
            Kind::Register => {
                for key in 0..self.run.workload.keys {
                    self.read(Some(key)).await.map_err(RequestFailed)?;
                }
            }
            Kind::Queue => {
                // Room for deliveries that are repeated, but not for a queue that never empties.
                for _ in 0..self.run.next_value() * 3 {
                    if self.dequeue().await.map_err(RequestFailed)?.is_null() {
                        return Ok(());
                    }
                }
                return Err(RequestFailed(Failure::unknown("the queue does not become empty")));
            }
            Kind::ListAppend | Kind::RwRegister => self.read_every_key().await.map_err(RequestFailed)?,
            Kind::Mutex | Kind::Watch | Kind::Lease | Kind::Availability | Kind::Flows | Kind::Driver => {
                self.ask_for_service().await?
            }
        }
        Ok(())
    }

    /// The least that shows whether its machine serves.
    async fn ask_for_service(mut self) -> Result<(), RequestFailed> {
        match self.look().await {
            Ok(_) | Err(Failure::Declined(_)) => Ok(()),
            Err(failure) => Err(RequestFailed(failure)),
        }
    }

    /// It reads, if the workload has a way to.
    pub(super) async fn look(&mut self) -> Answer {
        match self.run.workload.kind {
            _ if !self.run.workload.listed.is_empty() => self.send_any_request().await,
            Kind::Set | Kind::Counter | Kind::Bank | Kind::Availability | Kind::Flows | Kind::Driver => {
                self.read(None).await
            }
            Kind::Register => self.read(Some(0)).await,
            Kind::Queue => self.dequeue().await,
            Kind::ListAppend | Kind::RwRegister => self.run_transaction(&[(0, None)]).await,
            Kind::Watch => self.watch().await,
            Kind::Lease => self.write("grant", None, self.run.next_value()).await,
            Kind::Mutex => match self.use_lock(1).await {
                Ok(_) => self.use_lock(1).await,
                refusal => refusal,
            },
        }
    }

    pub(super) async fn read(&mut self, key: Option<u64>) -> Answer {
        let ignored = Some(self.run.ignored_rows())
            .filter(|count| *count > 0)
            .map(|count| json!({ IGNORED_ROWS: count }));
        let (pending, kind) = (self.invoke("read", key, ignored.into()), self.run.workload.kind);
        let reply = match kind {
            Kind::Register => self.look_up("read").await,
            _ => self.session.send("read").await.map(Option::unwrap_or_default),
        };
        self.note_data(matches!(kind, Kind::Availability | Kind::Flows));
        let answer = reply.and_then(|reply| match (kind, reply) {
            (Kind::Availability | Kind::Flows, _) => Ok(Value::Null),
            (Kind::Register | Kind::Counter, reply) => self.number_in(&reply),
            (Kind::Bank, reply) => self.balances_in(reply),
            (_, reply) => self.elements_in(&reply),
        });
        self.run.shared.lock().seen.extend(key.zip(answer.as_ref().ok().and_then(Value::as_i64)));
        self.complete(pending, answer)
    }

    async fn write(&mut self, function: &'static str, key: Option<u64>, value: i64) -> Answer {
        self.session.set("value", value);
        let (pending, workload) = (self.invoke(function, key, value.into()), self.run.workload.clone());
        let has_revision = workload.kind == Kind::Watch
            && workload.steps(function).iter().any(|it| it.spec.result.is_some());
        let answer = self.change(function).await.map(|reply| {
            let revision = reply.filter(|_| has_revision).and_then(|reply| numbers(&reply)?.pop());
            revision.map_or(json!(value), |revision| json!([value, revision]))
        });
        if workload.kind == Kind::Set && answer.is_ok() {
            self.run.shared.lock().earlier_rows.acknowledge(value);
        }
        self.complete(pending, answer)
    }

    /// A request that has no effect if it answers no.
    async fn attempt(&mut self, function: &'static str, key: Option<u64>, argument: Value) -> Answer {
        let pending = self.invoke(function, key, argument.clone());
        let answer = self.ask(function).await;
        self.complete(
            pending,
            answer.and_then(|did| did.then_some(argument).ok_or(Failure::declined("it said no"))),
        )
    }

    async fn compare_and_set(&mut self, key: u64) -> Answer {
        let seen = self.run.shared.lock().seen.get(&key).copied();
        let Some(old) = seen else { return self.read(Some(key)).await };
        let new = self.run.next_value();
        self.session.set("old", old);
        self.session.set("value", new);
        self.attempt("cas", Some(key), json!([old, new])).await
    }

    async fn dequeue(&mut self) -> Answer {
        let pending = self.invoke("dequeue", None, Value::Null);
        let answer = self.look_up("dequeue").await.and_then(|reply| self.number_in(&reply));
        self.complete(pending, answer)
    }

    async fn transfer(&mut self, from: u64) -> Answer {
        let accounts = self.run.workload.keys;
        let (to, amount) =
            ((from + 1 + self.random.below(accounts - 1)) % accounts, 1 + self.random.below(9));
        for (name, number) in [("from", from), ("to", to), ("amount", amount), ("value", self.run.count())] {
            self.session.set(name, number);
        }
        let transfer = json!({ "from": from, "to": to, "amount": amount });
        let pending = self.invoke("transfer", None, transfer.clone());
        let answer = self.change("transfer").await.map(|_| transfer);
        self.complete(pending, answer)
    }

    async fn watch(&mut self) -> Answer {
        let pending = self.invoke("watch", None, Value::Null);
        let answer =
            self.session.send("watch").await.and_then(|reply| self.list_in(&reply.unwrap_or_default()));
        self.complete(pending, answer)
    }

    async fn use_lock(&mut self, roll: u64) -> Answer {
        let doubtful = self.doubtful.get(self.random.below(self.doubtful.len() as u64) as usize).copied();
        let names_owner = self.run.workload.uses("release", "value");
        let held = self.holds.or(doubtful.filter(|_| roll == 0 && names_owner));
        let owner = held.unwrap_or_else(|| self.run.next_value());
        self.session.set("value", owner);
        let argument = if names_owner { json!(owner) } else { Value::Null };
        if held.is_none() {
            let answer = self.attempt("acquire", None, argument).await;
            let is_unknown = matches!(answer, Err(Failure::Unknown(_)));
            self.doubtful.extend(is_unknown.then_some(owner));
            self.holds = (is_unknown || answer.is_ok()).then_some(owner);
            self.note_data(answer.is_ok());
            return answer;
        }
        let pending = self.invoke("release", None, argument.clone());
        let answer = self.session.send("release").await.map(|_| argument);
        self.holds = self
            .holds
            .filter(|_| matches!(answer, Err(Failure::Unknown(_) | Failure::Refused(_))) && roll > 0);
        self.doubtful.extend(
            (answer.is_err() && self.holds.is_none() && !self.doubtful.contains(&owner)).then_some(owner),
        );
        self.complete(pending, answer)
    }

    async fn use_lease(&mut self, roll: u64) -> Answer {
        // Now and then a lease is left to expire, and after the faults a new one has to be granted.
        let is_due = !self.run.shared.lock().working.contains("grant") && self.process == 1
            || self.random.below(200) == 0;
        let Some(lease) = self.holds.filter(|_| !is_due) else {
            let lease = self.run.next_value();
            let answer = self.write("grant", None, lease).await;
            self.holds = answer.is_ok().then_some(lease);
            return answer;
        };
        let function = if roll < 5 && self.run.workload.has("read") { "read" } else { "renew" };
        let pending = self.invoke(function, None, lease.into());
        let lives = self.ask(function).await;
        self.note_data(lives == Ok(true));
        self.holds = self.holds.filter(|_| lives != Ok(false));
        self.complete(pending, lives.map(|lives| lives.then_some(lease).into()))
    }
}
