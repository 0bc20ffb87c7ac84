//! A scenario under way: what each arrival sends, and what is kept of the answers.

use super::Scenario;
use super::call::Call;
use super::flow::{Flow, Logins};
use super::page::page_text;
use super::verify::Counter;
use super::visit::Visit;
use crate::browsing::{Exchange, Jar, Message, Reader, Redirects, Refusal, Router, Witness};
use crate::connection::{Answer, Connections, prepare};
use crate::measurement::{Arrival, Kind};
use parking_lot::Mutex;
use seedstorm_template::{Context, Random};
use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// Extracted values that are kept of each name: the latest of those that everybody has thought about.
const KEPT: usize = 1_000;
/// Streams of the seed that no arrival reaches.
pub(super) const AROUND: u64 = 1 << 63;
/// Letters of a response that are shown.
const SHOWN: usize = 300;
/// Bytes that are searched for secrets first: more than is shown, so that no secret is cut in two and missed.
const SEARCHED_BYTES: usize = 16 << 10;
const UNFILLED_NAME: &str =
    ". The name of a field was sent as it stands; add `placeholders_in_names = true` to fill it in";

/// The oldest first.
type Kept = VecDeque<(Instant, String)>;

/// What an arrival sends.
pub(super) enum Choice<'a> {
    Request(usize),
    Flow(&'a Flow),
}

/// What all users of a run have in common.
pub(super) struct Commons {
    /// Values that were extracted outside flows, and their times, by name.
    kept: Vec<Mutex<Kept>>,
    /// As the setup left it.
    pub(super) jar: OnceLock<Jar>,
}

impl Commons {
    pub(super) fn new(scenario: &Scenario) -> Self {
        Self { kept: scenario.sources.iter().map(|_| Mutex::default()).collect(), jar: OnceLock::new() }
    }
}

/// One run of a scenario.
pub(crate) struct Session {
    pub(super) scenario: Arc<Scenario>,
    pub(super) router: Router,
    run: String,
    token: String,
    seed: u64,
    commons: Arc<Commons>,
    first_failure: OnceLock<String>,
}

impl Session {
    /// Nothing is sent yet. `run` is a word that no other run has.
    pub(crate) fn new(scenario: Arc<Scenario>, router: Router, run: &str, token: &str, seed: u64) -> Self {
        let commons = Arc::new(Commons::new(&scenario));
        let (run, token) = (run.to_owned(), token.to_owned());
        Self { scenario, router, run, token, seed, commons, first_failure: OnceLock::new() }
    }

    /// The same, as a part of a run whose other sessions have other routers.
    pub(super) fn sharing(self, commons: Arc<Commons>) -> Self {
        Self { commons, ..self }
    }

    /// The requests of the load. If none of them writes, its reads are all that a fault can interrupt.
    pub(super) fn kinds(&self) -> impl Iterator<Item = Kind> {
        let writes = |call: &Call| !matches!(&*call.method, "GET" | "HEAD" | "OPTIONS");
        let only_reads = !self.scenario.load.iter().any(writes);
        let kind = move |call: &Call| Kind {
            name: call.name.clone(),
            partition: (only_reads || writes(call)).then_some(0),
        };
        self.scenario.load.iter().map(kind)
    }

    /// Sends what an arrival stands for. That follows from the seed, but for extracted values.
    pub(super) async fn serve(
        &self,
        arrival: &mut Arrival<'_>,
        first_kind: usize,
        connections: &mut Connections,
        logins: &mut Logins,
    ) {
        let mut visit = self.visit(arrival.number(), arrival.number());
        match self.choose(&mut visit) {
            Choice::Flow(flow) => flow.serve((self, visit), (arrival, first_kind), connections, logins).await,
            Choice::Request(number) => {
                self.serve_request((number, visit), (arrival, first_kind), connections).await
            }
        }
    }

    /// Sends a request that stands alone.
    pub(super) async fn serve_request(
        &self,
        (number, mut visit): (usize, Visit<'_>),
        (arrival, first_kind): (&mut impl Witness, usize),
        connections: &mut Connections,
    ) {
        let call = &self.scenario.load[number];
        let message = self.message(call, &mut visit);
        let check = |message: &Message<'_>, answer: &Answer, jar: &mut Jar| {
            if !call.expected.extract.is_empty() {
                jar.store(message, answer);
            }
            self.examine(call, (message, answer), jar, &mut visit).map(|values| self.share(values))
        };
        let mut exchange = Exchange { router: &self.router, connections, jar: &mut self.jar() };
        // The arrival has recorded it, and nothing follows.
        let _result =
            exchange.serve((arrival, first_kind + number), message, self.handling(number), check).await;
    }

    /// Which redirects a request of the load follows, and how its effect is read if a `[[verify]]` counts it.
    pub(super) fn handling(&self, number: usize) -> (Redirects, Option<&Reader>) {
        let Scenario { load, verify, .. } = &*self.scenario;
        let is_counted = verify.iter().any(|verify| verify.counts(number));
        (load[number].redirects, is_counted.then_some(&load[number].expected.reader))
    }

