//! A step races with a read whose keys have expired, so that the read fills the cache again.

use super::{Kind, USUAL, race};
use crate::judge::{Asked, Judge};
use crate::lab::Asset;
use crate::setting::Prelude;

pub(super) const KIND: Kind = Kind {
    title: "cold cache",
    lack: "no read fills a cache with the step's data",
    is_likely: |_, _| false,
    turns: |step| {
        step.caching
            .iter()
            .zip(1..)
            .filter(|_| !step.is_login)
            .map(|(read, round)| (round, Some(read)))
            .collect()
    },
    prelude: Some(prelude),
    scenes: |judge, spec| {
        let read = judge.setting.as_a_rival(spec.other.unwrap_or(judge.setting.step).into());
        race::between(judge, spec, [judge.setting.own(), read])
    },
    judge: race::judge,
    ..USUAL
};

fn prelude(judge: &mut Judge<'_>) -> Asked<Option<Prelude>> {
    let lost = judge.rehearsal().caches.iter().filter(|it| matches!(it, Asset::Keys(..))).cloned().collect();
    Ok(Some(Prelude { lost, words: "The keys of the cache had expired.".into(), ..Prelude::default() }))
}
