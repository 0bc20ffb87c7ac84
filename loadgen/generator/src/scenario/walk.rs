//! A scenario one request at a time, for a caller that wants each reply and chooses the order itself.

use super::call::Call;
pub use super::fields::{Field, fields};
use super::names::Binding;
use super::script::{Script, Visitor};
use super::visit::{Memory, Visit};
use super::{Scenario, Session};
use crate::browsing::{Exchange, Fetched, Jar, Message, Redirects, Witness};
use crate::connection::{Answer, Failure, Network};
use crate::measurement::Outcome;
use futures::FutureExt;
use futures::future::BoxFuture;
pub use seedstorm_load_inputs::import::{MissingLinks, Recheck, Replayed};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::{Duration, Instant};

/// What stands before and after the five digits of a value's number in a [`Blank`]. Digits need no escape anywhere.
const MARK: [&str; 2] = ["73910", "01937"];

/// Of the pause between the polls of an unhurried step.
const MOST_DOUBLINGS: u32 = 5;

/// The setup and the requests that stand alone. Each flow begins with their values and cookies.
const COMMON: usize = 0;

/// One request of a scenario.
#[derive(Clone, Debug)]
pub struct Step {
    /// No other step has it.
    pub name: String,
    /// In capitals.
    pub method: String,
    /// As it was typed, without secrets.
    pub path: String,
    /// The numbers of the extracted values that it uses.
    pub needs: Vec<usize>,
    /// Those that it extracts.
    pub gives: Vec<usize>,
    /// Tells it from steps with other headers, or of another user.
    pub sender: u64,
    /// Tells it from steps with other headers about how a browser has come to a page, which `sender` leaves out.
    #[doc(hidden)]
    pub navigation: u64,
    /// Whose cookies it has.
    #[doc(hidden)]
    pub user: usize,
    /// It is a message that the server does not answer, so its success acknowledges nothing.
    pub is_unanswered: bool,
    /// The steps on one WebSocket have the same.
    #[doc(hidden)]
    pub session: Option<usize>,
    /// It has a session, and neither opens nor closes that.
    #[doc(hidden)]
    pub is_a_message: bool,
    /// It is sent again until its reply matches.
    #[doc(hidden)]
    pub waits: bool,
    /// The limit of that, or else zero.
    #[doc(hidden)]
    pub longest_wait: Duration,
    /// The pause after it.
    pub think: Duration,
    /// Among the setup and then the load.
    pub(super) call: usize,
    flow: usize,
    repetition: u64,
}

/// What the steps so far have left with the user. A clone sends the very same requests.
#[derive(Clone, Default)]
pub struct Walk {
    lap: u64,
    /// All by flow.
    extracted: BTreeMap<(usize, usize), String>,
    drawn: BTreeMap<usize, Memory>,
    jars: BTreeMap<usize, Jar>,
}

/// How one request differs from its step.
#[doc(hidden)]
#[derive(Clone, Default)]
pub struct Edit {
    /// In place of the step's own.
    pub body: Option<String>,
    /// Each text, and what stands for it in the path, the headers and the body.
    pub replacements: Vec<(String, String)>,
    /// A text is not replaced where it only begins a longer word, as `/c` does in `/collections`.
    pub spares_words: bool,
    /// A step that waits polls less and less often.
    pub is_unhurried: bool,
    /// Texts that the visit has typed, each with what this user has typed in its place. A pattern that finds an id by the
    /// first finds it by the second.
    pub labels: Vec<(String, String)>,
}

/// What has come of a step. It has no `Debug`: bodies may hold secrets.
#[derive(Default)]
pub struct Reply {
    /// The path and the body of the request.
    pub sent: [String; 2],
    /// The names and values of the request's headers, without its cookies.
    pub headers: Vec<(String, String)>,
    /// Of the last response, if there is one.
    pub status: Option<u16>,
    /// The path that a redirect has led to, or would.
    pub location: Option<String>,
    /// Decoded.
    pub body: Vec<u8>,
    /// The messages on a WebSocket that the step has let pass before that.
    pub earlier: Vec<Vec<u8>>,
    /// Why it does not count as a success, with words for that which show no secret.
    pub failure: Option<(Failure, String)>,
}

/// A step for another program to send. It has no `Debug`: it may hold secrets.
#[doc(hidden)]
pub struct Blank {
    /// As it goes over HTTP/1.1 without the jar's cookies. A mark stands for each extracted value.
    pub request: Vec<u8>,
    /// Its passwords and keys.
    pub secrets: Vec<String>,
    /// Whose cookies it has.
    pub user: usize,
    /// Whether it follows redirects.
    pub follows_redirects: bool,
    /// The number of each value that it extracts, and where that is, as a scenario file says it.
    pub gives: Vec<(usize, serde_json::Value)>,
}

