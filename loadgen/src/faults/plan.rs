//! What goes wrong, and when. The format is that of the simulator's plans, of which only the faults are read.
//! Kinds that nobody can bring about in real processes are refused by name.

use seedstorm_load::shim::Row;
use seedstorm_plan::{Family, FaultKind as Planned, Kind, Shape};
use serde::Deserialize;
use std::time::Duration;

/// A fault with its time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// When it begins, from the start of the load.
    pub at: Duration,
    /// How long it lasts; of a dead node, how long it stays dead.
    pub lasts: Duration,
    /// What goes wrong, and where.
    pub kind: FaultKind,
}

/// What can go wrong. Nodes go by their names (`control`, `worker-1`); `@leader:2` is whoever leads the second
/// partition when the fault begins, `@leader:0` the leader of the group that knows the members, and `@leader`
/// the same as `@leader:1`.
#[allow(missing_docs, reason = "the names say it")]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub enum FaultKind {
    /// Processes are killed (`SIGKILL`) and start again.
    Crash { nodes: Vec<String> },
    /// Processes are asked to end (`SIGTERM`), and start again some time after they have.
    Terminate { nodes: Vec<String> },
    /// A process is stopped (`SIGSTOP`) and goes on.
    Pause { node: String },
    /// Nothing passes between a node and all others. Clients still reach it.
    Isolate { node: String },
    /// Nothing passes between two sides.
    CutSymmetric { left: Vec<String>, right: Vec<String> },
    /// What one side sends to the other arrives later.
    SlowLink { from: Vec<String>, to: Vec<String>, shape: LinkShape, typical_ms: u64, worst_ms: u64 },
    /// Each write and sync takes this much longer.
    SlowDisk { node: String, min_ms: u64, max_ms: u64 },
    /// Writes and syncs do not return until the end.
    StalledDisk { node: String },
    /// The disk has room for `free_bytes` more.
    DiskFull { node: String, free_bytes: u64 },
    /// The same on several nodes.
    DisksFull { nodes: Vec<String>, free_bytes: u64 },
    /// The n-th write from now fails with `EIO`, once.
    WriteError { node: String, after: u64 },
    /// The n-th sync from now fails with `EIO`, once.
    SyncError { node: String, after: u64 },
    /// The wall clock is off by this much for a while.
    ClockOffset { node: String, ms: i64 },
    /// The wall clock jumps by this much and stays so.
    ClockJump { node: String, ms: i64 },
}

/// How a slow link's latency is spread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LinkShape {
    /// Always `typical_ms`.
    Fixed,
}

/// The faults of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultPlan {
    /// In the order of the file.
    pub faults: Vec<Fault>,
}

impl FaultPlan {
    /// Reads a plan of the simulator.
    ///
    /// # Errors
    /// In words: what is wrong, and what is allowed.
    pub fn read(path: &str) -> Result<Self, String> {
        let text = crate::read_text(path);
        Self::parse(&text.map_err(|error| format!("cannot read it: {error}"))?)
    }

    /// Reads the text of one.
    ///
    /// # Errors
    /// As [`FaultPlan::read`].
    pub fn parse(text: &str) -> Result<Self, String> {
        let written = seedstorm_plan::Fault::all_in_toml(text).map_err(|error| error.to_string())?;
        if written.is_empty() {
            return Err("the plan has no [[fault]]".to_owned());
        }
        let convert =
            |(number, fault)| Fault::real(fault).map_err(|reason| format!("fault {number}: {reason}"));
        Ok(Self { faults: (1..).zip(written).map(convert).collect::<Result<_, _>>()? })
    }
}

