//! Transactions of up to four reads and writes. Keys are used up after a few writes, which keeps lists short and
//! exercises inserts as much as updates.

use super::Client;
use super::client::unreadable;
use crate::protocol::Failure;
use crate::spec::{Kind, Protocol};
use serde_json::{Value, json};

/// The seed picks one.
const WRITES_PER_KEY: [u64; 4] = [4, 8, 2, 24];

/// A key, and the value that is written to it; none for a read.
type Access = (u64, Option<i64>);

impl Client {
    /// Without a way to group them, each access is a transaction.
    fn most_accesses(&self) -> u64 {
        if self.run.workload.has("txn") || self.run.workload.has("begin") { 4 } else { 1 }
    }

    pub(super) async fn transact(&mut self) -> Result<Value, Failure> {
        let (slots, per_key) = (self.run.workload.keys, WRITES_PER_KEY[(self.run.seed % 4) as usize]);
        let count = 1 + self.random.below(self.most_accesses());
        let draw = |_| {
            let (slot, value) =
                (self.random.below(slots), (self.random.below(2) == 0).then(|| self.run.next_value()));
            let shared = &mut *self.run.shared.lock();
            let writes = shared.slots.entry(slot).or_default();
            let key = *writes / per_key * slots + slot;
            *writes += u64::from(value.is_some());
            shared.written.extend(value.map(|_| key));
            (key, value)
        };
        let accesses: Vec<Access> = (0..count).map(draw).collect();
        self.run_transaction(&accesses).await
    }

    pub(super) async fn read_every_key(&mut self) -> Result<(), Failure> {
        let reads: Vec<Access> = self.run.shared.lock().written.iter().map(|key| (*key, None)).collect();
        for accesses in reads.chunks(self.most_accesses() as usize) {
            self.run_transaction(accesses).await?;
        }
        Ok(())
    }

    pub(super) async fn run_transaction(&mut self, accesses: &[Access]) -> Result<Value, Failure> {
        let has_lists = self.run.workload.kind == Kind::ListAppend;
        let write = if has_lists { "append" } else { "w" };
        let mut steps: Value =
            accesses.iter().map(|(key, value)| json!([value.map_or("r", |_| write), key, value])).collect();
        let pending = self.invoke("txn", None, steps.clone());
        let replies = match self.run.workload.has("txn") {
            true => self.send_whole(&steps, accesses.len()).await,
            false => self.send_in_steps(accesses).await,
        };
        let answer = replies.and_then(|replies| {
            for (index, reply) in replies.iter().enumerate().filter(|(index, _)| accesses[*index].1.is_none())
            {
                steps[index][2] = if has_lists { self.list_in(reply) } else { self.number_in(reply) }?;
            }
            Ok(steps)
        });
        self.complete(pending, answer)
    }

    async fn send_whole(&mut self, steps: &Value, count: usize) -> Result<Vec<Value>, Failure> {
        self.session.set("txn", steps);
        let reply = self.session.send("txn").await?.unwrap_or_default();
        let done = reply.as_array().filter(|done| done.len() == count);
        let values = done.and_then(|done| done.iter().map(|step| step.get(2).cloned()).collect());
        values.ok_or_else(|| unreadable(&reply, "the transaction with its reads filled in"))
    }

    async fn send_in_steps(&mut self, accesses: &[Access]) -> Result<Vec<Value>, Failure> {
        let workload = self.run.workload.clone();
        let before_commit = |failure| match failure {
            Failure::Unknown(reason) if workload.has("commit") => Failure::Refused(reason),
            failure => failure,
        };
        self.session.send("begin").await.map_err(before_commit)?;
        let mut replies = Vec::new();
        for (key, value) in accesses {
            self.session.set("key", key);
            self.session.set("value", value.unwrap_or(0));
            let reply = match value {
                None => self.look_up("read").await,
                Some(_) => self
                    .change(if workload.has("append") { "append" } else { "write" })
                    .await
                    .map(|_| Value::Null),
            };
            replies.push(reply.map_err(before_commit)?);
        }
        match self.session.send("commit").await? {
            // Between MULTI and EXEC, commands are only queued.
            Some(Value::Array(all))
                if workload.settings.protocol == Protocol::Resp && all.len() == replies.len() =>
            {
                Ok(all)
            }
            _ => Ok(replies),
        }
    }
}
