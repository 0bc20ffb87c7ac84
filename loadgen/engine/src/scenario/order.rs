//! Which extracted values are there when a request needs them.

use super::call::Call;
use super::file::{Entry, Fault};

/// Requests beside the lines that they come from.
pub(super) struct Stage<'a> {
    pub(super) calls: &'a [Call],
    pub(super) entries: &'a [Entry],
}

impl Stage<'_> {
    /// The first request that needs a value which is not known.
    fn check(&self, known: &[bool], names: &[String]) -> Result<(), Fault> {
        for (call, entry) in self.calls.iter().zip(self.entries) {
            if let Some(name) = call.uses.iter().find(|name| !known[**name]) {
                let reason = format!("`${{{}}}` is not extracted by any earlier request", names[*name]);
                return Err(Fault::at(&entry.path, reason));
            }
        }
        Ok(())
    }
}

/// By name: the request of the load that is sent as long as there is no such value yet. None for a name that is
/// there from the beginning; the first `drawn` names are.
pub(super) fn sources(
    names: &[String],
    drawn: usize,
    [setup, load, teardown]: [Stage<'_>; 3],
) -> Result<Vec<Option<usize>>, Fault> {
    let mut known: Vec<bool> = (0..names.len()).map(|name| name < drawn).collect();
    for (call, entry) in setup.calls.iter().zip(setup.entries) {
        let one = Stage { calls: std::slice::from_ref(call), entries: std::slice::from_ref(entry) };
        one.check(&known, names)?;
        call.expected.extract.iter().for_each(|(name, _)| known[*name] = true);
    }
    let mut sources = vec![None; names.len()];
    // Whatever can be sent may let others be sent. So no request waits, by whatever way, for itself.
    loop {
        let before = known.clone();
        for (number, call) in load.calls.iter().enumerate() {
            if call.uses.iter().all(|name| known[*name]) {
                for (name, _) in call.expected.extract.iter().filter(|(name, _)| !before[*name]) {
                    known[*name] = true;
                    sources[*name].get_or_insert(number);
                }
            }
        }
        if known == before {
            break;
        }
    }
    load.check(&known, names)?;
    teardown.check(&known, names)?;
    Ok(sources)
}
