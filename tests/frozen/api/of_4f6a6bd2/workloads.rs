//! The further public items of `seedstorm_workloads`.

mod _spec {
    use crate::of_4f6a6bd2::common::*;
    use ::seedstorm_workloads::spec::WorkloadSpec;

    fields!(WorkloadSpec: ports: BTreeMap<String, String>, callbacks: Vec<String>,
        max_statement_growth: Option<u64>);
}
