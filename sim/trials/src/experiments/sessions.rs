//! Keys hold sessions if every login adds one, and their loss logs the user out. A first login may also make an account,
//! which fails the first test, and each may add to a ledger, which fails the second. A lab cannot lose a table.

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
    for keys in rehearsal.sessions().into_iter().filter(|asset| matches!(asset, Asset::Keys(..))) {
        let experiment = hold_sessions(lab, rehearsal, credentials, keys, walk.clone());
        if lab.fork(Box::pin(experiment)).await == Ok(Some(true)) {
            sessions.insert(keys.clone());
        }
    }
    sessions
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
