//! The further public items of `seedstorm_plan`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_plan::{
        CRASH_POINT, Cue, Edge, Family, Fault, FaultKind, Group, Kind, KindInfo, LaterKind, Past, Plan, SPIN,
        START_DATE, THERE, When, WorldKnobs, Zone, date_in_digits,
    };

    value!(CRASH_POINT: &str);
    value!(THERE: &str);
    variants!(Edge: Midnight, MonthEnd, YearEnd, LeapDay, SummerTime, WinterTime);
    call!(Edge::next_ms(Edge, Zone, u64) -> Option<u64>);
    implements!(Edge: Clone, Copy, Debug, Display, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    value!(START_DATE: &str);
    variants!(Zone: Utc, London, Berlin, NewYork, Chicago, LosAngeles);
    implements!(Zone: Clone, Copy, Debug, Default, Display, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    call!(date_in_digits(u64) -> Option<u64>);
    call!(FaultKind::kind(&FaultKind) -> Kind);
    call!(FaultKind::machines_mut(&mut FaultKind) -> Vec<&mut String>);
    call!(FaultKind::later(&FaultKind) -> Option<LaterKind>);
    implements!(FaultKind: From<LaterKind>);
    variants!(Kind: CutSymmetric, CutOneWay, Isolate, Bridge, MajoritiesRing, Clog, Flapping, SlowLink,
        LossyLink, ThinLink, BlockedConnects, ResetConnections, ForgottenConnections, DeposedLeaders, Crash,
        PowerLoss, PowerLossAtWrite, Pause, Wipe, RollingRestart, Terminate, RollingTerminate, ReadError,
        WriteError, SyncError, DiskFull, DisksFull, SlowDisk, StalledDisk, BitRot, LatentSectorError,
        MisdirectedWrite, ClockOffset, ClockJump, ClockDrift, ClockStrobe, SlowCpu, Impostor, Liar, Hostile,
        Rollback, Ruin, LostReply, HeldRequest, HungConnection, ErrorReply, FailedLookup, ClientCrash,
        TimePasses, TimePassesUntil, Preemption, ThreadPause, TornPowerLoss, FailedSync, ContainerRestart,
        Upgrade, FullUpgrade, Downgrade, Operation);
    value!(Kind::ALL: &[Kind]);
    call!(Kind::info(Kind) -> KindInfo);
    call!(Kind::name(Kind) -> &'static str);
    call!(Kind::family(Kind) -> Family);
    call!(Kind::is_later(Kind) -> bool);
    call!(Kind::named(&str) -> Option<Kind>);
    implements!(Kind: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync);
    variants!(LaterKind: LostReply { from: Vec<String>, to: Vec<String>, nth: u64 }, HeldRequest {
        from: Vec<String>, to: Vec<String>, nth: u64 }, HungConnection { from: Vec<String>, to: Vec<String>,
        nth: u64 }, ErrorReply { node: String, status: u64, applied: bool, nth: u64 }, FailedLookup {
        node: String }, ClientCrash { node: String, nth: u64 }, TimePasses { ms: u64 }, TimePassesUntil {
        edge: Edge, zone: Zone, before_ms: u64 }, Preemption { node: String, choice: u64, max_ms: u64,
        part: u64, stalled_in: Vec<String> }, ThreadPause { node: String }, TornPowerLoss { node: String,
        keeps_journal: bool }, FailedSync { node: String }, ContainerRestart { node: String }, Upgrade {
        node: String }, FullUpgrade { nodes: Vec<String> }, Downgrade { node: String }, Operation {
        name: String, node: String });
    call!(LaterKind::kind(&LaterKind) -> Kind);
    implements!(LaterKind: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    variants!(Group: Links, Partitions, Stops, Slowness, DiskErrors, Clocks, Damage, Calm, Swarm, Storage,
        Network, Time, Upgrade, Long, Impostor, Liar, Hostile, Rollback, Ruin, Endless, FailedCalls);
    value!(Group::ALL: &[Group]);
    call!(Group::kinds(Group) -> Vec<Kind>);
    call!(Group::has(Group, Kind) -> bool);
    call!(Group::entry(Group) -> Option<&'static str>);
    call!(Group::profile(Group) -> Option<&'static str>);
    implements!(Group: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    value!(SPIN: &str);
    fields!(Past: boot_seed: u64, branch_ms: u64, written_back_ms: Option<u64>);
    value!(Past::KNOBS: [&str; 3]);
    value!(Past::FAMILY: u64);
    call!(Past::young(u64) -> Past);
    call!(Past::grown(u64, u64) -> Past);
    call!(Past::longer_by(Past, u64) -> Past);
    implements!(Past: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    variants!(Cue: Point { 0: String }, NewPoint, Write { 0: String }, Sync { 0: String }, Rename {
        0: String }, Change { 0: String }, Log { 0: String }, Message, Site { 0: String }, BeforeSite {
        0: String });
    call!(Cue::is_point(&Cue) -> bool);
    implements!(Cue: Clone, Debug, Eq, PartialEq, Send, Sync);
    fields!(When: cue: Cue, on: Option<String>, nth: u64, whole_run: bool);
    call!(When::new(Cue) -> When);
    fn _when_on(it: When, machine: impl Into<String>) {
        let _: When = When::on(it, machine);
    }
    call!(When::nth(When, u64) -> When);
    call!(When::in_the_whole_run(When) -> When);
    implements!(When: Clone, Debug, Display, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    call!(Plan::trigger_knob(usize) -> String);
    call!(Plan::spell_out(&mut Plan, &[Vec<Fault>]));
    call!(Plan::start_date_ms(&Plan) -> Option<u64>);
    call!(Plan::past(&Plan) -> Option<Past>);
    call!(Plan::start(&Plan) -> (u64, WorldKnobs));
    call!(Plan::calm_ms(&Plan) -> u64);
    call!(Plan::after(&Plan, Past) -> Plan);
    call!(Fault::aimed(Fault, &When) -> Fault);
    call!(Fault::when(&Fault) -> Option<When>);
    call!(Fault::unaimed(&Fault) -> Fault);
    call!(Fault::renamed(&Fault, &str, &str) -> Fault);
    call!(Fault::strike(FaultKind, &When) -> Fault);
    call!(Fault::crash_point(&str, u64) -> Fault);
    call!(Fault::is_for_the_whole_run(&Fault) -> bool);
}
