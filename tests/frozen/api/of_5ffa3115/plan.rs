//! The further public items of `seedstorm_plan`.

mod _root {
    use crate::of_5ffa3115::common::*;
    use ::seedstorm_plan::{Kind, LaterKind, TrialKind};

    variants!(Kind: FlowTrial, OpenLoad, Surge, Repetition, OomKill, NewAddress);
    variants!(LaterKind: FlowTrial { step: String, how: TrialKind, other: Option<String>, at: Option<String>,
        thorough: bool, after: Option<Vec<String>> }, OpenLoad { percent: u64, busy: Vec<String>,
        busy_percent: u64 }, Surge { percent: u64 }, Repetition { nodes: Vec<String>, kills: bool },
        OomKill { node: String }, NewAddress { node: String });
    variants!(TrialKind: Race, Outage, LostReply, Crash, PowerLoss, Lag, EdgeValues);
    implements!(TrialKind: Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
}
