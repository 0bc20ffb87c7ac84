//! A client's connection and its values, and what the steps of a request come to.

use super::route::Route;
use super::{Client, FIRST_READER, Run, Target, cookies};
use crate::protocol::{Failure, Reply, Sign};
use crate::reply::{brief, decode_base64, select, text};
use crate::request::Step;
use crate::spec::{Kind, StepSpec};
use check::reply::Reading;
use seedstorm_load::connection::Answer;
use seedstorm_load::{Logins, SiteCookies};
use seedstorm_template::{Context, Random};
use serde_json::Value;
use std::collections::BTreeMap;

/// The requests that change something without a condition.
const WRITES: [&str; 7] = ["add", "append", "commit", "enqueue", "grant", "transfer", "write"];

pub(super) struct Session {
    pub(super) run: Run,
    target: usize,
    /// How often the members had changed when it chose that.
    changes: u32,
    pub(super) route: Route,
    /// Of the flows of a load scenario.
    pub(super) logins: Logins,
    pub(super) walk: seedstorm_load::walk::Walk,
    /// For a step of one of many users: how it differs, and then what has come of it, without a body.
    pub(super) edit: Option<crate::flows::Edit>,
    pub(super) reply: Option<crate::flows::Reply>,
    pub(super) values: BTreeMap<String, String>,
    /// The beginning of the last reply, for a message.
    pub(super) last_reply: String,
    /// Operations in a row that no machine has served.
    pub(super) setbacks: u32,
    pub(super) cookies: SiteCookies,
}

impl Client {
    /// Closes its connection. Its next operation opens another to the same machine.
    pub fn hang_up(&mut self) {
        self.session.route = Route::default();
    }

    /// The machine on which the operation `id` has ended, which the history learns if it is not the one that was asked.
    pub(super) fn last_stop<T>(&self, id: u64, result: &Result<T, Failure>) -> String {
        let asked = &self.session.target().name;
        let machine = self.session.route.detour().and_then(|host| self.run.name_of(host));
        let machine = machine.unwrap_or_else(|| asked.clone());
        if machine != *asked {
            self.run.journal.redirect(id, &machine);
            if result.is_err() && self.run.workload.max_outage.is_some() {
                self.run.shared.lock().misled.insert(id, asked.clone());
            }
        }
        if self.process >= FIRST_READER && matches!(result, Ok(_) | Err(Failure::Declined(_))) {
            self.run.shared.lock().readings.insert((asked.clone(), machine.clone()));
        }
        machine
    }
}

impl Session {
    pub(super) fn new(run: &Run, process: u32) -> Self {
        let mut values = run.shared.lock().values.clone();
        values.insert("client".to_owned(), process.to_string());
        let target = process.saturating_sub(1) as usize;
        let changes = run.members().changes();
        Session {
            run: run.clone(),
            target,
            changes,
            route: Route::default(),
            edit: None,
            reply: None,
            logins: Logins::default(),
            walk: Default::default(),
            values,
            last_reply: String::new(),
            setbacks: 0,
            cookies: run.shared.lock().cookies.clone(),
        }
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
        if !self.route.finish() && result.is_ok() {
            result = Err(Failure::unknown("the request has left a transaction open"));
        }
        if matches!(result, Ok(_) | Err(Failure::Declined(_))) {
            self.setbacks = 0;
            // A new member would have no clients otherwise. But a lock may end with its connection.
            let may_hold = matches!(self.run.workload.kind, Kind::Mutex | Kind::Lease);
            if self.changes != self.run.members().changes() && !may_hold {
                self.move_on();
            }
        } else {
            self.setbacks += 1;
            self.move_on();
        }
        result
    }

    pub(super) fn move_on(&mut self) {
        let (members, targets) = (self.run.members(), &self.run.targets);
        let is_member = |next: &usize| members.has(&targets[next % targets.len()].name);
        let next = (self.target + 1..=self.target + targets.len()).find(is_member);
        (self.route, self.target, self.changes) =
            (Route::default(), next.unwrap_or(self.target + 1), members.changes());
    }

