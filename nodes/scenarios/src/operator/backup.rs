//! Backups that are taken while clients work and faults last. The first is restored when the run is over.
//!
//! The operator's machine loses power after each step that claims to be durable.

use super::{Operator, Stuck};
use crate::recovery::restored::{self, FILE};
use crate::scenario::workload::{ClientContext, Workload};
use crate::scenario::{OPERATOR_NUMBER, TOKEN};
use platform::backup::Parser;
use rt::sim::machine::MachineId;
use rt::sim::rng::Rng;
use seedstorm::Finding;
use server::backup::{BackupError, BackupOptions};
use server::restore::{Content, RestoreError};
use std::io;
use std::path::Path;
use std::time::Duration;

/// A backup that was reported as complete.
pub(super) struct Taken {
    machine: MachineId,
    began_ns: u64,
    ended_ns: u64,
}

/// From the end of one backup to the start of the next.
const BETWEEN: Duration = Duration::from_secs(2);

/// Why there is no sound backup.
#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error(transparent)]
    Take(#[from] BackupError),
    #[error("a backup that was reported as complete fails its check: {0}")]
    Check(#[from] RestoreError),
    #[error("a backup cannot be removed: {0}")]
    Remove(#[from] io::Error),
}

/// Takes a backup and checks it.
async fn take(asked: BackupOptions, is_kept: bool) -> Result<Content, Failure> {
    let file = asked.file.clone();
    restored::take(asked).await?;
    rt::task::blocking(move || {
        let content = server::restore::check(&file, &mut |_, _| ())?;
        if !is_kept {
            rt::disk::remove(&file)?;
        }
        Ok(content)
    })
    .await
}

impl Operator {
    /// Takes one backup after the other while faults last, and at least one. One that begins after them must succeed.
    pub(super) async fn back_up(&self, machine: MachineId) -> Result<(), Stuck> {
        let world = &self.site.world;
        for number in 0.. {
            let (is_healed, is_first) = (self.healed.get().is_some(), self.taken.lock().is_none());
            if is_healed && !is_first {
                break;
            }
            let file = if is_first { FILE.into() } else { format!("{FILE}-{number}").into() };
            let apis = self.site.roster.endpoints().into_values().collect();
            let asked = BackupOptions { apis, token: TOKEN.into(), tls: None, file };
            let (began_ns, committed) = (world.now_ns(), self.site.watch.committed());
            let content = match world
                .spawn_on(machine, take(asked, is_first))
                .await
                .map_err(|error| error.to_string())?
            {
                Ok(content) => content,
                Err(Failure::Take(BackupError::Unavailable { .. })) if !is_healed => continue,
                Err(error) => return Err(error.to_string()),
            };
            rt::sometimes!(!is_healed, "operator: a backup was taken under load");
            for (group, index) in committed {
                let found = content.groups.iter().find(|it| it.group == group).map_or(0, |it| it.at.index);
                if found < index {
                    return Err(format!(
                        "a backup has group {group} up to entry {found}; {index} was committed before it began"
                    ));
                }
            }
            if is_first {
                *self.taken.lock() = Some(Taken { machine, began_ns, ended_ns: world.now_ns() });
                self.cut_power(machine);
            }
            rt::time::sleep(BETWEEN).await;
        }
        Ok(())
    }

    fn cut_power(&self, machine: MachineId) {
        self.site.world.power_loss(machine);
        self.site.world.start(machine);
    }

    /// Restores the backup, if there is one, and holds the new cluster against what the clients did.
    pub(crate) async fn audit_backup(&self, system: &dyn Workload, context: ClientContext) {
        let Some(taken) = self.taken.lock().take() else { return };
        if let Err(evidence) = self.audit(&taken, system, context).await {
            self.site.notes.add("back-up", evidence);
        }
    }

    async fn audit(
        &self,
        taken: &Taken,
        system: &dyn Workload,
        mut context: ClientContext,
    ) -> Result<(), String> {
        let (world, machine) = (&self.site.world, taken.machine);
        let options = restored::options(&self.site.knobs, OPERATOR_NUMBER, 1).remove(0);
        let (mut rng, data) = (context.rng.clone(), options.data.clone());
        let damaging = world.spawn_on(machine, rt::task::blocking(move || passes_damaged(&data, &mut rng)));
        let passed = damaging.await.map_err(|error| error.to_string())?;
        if let Some(how) = passed.map_err(|error| format!("the finished backup cannot be read: {error}"))? {
            return Err(format!("a backup passes its check {how}"));
        }
        restored::restore(world, machine, &options).await?;
        context.endpoints = vec![options.listen.clone()];
        // The second start is on what the first one has left.
        for _ in 0..2 {
            self.cut_power(machine);
            restored::start_alone(world, machine, options.clone()).await?;
            let reading = system.judge_restored(context.clone(), taken.began_ns, taken.ended_ns);
            let found = world.spawn_on(self.site.desk, reading).await.map_err(|error| error.to_string())?;
            if let Some(first) = found.ok_or("the restored cluster cannot be read")?.first() {
                return Err(format!("in the restored cluster, {}", Finding::from(first).evidence));
            }
        }
        world.crash(machine);
        Ok(())
    }
}

/// Damages copies of the backup. Gives how, if the check passes one of them. One is restored to `data` as well, where it
/// must leave nothing that hinders the next try.
fn passes_damaged(data: &Path, rng: &mut Rng) -> io::Result<Option<&'static str>> {
    let (whole, copy) = (rt::disk::read(Path::new(FILE))?, Path::new("/backup/damaged"));
    let mut parser = Parser::of_file();
    parser.push(&whole);
    let mut pieces = vec![platform::backup::format::magic().to_vec()];
    while let Some(piece) = parser.next_piece().map_err(io::Error::other)? {
        pieces.push(piece.encode());
    }
    let mut below = |count: usize| rng.below(count as u64) as usize;
    let mut flipped = whole.clone();
    if let Some(byte) = flipped.get_mut(below(whole.len())) {
        *byte ^= 1 << below(8);
    }
    let (cut, lost, twice) = (below(pieces.len()), below(pieces.len()), below(pieces.len()));
    let copies = [
        ("with a flipped bit", flipped),
        ("when it is cut short", whole[..below(whole.len())].to_vec()),
        ("without its last pieces", pieces[..cut].concat()),
        ("without its last piece", pieces[..pieces.len() - 1].concat()),
        ("without one of its pieces", [&pieces[..lost], &pieces[lost + 1..]].concat().concat()),
        ("with a piece twice", [&pieces[..=twice], &pieces[twice..]].concat().concat()),
    ];
    let tried = below(copies.len());
    for (place, (how, bytes)) in copies.into_iter().enumerate() {
        rt::disk::replace(copy, &bytes)?;
        let is_restored = place == tried && server::restore::restore(copy, data, 1, &mut |_, _| ()).is_ok();
        if is_restored || server::restore::check(copy, &mut |_, _| ()).is_ok() {
            return Ok(Some(how));
        }
    }
    Ok(None)
}
