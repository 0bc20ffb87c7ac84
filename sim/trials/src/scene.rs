//! One course of events from the moment before a step. Plain data.

use crate::lab::Asset;
use seedstorm_load::walk::Edit;
use seedstorm_protocols::pattern::is_random;
use seedstorm_protocols::trace::Event;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// One request. It has no `Debug`: it may hold secrets.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct Request {
    /// Its place in the flow.
    pub step: usize,
    /// It goes to another machine, if the workload has one.
    pub is_rival: bool,
    pub(crate) body: Option<String>,
    /// Each text of the step, and what stands for it.
    pub(crate) replacements: Vec<(String, String)>,
    /// The system is at rest, so a step that waits need not poll often.
    pub(crate) is_unhurried: bool,
    /// The second user sends it.
    pub(crate) is_second: bool,
    /// It is a callback that has come before, so it must change nothing.
    pub(crate) is_a_repetition: bool,
    /// No job of an earlier request begins before it is answered.
    pub(crate) overtakes: bool,
    /// The clocks leap so often before it, for a job that waits for its time.
    pub(crate) leaps: usize,
    /// In a scene of service, its form is loaded again for each copy.
    pub(crate) reloads: bool,
}

impl From<usize> for Request {
    fn from(step: usize) -> Self {
        Request { step, ..Request::default() }
    }
}

impl Request {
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

    /// How it differs from its step.
    pub fn edit(&self) -> Edit {
        Edit {
            body: self.body.clone(),
            replacements: self.replacements.clone(),
            is_unhurried: self.is_unhurried,
            spares_words: false,
        }
    }
}

/// Requests, one after the other.
pub(crate) type Order = Vec<Request>;

/// The `nth` statement of a shape, counted from the beginning of a scene.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Aim {
    /// One line without values.
    pub shape: String,
    /// From 1.
    pub nth: usize,
    /// The aim is not that statement, but the next of this shape from the same machine. A worker that polls has sent any
    /// number of these by then, so they cannot be counted.
    #[serde(default)]
    pub then: Option<String>,
}

impl Aim {
    /// The one for the event at this place.
    pub(crate) fn at(events: &[Event], place: usize) -> Self {
        let shape = events[place].shape().to_owned();
        Aim { nth: events[..=place].iter().filter(|it| it.shape() == shape).count(), shape, then: None }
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
        let Aim { shape, nth, then } = self;
        format!("{}{shape} #{nth}", then.as_ref().map(|it| format!("{it} after ")).unwrap_or_default())
    }
}

/// What a lab does to the first request of a scene.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Fault {
    /// It is held at its aim while the second runs. Without an aim, both are sent together.
    Hold,
    /// The server of its aim is away for a while.
    Outage,
    /// Its aim takes effect, and the connection breaks before the reply.
    LostReply,
    /// Its machine is killed before its aim.
    Kill,
    /// The power fails as soon as it is answered. The number decides what is lost.
    PowerLoss(u64),
    /// Replicas lag while it and the further requests follow each other at their user's pace.
    Lag,
    /// Its aim is held for some seconds. In a scene of service, it is held until the request has been answered.
    Delay,
    /// Its aim is held while the second request runs, or else for about an hour. Without an aim nothing is held, and the
    /// replicas of a worker do not take turns.
    Stall,
    /// The callback that is its aim comes once more when all is done.
    Repeat,
    /// Its aim is held while the callback that has led to it comes once more.
    Overlap,
    /// Its copies are sent at once, and held so that they overlap.
    Crowd,
    /// From its aim on, that server answers nothing. What it was asked meanwhile stays unanswered for good.
    Silence,
    /// From its aim on, that server is away.
    Absence,
    /// Its aim is held while that machine is asked to end.
    Stop,
    /// Its aim is held while another instance starts.
    Start,
    /// Time passes before each of its copies.
    Time,
    /// Nothing goes wrong, and the statements of each request are counted.
    MoreData,
}

/// What is sent, what goes wrong, and how closely the end is looked at.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct Scene {
    pub(crate) requests: Order,
    /// A reference run has none.
    pub(crate) fault: Option<Fault>,
    pub(crate) aim: Option<Aim>,
    /// The places of the requests that are then sent again.
    pub(crate) retries: Vec<usize>,
    /// A retry has failed whatever its status says, so the user reloads its form and tries again.
    pub(crate) insists: bool,
    pub(crate) variation: Variation,
    pub(crate) depth: Depth,
    /// Ids that lists show and no reply has given, each with the number of its value. The reads are sent for those too.
    pub(crate) listed: Vec<(usize, String)>,
    /// If this is not empty, no other reads are sent at the end.
    pub(crate) only_reads: Vec<usize>,
    /// The reads that are repeated at the end, to see in what they vary by themselves.
    pub(crate) rereads: Vec<usize>,
    /// The first request is acknowledged whatever happens to its jobs, so it has to be done exactly once.
    pub(crate) is_once: bool,
    /// In a scene of service: how often the request is sent. It is 0 in any other.
    pub(crate) copies: usize,
    /// What is sent before that, without faults.
    pub(crate) lead: Order,
    /// The reads that have to be served beside it, or after it.
    pub(crate) bystanders: Vec<usize>,
    /// The seconds that pass before each copy.
    pub(crate) waits_s: Vec<u64>,
    /// In a race without an aim: the calls of both requests are held, so that each makes one at a time.
    pub(crate) is_in_step: bool,
    /// In a race: when the hold has ended, the rival gets each lock in memory that it waits for as soon as that is free.
    pub(crate) handover: Option<Handover>,
    /// It is the control of another scene: all is the same, but for the fault.
    pub(crate) is_spared: bool,
}

impl Scene {
    pub(crate) fn reference(order: &[Request], depth: Depth) -> Self {
        Scene { requests: order.to_vec(), depth, ..Scene::default() }
    }

    pub(crate) fn varied(&self, variation: Variation) -> Self {
        Scene { variation, ..self.clone() }
    }

    pub(crate) fn at(&self, depth: Depth) -> Self {
        Scene { depth, ..self.clone() }
    }

    pub(crate) fn spared(&self) -> Self {
        Scene { is_spared: true, ..self.clone() }
    }

    pub(crate) fn is_a_race(&self) -> bool {
        self.fault == Some(Fault::Hold)
    }

    pub(crate) fn is_a_power_loss(&self) -> bool {
        matches!(self.fault, Some(Fault::PowerLoss(_)))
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
    /// The first request is held at its aim, with no other meanwhile. Without an aim, the clocks leap while it runs.
    /// A wait passes in many hops.
    Slow,
    /// The application is restarted first, and seeds its random generators from this number.
    RestartedBefore(u64),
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
    /// The end is looked at while the aim is still held.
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