    /// The result of a request: what the step with `result` points at, or else the last reply.
    pub(super) async fn send(&mut self, request: &str) -> Result<Option<Value>, Failure> {
        let workload = self.run.workload.clone();
        let (mut pointed, mut last, mut may_have_effect) = (None, None, false);
        for step in workload.steps(request) {
            let reply = match self.exchange_for(step, request).await {
                Err(failure) if may_have_effect => return Err(Failure::Unknown(failure.reason().clone())),
                reply => reply?,
            };
            may_have_effect |= !self.route.awaits_a_commit();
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
        self.exchange_for(step, "setup").await
    }

    /// Of several statements of SQL, whoever looks at data means the last with rows, and not a later count.
    async fn exchange_for(&mut self, step: &Step, request: &str) -> Result<Option<Value>, Failure> {
        let wants_rows = ["read", "dequeue", "txn", "watch"].contains(&request);
        let (settings, counter) = (&self.run.workload.settings, self.run.count());
        let mut message = step.message(&mut Context {
            counter,
            run: &self.run.seed.to_string(),
            token: settings.password.as_deref().unwrap_or_default(),
            values: self.values.values().cloned().collect(),
            random: Random::new(self.run.seed, !counter),
        });
        if self.run.workload.keeps_cookies() {
            cookies::attach(&self.cookies, &mut message, settings);
        }
        let asked = message.words[0].clone();
        let home = &self.run.targets[self.target % self.run.targets.len()];
        let began = rt::time::Instant::now();
        let Reply { value, earlier_rows, reply_to, response } =
            match self.route.exchange(&self.run, home, message, counter).await {
                Err(failure) if began.elapsed() >= settings.timeout => {
                    return Err(failure.shown_by(Sign::Silence));
                }
                answer => answer?,
            };
        let value = earlier_rows.filter(|_| wants_rows || step.spec.uses_the_reply()).or(value);
        let reply = value.as_ref().unwrap_or(&Value::Null);
        if !self.run.shared.lock().has_seen_data {
            self.last_reply = brief(reply);
        }
        check_expectations(&step.spec, reply, WRITES.contains(&request))?;
        self.values.extend(reply_to.map(|subject| ("reply".to_owned(), subject)));
        for (name, pointer) in step.spec.pointers() {
            self.values.extend(select(reply, pointer).last().map(|found| (name.clone(), text(found))));
        }
        if let Some(response) = response {
            cookies::keep(&mut self.cookies, &asked, &response);
            self.extract(step, &response)?;
        }
        Ok(value)
    }

    fn extract(&mut self, step: &Step, response: &Answer) -> Result<(), Failure> {
        for (name, extractor) in &step.extractors {
            let missing = || {
                Failure::unknown(format!("the reply has nothing for `extract.{name}`"))
                    .shown_by(Sign::WrongReply)
            };
            self.set(name, extractor.find(response, &self.cookies).ok_or_else(missing)?);
        }
        Ok(())
    }
}

fn check_expectations(spec: &StepSpec, reply: &Value, is_write: bool) -> Result<(), Failure> {
    let has = |(pointer, expected): (&String, &Value)| {
        select(reply, pointer).first().map(text) == Some(text(expected))
    };
    // The reply's own spacing is gone by now.
    let whole = text(reply);
    let contains = |part: &str| whole.replace(' ', "").contains(&part.replace(' ', ""));
    let usual = match spec.json.iter().all(has) && spec.contains.as_deref().is_none_or(contains) {
        true if spec.checks_the_reply() => Reading::Acknowledged,
        true if is_write => Reading::of_write(reply),
        true => Reading::of_body(reply),
        false => Reading::Unknown,
    };
    match spec.overrides().apply(usual, "", &whole) {
        Reading::Acknowledged => Ok(()),
        Reading::Unknown => {
            Err(Failure::unknown(format!("unexpected reply {}", brief(reply))).shown_by(Sign::WrongReply))
        }
        reading => Err(Failure::of(reading, brief(reply))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Workload;
    use crate::journal::{Call, Journal};
    use check::history::Outcome;
    use futures::future::join;
    use serde_json::json;
    use std::sync::Arc;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    struct Unrecorded;

    impl Journal for Unrecorded {
        fn invoke(&self, _: u32, _: Call) -> u64 {
            0
        }

        fn complete(&self, _: u64, _: Outcome<Value>) {}
    }

    /// What a request comes to if a loopback server plays back these replies: its result in JSON, or else the kind
    /// of its failure.
    async fn outcome(protocol: &str, (name, request): (&str, &str), replies: &[Vec<u8>]) -> String {
        let listener = rt::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let spec = format!(
            "kind = 'counter'\nprotocol = '{protocol}'\nport = {}\ntimeout = '1m'\n{name} = {request}\n{} = '/'",
            address.port(),
            if name == "add" { "read" } else { "add" }
        );
        let workload = Arc::new(Workload::new(&toml::from_str(&spec).unwrap()).unwrap());
        let run = Run::new(
            workload,
            vec![Target { name: "db".into(), host: address.ip() }],
            1,
            Arc::new(Unrecorded),
        );
        let serve = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            for reply in replies {
                assert_ne!(stream.read(&mut [0; 4096]).await.unwrap(), 0);
                stream.write_all(reply).await.unwrap();
            }
        };
        match join(Session::new(&run, 1).send(name), serve).await.0 {
            Ok(result) => json!(result).to_string(),
            Err(failure) => format!("{failure:?}").split('(').next().unwrap().to_owned(),
        }
    }

    #[test]
    fn a_reply_succeeds_only_if_nothing_in_it_says_otherwise() {
        let reply = json!({ "error": "not leader", "code": 0 });
        let outcome =
            |spec: &str, reply: &Value| check_expectations(&toml::from_str(spec).unwrap(), reply, true);
        assert!(matches!(outcome("", &reply), Err(Failure::Unknown(_))));
        assert!(matches!(outcome("json.'/code' = 1", &reply), Err(Failure::Unknown(_))));
        assert!(matches!(outcome("fail = 'not leader'", &reply), Err(Failure::Refused(_))));
        assert!(matches!(outcome("unknown = 'queued'", &json!("queued")), Err(Failure::Unknown(_))));
        assert_eq!(outcome("contains = '\"code\": 0'", &reply), Ok(()));
        assert_eq!(outcome("fail = 503", &json!({ "errors": [], "value": 503 })), Ok(()));
    }

    #[tokio::test]
    async fn a_status_is_read_as_the_file_says_or_else_as_http_does() {
        for (status, more, expected) in [
            (429, "", "Unknown"),
            (429, ", fail = 429", "Refused"),
            (429, ", fail = 'slow down'", "Refused"),
            (409, "", "Declined"),
            (409, ", unknown = 409", "Unknown"),
            (202, "", "\"slow down\""),
            (202, ", unknown = 202", "Unknown"),
            (202, ", status = 200", "Unknown"),
            (302, ", status = 302", "\"slow down\""),
        ] {
            let reply = format!("HTTP/1.1 {status} X\r\ncontent-length: 9\r\n\r\nslow down");
            let request = format!("{{ path = '/'{more} }}");
            assert_eq!(outcome("http", ("add", &request), &[reply.into()]).await, expected, "{status}{more}");
        }
    }

    #[tokio::test]
    async fn a_wait_confirms_the_reply_before_it_or_nothing() {
        for (wait, reply, expected) in [
            ("'WAIT 1 10'", ":0", "Unknown"),
            ("'WAIT 1 10'", ":1", "7"),
            ("'WAITAOF 1 1 10'", "*2\r\n:1\r\n:0", "Unknown"),
            ("{ command = ['WAIT', 2, 10], json.'' = 1 }", ":1", "1"),
        ] {
            let (request, replies) =
                (format!("['INCR n', {wait}]"), [":7\r\n".into(), format!("{reply}\r\n").into()]);
            assert_eq!(outcome("resp", ("add", &request), &replies).await, expected, "{wait}: {reply}");
        }
    }

    #[tokio::test]
    async fn jetstream_declines_a_wrong_sequence_and_leaves_other_errors_open() {
        for (code, expected) in [(10071, "Declined"), (10037, "null"), (10077, "Unknown")] {
            let body = json!({ "error": { "err_code": code } }).to_string();
            let replies = ["PONG\r\n".into(), format!("MSG inbox 1 {}\r\n{body}\r\n", body.len()).into()];
            assert_eq!(outcome("nats", ("add", "'subject'"), &replies).await, expected, "{code}");
        }
    }

    /// PostgreSQL's messages, from words: `rows`, `void`, an SQLSTATE after `!`, a warning after `?`, the status of a
    /// transaction, or the tag of a statement.
    fn messages(script: &str) -> Vec<u8> {
        let message =
            |kind: u8, body: &[u8]| [&[kind], &(body.len() as u32 + 4).to_be_bytes()[..], body].concat();
        let column =
            |oid: u32| message(b'T', &[&b"\0\x01v\0"[..], &[0; 6], &oid.to_be_bytes(), &[0; 8]].concat());
        let one = |word: &str| match (word, word.split_at(1)) {
            ("rows", _) => {
                [column(20), message(b'D', b"\0\x01\0\0\0\x017"), message(b'C', b"SELECT 1\0")].concat()
            }
            ("void", _) => {
                [column(2278), message(b'D', b"\0\x01\0\0\0\0"), message(b'C', b"SELECT 1\0")].concat()
            }
            ("I" | "T", _) => message(b'Z', word.as_bytes()),
            (_, ("!", code)) => message(b'E', format!("VERROR\0C{code}\0Mno\0\0").as_bytes()),
            (_, ("?", text)) => message(b'N', format!("M{text}\0\0").as_bytes()),
            _ => message(b'C', format!("{word}\0").as_bytes()),
        };
        script.split(", ").flat_map(one).collect()
    }

    #[tokio::test]
    async fn several_statements_have_one_result_and_one_outcome() {
        for (request, script, expected) in [
            (("add", "'sql'"), "BEGIN, rows, UPDATE 0, COMMIT, I", "0"),
            (("add", "'sql'"), "UPDATE 1, void, I", "1"),
            (("add", "'sql'"), "UPDATE 0, rows, I", "[[\"7\"]]"),
            (("read", "'sql'"), "rows, UPDATE 2, DELETE 3, I", "[[\"7\"]]"),
            (("add", "{ sql = 'sql', result = '/0/0' }"), "rows, UPDATE 2, I", "\"7\""),
            (("add", "'sql'"), "UPDATE 1, !23505, I", "Declined"),
            (("add", "'sql'"), "BEGIN, UPDATE 1, COMMIT, !23505, I", "Unknown"),
            (("add", "'sql'"), "BEGIN, UPDATE 1, PREPARE TRANSACTION, !42704, I", "Unknown"),
            (("add", "['one', 'two']"), "BEGIN, UPDATE 1, T; !23505, I", "Declined"),
            (("add", "['one', 'two']"), "BEGIN, UPDATE 1, COMMIT, BEGIN, T; !23505, I", "Unknown"),
            (("add", "'call pay()'"), "!P0001, I", "Unknown"),
            (("add", "{ sql = 'call pay()', fail = 'P0001' }"), "!P0001, I", "Refused"),
            (
                ("add", "'sql'"),
                "?canceling wait for synchronous replication due to user request, UPDATE 1, I",
                "Unknown",
            ),
        ] {
            let replies = Vec::from_iter(["I"].into_iter().chain(script.split("; ")).map(messages));
            assert_eq!(outcome("postgres", request, &replies).await, expected, "{request:?}: {script}");
        }
    }
}
