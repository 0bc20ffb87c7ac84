//! Points of MetricStream in the column store: the table `metrics`.
//!
//! Points come as they lie in the partitions, a block or what is open at a time, with the definitions of
//! series that are new. Numbers of both say what is missing. What a partition's answers leave out because it is
//! too old is not held here either, nor are the series that it has forgotten.

use super::APP;
use super::columns::Columns;
use super::command::Definition;
use super::query::{Points, Query, Select, Slice, Value};
use super::slice::FORGOTTEN;
use columns::points::{Batch, Held, Kept, Point, Series};
use platform::cluster::Cluster;
use platform::column_store::store::Store;
use platform::column_store::table::Table;
use replica::GroupId;
use replica::format::CLOCKS;
use replica::frame::Consistency;

/// Forgotten series are looked for when what is kept has moved on by so much: it takes a look at every point.
const SWEEP_MS: u64 = 10 * 60_000;

/// How the column store's table `metrics` follows the partitions.
pub static TABLE: Table = Table {
    name: "metrics",
    is_ours: |store, cluster, group| Box::pin(is_ours(store, cluster, group)),
    bring: |store, cluster, group, consistency| Box::pin(bring(store, cluster, group, consistency)),
    tidy: Some(|store, cluster, group, swept| Box::pin(sweep(store, cluster, group, swept))),
};

/// The newest point held must be the cluster's point of that number.
async fn is_ours(store: &Store, cluster: &Cluster, group: GroupId) -> Result<bool, String> {
    let last = store.call(move |remote| Ok((remote.held(group)?, remote.last_point(group)?)));
    let (held, own) = last.await.map_err(text)?;
    let Some(own) = own else {
        // Of points that are all forgotten nobody can tell whose they were.
        if held != Held::default() {
            store.call(move |remote| remote.clear_points(group)).await.map_err(text)?;
        }
        return Ok(true);
    };
    let select = Select { to_ms: u64::MAX, ..Select::default() };
    let query = Query::Points { select, from: own.seq, limit: 1 };
    let found = cluster.query::<Points>(&APP, group, &query, Consistency::Linearizable).await;
    let (page, _) = found.map_err(text)?;
    let theirs = page.points.into_iter().next().and_then(|(seq, of, at_ms, value)| {
        let (_, Definition { name, .. }) = page.series.into_iter().find(|(number, _)| *number == of)?;
        let (value, member) = match value {
            Value::Number(value) => (Some(value), None),
            Value::Member(member) => (None, Some(member)),
        };
        Some(Point { seq, name, at_ms, value, member })
    });
    if theirs.as_ref() == Some(&own) {
        return Ok(true);
    }
    if page.end > own.seq && theirs.is_none_or(|theirs| theirs.seq > own.seq) {
        // The cluster has forgotten it meanwhile.
        store.call(move |remote| remote.clear_points(group)).await.map_err(text)?;
        return Ok(true);
    }
    Ok(false)
}

async fn bring(
    store: &Store,
    cluster: &Cluster,
    group: GroupId,
    consistency: Consistency,
) -> Result<bool, String> {
    let mut held = store.call(move |remote| remote.held(group)).await.map_err(text)?;
    loop {
        // What a node of an older version forgets may be by one machine's clock: such a bound goes back one day.
        let agreed = cluster.view().is_some_and(|view| view.format >= CLOCKS);
        let query = Query::Slice { from: held.next, series: held.series };
        let found = cluster.query::<Slice>(&APP, group, &query, consistency).await;
        let (slice, _) = found.map_err(text)?;
        if slice.end < held.next {
            // A replica that lags behind lacks what is held already.
            return Ok(consistency != Consistency::Linearizable);
        }
        let from_ms = if agreed { slice.retained_ms } else { 0 };
        let (end, kept) = (slice.end, Kept { from_ms, from: slice.kept });
        let batch = batch_of(slice, &held, kept)?;
        if batch.end() > held.next || !batch.series.is_empty() {
            held = store.call(move |remote| remote.append_points(group, batch)).await.map_err(text)?;
        } else if end > held.next {
            return Err("a partition does not go on".into());
        }
        if held.next >= end {
            if held.kept.max(kept) != held.kept {
                store.call(move |remote| remote.forget_points(group, kept)).await.map_err(text)?;
            }
            return Ok(true);
        }
    }
}

/// Removes the series that the partition has forgotten. One without points may get some yet, and is not told again:
/// so the partition is asked. Any replica will do, since none comes back.
///
/// `swept` and the answer are the time from which points were kept at the last whole sweep, in [`SWEEP_MS`].
async fn sweep(store: &Store, cluster: &Cluster, group: GroupId, swept: u64) -> Result<u64, String> {
    let held = store.call(move |remote| remote.held(group)).await.map_err(text)?;
    let due = held.kept.from_ms / SWEEP_MS;
    if due <= swept {
        return Ok(swept);
    }
    let idle = store.call(move |remote| remote.idle_series(group)).await.map_err(text)?;
    let mut left = idle.as_slice();
    while let Some(&first) = left.first() {
        let query = Query::Slice { from: u64::MAX, series: first };
        let found = cluster.query::<Slice>(&APP, group, &query, Consistency::Stale).await;
        let (slice, _) = found.map_err(text)?;
        if slice.series.is_empty() {
            // It lags behind.
            return Ok(swept);
        }
        let (gone, rest) = forgotten(left, first, &slice.series);
        left = rest;
        store.call(move |remote| remote.forget_series(group, gone)).await.map_err(text)?;
    }
    Ok(due)
}

/// Of rising `numbers` from `first` on, where `series` begin: those that are forgotten, and those that lie beyond.
fn forgotten<'a>(numbers: &'a [u32], first: u32, series: &[Definition]) -> (Vec<u32>, &'a [u32]) {
    let place = |number: u32| (number - first) as usize;
    let (told, rest) = numbers.split_at(numbers.partition_point(|number| place(*number) < series.len()));
    (told.iter().copied().filter(|number| series[place(*number)] == FORGOTTEN).collect(), rest)
}

/// A slice as the engine takes it.
fn batch_of(slice: Slice, held: &Held, kept: Kept) -> Result<Batch, String> {
    let columns = Columns::decode(&slice.columns)?;
    let bits = |place: u32| usize::try_from(*columns.bits.get(place as usize)?).ok();
    let member = |place: u32| Some((place, columns.members.get(bits(place)?)?.clone()));
    let members: Option<Vec<(u32, String)>> = slice.members.into_iter().map(member).collect();
    let series = slice.series.into_iter().map(|Definition { kind, name, tags }| Series {
        name,
        kind: kind.name().into(),
        tags,
    });
    Ok(Batch {
        first: held.next,
        start: slice.start,
        first_series: held.series,
        series: series.collect(),
        members: members.ok_or("a member is missing")?,
        values: columns.bits.iter().map(|bits| f64::from_bits(*bits)).collect(),
        of: columns.series,
        at_ms: columns.times,
        kept,
    })
}

fn text(error: impl ToString) -> String {
    error.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_series_that_are_told_as_forgotten_go() {
        let alive = Definition { name: "m".into(), ..FORGOTTEN.clone() };
        let series = [FORGOTTEN.clone(), alive, FORGOTTEN.clone(), FORGOTTEN.clone()];
        let (gone, rest) = forgotten(&[5, 6, 8, 9, 20], 5, &series);
        assert_eq!(gone, [5, 8]);
        assert_eq!(rest, [9, 20]);
    }
}
