//! What a run does for the reuse of starts. The rest is in [`seedstorm::guest::starts`].

use super::context::Context;
use crate::driver::Purpose;
use crate::spec::When;
use seedstorm::guest::starts;
use seedstorm::plan::shortcuts::KEEP_STARTS;

impl Context {
    /// The invariants that run only at the end would otherwise start afresh in every seed of a family.
    pub(super) async fn start_the_invariants_once(&self) {
        if !self.knobs.contains_key(KEEP_STARTS.name) || self.stage.plan().past().is_none() {
            return;
        }
        for invariant in
            self.system.invariants.iter().filter(|it| it.query.is_none() && it.when != When::Always)
        {
            let (place, command) = self.placed(Purpose::Look, invariant.machine, &invariant.words);
            // Whatever is wrong with it shows when it runs in earnest.
            self.on(place, command.only_its_start().output()).await;
        }
    }

    pub(super) fn note_reused_starts(&self) {
        let note = "Where a program started again, most seeds reused the work of its first start. Failures were \
                    confirmed with fresh starts. To have only those, set `reuse_starts = false` in [faults].";
        self.shared.tally.lock().shortcuts.extend(starts::were_reused().then(|| note.to_owned()));
    }
}
