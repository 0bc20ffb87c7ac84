//! A backup that is taken while clients work and faults last, and restored when the run is over.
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
use std::io;
use std::path::Path;

/// A backup that was reported as complete.
pub(super) struct Taken {
    machine: MachineId,
    began_ns: u64,
    ended_ns: u64,
}

impl Operator {
    /// Tries until a backup succeeds. One that begins after the faults must.
    pub(super) async fn back_up(&self, machine: MachineId) -> Result<(), Stuck> {
        let world = &self.site.world;
        loop {
            let (must_succeed, began_ns) = (self.healed.get().is_some(), world.now_ns());
            let apis = self.site.roster.endpoints().into_values().collect();
            let asked = BackupOptions { apis, token: TOKEN.into(), tls: None, file: FILE.into() };
            match world.spawn_on(machine, restored::take(asked)).await.map_err(|error| error.to_string())? {
                Ok(()) => {
                    rt::sometimes!(!must_succeed, "operator: a backup was taken under load");
                    *self.taken.lock() = Some(Taken { machine, began_ns, ended_ns: world.now_ns() });
                    self.cut_power(machine);
                    return Ok(());
                }
                Err(BackupError::Unavailable { .. }) if !must_succeed => {}
                Err(error) => return Err(error.to_string()),
            }
        }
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
        let mut rng = context.rng.clone();
        let damaging = world.spawn_on(machine, rt::task::blocking(move || passes_damaged(&mut rng)));
        let passed = damaging.await.map_err(|error| error.to_string())?;
        if let Some(how) = passed.map_err(|error| format!("the finished backup cannot be read: {error}"))? {
            return Err(format!("a backup passes its check {how}"));
        }
        let options = restored::options(&self.site.knobs, OPERATOR_NUMBER, 1).remove(0);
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

/// Damages copies of the backup. Gives how, if the check passes one of them.
fn passes_damaged(rng: &mut Rng) -> io::Result<Option<&'static str>> {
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
    for (how, bytes) in copies {
        rt::disk::replace(copy, &bytes)?;
        if server::restore::check(copy, &mut |_, _| ()).is_ok() {
            return Ok(Some(how));
        }
    }
    Ok(None)
}
