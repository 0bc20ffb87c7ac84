//! `[[verify]]`: a number of the service that writes make grow, and how it is read.
//! Leaves out checking it, which is `run::consistency`.

use super::call::{Call, Setting, When};
use super::extraction::{Response, pointer};
use super::file::{Entry, Fault, File};
use crate::browsing::{Exchange, Jar, Message, Refusal, Router};
use crate::connection::Connections;
use seedstorm_template::{Context, Random};
use serde_json::Value;
use std::time::{Duration, Instant};

/// How long a request is tried: the service may still be busy with what it was sent.
const PATIENCE: Duration = Duration::from_secs(5);
const BETWEEN_TRIES: Duration = Duration::from_millis(300);

/// A `[[verify]]` that was found good.
#[derive(Debug)]
pub(super) struct Verify {
    pub(super) call: Call,
    pointer: String,
    missing: Option<u64>,
    /// Numbers of requests of the load, and what each adds.
    writes: Vec<(usize, u64)>,
}

impl Verify {
    /// Those of a file. `is_known` says whether the value of a name is there before the load.
    pub(super) fn all(
        file: &File,
        setting: &Setting<'_>,
        is_known: impl Fn(usize) -> bool,
    ) -> Result<Vec<Self>, Fault> {
        let is_misplaced =
            |entry: &&Entry| entry.count.is_some() || entry.missing.is_some() || !entry.writes.is_empty();
        if let Some(entry) = file.entries().find(is_misplaced) {
            return Err(Fault::at(&entry.path, "`count`, `missing` and `writes` are for `[[verify]]`"));
        }
        let mut all = Vec::new();
        for entry in &file.verify {
            let verify = Self::new(entry, file, setting, &is_known)?;
            if let Some(name) = verify.call.uses.iter().find(|name| !is_known(**name)) {
                let reason = format!("`${{{}}}` is not available before the load", setting.names.name(*name));
                return Err(Fault::at(&entry.path, reason));
            }
            all.push(verify);
        }
        Ok(all)
    }

    fn new(
        entry: &Entry,
        file: &File,
        setting: &Setting<'_>,
        is_known: impl Fn(usize) -> bool,
    ) -> Result<Self, Fault> {
        let is_whole = !entry.writes.is_empty() && entry.extract.is_empty();
        let Some(count) = entry.count.as_ref().filter(|_| is_whole) else {
            let reason = "`[[verify]]` needs `count = \"/pointer\"` and `writes.NAME = 1`, and no `extract`";
            return Err(Fault::at(&entry.path, reason));
        };
        let mut writes = Vec::new();
        for (name, adds) in &entry.writes {
            let before = writes.len();
            for (number, request) in file.load().enumerate() {
                if request.name.as_ref().is_some_and(|own| own.get_ref() == name) {
                    if request.wait.is_some() {
                        let reason = format!(
                            "`{name}` may be sent several times, so it cannot be counted; move its `wait` to a step that reads"
                        );
                        return Err(Fault::at(adds, reason));
                    }
                    writes.push((number, u64::from(*adds.get_ref())));
                }
            }
            if writes.len() == before {
                return Err(Fault::at(adds, format!("no `[[request]]` or step has `name = \"{name}\"`")));
            }
        }
        let call = Call::new(entry, When::Around, setting, is_known)?;
        Ok(Self { call, pointer: pointer(count.get_ref(), count)?, missing: entry.missing, writes })
    }

    /// Does this request of the load make it grow?
    pub(super) fn counts(&self, request: usize) -> bool {
        self.writes.iter().any(|(number, _)| *number == request)
    }

    /// The number in the body of a response that was expected.
    fn number(&self, body: &Value) -> Result<u64, String> {
        // Some services write 80 as 80.0.
        let whole = |number: f64| (number >= 0.0 && number.fract() == 0.0).then_some(number as u64);
        let number = match body.pointer(&self.pointer) {
            None | Some(Value::Null) => self.missing,
            Some(found) => found.as_u64().or_else(|| found.as_f64().and_then(whole)),
        };
        number.ok_or_else(|| format!("no integer at `{}` in the response", self.pointer))
    }
}