    /// Each request once, as it is sent.
    pub(super) fn preview(&self) -> String {
        let mut out = String::new();
        for (stream, call) in (0..).zip(self.scenario.calls()) {
            let starts = |flow: &&Flow| std::ptr::eq(call, &self.scenario.load[flow.steps.start]);
            if let Some(Flow { name: Some(name), .. }) = self.scenario.flows.iter().find(starts) {
                out += &format!("# flow: {}\n\n", name.replace(char::is_control, " "));
            }
            let mut visit = self.visit(0, stream);
            visit.disguise();
            let text = match self.message(call, &mut visit) {
                Ok(message) => String::from_utf8_lossy(&message.bytes(&Jar::default())).replace("\r\n", "\n"),
                Err(_) => format!("{} {}", call.method, call.path_shown),
            };
            // A file may hold anything.
            let is_unprintable = |letter: char| letter < ' ' && !matches!(letter, '\n' | '\t');
            out += &format!("{}\n\n", text.replace(is_unprintable, "\u{fffd}").trim_end());
        }
        out
    }

    /// Method and path of one of the scenario's requests.
    pub(super) fn label(&self, number: usize) -> (&str, &str) {
        let call = &self.scenario.load[number];
        (&call.method, &call.path_shown)
    }

    /// What was answered to the first request that was answered otherwise than expected.
    pub(super) fn first_failure(&self) -> Option<&str> {
        self.first_failure.get().map(String::as_str)
    }

    /// Sends what comes before the load, and finds out whether its requests can be sent.
    pub(super) async fn set_up(&self, timeout: Duration) -> Result<(), String> {
        let jar = self.send_all(&self.scenario.setup, AROUND, timeout).await?;
        self.commons.jar.get_or_init(|| jar);
        let is_ready = |call: &&Call| call.uses.iter().all(|name| !self.scenario.names.is_extracted(*name));
        for call in self.scenario.load.iter().filter(is_ready) {
            let named = |reason: String| format!("{}: {reason}", call.name);
            let message =
                self.message(call, &mut self.visit(0, 0)).map_err(|refusal| named(refusal.to_string()))?;
            prepare(&message.address.target, &message.bytes(&self.jar()), timeout).await.map_err(named)?;
        }
        Ok(())
    }

    /// Sends what comes after it, unless the setup was interrupted: it would lack the values that say what to remove.
    pub(super) async fn tear_down(&self, timeout: Duration) -> Result<(), String> {
        if self.commons.jar.get().is_none() && !self.scenario.teardown.is_empty() {
            return Err("not sent, since the setup was interrupted".to_owned());
        }
        self.send_all(&self.scenario.teardown, AROUND | (AROUND >> 1), timeout).await.map(drop)
    }