impl Scenario {
    /// Adds a request that stands alone, after those that extract its values.
    fn put_in_order(&self, number: usize, order: &mut Vec<usize>) {
        if !order.contains(&number) {
            let sources = self.load[number].uses.iter().filter_map(|name| self.sources[*name]);
            sources.for_each(|source| self.put_in_order(source, order));
            order.push(number);
        }
    }

    pub(super) fn call(&self, number: usize) -> &Call {
        self.setup.get(number).unwrap_or_else(|| &self.load[number - self.setup.len()])
    }
}

#[doc(hidden)]
impl Script {
    /// Its setup, the requests that stand alone, and then each flow.
    pub fn steps(&self) -> impl Iterator<Item = Step> {
        let (scenario, mut alone) = (&*self.0, Vec::new());
        (0..scenario.requests_alone()).for_each(|number| scenario.put_in_order(number, &mut alone));
        let setup = scenario.setup.iter().enumerate().map(|(number, call)| (number, COMMON, call.count));
        let first = scenario.setup.len();
        let flows = (1..).zip(&scenario.flows).flat_map(move |(flow, it)| {
            it.steps.clone().map(move |number| (first + number, flow, scenario.load[number].count))
        });
        let all = setup.chain(alone.into_iter().map(move |number| (first + number, COMMON, 1))).chain(flows);
        let mut counts = BTreeMap::new();
        all.flat_map(|(call, flow, count)| (0..count).map(move |it| (call, flow, it))).map(
            move |(call, flow, repetition)| {
                let Call { name, method, path_shown, uses, expected, think, .. } = scenario.call(call);
                let count = *counts.entry(name).and_modify(|count| *count += 1).or_insert(1);
                Step {
                    name: if count == 1 { name.clone() } else { format!("{name} #{count}") },
                    method: method.clone(),
                    path: path_shown.clone(),
                    needs: uses.iter().copied().filter(|name| scenario.names.is_extracted(*name)).collect(),
                    sender: scenario.call(call).sender() ^ flow as u64,
                    navigation: scenario.call(call).navigation(),
                    user: scenario.call(call).recorded_user.unwrap_or_default(),
                    gives: expected.extracted().collect(),
                    is_unanswered: scenario.call(call).is_unanswered(),
                    session: scenario.call(call).turn.as_ref().map(|turn| turn.session),
                    is_a_message: scenario.call(call).is_a_message(),
                    waits: scenario.call(call).wait.is_some(),
                    longest_wait: scenario.call(call).wait.as_ref().map_or(Duration::ZERO, |wait| wait.most),
                    think: *think.start(),
                    call,
                    flow,
                    repetition,
                }
            },
        )
    }
}

impl Step {
    /// Whether its method promises to change nothing.
    pub fn is_safe(&self) -> bool {
        ["GET", "HEAD", "OPTIONS"].contains(&self.method.as_str())
    }

    /// Those of its flow.
    pub(super) fn earlier_calls(&self, scenario: &Scenario) -> Range<usize> {
        let flow = self.flow.checked_sub(1).map(|flow| &scenario.flows[flow]);
        scenario.setup.len() + flow.map_or(0, |flow| flow.steps.start)..self.call
    }
}

impl Walk {
    /// From now on, placeholders stand for other values.
    pub fn begin_a_lap(&mut self) {
        self.lap += 1;
        self.drawn.clear();
    }

    /// The same for a user of many, each of whom has a lap of their own.
    pub fn jump_to_lap(&mut self, lap: u64) {
        self.lap = lap;
        self.drawn.clear();
    }

    /// The extracted value of this number, as a step would use it.
    pub fn value(&self, step: &Step, name: usize) -> Option<&String> {
        self.extracted.get(&(step.flow, name)).or_else(|| self.extracted.get(&(COMMON, name)))
    }

    /// As if the step had extracted the value.
    pub fn set(&mut self, step: &Step, name: usize, value: String) {
        self.extracted.retain(|(_, own), _| *own != name);
        self.extracted.insert((step.flow, name), value);
    }

    /// The names and values of the user's cookies.
    pub fn cookies(&self) -> Vec<(&str, &str)> {
        self.jars.values().flat_map(Jar::cookies).collect()
    }

    /// As a browser does that is cleared.
    pub fn drop_cookies(&mut self) {
        self.jars.clear();
    }

