//! Two tests, as a crate would have them in `tests`. The second one finds a bug.

mod ledger;

use seedstorm::Stage;

/// A ledger that syncs before it acknowledges.
#[seedstorm::test(faults = "crash, power_loss, pause")]
async fn sound_ledger(stage: Stage) -> Result<(), String> {
    ledger::scenario(stage, ledger::Writes::Synced).await
}

/// A ledger that acknowledges what is not yet durable.
#[seedstorm::test(faults = "crash, power_loss, pause")]
async fn hasty_ledger(stage: Stage) -> Result<(), String> {
    ledger::scenario(stage, ledger::Writes::Unsynced).await
}
