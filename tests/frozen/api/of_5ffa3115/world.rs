//! The further public items of `seedstorm`.

mod _campaign_record {
    use crate::of_5ffa3115::common::*;
    use ::seedstorm::campaign::record::Surroundings;

    fields!(Surroundings: doubts: Vec<String>);
}

mod _plan {
    use crate::of_5ffa3115::common::*;
    use ::seedstorm::plan::TrialKind;

    const _: fn(TrialKind) -> seedstorm_plan::TrialKind = |it| it;
}
