//! What carries out each kind of fault. The match has no wildcard, so a new kind does not compile without its arm.

use super::{Effect, Nemesis};
use crate::plan::model::Action as A;
use rt::sim::clock::ClockFault;
use rt::sim::disk::DiskFault;
use rt::sim::machine::StopKind;
use rt::sim::net::Mishap;
use std::time::Duration;

impl Nemesis {
    pub(super) async fn act(&self, action: &A, pause: Duration) -> Effect {
        let (kind, millis) = (action.kind(), Duration::from_millis);
        let one = || action.machines().first().and_then(|name| self.find(name));
        let all = || Vec::from_iter(action.machines().into_iter().filter_map(|name| self.find(name)));
        let links = || self.disturb_links(action, pause);
        let disk = |fault| self.disturb_disk(kind, one(), fault, pause);
        let clock = |fault| self.disturb_clock(kind, one(), fault, pause);
        let call = |from, to, nth, mishap| self.disturb_call(kind, self.ways(from, to), nth, mishap, pause);
        match *action {
            A::CutSymmetric { .. } | A::CutOneWay { .. } | A::Isolate { .. } => links().await,
            A::Bridge { .. } | A::MajoritiesRing { .. } | A::Flapping { .. } => links().await,
            A::Clog { .. } | A::SlowLink { .. } | A::LossyLink { .. } | A::ThinLink { .. } => links().await,
            A::BlockedConnects { .. } | A::ResetConnections { .. } | A::ForgottenConnections { .. } => {
                links().await
            }
            A::DeposedLeaders { ref node, after_ms } => self.depose(node, millis(after_ms), pause).await,
            A::LostReply { ref from, ref to, nth } => call(from, to, nth, Mishap::LoseReply).await,
            A::HungConnection { ref from, ref to, nth } => call(from, to, nth, Mishap::LoseReply).await,
            A::HeldRequest { ref from, ref to, nth } => call(from, to, nth, Mishap::Hold).await,
            A::ErrorReply { ref node, status, applied, nth } => {
                self.answer_with(node, status, applied, nth, pause).await
            }
            A::ClientCrash { ref node, nth } => self.crash_client(node, nth, pause).await,
            A::FailedLookup { ref node } => self.fail_lookups(node, pause).await,
            A::Crash { .. } => self.stop(all(), StopKind::Crash, pause).await,
            A::PowerLoss { .. } => self.stop(all(), StopKind::Power, pause).await,
            A::PowerLossAtWrite { operations, .. } => self.stop_at_write(one(), operations, pause).await,
            A::TornPowerLoss { keeps_journal, .. } => self.tear(one(), keeps_journal, pause).await,
            A::ContainerRestart { .. } => self.restart_container(one(), pause).await,
            A::Terminate { .. } => self.terminate(all(), pause).await,
            A::RollingRestart { down_ms, .. } => self.roll(&all(), millis(down_ms), pause).await,
            A::RollingTerminate { down_ms, .. } => self.roll_politely(&all(), millis(down_ms), pause).await,
            A::OomKill { .. } => self.kill_the_largest(one(), pause).await,
            A::NewAddress { .. } => self.readdress(one(), pause).await,
            A::Pause { .. } => self.pause(one(), pause).await,
            A::ThreadPause { .. } => self.pause_thread(one(), pause).await,
            A::Wipe { .. } => self.wipe(one(), pause).await,
            A::ReadError { after, .. } => disk(DiskFault::ReadError { after }).await,
            A::WriteError { after, .. } => disk(DiskFault::WriteError { after }).await,
            A::SyncError { after, .. } => disk(DiskFault::SyncError { after }).await,
            A::FailedSync { .. } => self.fail_sync(one(), pause).await,
            A::DiskFull { free_bytes, .. } => disk(DiskFault::Full { free_bytes }).await,
            A::DisksFull { free_bytes, .. } => self.fill_disks(all(), free_bytes, pause).await,
            A::SlowDisk { min_ms, max_ms, .. } => disk(slow(min_ms, max_ms)).await,
            A::StalledDisk { .. } => disk(DiskFault::Stall).await,
            A::BitRot { sectors, .. } => disk(DiskFault::Rot { sectors }).await,
            A::LatentSectorError { sectors, .. } => disk(DiskFault::LatentSectorError { sectors }).await,
            A::MisdirectedWrite { after, .. } => disk(DiskFault::MisdirectedWrite { after }).await,
            A::Ruin { how, .. } => self.ruin(all(), how, pause).await,
            A::ClockOffset { ms, .. } => clock(ClockFault::Offset { ms }).await,
            A::ClockJump { ms, .. } => clock(ClockFault::Jump { ms }).await,
            A::ClockDrift { ppm, .. } => clock(ClockFault::Drift { ppm }).await,
            A::ClockStrobe { ms, period_ms, .. } => clock(strobe(ms, period_ms)).await,
            A::TimePasses { ms } => self.let_time_pass(kind, ms, pause).await,
            A::TimePassesUntil { edge, zone, before_ms } => self.approach(edge, zone, before_ms, pause).await,
            A::SlowCpu { times, .. } => self.slow_processor(one(), times, pause).await,
            A::Preemption { choice, max_ms, part, .. } => {
                self.preempt(one(), choice, max_ms, part, pause).await
            }
            A::Impostor { .. } | A::Liar { .. } | A::Hostile { .. } => self.bring_in(action, pause).await,
            A::Rollback { .. } => self.roll_back(one(), pause).await,
            A::Upgrade { .. } | A::FullUpgrade { .. } => self.operate(action, pause).await,
            A::Downgrade { .. } | A::Operation { .. } => self.operate(action, pause).await,
            A::FlowTrial { .. } | A::Repetition { .. } => self.operate(action, pause).await,
            A::OpenLoad { .. } | A::Surge { .. } => self.operate(action, pause).await,
        }
    }
}

fn slow(min_ms: u64, max_ms: u64) -> DiskFault {
    DiskFault::Slow { min: Duration::from_millis(min_ms), max: Duration::from_millis(max_ms) }
}

fn strobe(ms: i64, period_ms: u64) -> ClockFault {
    ClockFault::Strobe { ms, period: Duration::from_millis(period_ms) }
}
