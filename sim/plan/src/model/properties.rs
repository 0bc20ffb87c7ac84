//! What each kind of fault does to a system. Other crates ask this table, and keep no lists of kinds.

use crate::Kind;

/// Something that is true of a kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Property {
    /// It differs from this kind only in whom it hits, or when.
    Like(Kind),
    /// Whoever leaves out this kind does not want it either.
    LeftOutWith(Kind),
    /// It does all that such a stop does, and takes no durable data away.
    Stops(Stop),
    /// It ends a machine's programs, which then start again.
    Restarts(Restart),
    /// It makes such calls fail.
    Fails(Call),
    /// It takes whole machines away, and leaves the others as they are. A replicated system may rightly stand still
    /// under any other fault, such as a leader's slow disk or a cut that only some machines see.
    Clean,
    /// No packet passes its links for as long as it lasts.
    Silences,
    /// It hits the connections of one moment, and no later ones.
    Momentary,
    /// Something stands still, and goes on at its end.
    Freezes,
    /// The disk takes longer.
    SlowsDisk,
    /// The disk has no room.
    FillsDisk,
    /// It changes files although no program writes to them.
    AltersFiles,
    /// Time passes for everybody.
    PassesTime,
    /// A stock program starts in another version.
    ChangesVersion,
    /// The scenario carries it out, as an operator would.
    Operated,
    /// It may take effect without naming a machine.
    NeedsNoMachine,
    /// It measures the system over time. A shorter or weaker plan would spoil that.
    Measures,
}

/// How a program is stopped, the mildest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stop {
    /// It is asked to end.
    Orderly,
    /// It is killed.
    Kill,
    /// Its machine loses power.
    Power,
}

/// When a fault ends a machine's programs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restart {
    /// At its very beginning.
    AtOnce,
    /// At some time while it lasts, if at all.
    Meanwhile,
    /// At its beginning, only so that they meet the rest of it.
    Beforehand,
    /// At its end, so that what it has done comes to light.
    Afterwards,
}

/// The calls that a fault makes fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Call {
    /// A request to another machine.
    Request,
    /// The lookup of a name.
    Lookup,
    /// A read of a file.
    Read,
    /// A write, or another change of the disk.
    Write,
    /// A sync.
    Sync,
}

/// It has no wildcard, so a new kind does not compile without its row.
fn row(kind: Kind) -> &'static [Property] {
    use {Call::*, Kind::*, Property::*, Restart::*, Stop::*};
    match kind {
        CutSymmetric | Clog => &[Silences],
        CutOneWay => &[Like(CutSymmetric), Silences],
        Isolate => &[Like(CutSymmetric), Silences, Clean],
        Bridge | MajoritiesRing => &[Like(CutSymmetric)],
        Flapping | SlowLink | LossyLink | ThinLink | BlockedConnects | DeposedLeaders => &[],
        ResetConnections | ForgottenConnections => &[Momentary],
        LostReply | HeldRequest | HungConnection | ErrorReply | ClientCrash => &[Fails(Request)],
        FailedLookup => &[Fails(Lookup)],

        Terminate => &[Stops(Orderly), Restarts(Meanwhile), Clean],
        RollingTerminate => &[Like(Terminate), Stops(Orderly), Restarts(Meanwhile)],
        Crash => &[Stops(Kill), Restarts(AtOnce), Clean],
        RollingRestart => &[Like(Crash), Stops(Kill), Restarts(Meanwhile)],
        ContainerRestart => &[LeftOutWith(Crash), Stops(Kill), Restarts(AtOnce), Clean],
        PowerLoss => &[Stops(Power), Restarts(AtOnce), Clean],
        PowerLossAtWrite => &[Like(PowerLoss), Stops(Power), Restarts(Meanwhile)],
        TornPowerLoss => &[Like(PowerLoss), Stops(Power), Restarts(AtOnce), Clean],
        Pause => &[Freezes, Clean],
        ThreadPause => &[LeftOutWith(Pause), Freezes],
        Wipe => &[Restarts(AtOnce), AltersFiles],
        Ruin => &[Restarts(Meanwhile), AltersFiles],

        ReadError => &[Fails(Read), Restarts(Beforehand)],
        WriteError => &[Fails(Write)],
        SyncError => &[Fails(Sync)],
        FailedSync => &[
            LeftOutWith(PowerLoss),
            LeftOutWith(WriteError),
            Fails(Sync),
            Stops(Power),
            Restarts(Afterwards),
        ],
        DiskFull | DisksFull => &[Fails(Write), FillsDisk],
        SlowDisk => &[SlowsDisk],
        StalledDisk => &[SlowsDisk, Freezes],
        BitRot | MisdirectedWrite => &[AltersFiles, Restarts(Afterwards)],
        LatentSectorError => &[Fails(Read), AltersFiles, Restarts(Afterwards)],

        ClockOffset | ClockJump | ClockDrift | ClockStrobe | SlowCpu | Preemption => &[],
        TimePasses | TimePassesUntil => &[PassesTime, NeedsNoMachine],

        Impostor | Liar | Hostile => &[],
        Rollback => &[Restarts(Meanwhile)],
        Upgrade | Downgrade => &[Operated, ChangesVersion, Stops(Orderly), Restarts(Meanwhile), Clean],
        FullUpgrade => &[Like(Upgrade), Operated, ChangesVersion, Stops(Orderly), Restarts(Meanwhile)],
        Operation => &[Operated, NeedsNoMachine, Restarts(Meanwhile)],
        FlowTrial => &[NeedsNoMachine, Restarts(Meanwhile)],
        OpenLoad | Repetition => &[NeedsNoMachine, Measures],
        Surge => &[NeedsNoMachine],
        OomKill => &[LeftOutWith(Crash), Stops(Kill), Restarts(Meanwhile)],
        NewAddress => &[LeftOutWith(Terminate), Stops(Orderly), Restarts(Meanwhile)],
    }
}

