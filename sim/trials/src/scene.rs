//! One course of events from the moment before a step. Plain data.

use crate::lab::{Asset, Worker};
use seedstorm_load::walk::Edit;
use seedstorm_protocols::pattern::is_random;
use seedstorm_protocols::trace::Event;
use serde::{Deserialize, Serialize};
use std::mem::discriminant;
use std::time::Duration;

/// One request. It has no `Debug`: it may hold secrets.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct Request {
    /// Its place in the flow.
    pub step: usize,
    /// It goes to another machine if the workload has one, and a message goes over another WebSocket.
    pub is_rival: bool,
    pub(crate) body: Option<String>,
    /// Each text of the step, and what stands for it.
    pub(crate) replacements: Vec<(String, String)>,
    /// The system is at rest, so a step that waits need not poll often.
    pub(crate) is_unhurried: bool,
    /// The second user sends it.
    pub(crate) is_second: bool,
    /// Its user keeps the cookies and the values that it gives, for the requests that follow.
    pub(crate) leads_up: bool,
    /// It is a callback that has come before, so it must change nothing.
    pub(crate) is_a_repetition: bool,
    /// No job of an earlier request begins before it is answered.
    pub(crate) overtakes: bool,
    /// The clocks leap so often before it, for a job that waits for its time.
    pub(crate) leaps: usize,
    /// Its form is loaded again before it, and before each of its copies.
    pub(crate) reloads: bool,
    /// The application is restarted before it.
    pub(crate) follows_a_restart: bool,
    /// The user [loses their sockets](crate::Setting::loses_sockets) before it, as before a retry, and not after it.
    pub(crate) follows_a_reconnection: bool,
    /// It is the next step of the visit, so it may open or close a WebSocket, and fails if that is lost.
    pub is_in_turn: bool,
    /// These processes serve it, if they can.
    pub workers: Vec<Worker>,
}

impl From<usize> for Request {
    fn from(step: usize) -> Self {
        Request { step, ..Request::default() }
    }
}

impl Request {
    /// Whether it has a key of its own, which the client has made up or another form has given it.
    pub(crate) fn is_fresh(&self) -> bool {
        self.reloads || !self.replacements.is_empty()
    }

    /// One of many. If it has fresh values, each copy has its own.
    pub(crate) fn copy(&self, number: usize) -> Self {
        let numbered = |(old, new): &(String, String)| {
            let changed = old.bytes().zip(new.bytes()).position(|(one, other)| one != other);
            let (head, rest) = new.split_at(changed.map_or(new.len(), |it| it + 1));
            // A drawn value may have a fixed length.
            let rest = rest.get(3..).filter(|_| is_random(old)).unwrap_or(rest);
            (old.clone(), format!("{head}{number:03}{rest}"))
        };
        Request { replacements: self.replacements.iter().map(numbered).collect(), ..self.clone() }
    }

    /// Requests with the same number share the WebSockets of their sessions.
    pub fn tab(&self) -> usize {
        2 * usize::from(self.is_second) + usize::from(self.is_rival)
    }

    /// How it differs from its step.
    pub fn edit(&self) -> Edit {
        Edit {
            body: self.body.clone(),
            replacements: self.replacements.clone(),
            is_unhurried: self.is_unhurried,
            ..Edit::default()
        }
    }
}

/// Requests, one after the other.
pub(crate) type Order = Vec<Request>;

/// The `nth` statement of a shape, counted from the beginning of a scene.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct InjectionPoint {
    /// One line without values.
    pub shape: String,
    /// From 1.
    pub nth: usize,
    /// The injection point is not that statement, but the next of this shape from the same machine. A worker that polls
    /// has sent any number of these by then, so they cannot be counted.
    #[serde(default)]
    pub then: Option<String>,
}

impl InjectionPoint {
    /// The one for the event at this place.
    pub(crate) fn at(events: &[Event], place: usize) -> Self {
        let shape = events[place].shape().to_owned();
        InjectionPoint {
            nth: events[..=place].iter().filter(|it| it.shape() == shape).count(),
            shape,
            then: None,
        }
    }

    /// Whether it is the last of the events of a scene so far.
    pub fn is_last_of(&self, events: &[Event]) -> bool {
        if events.last().is_none_or(|it| it.shape() != self.then.as_ref().unwrap_or(&self.shape)) {
            return false;
        }
        let mut counted = (0..events.len()).filter(|it| events[*it].shape() == self.shape);
        let own = counted.nth(self.nth - 1).and_then(|first| match &self.then {
            Some(shape) => (first + 1..events.len())
                .find(|it| events[*it].shape() == shape && events[*it].actor == events[first].actor),
            None => Some(first),
        });
        own == Some(events.len() - 1)
    }

