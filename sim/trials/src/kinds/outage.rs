//! A server that a step calls goes away. That shows most of what a kill does, and needs no restart.

use super::points::Standing;
use super::{Kind, USUAL, once};
use crate::scene::Fault;

pub(super) const KIND: Kind = Kind {
    title: "outage",
    lack: "the step writes to no server",
    technique: "interruptions",
    checker: "atomicity",
    turns: |step| once(step.calls && step.can_be_interrupted(), usize::from(step.is_one_transaction)),
    scenes: |judge, spec| judge.aimed_at_the_step(spec, Fault::Outage, Standing::is_between_effects),
    breaks_connections: true,
    ..USUAL
};
