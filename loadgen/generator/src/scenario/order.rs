//! Which extracted values are there when a request needs them.

use super::call::{Call, Setting, When};
use super::file::{Entry, Fault};

/// By name: whether there is such a value.
pub(super) type Known = Vec<bool>;

/// Refuses a request that needs a value which is not known.
fn check(call: &Call, entry: &Entry, known: &Known, setting: &Setting<'_>) -> Result<(), Fault> {
    let Some(name) = call.uses.iter().find(|name| !known[**name]) else { return Ok(()) };
    let reason = format!("`${{{}}}` is not extracted by any earlier request", setting.names.name(*name));
    Err(Fault::at(&entry.path, reason))
}

/// Requests that are sent one after the other. What they extract becomes `known`.
pub(super) fn in_order(
    entries: &[Entry],
    when: When,
    setting: &Setting<'_>,
    known: &mut Known,
) -> Result<Vec<Call>, Fault> {
    let mut calls = Vec::new();
    for entry in entries {
        let call = Call::new(entry, when, setting, |name| known[name])?;
        check(&call, entry, known, setting)?;
        call.expected.extracted().for_each(|name| known[name] = true);
        calls.push(call);
    }
    Ok(calls)
}

/// Requests that are sent by weight; and by name, the one that is sent as long as there is no such value yet. What they
/// extract becomes `known`.
pub(super) fn by_weight(
    entries: &[Entry],
    setting: &Setting<'_>,
    known: &mut Known,
) -> Result<(Vec<Call>, Vec<Option<usize>>), Fault> {
    let extracts = |entry: &Entry, name: usize| entry.extract.contains_key(setting.names.name(name));
    let call = |entry| {
        let comes = |name| !extracts(entry, name) && entries.iter().any(|other| extracts(other, name));
        Call::new(entry, When::Load, setting, |name| known[name] || comes(name))
    };
    let calls = entries.iter().map(call).collect::<Result<Vec<Call>, Fault>>()?;
    let mut sources = vec![None; known.len()];
    // Whatever can be sent may let others be sent. So no request waits, by whatever way, for itself.
    loop {
        let before = known.clone();
        for (number, call) in calls.iter().enumerate() {
            if call.uses.iter().all(|name| known[*name]) {
                for name in call.expected.extracted().filter(|name| !before[*name]) {
                    known[name] = true;
                    sources[name].get_or_insert(number);
                }
            }
        }
        if *known == before {
            break;
        }
    }
    calls.iter().zip(entries).try_for_each(|(call, entry)| check(call, entry, known, setting))?;
    Ok((calls, sources))
}