    pub(crate) fn words(&self) -> String {
        let InjectionPoint { shape, nth, then } = self;
        format!("{}{shape} #{nth}", then.as_ref().map(|it| format!("{it} after ")).unwrap_or_default())
    }
}

/// What happens at the injection point of a scene.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Fault {
    /// The first request is held while the second runs.
    Hold,
    /// The server is away for a while.
    Outage,
    /// The statement takes effect, and the connection breaks before the reply.
    LostReply,
    /// The machine is killed before it sends the statement.
    Kill,
    /// The statement is held for some seconds. In a scene of service, it is held until the request has been answered.
    Delay,
    /// A job is held while the second request runs, or else for about an hour. Without an injection point nothing is
    /// held, and the replicas of a worker do not take turns.
    Stall,
    /// The injection point is a callback, which comes once more when all is done.
    Repeat,
    /// The statement is held while the callback that has led to it comes once more.
    Overlap,
    /// From here on, the server answers nothing. What it was asked meanwhile stays unanswered for good.
    Silence,
    /// From here on, the server is away.
    Absence,
    /// The statement is held while its machine is asked to end.
    Stop,
    /// The statement is held while another instance starts.
    Start,
    /// The statement passes, and is only noted.
    Watch,
}

/// How the two requests of a race meet.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Meeting {
    /// The first is held at its injection point while the second runs. Without an injection point, both are sent
    /// together.
    Held,
    /// The same, and then the rival gets each lock in memory that it waits for as soon as that is free.
    FairLocks(Handover),
    /// The calls of both are held, so that each makes one at a time.
    InStep,
}

/// What goes wrong in a scene.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum SceneKind {
    /// Nothing. The requests are sent one after the other.
    #[default]
    Reference,
    Race(Meeting),
    /// A fault hits a request, or its job.
    Interruption(Fault),
    /// The request is held while its machine stops, or while another starts.
    Deploy(Fault),
    /// The power fails as soon as the request is answered. The number decides what is lost.
    PowerLoss(u64),
    /// Replicas lag while the requests follow each other at their user's pace.
    Lag,
    /// The scene asks whether the application keeps serving, and looks at no state.
    Strain(Strain),
}

/// How the one request of a scene of service strains the application.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Strain {
    /// Its copies are sent at once, and held so that they overlap.
    Crowd { copies: usize },
    /// Its copies are sent in turn, and each meets the fault.
    Again { fault: Fault, copies: usize },
    /// Its copies wait for a server that is silent or absent.
    Unanswered { fault: Fault, copies: usize },
    /// It is sent after each of these waits.
    Later { waits_s: Vec<u64> },
    /// The `writes` come first, and the statements of each request are then counted.
    MoreData { writes: Order },
}

impl Strain {
    /// How often the request is sent at most.
    pub(crate) fn copies(&self) -> usize {
        match self {
            Strain::Crowd { copies } | Strain::Again { copies, .. } | Strain::Unanswered { copies, .. } => {
                *copies
            }
            Strain::Later { .. } | Strain::MoreData { .. } => 1,
        }
    }
}

impl From<Fault> for SceneKind {
    fn from(fault: Fault) -> Self {
        match fault {
            Fault::Hold => SceneKind::Race(Meeting::Held),
            Fault::Stop | Fault::Start => SceneKind::Deploy(fault),
            _ => SceneKind::Interruption(fault),
        }
    }
}

/// What is sent, what goes wrong, and how closely the end is looked at.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct Scene {
    pub(crate) requests: Order,
    pub(crate) kind: SceneKind,
    pub(crate) point: Option<InjectionPoint>,
    /// It is the control of another scene: all is the same, but for the fault.
    pub(crate) is_control: bool,
    pub(crate) variation: Variation,
    /// The schedulers that the trial pauses run from the fault on. They always do at [`Depth::Aged`].
    pub(crate) runs_schedulers: bool,
    /// The places of the requests that are then sent again.
    pub(crate) retries: Vec<usize>,
    /// A retry has failed whatever its status says, so the user reloads its form and tries again.
    pub(crate) insists: bool,
    /// Before a retry, the user repeats so many of the [commands before](crate::Rehearsal::commands_before) the request.
    pub(crate) starts_over: usize,
    /// The user begins by getting the request's tokens anew. Otherwise that follows those commands, or a new login.
    pub(crate) reloads_first: bool,
    /// After a restart, the user also repeats the [steps that may have filled its memory](crate::Rehearsal::repeatable_before).
    pub(crate) repeats_the_visit: bool,
    /// Of those steps, none that changes a store is repeated.
    pub(crate) spares_the_stores: bool,
    pub(crate) depth: Depth,
    /// Ids that lists show and no reply has given, each with the number of its value. The reads are sent for those too.
    /// The value of a link takes the place of the one that its list would give.
    pub(crate) listed: Vec<(usize, String)>,
    /// If this is not empty, no other reads are sent at the end.
    pub(crate) only_reads: Vec<usize>,
    /// An hour passes before the reads, so that caches have expired.
    pub(crate) reads_late: bool,
    /// The reads are sent with the cookies that the first request has left its user, and not the last.
    pub(crate) keeps_first_cookies: bool,
    /// The reads that are repeated at the end, to see in what they vary by themselves.
    pub(crate) rereads: Vec<usize>,
}

