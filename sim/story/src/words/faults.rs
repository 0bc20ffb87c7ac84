//! Faults in words.

use super::units::duration;
use crate::facts::Fault;
use seedstorm_plan::{Kind, When};
use serde_json::Value;

/// By kind, what happens to the machines that are hit. `{lasts}` is the fault's length, and other names are its settings.
const SENTENCES: &[(Kind, &str)] = &[
    (Kind::CutSymmetric, "no packet passes between {left} and {right} for {lasts}"),
    (Kind::CutOneWay, "no packet passes from {from} to {to} for {lasts}"),
    (Kind::Isolate, "is cut off from the other machines for {lasts}; clients still reach it"),
    (Kind::Bridge, "{left} and {right} reach only {bridge} for {lasts}"),
    (Kind::MajoritiesRing, "each reaches only its neighbours for {lasts}"),
    (Kind::Clog, "packets from {from} to {to} are held for {lasts}"),
    (Kind::Flapping, "the link between {left} and {right} comes and goes every {period_ms} for {lasts}"),
    (Kind::SlowLink, "packets from {from} to {to} take about {typical_ms} for {lasts}"),
    (Kind::LossyLink, "{loss_percent} % of the packets from {from} to {to} are lost for {lasts}"),
    (Kind::ThinLink, "the link from {from} to {to} carries {bytes_per_s} bytes a second for {lasts}"),
    (Kind::BlockedConnects, "{from} cannot connect to {to} for {lasts}"),
    (Kind::ResetConnections, "the connections between {left} and {right} are reset"),
    (Kind::ForgottenConnections, "the open connections between {left} and {right} go silent"),
    (Kind::DeposedLeaders, "each new leader is cut off after {after_ms}, for {lasts} in all"),
    (Kind::Crash, "is killed, and stays down for {lasts}"),
    (Kind::ContainerRestart, "is killed, and starts again with the same process ids, as in a container"),
    (Kind::RollingRestart, "are killed and started, one after the other"),
    (Kind::Terminate, "is asked to end"),
    (Kind::RollingTerminate, "are asked to end and started, one after the other"),
    (Kind::PowerLoss, "loses power"),
    (Kind::TornPowerLoss, "loses power"),
    (Kind::PowerLossAtWrite, "is to lose power within {operations} disk operations"),
    (Kind::Pause, "stands still for {lasts}"),
    (Kind::ThreadPause, "one thread stands still for {lasts}, while the others go on"),
    (Kind::Preemption, "its threads are preempted between system calls, for up to {max_ms} each time"),
    (Kind::SlowCpu, "runs {times} times slower for {lasts}"),
    (Kind::Wipe, "comes back with an empty disk"),
    (Kind::ReadError, "is restarted, and a read of its disk is to fail"),
    (Kind::WriteError, "a write to its disk is to fail"),
    (Kind::SyncError, "a sync is to fail"),
    (Kind::FailedSync, "a sync is to fail, and it is to lose power {lasts} later"),
    (Kind::DiskFull, "its disk has only {free_bytes} bytes free for {lasts}"),
    (Kind::DisksFull, "their disks have only {free_bytes} bytes free for {lasts}"),
    (Kind::SlowDisk, "its disk takes {min_ms} to {max_ms} longer for each operation, for {lasts}"),
    (Kind::StalledDisk, "its disk does not answer for {lasts}"),
    (Kind::BitRot, "bits flip in {sectors} sectors of its disk"),
    (Kind::LatentSectorError, "{sectors} sectors of its disk cannot be read any more"),
    (Kind::MisdirectedWrite, "a write is to land elsewhere in its file"),
    (Kind::ClockOffset, "its wall clock is off by {ms} for {lasts}"),
    (Kind::ClockJump, "its wall clock jumps by {ms}"),
    (Kind::ClockDrift, "its clocks drift by {ppm} ppm for {lasts}"),
    (Kind::ClockStrobe, "its wall clock jumps back and forth by {ms}, every {period_ms}"),
    (Kind::TimePasses, "{ms} pass for everybody at once"),
    (Kind::TimePassesUntil, "time passes for everybody, until {before_ms} before the next {edge}"),
    (Kind::LostReply, "a reply to {from} is to be lost"),
    (Kind::HeldRequest, "a request of {from} is to be held for up to {lasts}"),
    (Kind::HungConnection, "a request of {from} is never to be answered"),
    (Kind::ErrorReply, "a gateway answers for {node} with status {status}, for {lasts}"),
    (Kind::FailedLookup, "cannot look up names for {lasts}"),
    (Kind::ClientCrash, "is to die after it has sent a request"),
    (Kind::Upgrade, "is stopped, to start in its next version"),
    (Kind::FullUpgrade, "are all stopped, to start in their next versions"),
    (Kind::Downgrade, "is stopped, to start in its first version"),
    (Kind::Operation, "an operator carries out \"{name}\", which takes {lasts}"),
    (Kind::FlowTrial, "the step {step} is put on trial"),
    (Kind::OpenLoad, "from now on, requests arrive whether or not they are answered"),
    (Kind::Surge, "further requests arrive for {lasts}, at {percent} % of the usual rate"),
    (Kind::Repetition, "a copy of the run repeats the same thing, and counts what the programs keep"),
    (Kind::OomKill, "its largest process is killed, as for lack of memory"),
    (Kind::NewAddress, "is asked to end, and comes back at another address"),
];

/// `quote` gives what may be shown of a line of output.
pub(crate) fn sentence(fault: &Fault, quote: impl Fn(&str) -> Option<String>) -> String {
    let settings: Value = serde_json::from_str(&fault.settings).unwrap_or_default();
    let lasts = duration(fault.to_ns.saturating_sub(fault.from_ns));
    let Some((_, pattern)) = SENTENCES.iter().find(|(kind, _)| fault.is(*kind)) else {
        return format!("{} for {lasts}", fault.kind.replace('_', " "));
    };
    let fill = |part: &str| match part.split_once('}') {
        Some(("lasts", rest)) => format!("{lasts}{rest}"),
        Some((name, rest)) => setting(name, &settings[name]) + rest,
        None => part.to_owned(),
    };
    let site = serde_json::from_value(settings["when"].clone()).ok().as_ref().and_then(When::site);
    let quote = |line| quote(line).filter(|_| site.as_ref().is_none_or(|site| !site.is_concealed()));
    let moment = fault.struck_at().map(|moment| match moment.line {
        Some(line) => format!(", just after it prints {}", quote(line).unwrap_or("a line".into())),
        None => format!(", {}", moment.words),
    });
    pattern.split('{').map(fill).chain(moment).collect()
}

fn setting(name: &str, value: &Value) -> String {
    match (value, value.as_i64()) {
        (_, Some(ms)) if name.ends_with("ms") => {
            format!(
                "{}{}",
                if ms < 0 { "−" } else { "" },
                duration(ms.unsigned_abs().saturating_mul(1_000_000))
            )
        }
        (Value::Array(all), _) => Vec::from_iter(all.iter().map(|it| setting(name, it))).join(", "),
        (Value::String(text), _) => text.clone(),
        (other, _) => other.to_string(),
    }
}