/// A `[[verify]]` of a run: the same requests before the load and after it.
pub(crate) struct Counter<'a> {
    pub(super) verify: &'a Verify,
    /// One for each repetition.
    pub(super) requests: Vec<Result<Message<'a>, Refusal>>,
    pub(super) router: &'a Router,
    /// As the setup left it.
    pub(super) jar: Jar,
    /// Requests of the scenarios before its own in the mix.
    pub(super) requests_before: usize,
}

impl<'a> Counter<'a> {
    /// Its method and path.
    pub(crate) fn name(&self) -> String {
        format!("{} {}", self.verify.call.method, self.verify.call.path_shown)
    }

    /// The requests that make it grow, by their numbers in the mix, and what each adds.
    pub(crate) fn writes(&self) -> Vec<(usize, u64)> {
        self.verify.writes.iter().map(|(number, adds)| (self.requests_before + number, *adds)).collect()
    }

    /// The sum of the numbers of all repetitions.
    pub(crate) async fn read(&self, timeout: Duration) -> Result<u64, String> {
        tokio::time::sleep(*self.verify.call.think.start()).await;
        let (mut connections, mut sum) = (Connections::new(timeout), 0_u64);
        for request in &self.requests {
            let request = request.as_ref().map_err(Refusal::to_string)?;
            let body = self.ask(&mut connections, request).await.map_err(|refusal| refusal.to_string())?;
            sum = sum.saturating_add(self.verify.number(&body)?);
        }
        Ok(sum)
    }

    /// The body of the first answer that is as expected.
    async fn ask(&self, connections: &mut Connections, request: &Message<'a>) -> Result<Value, Refusal> {
        let (call, give_up, mut jar) = (&self.verify.call, Instant::now() + PATIENCE, self.jar.clone());
        // Outside a flow, checks have no placeholders.
        let mut unused =
            Context { counter: 0, run: "", token: "", values: Vec::new(), random: Random::new(0, 0) };
        loop {
            let mut exchange = Exchange { router: self.router, connections, jar: &mut jar };
            let fetched = exchange.fetch(&mut request.clone(), call.redirects, Instant::now()).await;
            let answer = fetched.answer.as_ref().map_err(Refusal::clone);
            let checked =
                answer.and_then(|answer| call.expected.check(answer, &jar, &mut unused).map(|_| answer));
            let refusal = match checked {
                Ok(answer) => return Ok(Response::new(answer, &jar).json()?.clone()),
                Err(refusal) => refusal,
            };
            // What is no GET may change the number that it reads.
            let may_have_changed = !call.expected.reader.read(&fetched, Some(&refusal)).is_without_effect();
            if Instant::now() >= give_up || (call.method != "GET" && may_have_changed) {
                return Err(refusal);
            }
            tokio::time::sleep(BETWEEN_TRIES).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::scenario::Scenario;
    use crate::{Request, ScenarioBuilder};

    #[test]
    fn what_overrules_a_reply_is_statuses_and_text() {
        let request = Request::new("/").fail(&["429"]).unknown(&["202", "queued"]);
        let scenario = ScenarioBuilder::default().request(request).build().unwrap().read().unwrap();
        let reader = &scenario.load[0].expected.reader;
        assert!(reader.fail == ["429"] && reader.unknown == ["202", "queued"], "{reader:?}");
        let error = Scenario::parse("request = [{ path = '/', fail = true }]", "".as_ref()).unwrap_err();
        assert!(format!("{error:?}").contains("expected statuses or parts"), "{error:?}");
    }

    #[test]
    fn a_number_is_whole_or_not_read() {
        let number = |more: &str, body: &str| {
            let text = format!(
                "request = [{{ path = '/', name = 'a' }}]\n\
                 [[verify]]\npath = '/'\ncount = '/n'\nwrites.a = 1\n{more}"
            );
            let body = serde_json::from_str(body).expect("JSON");
            Scenario::parse(&text, "".as_ref()).expect("a good scenario").verify[0].number(&body).ok()
        };
        for (body, expected) in
            [("{\"n\":7}", Some(7)), ("{\"n\":7.0}", Some(7)), ("{\"n\":7.5}", None), ("{}", None)]
        {
            assert_eq!(number("", body), expected, "{body}");
        }
        assert_eq!((number("missing = 0", "{}"), number("missing = 0", "{\"n\":-1}")), (Some(0), None));
    }
}
