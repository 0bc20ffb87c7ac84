//! The program is killed inside a step. For a step that calls no server, this is the only interruption.

use super::points::Standing;
use super::{Kind, USUAL, once};
use crate::scene::Fault;

pub(super) const KIND: Kind = Kind {
    title: "crash",
    lack: "the step was not observed to write before its reply",
    technique: "interruptions",
    checker: "atomicity",
    turns: |step| once(step.can_be_interrupted(), usize::from(step.calls)),
    scenes: |judge, spec| judge.aimed_at_the_step(spec, Fault::Kill, Standing::is_between_effects),
    breaks_connections: true,
    ..USUAL
};
