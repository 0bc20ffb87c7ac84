//! What a platform does to a service: an orderly stop amid a request, a new address, and a kill for lack of memory.

use super::{Draft, Draw, TAIL_MS};
use crate::launcher::text::moved;
use crate::system::{Machine, Probe, Question, System};
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Cue, Kind, When};

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let (target, system, dependencies) = (draw.target, &*draw.target.system, draw.dependencies());
    let machines = target.machines();
    let may_move =
        |name: &&String| machines.iter().any(|it| it.name == **name && is_known_by_name(system, it));
    let moves = dependencies.iter().filter(may_move).map(|node| Action::NewAddress { node: node.clone() });
    let servers = target.own.iter().filter(|name| !dependencies.contains(name));
    // The steps of a flow have a trial for that.
    let has_a_trial = system.faults.has_trials() && !draw.survey.subjects.is_empty();
    let servers = servers.filter(|_| !has_a_trial || system.checks_more_than_flows());
    let stops = servers.map(|node| Action::Terminate { nodes: vec![node.clone()] }).take(1);
    let mut all = Vec::from_iter(moves.chain(stops).filter(|it| draw.allows(it.kind())));
    draw.breadth = all.len() as u64;
    let killed = target.own.iter().filter(|_| draw.allows(Kind::OomKill));
    all.extend(killed.map(|node| Action::OomKill { node: node.clone() }));
    let (action, _) = draw.in_rounds(&all)?;
    // A server that sends is in the middle of a request, or at its end.
    let when = (action.kind() == Kind::Terminate).then(|| When::new(Cue::Message).nth(draw.magnitude(1, 8)));
    let for_ms =
        draw.magnitude(200, 2000) + if action.kind() == Kind::OomKill { draw.settling_ms() } else { 0 };
    Some(draw.undisturbed([Step { at_ms: 0, for_ms, action, when }])?.lasting(TAIL_MS))
}

/// Only its own command and variables have its address, and it has no peers that might have learnt that.
fn is_known_by_name(system: &System, machine: &Machine) -> bool {
    let address = [(machine.host.to_string(), String::new())];
    let has_it = |text: &&String| moved(text, &address) != **text;
    let (mut own, mut fixed) = (machine.process.words.clone(), Vec::new());
    for Probe { question, contains } in machine.ready.iter().chain(&machine.leads) {
        fixed.push(contains);
        match question {
            Question::Command(words) => own.extend_from_slice(words),
            Question::Tcp { send: text, .. } | Question::Http { path: text, .. } | Question::Log(text) => {
                fixed.push(text)
            }
            Question::SetupComplete => {}
        }
    }
    let own = own.iter().filter(has_it).count();
    let others = || system.versions().filter(|it| it.name != machine.name);
    let clients = system.loads.iter().filter_map(|load| load.client.as_ref());
    let variables = others().map(|it| &it.process).chain(clients).flat_map(|it| it.env.values());
    let mut texts = variables.chain(system.versions().flat_map(|it| it.files.values())).chain(fixed);
    let is_alone = others().all(|it| it.group != machine.group);
    is_alone
        && !texts.any(|it| has_it(&it))
        && system.commands().concat().iter().filter(has_it).count() <= own
}
