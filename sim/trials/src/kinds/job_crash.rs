//! The program that works on a step after its reply is killed, and starts again.

use super::{Kind, OF_JOBS, once};
use crate::jobs::Jobs;
use crate::scene::Fault;

pub(super) const KIND: Kind = Kind {
    title: "crash of a job",
    lack: "no job follows the step",
    technique: "interruptions",
    checker: "atomicity",
    turns: |step| once(step.jobs != Jobs::None && !step.is_login, 0),
    scenes: |judge, spec| judge.aimed_at_its_jobs(spec, Fault::Kill, None),
    breaks_connections: true,
    ..OF_JOBS
};
