//! From the file as it is written to a [`System`]: defaults, ranges, names and placeholders.

mod checks;
mod commands;
mod faults;
mod images;
pub(crate) mod isolation;
mod jobs;
mod machines;
mod members;
mod operations;
mod order;
mod tables;
pub(crate) mod volumes;
mod workloads;

use crate::container::{Images, Pins};
use crate::limits::Limits;
use crate::outputs::job_of;
use crate::placeholders::Scope;
use crate::spec::FileSpec;
use crate::system::{Machine, System};
use crate::techniques::Class;
use members::{jobs, members};
use seedstorm_template::secrets::Secrets;
use seedstorm_workloads::spec::{Kind, Mistake};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::Path;
use tables::{PLAIN, each, is_plain};

/// The techniques that apply only to a file that has something for them.
fn further_classes(spec: &FileSpec, machines: &[Machine]) -> Vec<Class> {
    let has_upgrade = machines.iter().any(|machine| machine.next.is_some());
    let has_flows = spec.workload.iter().flat_map(|it| it.all()).any(|it| it.kind == Kind::Flows)
        && !spec.faults.at_start;
    let classes = [
        (has_flows, Class::Flows),
        (has_upgrade, Class::Upgrades),
        (!spec.operation.is_empty(), Class::Operations),
    ];
    Vec::from_iter(classes.into_iter().filter_map(|(has, it)| has.then_some(it)))
}

/// `outputs` has the name in each `${output:NAME}` of the file.
pub(crate) fn system(
    spec: &FileSpec,
    directory: &Path,
    secrets: Secrets,
    mut outputs: BTreeSet<String>,
    images: &Images,
) -> Result<System, Mistake> {
    let (members, variables) = (members(&spec.machine)?, Vec::from_iter(spec.variables.keys().cloned()));
    let (jobs, bytes) = (&jobs(&spec.job, &members)?, &Cell::new(0));
    // The others are refused where they stand.
    outputs.retain(|name| jobs.iter().any(|job| job.name == job_of(name)));
    let scope = Scope {
        images,
        members: &members,
        jobs,
        outputs: &outputs,
        own: None,
        directory,
        variables: &variables,
        bytes,
    };
    let limits = Limits::default().with(&spec.limits).map_err(|it| it.within("limits"))?;
    let mut machines = Vec::new();
    for member in &members {
        let scope = Scope { own: Some(member), ..scope };
        let machine = scope
            .machine(member, &spec.machine[member.table], limits)
            .map_err(|it| it.within(member.table).within("machine"))?;
        let leads = spec.faults.leader.as_ref().map(|probe| scope.probe(probe)).transpose();
        machines
            .push(Machine { leads: leads.map_err(|it| it.within("leader").within("faults"))?, ..machine });
    }
    let maintenance = further_classes(spec, &machines);
    let loads = spec.workload.as_ref().map_or(Ok(Vec::new()), |it| scope.loads(it, &mut machines))?;
    let invariants = each("invariant", &spec.invariant, |it| scope.invariants(it, &machines, &loads))?;
    let mut system = System {
        name: spec.name.clone().unwrap_or_else(|| members[scope.own_machines()[0]].group.clone()),
        application: spec.name.clone().unwrap_or_else(|| name_of(directory)),
        files: Vec::new(),
        variables: Vec::new(),
        pins: Pins::new(),
        directory: directory.to_owned(),
        loads,
        machines,
        jobs: scope.jobs(&spec.job, limits)?,
        outputs: outputs.clone(),
        limits,
        invariants: invariants.into_iter().flatten().collect(),
        operations: scope.operations(&spec.operation)?,
        tests: scope.tests(&spec.antithesis).map_err(|it| it.within("antithesis"))?,
        ignored_assertions: spec.antithesis.ignore.0.clone(),
        faults: scope.faults(&spec.faults, &maintenance).map_err(|it| it.within("faults"))?,
        known: Vec::new(),
        left_out: differences(spec),
        secrets,
    };
    if !is_plain(&system.name) {
        return Err(Mistake::at("name", PLAIN));
    }
    system.share_volumes().map_err(|(index, it)| it.within(members[index].table).within("machine"))?;
    scope.put_in_order(&mut system)?;
    system.secrets = system.gather_secrets();
    // A trigger sees the lines of a log as they are shown.
    let lines = system.faults.triggers.iter_mut().filter_map(|(trigger, _)| trigger.log.as_mut());
    lines.for_each(|text| *text = system.secrets.hide(text));
    system.add_known(&spec.known)?;
    Ok(system)
}

/// What the file says that it leaves out, and the doubts about its images.
fn differences(spec: &FileSpec) -> Vec<String> {
    let all = spec.left_out.0.iter().cloned().chain(seedstorm_image::doubts());
    all.map(|it| it.replace(char::is_control, " ")).collect()
}

fn name_of(directory: &Path) -> String {
    directory.file_name().unwrap_or_default().to_string_lossy().into_owned()
}
