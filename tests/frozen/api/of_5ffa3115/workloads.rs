//! The further public items of `seedstorm_workloads`.

mod _spec {
    use crate::of_5ffa3115::common::*;
    use ::seedstorm_workloads::spec::{Arrivals, Kind, StepSpec, Text, WorkloadSpec};

    variants!(Arrivals: Closed, Open);
    implements!(Arrivals: Clone, Copy, Debug, Eq, PartialEq, Send, Sync, schemars::JsonSchema,
        serde::de::DeserializeOwned);
    variants!(Kind: Flows);
    fields!(StepSpec: form: Option<BTreeMap<String, Text>>);
    fields!(WorkloadSpec: arrivals: Option<Arrivals>, promises: Vec<String>, ignore: Vec<String>,
        mounts: BTreeMap<String, String>);
}
