//! The program is killed inside a step. For a step that calls no server, this is the only interruption.

use super::aims::Standing;
use super::{Aimed, Kind, USUAL, by_its_state, once};
use crate::judge::{Alarm, Asked, Judge};
use crate::scene::{Depth, Fault, Scene};
use crate::spec::{Aims, TrialSpec};

pub(super) const KIND: Kind = Kind {
    title: "crash",
    lack: "the step was not heard to write before its reply",
    technique: "interruptions",
    checker: "atomicity",
    turns: |step| once(step.can_be_interrupted(), usize::from(step.calls)),
    scenes,
    judge,
    ..USUAL
};

fn scenes(judge: &mut Judge<'_>, spec: &TrialSpec) -> Asked<Vec<Aimed>> {
    let rehearsal = judge.rehearsal();
    judge.memory.trusts_outages = spec.aims == Aims::Likeliest
        && spec.has_outages
        && judge.memory.depth == Depth::Stored
        && rehearsal.is_heard(judge.setting.step);
    judge.aimed_at_the_step(spec, Fault::Kill, Standing::is_between_effects)
}

/// To send the reads takes a restart. So the sweep leaves the stored state to the trial with an outage, if that has it too.
fn judge(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    let outage = Scene { fault: Some(Fault::Outage), ..scene.clone() };
    if judge.memory.trusts_outages && judge.is_damaged_like(scene, &outage)? {
        return Ok(Vec::new());
    }
    by_its_state(judge, scene)
}
