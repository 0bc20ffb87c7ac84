//! The operator, who works while faults last: changes the members, takes a backup, upgrades.
//!
//! It repeats each step until it succeeds, as a person would. While faults last it has all the time there is. After
//! them, a step that does not end within [`REPLACEMENT`] is a violation.
//!
//! | module | what it holds |
//! |---|---|
//! | `members` | joining, leaving, returning, replacing and moving |
//! | `backup` | taking a backup, damaging copies of it, and restoring it |
//! | `rescue` | going on from one member when all others are lost |

mod backup;
mod members;
mod rescue;

use crate::checkers::facts::Notes;
use crate::checkers::watch::Watch;
use crate::machines::place::{Lives, upgrade};
use crate::recovery::aftermath::{PAUSE, REPLACEMENT};
use crate::recovery::membership::Roster;
use crate::scenario::{Chores, Knobs, OPERATOR};
use backup::Taken;
use parking_lot::Mutex;
use rt::sim::World;
use rt::sim::machine::MachineId;
use rt::task::JoinHandle;
use rt::time::{self, Instant};
use seedstorm::Nemesis;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// What the operator works on and with.
pub(crate) struct Site {
    pub(crate) world: Arc<World>,
    pub(crate) nemesis: Nemesis,
    pub(crate) knobs: Knobs,
    pub(crate) machines: BTreeMap<String, MachineId>,
    pub(crate) lives: Lives,
    pub(crate) roster: Roster,
    pub(crate) watch: Arc<Watch>,
    /// The machine that it asks from. No fault hits it.
    pub(crate) desk: MachineId,
    /// Some fault may destroy durable data, so it gives up no copy and no address of its own accord.
    pub(crate) is_careful: bool,
    pub(crate) notes: Notes,
}

/// Does the chores of a plan.
pub(crate) struct Operator {
    site: Site,
    chores: Chores,
    /// When the cluster was left in peace.
    healed: OnceLock<Instant>,
    under_way: Mutex<Vec<JoinHandle<()>>>,
    /// Held while a member is off for good, or not where the others look for it: a second one might cost a quorum.
    one_dead: tokio::sync::Mutex<()>,
    /// The member that has moved, and its new peer address.
    moved: OnceLock<(u64, String)>,
    taken: Mutex<Option<Taken>>,
}

/// What a chore has waited for in vain.
type Stuck = String;

impl Operator {
    pub(crate) fn new(site: Site) -> Arc<Self> {
        let chores = Chores::of(&site.knobs.values);
        let (healed, under_way, one_dead, moved, taken) = Default::default();
        Arc::new(Operator { site, chores, healed, under_way, one_dead, moved, taken })
    }

    /// The load begins: each chore waits for its time.
    pub(crate) fn begin(self: &Arc<Self>) {
        let Chores { join_at_ms, leave_at_ms, replace_at_ms, move_at_ms, announce_at_ms, .. } = self.chores;
        let victims = self.chores.victims(self.site.knobs.cluster.workers);
        let is_bold = |_: &String| !self.site.is_careful;
        self.at(join_at_ms, "members", |this| async move { this.join().await });
        self.at(announce_at_ms, "members", |this| async move { this.announce().await });
        if let Some(victim) = victims.leaves {
            self.at(leave_at_ms, "members", |this| async move { this.remove(&victim).await });
        }
        if let Some(victim) = victims.replaced.filter(is_bold) {
            self.at(replace_at_ms, "members", |this| async move { this.replace(&victim).await });
        }
        if let Some(victim) = victims.moves.filter(is_bold) {
            self.at(move_at_ms, "members", |this| async move { this.relocate(&victim).await });
        }
        if let Some(machine) = self.site.world.machine_named(OPERATOR) {
            self.at(
                self.chores.backup_at_ms,
                "back-up",
                move |this| async move { this.back_up(machine).await },
            );
        }
        self.at(self.chores.upgrade_at_ms, "members", |this| async move {
            let Site { nemesis, knobs, machines, lives, .. } = &this.site;
            rt::reachable!("operator: an upgrade began under load");
            upgrade(nemesis, knobs, machines, lives).await;
            Ok(())
        });
    }

    fn at<F>(self: &Arc<Self>, at_ms: Option<u64>, checker: &'static str, chore: impl FnOnce(Arc<Self>) -> F)
    where
        F: Future<Output = Result<(), Stuck>> + Send + 'static,
    {
        let Some(at_ms) = at_ms else { return };
        let (notes, chore) = (self.site.notes.clone(), chore(self.clone()));
        let task = self.site.world.spawn_on(self.site.desk, async move {
            time::sleep(Duration::from_millis(at_ms)).await;
            if let Err(evidence) = chore.await {
                notes.add(checker, evidence);
            }
        });
        self.under_way.lock().push(task.into());
    }

    /// The cluster is left in peace: returns when all chores have ended.
    pub(crate) async fn finish(&self) {
        self.healed.get_or_init(Instant::now);
        let under_way = std::mem::take(&mut *self.under_way.lock());
        for chore in under_way {
            // No fault ends the machine that they run on.
            let _ = chore.await;
        }
    }

    /// Tries `step` until it gives something.
    async fn until<T, F>(&self, what: &str, mut step: impl FnMut() -> F) -> Result<T, Stuck>
    where
        F: Future<Output = Option<T>>,
    {
        let (began, bound) = (Instant::now(), REPLACEMENT * self.site.knobs.pace());
        loop {
            if let Some(found) = step().await {
                return Ok(found);
            }
            if self.healed.get().is_some_and(|healed| began.max(*healed).elapsed() > bound) {
                return Err(format!(
                    "with all faults healed, the operator waited {} s for {what}",
                    bound.as_secs()
                ));
            }
            time::sleep(PAUSE * 3).await;
        }
    }
}
