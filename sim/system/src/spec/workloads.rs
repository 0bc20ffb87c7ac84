//! `[workload]`, or several of `[[workload]]`.

use schemars::JsonSchema;
use seedstorm_workloads::spec::WorkloadSpec;
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use std::fmt;

/// One workload, or several that run at once.
#[derive(JsonSchema)]
#[schemars(untagged)]
pub(crate) enum WorkloadsSpec {
    One(Box<WorkloadSpec>),
    Several(Vec<WorkloadSpec>),
}

impl WorkloadsSpec {
    pub(crate) fn all(&self) -> &[WorkloadSpec] {
        match self {
            WorkloadsSpec::One(one) => std::slice::from_ref(one),
            WorkloadsSpec::Several(all) => all,
        }
    }
}

/// An untagged visitor would lose the line of a mistake inside a table.
struct Shapes;

impl<'de> Visitor<'de> for Shapes {
    type Value = WorkloadsSpec;

    fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("a table [workload], or tables [[workload]]")
    }

    fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<Self::Value, A::Error> {
        Deserialize::deserialize(MapAccessDeserializer::new(table)).map(WorkloadsSpec::One)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, tables: A) -> Result<Self::Value, A::Error> {
        Deserialize::deserialize(SeqAccessDeserializer::new(tables)).map(WorkloadsSpec::Several)
    }
}

impl<'de> Deserialize<'de> for WorkloadsSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Shapes)
    }
}
