//! The program is killed inside a step. For a step that calls no server, this is the only interruption.

use super::aims::Standing;
use super::{Kind, by_its_state, once};
use crate::scene::Fault;

pub(super) const KIND: Kind = Kind {
    technique: "interruptions",
    checker: "atomicity",
    turns: |step| once(step.can_be_interrupted(), usize::from(step.calls)),
    scenes: |judge, spec| judge.aimed_at_the_step(spec, Fault::Kill, Standing::is_between_effects),
    judge: by_its_state,
};
