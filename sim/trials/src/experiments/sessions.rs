//! Keys or rows hold sessions if every login adds one, and their loss logs the user out. A first login may also make an
//! account, which fails the first test, and each may add to a ledger, which fails the second.

use super::writes::Watch;
use crate::lab::{Asset, Lab};
use crate::player::user::ask;
use crate::rehearsal::{Credentials, Rehearsal, Touch};
use crate::scene::Request;
use seedstorm_load::walk::Walk;
use std::collections::BTreeSet;

/// At the end of the visit, with what its user has there.
pub(super) async fn find(lab: &impl Lab, rehearsal: &Rehearsal, walk: &Walk) -> BTreeSet<Asset> {
    let mut sessions = BTreeSet::new();
    let Some(credentials) = &rehearsal.credentials else { return sessions };
    for keys in rehearsal.sessions().into_iter().filter(|asset| is_a_candidate(rehearsal, asset)) {
        let experiment = hold_sessions(lab, rehearsal, credentials, keys, walk.clone());
        if lab.fork(Box::pin(experiment)).await == Ok(Some(true)) {
            sessions.insert(keys.clone());
        }
    }
    sessions
}

/// A table matters if pages renew its rows, since each of those would be in the sweep. The accounts of guests pass both
/// tests too, but commands change other columns of them than pages do.
fn is_a_candidate(rehearsal: &Rehearsal, asset: &Asset) -> bool {
    let columns = |are_pages: bool| {
        let steps = rehearsal.profiles.iter().filter(|step| step.is_safe == are_pages);
        let own = steps.flat_map(|step| rehearsal.footprint(step)).filter(|(changed, _)| changed == asset);
        BTreeSet::from_iter(own.map(|(_, touch)| touch).filter(|touch| matches!(touch, Touch::Updated(_))))
    };
    match asset {
        Asset::Keys(..) => true,
        Asset::Table(..) => !columns(true).is_empty() && columns(false).is_subset(&columns(true)),
        Asset::File(..) => false,
    }
}

async fn hold_sessions(
    lab: &impl Lab,
    rehearsal: &Rehearsal,
    credentials: &Credentials,
    keys: &Asset,
    mut walk: Walk,
) -> bool {
    let mut watch = Watch::begin(lab, rehearsal.stores.clone()).await;
    walk.drop_cookies();
    for step in &credentials.login {
        ask(lab, &(*step).into(), &mut walk).await;
    }
    let events = lab.with_trace(|trace| trace.take());
    let has_added_one = watch.changes(lab, &events, false).await.contains(&(keys.clone(), Touch::Added));
    let probe = Request { is_unhurried: true, ..credentials.probe.into() };
    let is_logged_out = async || credentials.refusal.fits(&ask(lab, &probe, &mut walk.clone()).await);
    if !has_added_one || is_logged_out().await {
        return false;
    }
    lab.lose(keys).await;
    is_logged_out().await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{DATABASE, rehearsal};
    use crate::rehearsal::StepProfile;

    #[test]
    fn a_table_is_a_candidate_if_pages_renew_it_and_commands_change_no_other_column() {
        let table = Asset::Table(DATABASE, "visitors".into());
        let step = |is_safe, columns: &[&str]| {
            let updates = columns.iter().map(|column| (table.clone(), Touch::Updated((*column).into())));
            StepProfile { is_safe, changes: updates.collect(), ..StepProfile::default() }
        };
        for (of_a_page, of_a_command, expected) in [
            (&["expires", "content"][..], &["content"][..], true),
            (&["expires"], &[], true),
            (&["expires"], &["expires", "balance"], false),
            (&[], &["balance"], false),
            (&[], &[], false),
        ] {
            let visit = rehearsal(vec![step(true, of_a_page), step(false, of_a_command)]);
            assert_eq!(is_a_candidate(&visit, &table), expected, "{of_a_page:?}, {of_a_command:?}");
        }
    }
}
