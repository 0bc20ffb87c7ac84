//! Raft3D's documented lists, asked when everything is quiet: what follows an id, so many at most, with a status.
//!
//! A client's write of unknown outcome may still arrive. So this writes a few objects of its own, with ids that come
//! after everybody else's, and asks for what follows the first of them: the model of `conform` knows the right answer.

use super::checker::{Stored, filament_id, printer_id};
use super::{filament, job, printer};
use crate::models::Asker;
use crate::scenario::workload::ClientContext;
use check::oracle::Compared;
use client::raft3d::JobStatus::{Canceled, Done, Queued, Running};
use client::raft3d::{JobStatus, Object};
use conform::KEY;
use conform::systems::raft3d::Raft3d;
use rt::time::{self, Instant};
use serde_json::{Value, json};
use std::time::Duration;

/// How long all writes and questions may take together.
const PATIENCE: Duration = Duration::from_secs(20);
/// Two shops. The names of all others begin with a digit, so that their ids come first.
const SHOPS: [&str; 2] = ["z-1", "z-2"];
/// Weight of a full roll.
const ROLL: u32 = 600;
/// Weight of a job.
const WEIGHT: u32 = 70;
/// How far the jobs of the second shop get. Others lie between those of one status, so that a page of these has to look
/// at more jobs than it may show.
const STATUSES: [JobStatus; 6] = [Queued, Running, Done, Queued, Canceled, Queued];
/// Objects on a page, where one is asked for.
const PAGE: usize = 2;

/// Writes the objects, asks for them, and gives the answers beside the right ones.
pub async fn ask(context: ClientContext) -> Option<Vec<Compared>> {
    let (api, until) = (context.client(PATIENCE / 2), Instant::now() + PATIENCE);
    let mut asker = Asker::new(api, <Raft3d as conform::model::Model>::new(""), until, time::wall_ms());
    if write(&mut asker).await.is_some() {
        let mut is_compared = false;
        for (list, values) in lists() {
            // One that is answered wrongly says nothing about the others.
            is_compared |= asker.ask(&format!("GET /api/v1/{list}"), values, Value::Null).await.is_some();
        }
        if is_compared {
            rt::reachable!("raft3d: documented lists were compared");
        }
    }
    Some(asker.compared())
}

/// What is stored without the objects that are written here, which are in no history.
pub fn without_own(mut stored: Stored) -> Stored {
    for shop in SHOPS {
        stored.printers.retain(|printer| printer.id != printer_id(shop));
        stored.filaments.retain(|filament| filament.id != filament_id(shop));
        stored.jobs.retain(|job| job.printer_id != printer_id(shop));
    }
    stored
}

/// `None` if any write was not acknowledged: then nobody knows what is right.
async fn write(asker: &mut Asker<Raft3d>) -> Option<()> {
    for shop in SHOPS {
        create(asker, &printer(shop)).await?;
        create(asker, &filament(shop, ROLL)).await?;
    }
    for (number, status) in (0..).zip(STATUSES) {
        let new = job(SHOPS[1], number, WEIGHT);
        create(asker, &new).await?;
        for step in way_to(status) {
            let values = json!({ "id": new.id, "status": step, KEY: format!("oracle-{}-{step}", new.id) });
            asker.ask("POST /api/v1/print_jobs/{id}/status", values, Value::Null).await?;
        }
    }
    Some(())
}

async fn create<T: Object + Sync>(asker: &mut Asker<Raft3d>, new: &T) -> Option<Value> {
    let values = json!({ KEY: format!("oracle-{}", new.id()) });
    asker.ask(&format!("POST /api/v1/{}", T::PATH), values, serde_json::to_value(new).ok()?).await
}

/// What a new job goes through.
fn way_to(status: JobStatus) -> &'static [JobStatus] {
    match status {
        Queued => &[],
        Running => &[Running],
        Done => &[Running, Done],
        Canceled => &[Running, Canceled],
    }
}

/// Lists, whole and a page of each, with their parameters.
fn lists() -> Vec<(&'static str, Value)> {
    let first_job = job(SHOPS[1], 0, WEIGHT).id;
    let with_status = |status| ("print_jobs", json!({ "after": first_job, "status": status }));
    let mut lists = vec![
        ("printers", json!({ "after": printer(SHOPS[0]).id })),
        ("filaments", json!({ "after": filament(SHOPS[0], ROLL).id })),
        ("print_jobs", json!({ "after": first_job })),
    ];
    lists.extend(JobStatus::ALL.map(with_status));
    let page = |(list, values): &(&'static str, Value)| {
        let mut values = values.clone();
        values["limit"] = json!(PAGE);
        (*list, values)
    };
    let pages: Vec<(&str, Value)> = lists.iter().map(page).collect();
    lists.into_iter().chain(pages).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_job_gets_where_it_should() {
        for status in JobStatus::ALL {
            let end = way_to(status).iter().fold(Queued, |now, next| {
                assert!(now.next().contains(next), "{now} to {next}");
                *next
            });
            assert_eq!(end, status);
        }
    }

    #[test]
    fn other_shops_come_first() {
        assert!(printer("99-2").id < printer(SHOPS[0]).id);
        assert!(job("99-2", 11, 1).id < job(SHOPS[1], 0, 1).id);
    }
}
