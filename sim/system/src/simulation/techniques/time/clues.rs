//! What a file tells of how its system depends on time.

use crate::System;
use crate::system::Machine;
use seedstorm::plan::Zone;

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
