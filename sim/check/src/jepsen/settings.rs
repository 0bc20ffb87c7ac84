//! The settings of a checker, as the first event of a saved history has them under `checker`.

use crate::workload::{Checker, Datum, Model};
use serde_json::{Value, json};

impl Checker {
    /// What [`super::Log::checker`] reads back. The final reads are marked one by one instead.
    pub fn settings(&self) -> Value {
        let mut settings = json!({
            "model": self.model.name(),
            "consistency": self.consistency.name(),
            "has_every_write": self.has_every_write,
            "failed_cas_is_answer": self.failed_cas_is_answer,
            "negative_balances": self.negative_balances,
            "idle_releases": self.idle_releases,
            "is_unfinished": self.is_unfinished,
            "total": self.total,
            "ttl_ns": self.ttl,
        });
        if self.may_be_paged {
            settings["may_be_paged"] = true.into();
        }
        settings
    }
}

/// `None` unless the model and its consistency are known.
pub(super) fn read(settings: &Datum) -> Option<Checker> {
    let Datum::Map(pairs) = settings else { return None };
    let get = |name: &str| pairs.iter().find(|(key, _)| key.name() == Some(name)).map(|(_, value)| value);
    let is_set = |name: &str| get(name).is_some_and(Datum::is_true);
    let (model, consistency) = (get("model")?.name()?, get("consistency")?.name()?);
    let model = Model::ALL.iter().find(|known| known.1 == model)?.0;
    Some(Checker {
        consistency: model.consistencies().into_iter().find(|known| known.name() == consistency)?,
        has_every_write: is_set("has_every_write"),
        failed_cas_is_answer: is_set("failed_cas_is_answer"),
        negative_balances: is_set("negative_balances"),
        idle_releases: is_set("idle_releases"),
        is_unfinished: is_set("is_unfinished"),
        may_be_paged: is_set("may_be_paged"),
        total: get("total").and_then(Datum::integer),
        ttl: get("ttl_ns").and_then(Datum::integer).and_then(|ttl| ttl.try_into().ok()),
        ..Checker::new(model)
    })
}
