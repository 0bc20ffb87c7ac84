//! Finds the file that matters among those that a power loss has damaged, with branches in which it spares some.
//!
//! A bisection names a suspect. That is blamed only if the run passes with it alone spared, or has the same violation with
//! it alone damaged: a program may also fail in a new way because only a part of its files was spared.

use super::Task;
use super::crew::Runner;
use super::order::{Order, Wish};
use crate::Plan;
use crate::scenario::results::{finding, laws};
use reports::model::{SeedResult, SeedVerdict, ViolationReport};
use rt::sim::disk::{Spared, Sparing};
use seedstorm_story::damage::{Blame, Damage, File, Proof};

/// Enough to bisect a thousand files twice.
const MOST_RUNS: usize = 25;
/// No run begins after so many times the wall time that a seed may take.
const MOST_SEED_TIMES: u32 = 2;

/// What comes of a run that spares files.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Sequel {
    Passes,
    FailsAlike,
    FailsOtherwise,
}

/// For the violation of `law`, or else the first one. It takes one more run to learn of the damage.
pub(super) fn of_plan(runner: &Runner<'_>, plan: &Plan, law: Option<&str>) -> Option<Blame> {
    let file = tempfile::NamedTempFile::new().ok()?;
    let wish = Some(Wish::Damage(file.path().to_owned()));
    let result = runner.place(Order { wish, from_start: true, ..order(runner, plan) })?;
    let place = laws(&result).iter().position(|it| law.is_none_or(|law| it == law))?;
    of_damage(runner, plan, (&result, place), serde_json::from_slice(&std::fs::read(&file).ok()?).ok()?)
}

/// For the violation at this place of a result; `None` if nothing was damaged before that.
pub(super) fn of_damage(
    runner: &Runner<'_>,
    plan: &Plan,
    (failed, place): (&SeedResult, usize),
    mut damage: Vec<Damage>,
) -> Option<Blame> {
    let (law, violation) = laws(failed).into_iter().zip(&failed.violations).nth(place)?;
    damage.retain(|it| finding(violation).at_ns.is_none_or(|seen_ns| it.at_ns <= seen_ns));
    let (mut began, mut runs) = (None, 0..MOST_RUNS);
    let lasts = runner.options.seed_wall_limit().saturating_mul(MOST_SEED_TIMES);
    let run = |sparing: Sparing| {
        runs.next().filter(|_| began.is_none_or(|began| runner.elapsed() - began < lasts))?;
        let at_ns = sparing.at_ns;
        let result = runner.place(Order { sparing: Some(sparing), ..order(runner, plan) })?;
        // The first run may have to boot the system.
        began.get_or_insert(runner.elapsed());
        sequel(&result, (&law, violation), at_ns)
    };
    (!damage.is_empty()).then(|| search(&damage, run).unwrap_or(Blame::Unfinished))
}

fn order(runner: &Runner<'_>, plan: &Plan) -> Order {
    Order { skips_control: true, ..Order::of(Task::bare(runner.options, plan.clone())) }
}

fn sequel(result: &SeedResult, (law, violation): (&str, &ViolationReport), loss_ns: u64) -> Option<Sequel> {
    // The story is about one lost write, and another file may have held another.
    let victim = |it: &ViolationReport| {
        it.window.first().filter(|it| it.begin_ns < loss_ns).map(|it| (it.client, it.id))
    };
    let is_alike = |(broken, other): (&String, _)| broken == law && victim(other) == victim(violation);
    match result.verdict {
        SeedVerdict::Violated if laws(result).iter().zip(&result.violations).any(is_alike) => {
            Some(Sequel::FailsAlike)
        }
        SeedVerdict::Held if !result.is_set_aside() => Some(Sequel::Passes),
        SeedVerdict::Held | SeedVerdict::Violated => Some(Sequel::FailsOtherwise),
        SeedVerdict::HarnessFault => None,
    }
}

/// `None` as soon as a run has no result.
fn search(all: &[Damage], mut run: impl FnMut(Sparing) -> Option<Sequel>) -> Option<Blame> {
    for &Damage { at_ns, ref files } in all.iter().rev() {
        let mut run = |files| run(Sparing { at_ns, files });
        let found = match (run(damaging(&[]))?, &files[..]) {
            (Sequel::FailsAlike, _) => continue,
            (Sequel::Passes, [file]) => Some((file.clone(), Proof::Necessary)),
            (_, [file]) => Some((file.clone(), Proof::Sufficient)),
            _ => bisect(files.clone(), run)?,
        };
        return Some(found.map_or(Blame::Several, |(file, proof)| Blame::File { at_ns, file, proof }));
    }
    Some(Blame::Nothing)
}

fn damaging(files: &[File]) -> Spared {
    Spared::AllBut(files.iter().cloned().collect())
}

/// The violation comes with all `files` damaged, and not with none. The likeliest is first.
fn bisect(
    mut files: Vec<File>,
    mut run: impl FnMut(Spared) -> Option<Sequel>,
) -> Option<Option<(File, Proof)>> {
    // Suspects without a proof move to the front, where they stay damaged.
    let mut unproven = 0;
    loop {
        let (mut too_few, mut enough) = (unproven, files.len());
        while too_few + 1 < enough {
            let middle = if too_few == 0 { 1 } else { too_few.midpoint(enough) };
            match run(damaging(&files[..middle]))? {
                Sequel::FailsAlike => enough = middle,
                _ => too_few = middle,
            }
        }
        files.truncate(enough);
        files.rotate_right(1);
        unproven += 1;
        if run(Spared::Only([files[0].clone()].into()))? == Sequel::Passes {
            return Some(Some((files.swap_remove(0), Proof::Necessary)));
        }
        if enough == 1 || run(damaging(&files[..1]))? == Sequel::FailsAlike {
            return Some(Some((files.swap_remove(0), Proof::Sufficient)));
        }
        if unproven == enough || unproven > 1 && run(damaging(&files[..unproven]))? == Sequel::FailsAlike {
            return Some(None);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(number: usize) -> File {
        ("db".into(), format!("/{number}"))
    }

    /// Of a power loss that damages 300 files, and a later one that does no harm.
    fn blame(fails: impl Fn(&dyn Fn(usize) -> bool) -> bool) -> Option<Blame> {
        let all = [1, 2].map(|at_ns| Damage { at_ns, files: (0..300).map(file).collect() });
        let mut runs = 0..MOST_RUNS;
        search(&all, |Sparing { at_ns, files }| {
            let is_damaged = |number| {
                at_ns > 1
                    || match &files {
                        Spared::Only(files) => !files.contains(&file(number)),
                        Spared::AllBut(files) => files.contains(&file(number)),
                    }
            };
            runs.next().map(|_| if fails(&is_damaged) { Sequel::FailsAlike } else { Sequel::Passes })
        })
    }

    #[test]
    fn a_file_is_blamed_only_with_a_proof() {
        let of = |number, proof| Some(Blame::File { at_ns: 1, file: file(number), proof });
        for number in [0, 1, 150, 299] {
            assert_eq!(blame(|hit| hit(number)), of(number, Proof::Necessary));
        }
        assert_eq!(blame(|hit| hit(7) || hit(90)), of(7, Proof::Sufficient));
        assert_eq!(blame(|hit| hit(3) && (hit(7) || hit(90))), of(3, Proof::Necessary));
        assert_eq!(blame(|hit| hit(3) && hit(5) || hit(7) && hit(9)), Some(Blame::Several));
        assert_eq!(blame(|_| true), Some(Blame::Nothing));
        assert_eq!(blame(|hit| (0..300).filter(|it| hit(*it)).count() > 150), None);
    }
}