    /// The extracted values that a step would use; `None` if one is lacking.
    pub fn values_for(&self, step: &Step) -> Option<Vec<&String>> {
        step.needs.iter().map(|name| self.value(step, *name)).collect()
    }

    pub(super) fn jar(&self, step: &Step) -> Jar {
        self.jars.get(&step.flow).or(self.jars.get(&COMMON)).cloned().unwrap_or_default()
    }

    pub(super) fn visit<'a>(&self, step: &Step, session: &'a Session) -> Visit<'a> {
        let count = session.scenario.call(step.call).count;
        let counter = if step.flow == COMMON { self.lap * count + step.repetition } else { self.lap };
        let mut visit =
            session.visit(counter, (self.lap << 40) | ((step.call as u64) << 20) | step.repetition);
        match self.drawn.get(&step.flow) {
            Some(memory) => visit.recall(memory),
            // Trials send steps in other orders, and each has to name the row that an earlier one would have made.
            None if session.scenario.call(step.call).recorded_user.is_some() => {
                let (names, mut first) =
                    (&session.scenario.names, session.visit(self.lap, (self.lap << 40) | (1 << 39)));
                let drawn =
                    (0..names.bindings.len()).filter(|it| matches!(names.bindings[*it], Binding::Drawn(_)));
                session.settle(&Vec::from_iter(drawn), Duration::ZERO, &mut first);
                visit.recall(&first.memory());
            }
            None => {}
        }
        for name in 0..session.scenario.names.bindings.len() {
            self.value(step, name).into_iter().for_each(|value| visit.set(name, value.clone()));
        }
        visit
    }

    fn keep(&mut self, step: &Step, visit: &Visit<'_>, jar: Jar, found: Vec<(usize, String)>) {
        if step.flow == COMMON {
            // A new login is for all flows.
            self.extracted.retain(|(_, name), _| found.iter().all(|(new, _)| new != name));
            self.jars.retain(|_, _| step.is_safe());
        } else {
            self.drawn.insert(step.flow, visit.memory());
        }
        self.extracted.extend(found.into_iter().map(|(name, value)| ((step.flow, name), value)));
        self.jars.insert(step.flow, jar);
    }
}

#[doc(hidden)]
impl Blank {
    /// What stands for the value of this number in a request.
    pub fn mark(number: usize) -> String {
        format!("{}{number:05}{}", MARK[0], MARK[1])
    }
}

#[doc(hidden)]
impl Visitor {
    /// `None` if no request can be made of the step.
    pub fn blank(&self, step: &Step, walk: &Walk, edit: &Edit) -> Option<Blank> {
        let (call, mut visit) = (self.session.scenario.call(step.call), walk.visit(step, &self.session));
        step.needs.iter().for_each(|name| visit.set(*name, Blank::mark(*name)));
        let mut message = self.session.message(call, &mut visit).ok()?;
        edit.apply(&mut message);
        Some(Blank {
            request: message.bytes(&Jar::default()),
            secrets: message.credentials().all().filter(|it| !it.contains(MARK[0])).cloned().collect(),
            user: step.user,
            follows_redirects: call.redirects != Redirects::Never,
            gives: call.expected.extract.iter().map(|(name, place)| (*name, place.written())).collect(),
        })
    }