/// The same fault for real processes; the error names what cannot be injected into them.
fn real(kind: Planned) -> Result<FaultKind, String> {
    Ok(match kind {
        Planned::Crash { nodes } => FaultKind::Crash { nodes },
        Planned::Terminate { nodes } => FaultKind::Terminate { nodes },
        Planned::Pause { node } => FaultKind::Pause { node },
        Planned::Isolate { node } => FaultKind::Isolate { node },
        Planned::CutSymmetric { left, right } => FaultKind::CutSymmetric { left, right },
        Planned::SlowLink { from, to, shape: Shape::Fixed, typical_ms, worst_ms } => {
            FaultKind::SlowLink { from, to, shape: LinkShape::Fixed, typical_ms, worst_ms }
        }
        Planned::SlowLink { shape, .. } => {
            let shape = serde_json::json!(shape);
            return Err(format!("`slow_link` with the shape `{}`", shape.as_str().unwrap_or_default()));
        }
        Planned::SlowDisk { node, min_ms, max_ms } => FaultKind::SlowDisk { node, min_ms, max_ms },
        Planned::StalledDisk { node } => FaultKind::StalledDisk { node },
        Planned::DiskFull { node, free_bytes } => FaultKind::DiskFull { node, free_bytes },
        Planned::DisksFull { nodes, free_bytes } => FaultKind::DisksFull { nodes, free_bytes },
        Planned::WriteError { node, after } => FaultKind::WriteError { node, after },
        Planned::SyncError { node, after } => FaultKind::SyncError { node, after },
        Planned::ClockOffset { node, ms } => FaultKind::ClockOffset { node, ms },
        Planned::ClockJump { node, ms } => FaultKind::ClockJump { node, ms },
        other => return Err(format!("`{}`", other.name())),
    })
}

impl Fault {
    /// The error says what cannot be injected.
    pub(super) fn real(planned: seedstorm_plan::Fault) -> Result<Self, String> {
        if let Some(when) = planned.when() {
            return Err(format!("a fault that waits for {when} can only be simulated"));
        }
        let kind = real(planned.kind).map_err(|what| format!("{what} can only be simulated"))?;
        let [at, lasts] = [planned.at_ms, planned.for_ms].map(Duration::from_millis);
        Ok(Fault { at, lasts, kind })
    }

    /// When it is over.
    pub(crate) fn end(&self) -> Duration {
        self.at.saturating_add(self.lasts)
    }

    /// Refuses names that no node has, and what would take no time.
    pub(crate) fn check(&self, nodes: &[String], partitions: u32) -> Result<(), String> {
        let names = self.kind.nodes();
        if names.is_empty() || self.lasts.is_zero() {
            return Err(format!("`{}` needs a node and a duration", self.kind.name()));
        }
        let is_known = |name: &str| match group_led(name) {
            Some(group) => group <= u64::from(partitions),
            None => nodes.iter().any(|node| node == name),
        };
        match names.into_iter().find(|name| !is_known(name)) {
            None => Ok(()),
            Some(name) => Err(format!(
                "unknown node `{name}`; expected one of {}, and @leader:0 to @leader:{partitions}",
                nodes.join(", ")
            )),
        }
    }
}

impl FaultKind {
    /// Which of the simulator's kinds it is.
    pub fn kind(&self) -> Kind {
        match self {
            Self::Crash { .. } => Kind::Crash,
            Self::Terminate { .. } => Kind::Terminate,
            Self::Pause { .. } => Kind::Pause,
            Self::Isolate { .. } => Kind::Isolate,
            Self::CutSymmetric { .. } => Kind::CutSymmetric,
            Self::SlowLink { .. } => Kind::SlowLink,
            Self::SlowDisk { .. } => Kind::SlowDisk,
            Self::StalledDisk { .. } => Kind::StalledDisk,
            Self::DiskFull { .. } => Kind::DiskFull,
            Self::DisksFull { .. } => Kind::DisksFull,
            Self::WriteError { .. } => Kind::WriteError,
            Self::SyncError { .. } => Kind::SyncError,
            Self::ClockOffset { .. } => Kind::ClockOffset,
            Self::ClockJump { .. } => Kind::ClockJump,
        }
    }