impl Stop {
    /// The kind that does nothing else.
    fn kind(self) -> Kind {
        match self {
            Stop::Orderly => Kind::Terminate,
            Stop::Kill => Kind::Crash,
            Stop::Power => Kind::PowerLoss,
        }
    }
}

/// The value of a property in the row of a kind.
macro_rules! value {
    ($kind:expr, $property:ident) => {
        row($kind).iter().find_map(|it| if let Property::$property(value) = it { Some(*value) } else { None })
    };
}

#[doc(hidden)]
impl Kind {
    /// Whether its row has this property.
    pub fn has(self, property: Property) -> bool {
        row(self).contains(&property)
    }

    /// The stop that is part of it.
    pub fn stop(self) -> Option<Stop> {
        value!(self, Stops)
    }

    /// When it ends a machine's programs.
    pub fn restart(self) -> Option<Restart> {
        value!(self, Restarts)
    }

    /// The calls that it makes fail.
    pub fn fails(self) -> Option<Call> {
        value!(self, Fails)
    }

    /// Whether the two differ only in whom they hit, or when.
    pub fn is_like(self, other: Kind) -> bool {
        value!(self, Like).unwrap_or(self) == value!(other, Like).unwrap_or(other)
    }

    fn plain_stop(self) -> Option<Stop> {
        self.stop().filter(|stop| self.is_like(stop.kind()))
    }

    /// Whether it does to a system what `needed` does, and perhaps more.
    pub fn stands_for(self, needed: Kind) -> bool {
        self.is_like(needed) || needed.plain_stop().is_some_and(|least| self.stop() >= Some(least))
    }

    /// Whether the `fault` of a `[[known]]` entry means it. A harder stop is not meant: what a power loss destroys may be
    /// another bug than what a crash does.
    pub fn counts_as(self, named: Kind) -> bool {
        self.is_like(named)
            || self.stop().is_some_and(|stop| named.is_like(stop.kind()))
            || self.has(Property::FillsDisk) && named.has(Property::FillsDisk)
    }

    /// Whether `without` of a system file means it. Nobody who leaves out power losses wants one in the middle of a write.
    pub fn is_left_out_with(self, named: Kind) -> bool {
        let is_meant = |it: &Property| matches!(it, Property::LeftOutWith(kind) if kind.is_like(named));
        self == named || self.plain_stop().is_some() && self.is_like(named) || row(self).iter().any(is_meant)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_stand_for_each_other_in_an_order() {
        for (one, other) in Kind::ALL.iter().flat_map(|one| Kind::ALL.iter().map(|other| (*one, *other))) {
            assert_eq!(
                one.is_like(other),
                one.stands_for(other) && other.stands_for(one),
                "{one:?} {other:?}"
            );
            let mut milder = Kind::ALL.iter().filter(|third| other.stands_for(**third));
            assert!(
                !one.stands_for(other) || milder.all(|third| one.stands_for(*third)),
                "{one:?} {other:?}"
            );
        }
    }

    #[test]
    fn a_harder_stop_stands_for_a_milder_one_but_does_not_count_as_it() {
        assert!(Kind::FailedSync.stands_for(Kind::Crash) && !Kind::FailedSync.counts_as(Kind::Crash));
        assert!(
            Kind::FailedSync.counts_as(Kind::TornPowerLoss) && !Kind::PowerLoss.stands_for(Kind::FailedSync)
        );
        assert!(Kind::ALL.iter().all(|kind| kind.stop().is_none() || kind.restart().is_some()));
    }
}
