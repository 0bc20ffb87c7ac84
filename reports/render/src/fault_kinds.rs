//! Which kinds of faults stand for each other.

/// The plain stop that is part of a kind of fault, or else that kind.
fn stop_in(kind: &str) -> &str {
    match kind {
        "container_restart" => "crash",
        "failed_sync" => "power_loss",
        "upgrade" | "full_upgrade" | "downgrade" => "terminate",
        other => other,
    }
}

/// Whether a fault of the kind `had` is one that the `fault` of a `[[known]]` entry names. A harder stop is not: what a
/// power loss destroys may be another bug than what a crash does.
pub fn counts_as(had: &str, named: &str) -> bool {
    let are_full = [had, named].iter().all(|kind| ["disk_full", "disks_full"].contains(kind));
    is_alike(had, named) || is_alike(stop_in(had), named) || are_full
}

/// Whether a fault of the kind `had` does to a system what one of the kind `needed` does, and perhaps more.
pub fn stands_for(had: &str, needed: &str) -> bool {
    const STOPS: [&[&str]; 3] = [
        &["terminate", "rolling_terminate"],
        &["crash", "rolling_restart"],
        &["power_loss", "power_loss_at_write", "torn_power_loss"],
    ];
    const CUTS: [&str; 5] = ["cut_symmetric", "cut_one_way", "isolate", "bridge", "majorities_ring"];
    let [hard, least] =
        [stop_in(had), needed].map(|kind| STOPS.iter().position(|alike| alike.contains(&kind)));
    let are_among = |kinds: &[&str]| kinds.contains(&had) && kinds.contains(&needed);
    had == needed
        || least.is_some() && hard >= least
        || are_among(&CUTS)
        || are_among(&["upgrade", "full_upgrade"])
}

/// Whether two kinds of faults differ only in whom they hit, or when.
pub fn is_alike(one: &str, other: &str) -> bool {
    stands_for(one, other) && stands_for(other, one)
}