    /// Its name in a plan.
    pub fn name(&self) -> &'static str {
        self.kind().name()
    }

    /// True for what happens between nodes.
    pub(crate) fn is_of_links(&self) -> bool {
        self.kind().family() == Family::Network
    }

    /// True for what happens to a disk or a clock.
    pub(crate) fn needs_shim(&self) -> bool {
        self.disk().is_some() || self.clock_ms().is_some()
    }

    /// Of a fault of the disk: its row in the shim, with value and spread.
    pub(super) fn disk(&self) -> Option<(Row, u64, u64)> {
        Some(match *self {
            Self::SlowDisk { min_ms, max_ms, .. } => (Row::Slow, min_ms, max_ms.saturating_sub(min_ms)),
            Self::StalledDisk { .. } => (Row::Stall, 0, 0),
            Self::DiskFull { free_bytes, .. } | Self::DisksFull { free_bytes, .. } => {
                (Row::Full, free_bytes, 0)
            }
            Self::WriteError { after, .. } => (Row::Write, after, 0),
            Self::SyncError { after, .. } => (Row::Sync, after, 0),
            _ => return None,
        })
    }

    /// Of a fault of the clock: by how much it is moved.
    pub(super) fn clock_ms(&self) -> Option<i64> {
        match *self {
            Self::ClockOffset { ms, .. } | Self::ClockJump { ms, .. } => Some(ms),
            _ => None,
        }
    }

    /// Whom it names.
    pub(super) fn nodes(&self) -> Vec<&str> {
        let names: Vec<&String> = match self {
            Self::Crash { nodes } | Self::Terminate { nodes } | Self::DisksFull { nodes, .. } => {
                nodes.iter().collect()
            }
            Self::Pause { node }
            | Self::Isolate { node }
            | Self::SlowDisk { node, .. }
            | Self::StalledDisk { node, .. }
            | Self::DiskFull { node, .. }
            | Self::WriteError { node, .. }
            | Self::SyncError { node, .. }
            | Self::ClockOffset { node, .. }
            | Self::ClockJump { node, .. } => vec![node],
            Self::CutSymmetric { left: one, right: other } | Self::SlowLink { from: one, to: other, .. } => {
                one.iter().chain(other).collect()
            }
        };
        names.into_iter().map(String::as_str).collect()
    }
}

/// The group whose leader is meant; `None` for a node's own name.
pub(super) fn group_led(name: &str) -> Option<u64> {
    if name == "@leader" { Some(1) } else { name.strip_prefix("@leader:")?.parse().ok() }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DRAWN: &str = r#"
        scenario = "cluster"
        seed = 17
        duration_ms = 8000
        [world]
        buggify = true
        [knobs]
        workers = 3
        [[fault]]
        at_ms = 1000
        for_ms = 500
        kind = "crash"
        nodes = ["@leader:2", "worker-1"]
        [[fault]]
        at_ms = 3000
        for_ms = 250
        kind = "slow_link"
        from = ["control"]
        to = ["worker-2"]
        shape = "fixed"
        typical_ms = 40
        worst_ms = 40
    "#;

    fn refusal(from: &str, to: &str) -> String {
        assert!(DRAWN.contains(from), "{from}");
        FaultPlan::parse(&DRAWN.replacen(from, to, 1)).expect_err("a mistake")
    }

    #[test]
    fn a_plan_of_the_simulator_is_read() {
        let plan = FaultPlan::parse(DRAWN).expect("a good plan");
        let nodes = vec!["@leader:2".to_owned(), "worker-1".to_owned()];
        let crash = Fault {
            at: Duration::from_secs(1),
            lasts: Duration::from_millis(500),
            kind: FaultKind::Crash { nodes },
        };
        assert_eq!((plan.faults.len(), &plan.faults[0]), (2, &crash));
        assert_eq!(plan.faults[1].kind.name(), "slow_link");
    }

    #[test]
    fn what_cannot_be_done_for_real_is_refused_by_name() {
        let reason = refusal("\"crash\"", "\"power_loss\"");
        assert!(reason.starts_with("fault 1: `power_loss`"), "{reason}");
        assert!(reason.ends_with("can only be simulated"), "{reason}");
        assert!(refusal("\"fixed\"", "\"uniform\"").contains("`uniform`"));
        assert!(refusal("for_ms = 500", "for_ms = 500\nwhen = { log = 'up' }").contains("waits for a line"));
        assert!(refusal("worst_ms", "longest_ms").contains("longest_ms"));
        let reason = refusal("for_ms = 500", "for_ms = -1");
        assert!(reason.contains("for_ms = -1") && reason.contains("expected u64"), "{reason}");
    }

    #[test]
    fn names_are_those_of_the_cluster() {
        let known = ["control", "worker-1"].map(str::to_owned);
        let check = |name: &str| {
            let kind = FaultKind::Pause { node: name.to_owned() };
            Fault { at: Duration::ZERO, lasts: Duration::from_secs(1), kind }.check(&known, 4)
        };
        for good in ["control", "worker-1", "@leader", "@leader:0", "@leader:4"] {
            assert_eq!(check(good), Ok(()), "{good}");
        }
        for bad in ["worker-2", "@leader:5", "@leader:", "@follower"] {
            assert!(check(bad).is_err_and(|reason| reason.contains(bad)), "{bad}");
        }
    }
}
