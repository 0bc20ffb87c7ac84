//! What the judge may find wrong with a scene. Plain data.

use super::Damage;
use crate::scene::Scene;

/// What is wrong with a scene.
#[derive(Clone)]
pub(crate) struct Alarm {
    pub(crate) scene: Scene,
    pub(crate) flaw: Flaw,
    pub(crate) damage: Damage,
}

impl Alarm {
    /// One that no rows show.
    pub(crate) fn new(scene: &Scene, flaw: Flaw) -> Self {
        Alarm { scene: scene.clone(), flaw, damage: Damage::default() }
    }
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Flaw {
    /// The reads show it, and nothing repairs it.
    Lasting,
    /// The same, where nothing at all is left of an acknowledged step.
    Lost,
    /// The next step is refused.
    NotYetThere,
    /// A clause about what no longer works.
    Stuck(String),
    /// A clause about what has become of a job.
    NotOnce(&'static str),
    /// Both requests of a race are accepted and have taken effect, although each serial order refuses one.
    AcceptedTwice,
    /// Two users have both got what one whole visit after the other refuses.
    PastTheCheck,
    /// The application no longer serves: what is damaged, a sentence about that, and the usual fix.
    Broken {
        what: String,
        headline: String,
        fix: &'static str,
    },
    /// It serves worse for a while. Those with the same checker and subject are one.
    Degraded {
        checker: &'static str,
        subject: String,
        sentence: String,
    },
    // The others only warn, each by a rule of `leniency`.
    /// The reads say that a job has failed.
    FailedJob,
    /// A job is lost before its worker has noted that it has taken it.
    GapInTheQueue,
    /// A callback does damage if it comes twice, which its sender was not seen to do.
    OnlyIfRepeated,
    OnlyStored,
    RepairedByRetry,
    /// The name of a read that lacks rows while a replica lags.
    Stale(String),
    /// A request that has failed has used up a number or a code.
    Gap,
    RepairedInTime,
    /// A call that the file does not call a promise has failed, and the application shows that.
    BestEffort,
    /// A power loss has undone the last commit, as SQLite allows by default.
    UnsyncedCommit,
    /// An orderly restart loses it too.
    Volatile,
    /// One after the other, the second would have been refused.
    BothAccepted,
    /// Both replies of a race show the new entry of one request.
    OneEntryForBoth,
    /// The worker processes that have served a race do the same damage if its requests come one after the other.
    OfItsWorkers,
    /// The words of the reply, and of the store.
    ServerError(String),
}
