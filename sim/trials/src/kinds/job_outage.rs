//! The program that works on a step after its reply loses a server, or the reply to a commit.

use super::{Kind, OF_JOBS, PlannedScene, once};
use crate::jobs::Jobs;
use crate::judge::{Asked, Judge};
use crate::scene::Fault;
use crate::spec::TrialSpec;

pub(super) const KIND: Kind = Kind {
    title: "outage of a job",
    lack: "no job follows the step",
    technique: "interruptions",
    checker: "atomicity",
    turns: |step| once(step.jobs != Jobs::None && !step.is_login, 1),
    scenes,
    breaks_connections: true,
    ..OF_JOBS
};

fn scenes(judge: &mut Judge<'_>, spec: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let mut all = judge.aimed_at_its_jobs(spec, Fault::Outage, None)?;
    all.extend(judge.aimed_at_its_jobs(spec, Fault::LostReply, None)?);
    Ok(all)
}