    /// What its writes are checked by. Call it after the setup, whose values they may use.
    pub(super) fn counters(&self, requests_before: usize) -> Vec<Counter<'_>> {
        let mut counters = Vec::new();
        for verify in &self.scenario.verify {
            let request = |counter: u64| {
                self.message(&verify.call, &mut self.visit(counter, AROUND | (AROUND >> 2) | counter))
            };
            let requests = (0..verify.call.count).map(request).collect();
            counters.push(Counter {
                verify,
                requests,
                router: &self.router,
                jar: self.jar(),
                requests_before,
            });
        }
        counters
    }

    /// The cookies that every user starts with.
    pub(super) fn jar(&self) -> Jar {
        self.commons.jar.get().cloned().unwrap_or_default()
    }

    pub(super) fn visit(&self, counter: u64, stream: u64) -> Visit<'_> {
        let random = Random::new(self.seed, stream);
        Visit::new(
            &self.scenario.names,
            Context { counter, run: &self.run, token: &self.token, values: Vec::new(), random },
        )
    }

    pub(super) fn choose(&self, visit: &mut Visit<'_>) -> Choice<'_> {
        let Scenario { sums, flows, .. } = &*self.scenario;
        let point = visit.context.random.below(sums.last().copied().unwrap_or_default());
        let number = sums.partition_point(|sum| *sum <= point);
        match number.checked_sub(self.scenario.requests_alone()) {
            Some(flow) => Choice::Flow(&flows[flow]),
            None => Choice::Request(self.first_to_send(number, &[])),
        }
    }

    /// Until there is a value for a request, the one goes instead that brings it, unless that was `sent` just now.
    pub(super) fn first_to_send(&self, number: usize, sent: &[usize]) -> usize {
        let call = &self.scenario.load[number];
        let mut sources = call.uses.iter().filter_map(|name| self.source(*name, call));
        sources
            .find(|source| !sent.contains(source))
            .map_or(number, |source| self.first_to_send(source, sent))
    }

    pub(super) fn message<'a>(
        &'a self,
        call: &'a Call,
        visit: &mut Visit<'_>,
    ) -> Result<Message<'a>, Refusal> {
        self.settle(&call.uses, *call.think.start(), visit);
        call.message(&self.router, &mut visit.context)
    }

    /// Gives a visit these values. Those that others have extracted are at least of that `age`, if possible.
    pub(super) fn settle(&self, names: &[usize], age: Duration, visit: &mut Visit<'_>) {
        let shared = |name: usize, context: &mut Context<'_>| {
            let kept = self.commons.kept[name].lock();
            // Those of the setup may all be too young; then any will do.
            let count = Some(ripe(&kept, age)).filter(|count| *count > 0).unwrap_or(kept.len());
            let place = context.random.below(count as u64) as usize;
            kept.get(place).map(|(_, value)| value.clone()).unwrap_or_default()
        };
        names.iter().for_each(|name| visit.need(*name, &shared));
    }

    /// Checks an answer, and gives the values that it has for others.
    pub(super) fn examine(
        &self,
        call: &Call,
        exchange: (&Message<'_>, &Answer),
        jar: &Jar,
        visit: &mut Visit<'_>,
    ) -> Result<Vec<(usize, String)>, Refusal> {
        call.expected.check(exchange.1, jar, &mut visit.context).inspect_err(|refusal| {
            self.first_failure.get_or_init(|| self.describe(call, refusal, exchange, jar, visit));
        })
    }

    /// Offers extracted values to all users.
    pub(super) fn share(&self, values: Vec<(usize, String)>) {
        for (name, value) in values {
            let mut kept = self.commons.kept[name].lock();
            kept.push_back((Instant::now(), value));
            while kept.len() > KEPT && ripe(&kept, self.scenario.thinks[name]) > KEPT {
                kept.pop_front();
            }
        }
    }

    /// One after the other; the first that fails ends it. Returns the cookies.
    async fn send_all(&self, calls: &[Call], first_stream: u64, timeout: Duration) -> Result<Jar, String> {
        let (mut connections, mut jar) = (Connections::new(timeout), self.jar());
        let repeated = calls.iter().flat_map(|call| (0..call.count).map(move |counter| (call, counter)));
        for (stream, (call, counter)) in (first_stream..).zip(repeated) {
            if !call.think.start().is_zero() {
                tokio::time::sleep(*call.think.start()).await;
            }
            self.send_around(call, (counter, stream), &mut connections, &mut jar).await?;
        }
        Ok(jar)
    }

    /// One request of the setup or the teardown.
    pub(super) async fn send_around(
        &self,
        call: &Call,
        (counter, stream): (u64, u64),
        connections: &mut Connections,
        jar: &mut Jar,
    ) -> Result<(), String> {
        let named = |refusal: Refusal| format!("{} {}: {refusal}", call.method, call.path_shown);
        let mut visit = self.visit(counter, stream);
        let mut message = self.message(call, &mut visit).map_err(named)?;
        let mut exchange = Exchange { router: &self.router, connections, jar };
        let answer =
            exchange.fetch(&mut message, call.redirects, Instant::now()).await.answer.map_err(named)?;
        jar.store(&message, &answer);
        let checked = call.expected.check(&answer, jar, &mut visit.context);
        self.share(
            checked.map_err(|refusal| self.describe(call, &refusal, (&message, &answer), jar, &visit))?,
        );
        Ok(())
    }

    /// An unexpected response, for the author of the scenario.
    fn describe(
        &self,
        call: &Call,
        refusal: &Refusal,
        (message, answer): (&Message<'_>, &Answer),
        jar: &Jar,
        visit: &Visit<'_>,
    ) -> String {
        format!(
            "{} {}: {refusal}: {}",
            call.method,
            call.path_shown,
            self.quote(call, (message, answer), jar, visit)
        )
    }

    /// The beginning of a response, without secrets.
    pub(super) fn quote(
        &self,
        call: &Call,
        (message, answer): (&Message<'_>, &Answer),
        jar: &Jar,
        visit: &Visit<'_>,
    ) -> String {
        let body = answer.decoded().unwrap_or_default();
        let is_page = answer.headers("content-type").any(|it| it.starts_with(b"text/html"));
        let body =
            if is_page { page_text(&String::from_utf8_lossy(&body)).into_bytes().into() } else { body };
        let body = String::from_utf8_lossy(&body[..body.len().min(SEARCHED_BYTES)]);
        let mut secrets = message.secrets();
        let values = visit.secrets().chain(jar.cookies().map(|(_, value)| value));
        values.for_each(|value| secrets.note_header("", value));
        secrets.note_header("token", &self.token);
        let (body, hint) = (secrets.hide(&body), call.has_an_unfilled_name.then_some(UNFILLED_NAME));
        body.chars()
            .filter(|letter| !letter.is_control())
            .take(SHOWN)
            .chain(hint.into_iter().flat_map(str::chars))
            .collect()
    }

    /// The request that brings a value of this name, if there is none yet that is old enough for `call`.
    fn source(&self, name: usize, call: &Call) -> Option<usize> {
        let source = self.scenario.sources[name]?;
        (ripe(&self.commons.kept[name].lock(), *call.think.start()) == 0).then_some(source)
    }
}

/// How many values, the oldest, are at least so old.
fn ripe(kept: &Kept, age: Duration) -> usize {
    if age.is_zero() {
        return kept.len();
    }
    let now = Instant::now();
    kept.partition_point(|(time, _)| now.saturating_duration_since(*time) >= age)
}