impl Scene {
    pub(crate) fn new(requests: Order, kind: impl Into<SceneKind>, point: Option<InjectionPoint>) -> Self {
        Scene { requests, kind: kind.into(), point, ..Scene::default() }
    }

    pub(crate) fn reference(order: &[Request], depth: Depth) -> Self {
        Scene { requests: order.to_vec(), depth, ..Scene::default() }
    }

    pub(crate) fn varied(&self, variation: Variation) -> Self {
        Scene { variation, ..self.clone() }
    }

    pub(crate) fn at(&self, depth: Depth) -> Self {
        Scene { depth, ..self.clone() }
    }

    pub(crate) fn control(&self) -> Self {
        Scene { is_control: true, ..self.clone() }
    }

    pub(crate) fn under(&self, strain: Strain) -> Self {
        Scene { kind: SceneKind::Strain(strain), ..self.clone() }
    }

    pub(crate) fn fault(&self) -> Option<Fault> {
        match &self.kind {
            SceneKind::Race(_) => Some(Fault::Hold),
            SceneKind::Interruption(fault)
            | SceneKind::Deploy(fault)
            | SceneKind::Strain(Strain::Again { fault, .. } | Strain::Unanswered { fault, .. }) => {
                Some(*fault)
            }
            SceneKind::Strain(Strain::MoreData { .. }) => Some(Fault::Watch),
            _ => None,
        }
    }

    pub(crate) fn strain(&self) -> Option<&Strain> {
        if let SceneKind::Strain(strain) = &self.kind { Some(strain) } else { None }
    }

    /// How often its request is sent at most.
    pub(crate) fn copies(&self) -> usize {
        self.strain().map_or(1, Strain::copies)
    }

    pub(crate) fn handover(&self) -> Option<Handover> {
        if let SceneKind::Race(Meeting::FairLocks(handover)) = self.kind { Some(handover) } else { None }
    }

    /// Whether the same requests meet the same fault, wherever that is aimed and however often.
    pub(crate) fn is_like(&self, other: &Scene) -> bool {
        discriminant(&self.kind) == discriminant(&other.kind)
            && (self.fault(), &self.requests) == (other.fault(), &other.requests)
    }

    pub(crate) fn is_a_reference(&self) -> bool {
        self.kind == SceneKind::Reference
    }

    pub(crate) fn is_a_race(&self) -> bool {
        matches!(self.kind, SceneKind::Race(_))
    }

    pub(crate) fn is_a_power_loss(&self) -> bool {
        matches!(self.kind, SceneKind::PowerLoss(_))
    }
}

/// When a hold ends after which locks are fair.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Handover {
    /// As any other does: when the rival has been answered, or is quiet.
    WhenQuiet,
    /// This long after the rival was sent, since it would give up.
    After(Duration),
}

/// The one thing that an experiment changes.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Variation {
    #[default]
    None,
    /// Another seed, a later time, later ids, a longer wait for a lock, and each read twice.
    OtherRandomness,
    /// Another seed, and a longer wait for a lock.
    Reseeded(u64),
    /// The first request is held at its injection point, with no other meanwhile. Without an injection point, the
    /// clocks leap while it runs. A wait passes in many hops.
    Slow,
    /// The application is restarted first, and seeds its random generators from this number.
    RestartedBefore(u64),
    /// This time passes first.
    After(Duration),
    /// A read is sent `count` times first: this one, unless another is less likely to change anything.
    AfterReads { read: Option<usize>, count: usize },
    /// A day and an hour pass first.
    ADayLater,
    /// The replicas keep up.
    NoLag,
    /// A day passes without a restart.
    NoRestart,
    /// The application is restarted in an orderly way at the end.
    Restart,
    /// Its stores are restarted too.
    FullRestart,
    /// These keys or files are deleted before the reads.
    Losing(Vec<Asset>),
    /// The end is looked at while the injection point is still held.
    Frozen,
}

/// How closely the end of a scene is looked at, the cheapest first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Depth {
    /// The stores, as soon as they are quiet, and the replies to the scene's own requests.
    Bare,
    /// Also the page that each request redirects to, which may say that it was refused.
    #[default]
    Stored,
    /// The reads too, when work in the background has had its time.
    Shown,
    /// The same after a restart and a day.
    Aged,
}
