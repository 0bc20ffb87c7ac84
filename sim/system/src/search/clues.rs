//! What a file tells of the faults that would be unfair to its system.

use crate::System;
use crate::system::Machine;
use crate::techniques::Class;
use seedstorm::plan::Zone;
use seedstorm_workloads::spec::Kind as Promise;

/// Parts of the names of zones, with one that has the same hours.
const ZONES: [(&str, Zone); 8] = [
    ("Europe/London", Zone::London),
    ("Europe/Dublin", Zone::London),
    ("Europe/Lisbon", Zone::London),
    ("Europe/", Zone::Berlin),
    ("America/New_York", Zone::NewYork),
    ("America/Toronto", Zone::NewYork),
    ("America/Chicago", Zone::Chicago),
    ("America/Los_Angeles", Zone::LosAngeles),
];

const OF_CERTIFICATES: [&str; 7] = ["ssl", "tls", "cert", "https", ".pem", ".crt", "keytool"];

/// What the techniques of a class leave out for these reasons.
pub(super) fn omissions(system: &System) -> Vec<(Class, String)> {
    let (at_start, has_lifetime) = (system.faults.at_start, promises_a_lifetime(system));
    let all = [
        (Class::Sites, at_start, "no fault aimed at a call site, because of `at_start`"),
        (Class::Calls, may_hold_locks(system), "no client was killed, because it may hold a lock"),
        (
            Class::Calls,
            at_start && system.machines.len() > 1,
            "no lookup of a name failed, because of `at_start`",
        ),
        (
            Class::Time,
            has_lifetime,
            "no clock was stepped, because the file promises how long something lasts",
        ),
        (
            Class::Time,
            !has_lifetime && trusts_another_clock(system),
            "no clock was set back by minutes, because tokens, certificates or an invariant go by another one",
        ),
        (
            Class::Time,
            would_expire_a_token(system),
            "no hours passed, because clients keep a token from their set-up",
        ),
        (
            Class::Time,
            may_make_certificates(system),
            "no months passed, because certificates of the system might expire",
        ),
    ];
    let spared = system.machines.iter().filter(|it| it.limits.host_processor && !it.is_external);
    let clause = |group| format!("no thread of {group} was preempted, because it has the host's processor");
    let applying = all.into_iter().filter(|it| it.1).map(|(class, _, clause)| (class, clause.to_owned()));
    applying.chain(spared.map(|it| (Class::Preemption, clause(&it.group)))).collect()
}

/// A history cannot say that a lock has ended with its holder's process.
pub(super) fn may_hold_locks(system: &System) -> bool {
    system
        .loads
        .iter()
        .any(|it| it.client.is_some() && matches!(it.workload.kind, Promise::Mutex | Promise::Lease))
}

/// Built-in clients log in once, so they could not go on with a token that has expired. A flow logs in in each lap.
pub(super) fn would_expire_a_token(system: &System) -> bool {
    system.faults.is_plain
        && system
            .loads
            .iter()
            .any(|it| it.workload.kind != Promise::Flows && it.workload.extracts_in_its_setup())
}

/// It may hold its clocks against times that it has from elsewhere.
pub(super) fn trusts_another_clock(system: &System) -> bool {
    would_expire_a_token(system)
        || may_make_certificates(system)
        || system.machines.iter().any(|it| it.is_external)
        || system.invariants.iter().any(|it| it.machine.is_none() && it.query.is_none())
}

/// A workload's checker holds leases or locks to a number of seconds, which only right clocks can keep.
pub(super) fn promises_a_lifetime(system: &System) -> bool {
    system.loads.iter().flat_map(|load| &load.workload.checker).any(|checker| checker.ttl.is_some())
}

/// Whether two machines are members of one cluster. Some of those compare their clocks, and stop if they differ much.
pub(super) fn are_peers(one: &Machine, other: &Machine) -> bool {
    one.group == other.group || program(one).eq(program(other))
}

/// With its subcommand or its script.
fn program(machine: &Machine) -> impl Iterator<Item = &str> {
    let words = machine.process.words.iter().flat_map(|word| word.split_whitespace());
    words.filter(|word| !word.ends_with("/sh") && !["sh", "-c", "exec"].contains(word)).take(2)
}

/// A set-up runs at one date, and the certificates that it makes usually last for a year from there.
pub(super) fn may_make_certificates(system: &System) -> bool {
    let is_about_them = |text: String| OF_CERTIFICATES.iter().any(|word| text.contains(word));
    system.machines.iter().any(|machine| !machine.setup.is_empty())
        && texts(system).map(|text| text.to_lowercase()).any(is_about_them)
}

/// The first zone that the file names.
pub(super) fn zone(system: &System) -> Option<Zone> {
    texts(system).find_map(|text| ZONES.iter().find(|(name, _)| text.contains(name))).map(|(_, zone)| *zone)
}

fn texts(system: &System) -> impl Iterator<Item = &String> {
    let settings = system.machines.iter().flat_map(|machine| {
        machine.process.env.iter().flat_map(|(name, value)| [name, value]).chain(machine.files.values())
    });
    system.commands().into_iter().flatten().chain(settings)
}
