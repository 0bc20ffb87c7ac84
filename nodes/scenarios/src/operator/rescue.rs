//! The last thing that happens to a cluster: all machines but one are lost, and the operator goes on with that one.

use super::Operator;
use crate::recovery::aftermath::Aftermath;
use crate::scenario::workload::{ClientContext, Workload};
use check::sort::SharedSort;
use seedstorm::Finding;
use server::NodeOptions;
use server::recover::Recovery;
use std::time::Duration;

/// A clock within this of the true time is right.
const CLOCK_MS: u64 = 2000;

impl Operator {
    /// If the survivor had every group and the right time, nothing may be missing afterwards. Otherwise the cluster only
    /// has to serve.
    pub(crate) async fn rescue(&self, from: Aftermath, system: &dyn Workload, context: ClientContext) {
        if self.chores.rescues == 1
            && self.chores.changes_from_ms().is_none()
            && let Err(evidence) = self.start_over(from, system, context).await
        {
            self.site.notes.add("recover", format!("after `node recover`, {evidence}"));
        }
    }

    async fn start_over(
        &self,
        from: Aftermath,
        system: &dyn Workload,
        mut context: ClientContext,
    ) -> Result<(), String> {
        let (world, desk, now_ns) = (&self.site.world, self.site.desk, self.site.world.now_ns());
        let looking = world.spawn_on(desk, survivor(from.clone(), context.rng.chance(0.5)));
        let Ok(Some((survivor, has_all))) = looking.await else { return Ok(()) };
        let mut others = Vec::new();
        for (name, machine) in &self.site.machines {
            let lived = &self.site.lives[name];
            others.extend(lived.options().map(|options| (name, options)));
            // The logs begin anew, which the checkers of Raft would take for a loss.
            lived.stop_watching();
            lived.set_options(None);
            world.power_loss(*machine);
            if *name != survivor {
                world.wipe_disk(*machine);
            }
            world.start(*machine);
        }
        others.shared_sort_by_key(|(name, _)| **name != survivor);
        let Some((_, options)) = others.first().cloned() else { return Ok(()) };
        world
            .spawn_on(self.site.machines[&survivor], recover(options))
            .await
            .map_err(|error| error.to_string())??;
        for (name, options) in others {
            self.site.lives[name].set_options(Some(options));
            world.power_loss(self.site.machines[name]);
            world.start(self.site.machines[name]);
            rt::time::sleep(Duration::from_millis(500)).await;
        }
        let from = Aftermath { recovery: super::REPLACEMENT, ..from };
        let liveness = world.spawn_on(desk, async move { from.liveness().await }).await;
        let mut wrong = check::judge_liveness(&liveness.map_err(|error| error.to_string())?);
        // An only member believes its own clock, and lets expire what is old by it.
        let is_on_time =
            world.machine_wall_ms(self.site.machines[&survivor]).abs_diff(world.wall_ms()) <= CLOCK_MS;
        if wrong.is_empty() && has_all && is_on_time {
            let reading = world.spawn_on(desk, system.judge_restored(context, now_ns, now_ns));
            wrong = reading.await.ok().flatten().ok_or("the cluster cannot be read")?;
        }
        rt::reachable!("operator: a cluster went on from one member");
        wrong.first().map_or(Ok(()), |first| Err(Finding::from(first).evidence))
    }
}

/// The machine with the most replicas or the `fewest`, once all have caught up, and whether it has every group.
async fn survivor(from: Aftermath, fewest: bool) -> Option<(String, bool)> {
    let http = rt::http::Client::new(rt::http::ClientOptions::default());
    check::judge_liveness(&from.liveness().await).is_empty().then_some(())?;
    let mut holders = Vec::new();
    for (machine, api) in &from.endpoints {
        let groups = from.json(&http, api, "/replicas").await?["groups"].as_array()?.len();
        holders.extend((groups > 0).then_some((groups, machine)));
    }
    let (groups, machine) = if fewest { holders.into_iter().min() } else { holders.into_iter().max() }?;
    Some((machine.clone(), groups > from.probes.len()))
}

/// What `node recover --accept-data-loss` does.
async fn recover(options: NodeOptions) -> Result<(), String> {
    let NodeOptions { data, cluster, tuning, .. } = options;
    let store = replica::start::open_store(&data, cluster, tuning.cache_bytes, tuning.format).await;
    let store = store.map_err(|error| error.to_string())?;
    rt::task::blocking(move || {
        let recovery = Recovery::of(&data, &store).map_err(|error| error.to_string())?;
        recovery.carry_out(&store).map_err(|error| error.to_string())
    })
    .await
}
