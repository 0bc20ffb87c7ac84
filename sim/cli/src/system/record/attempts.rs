//! A visit is replayed with stand-ins first. Only if that fails does it get real secrets, which no committed file may have.

use super::replay::Replay;
use super::{Record, replace};
use anyhow::Context;
use seedstorm_console::{eprintln, read_text};
use seedstorm_load::walk::Recheck;
use std::collections::BTreeMap;
use std::path::Path;

/// A replay with real secrets.
pub(super) struct Attempt<'a, 'v> {
    /// Another text for the system file.
    pub(super) system: Option<String>,
    /// The variables of the visit that have no stand-ins.
    pub(super) passed: Vec<&'a String>,
    pub(super) variables: &'v BTreeMap<&'a String, &'v String>,
}

impl Record {
    /// Replays the visit with stand-ins, and if that fails with the user's `own` secrets. Gives the better replay, and the
    /// variables that have those.
    pub(super) fn try_it<'a>(
        &self,
        (file, recheck): (&Path, &Recheck),
        draft: &str,
        defaults: &BTreeMap<&String, String>,
        own: &BTreeMap<&'a String, &String>,
    ) -> anyhow::Result<(Replay, Vec<&'a String>)> {
        self.write(file, draft, defaults, &[])?;
        let stand_ins = Vec::from_iter(own.keys().map(|name| defaults[name].as_str()));
        let first = if own.is_empty() {
            Replay::of(file, recheck, own)?
        } else {
            Replay::once(file, recheck, &stand_ins)?
        };
        // The stand-ins are not to blame if the visit was never sent.
        if first.is_faithful() || first.replies.is_empty() || own.is_empty() {
            return Ok((first, Vec::new()));
        }
        eprintln!(
            "\nThat was with stand-ins for the secrets that you have sent. Trying again with those themselves."
        );
        let attempt = Attempt { system: None, passed: own.keys().copied().collect(), variables: own };
        let better = self.try_instead((file, recheck), (draft, defaults), &attempt, (&first, &[]))?;
        Ok(better.map_or((first, Vec::new()), |better| (better, attempt.passed)))
    }

    /// Gives the replay of an attempt if it is better than the `best` so far. If not, the files are again those of that.
    pub(super) fn try_instead(
        &self,
        (file, recheck): (&Path, &Recheck),
        (draft, defaults): (&str, &BTreeMap<&String, String>),
        Attempt { system, passed, variables }: &Attempt<'_, '_>,
        (best, passed_before): (&Replay, &[&String]),
    ) -> anyhow::Result<Option<Replay>> {
        let before = read_text(file)?;
        if let Some(text) = system {
            replace(file, text, None).with_context(|| format!("cannot change {}", file.display()))?;
        }
        self.write(file, draft, defaults, passed)?;
        let (changed, replay) = (read_text(file)?, Replay::of(file, recheck, variables)?);
        if replay.is_better_than(best) {
            return Ok(Some(replay));
        }
        // The user may have edited it meanwhile.
        if read_text(file)? == changed {
            replace(file, &before, None)?;
        }
        self.write(file, draft, defaults, passed_before).map(|()| None)
    }
}
