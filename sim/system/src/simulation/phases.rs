//! One run. A system has to work before anything is done to it: until then, whatever goes wrong says that the file is
//! wrong, and not that the system is.

use super::context::{Context, Halt, Phase};
use crate::common::patience::until;
use crate::spec::FileSystem;
use check::history::Outcome;
use futures::future::{OptionFuture, try_join3};
use seedstorm::{DiskModel, Finding, Verdict};

impl Context {
    pub(super) async fn play(self) -> Verdict {
        // Their advice is for Rust. Both are required here in other words.
        self.stage.allow_no_faults();
        self.stage.allow_no_success();
        if self.system.faults.file_system == FileSystem::Posix {
            self.stage.set_disk_model(DiskModel::Posix);
        }
        self.system.files.iter().for_each(|file| seedstorm::guest::note_read(file));
        self.read_logs();
        self.read_assertions();

        let ended = rt::select! {
            () = until(|| self.notes().halt.is_some()) => Ok(()),
            ended = self.go_through_the_phases() => ended,
        };
        let halt = self.notes().halt.take().or(ended.err());
        self.require_a_recovery(matches!(halt, Some(Halt::FailedClosed)));
        let (notes, secrets) = (&mut *self.notes(), &self.system.secrets);
        notes.history = self.operations.history();
        let mut verdict = Verdict::Held;
        match halt {
            Some(Halt::Violation(finding)) => notes.findings.push(finding),
            Some(Halt::Inconclusive(reason)) => verdict = Verdict::Undecided(vec![secrets.hide(&reason)]),
            Some(Halt::FailedClosed) => {
                notes.remarks.extend(["the damaged machine refuses to serve".to_owned()])
            }
            None => {}
        }
        let hide = |finding: Finding| Finding { evidence: secrets.hide(&finding.evidence), ..finding };
        verdict.and(notes.findings.drain(..).map(hide).collect::<Vec<_>>().into())
    }

    /// A damaged machine may refuse to serve, but then nothing is read back: such seeds alone show nothing.
    fn require_a_recovery(&self, has_failed_closed: bool) {
        let gap = "in every seed in which a fault took effect, the damaged machine refused to serve, so nothing was \
                   read back: add a replica, or other `kinds`";
        let was_up = self.notes().was_up;
        let has_bitten =
            was_up && self.stage.nemesis().fault_log().counts.values().any(|count| count.bit > 0);
        if has_failed_closed || has_bitten {
            self.require(gap, !has_failed_closed);
        }
    }

    async fn go_through_the_phases(&self) -> Result<(), Halt> {
        let (system, at_start) = (&*self.system, self.system.faults.at_start);
        self.start_machines().await?;
        self.appoint_nemesis();
        self.observer();
        if at_start {
            self.inject_faults().await;
        }
        self.wait_until_all_are_ready().await?;

        self.notes().was_up = true;
        self.notes().phase = Phase::WarmUp;
        let tests = OptionFuture::from(system.tests.as_ref().map(|tests| self.choose_template(tests)))
            .await
            .transpose()?;
        let clients = OptionFuture::from(system.load.as_ref().map(|load| self.start_clients(load)))
            .await
            .transpose()?;
        let faults = async {
            if !at_start {
                self.inject_faults().await;
            }
            self.notes().phase = Phase::Recovery;
            self.wait_until_all_are_ready().await
        };
        let drivers =
            async { OptionFuture::from(tests.as_ref().map(|tests| tests.drive())).await.transpose() };
        let recovered = try_join3(faults, self.watch_invariants(), drivers).await.map(drop);

        match clients {
            Some(clients) => clients.finish(recovered).await?,
            None => recovered?,
        }
        OptionFuture::from(tests.as_ref().map(|tests| tests.conclude())).await.transpose()?;
        self.check_invariants_finally().await?;
        let has_checked = self.checks.history().iter().any(|check| matches!(check.outcome, Outcome::Ok(())));
        if system.load.is_none() && !has_checked && self.notes().assertions_hit == 0 {
            return Err(Halt::Inconclusive(
                "the machines ran, but no operation succeeded: add a [workload] or an [[invariant]]".into(),
            ));
        }
        Ok(())
    }
}
