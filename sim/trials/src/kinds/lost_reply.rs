//! A commit takes effect, and its reply is lost. That is all that can go wrong with a single transaction.

use super::{Kind, USUAL, once};
use crate::scene::Fault;

pub(super) const KIND: Kind = Kind {
    title: "lost reply",
    lack: "the step writes to no server",
    technique: "interruptions",
    checker: "atomicity",
    turns: |step| once(step.calls && step.can_be_interrupted(), usize::from(!step.is_one_transaction)),
    scenes: |judge, spec| judge.aimed_at_the_step(spec, Fault::LostReply, |it| it.commits),
    breaks_connections: true,
    ..USUAL
};