    /// Sends one step. `None` if it lacks a value, or its conditions do not hold.
    pub async fn take(&mut self, step: &Step, walk: &mut Walk, edit: &Edit) -> Option<Reply> {
        let Self { session, connections, network, openings, greetings, .. } = self;
        let (scenario, call) = (&session.scenario, session.scenario.call(step.call));
        walk.values_for(step)?;
        let mut visit = walk.visit(step, session);
        let flow = step.flow.checked_sub(1).map(|flow| &scenario.flows[flow]);
        flow.is_none_or(|flow| flow.is_sent(call, session, &mut visit)).then_some(())?;
        let mut jar = walk.jar(step);
        let mut exchange = Exchange { router: &session.router, connections, jar: &mut jar };
        if call.is_on_a_socket
            && !session.has_the_socket(call, exchange.connections, &mut walk.visit(step, session))
        {
            let openings = scenario.openings(call, step.earlier_calls(scenario), openings);
            greetings.extend(session.send_openings(&openings, &mut exchange, &mut visit).await);
        }
        // A step that extracts a value anew has the last word on it.
        greetings.retain(|name, _| !step.gives.contains(name));
        greetings.iter().for_each(|(name, value)| visit.set(*name, value.clone()));
        let mut message = match session.message(call, &mut visit) {
            Ok(message) => message,
            Err(refusal) => {
                return Some(Reply {
                    failure: Some((refusal.failure, refusal.to_string())),
                    ..Reply::default()
                });
            }
        };
        edit.apply(&mut message);
        let headers = message.headers().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let mut reply = Reply { sent: sent(&message), headers, ..Reply::default() };
        let Fetched { answer, diverted_by } = match &call.wait {
            Some(wait) => {
                let matches = |answer: &Answer, jar: &Jar| {
                    if call.is_on_a_socket && reply.status.is_some() {
                        reply.earlier.push(std::mem::take(&mut reply.body));
                    }
                    // A wait that ends without a match has still been answered.
                    reply.keep(answer);
                    call.expected.check(answer, jar, &mut visit.context).map(drop)
                };
                let ends = (&mut exchange, &mut Pauses::new(&**network, edit.is_unhurried));
                wait.fetch(ends, (&mut message, call.redirects), Instant::now(), matches).await
            }
            None => exchange.fetch(&mut message, call.redirects, Instant::now()).await,
        };
        let found = answer.map_err(|refusal| (refusal.failure, refusal.to_string())).and_then(|answer| {
            jar.store(&message, &answer);
            reply.keep(&answer);
            let named = answer.headers("location").next().filter(|_| answer.status / 100 == 3);
            reply.location = named
                .map(|it| String::from_utf8_lossy(it).into())
                .or(diverted_by.map(|_| message.path.clone()));
            let mut check = |answer: &Answer| call.expected.check(answer, &jar, &mut visit.context);
            let by_label = call.expected.relabelled(&answer, &edit.labels).and_then(|own| check(&own).ok());
            // Of two values for one name, the later one is kept.
            let by_label =
                by_label.map(|found| [found, call.expected.unlabelled(&answer, &jar, &edit.labels)].concat());
            by_label.map_or_else(|| check(&answer), Ok).map_err(|refusal| {
                let wanted = call.expected.instead_of(answer.status);
                let quoted = session.quote(call, (&message, &answer), &jar, &visit);
                (refusal.failure, format!("{refusal}{wanted}: {quoted}"))
            })
        });
        reply.end_with(found.as_ref().err().cloned(), call, &message);
        walk.keep(step, &visit, jar, found.unwrap_or_default());
        Some(reply)
    }
}

impl Reply {
    fn end_with(&mut self, failure: Option<(Failure, String)>, call: &Call, message: &Message<'_>) {
        self.failure = failure;
        match &mut self.failure {
            // A refusal may lack the id of its request.
            Some((failure @ Failure::Timeout, _)) if call.is_on_a_socket && self.status.is_some() => {
                *failure = Failure::Unexpected
            }
            Some((Failure::Connect | Failure::Timeout | Failure::Transport, _)) => self.status = None,
            // A redirect that cannot be followed is still an answer.
            Some((Failure::Status(status), _)) if self.status.is_none() => {
                (self.status, self.location) = (Some(*status), Some(message.path.clone()));
            }
            _ => {}
        }
    }

    fn keep(&mut self, answer: &Answer) {
        (self.status, self.body) = (Some(answer.status), answer.decoded().unwrap_or_default().into_owned());
    }
}

impl Edit {
    fn apply(&self, message: &mut Message<'_>) {
        if let Some(body) = &self.body {
            message.body = Some(body.clone().into_bytes().into());
        }
        self.replacements.iter().for_each(|(old, new)| message.replace(old, new, self.spares_words));
    }
}

fn sent(message: &Message<'_>) -> [String; 2] {
    let body = message.body.as_deref().and_then(|body| str::from_utf8(body).ok());
    [message.path.clone(), body.unwrap_or_default().to_owned()]
}

/// For the polls of a step that waits.
struct Pauses<'a> {
    network: &'a dyn Network,
    /// The pauses so far, if they are to grow.
    count: Option<AtomicU32>,
}

impl<'a> Pauses<'a> {
    fn new(network: &'a dyn Network, is_unhurried: bool) -> Self {
        Pauses { network, count: is_unhurried.then(AtomicU32::default) }
    }
}

impl Witness for Pauses<'_> {
    fn send(&mut self, _: usize) -> Instant {
        Instant::now()
    }

    fn answered(&mut self, _: usize, _: &Outcome<'_>) {}

    fn think(&self, time: Duration) -> BoxFuture<'_, bool> {
        let doublings =
            self.count.as_ref().map_or(0, |count| count.fetch_add(1, Relaxed).min(MOST_DOUBLINGS));
        self.network.sleep(time * (1 << doublings)).map(|()| true).boxed()
    }

    fn cut_short(&mut self) {}
}
