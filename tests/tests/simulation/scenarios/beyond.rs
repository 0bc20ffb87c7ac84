//! What lies beyond the atlas, and who does not belong: ruin, liars, impostors, older versions.
//!
//! That these things happen at all, and are counted, is tested here. What the cluster still has to do
//! about them stands in the cases that [`crate::harness::cases`] lets wait.

use crate::stage::{MS, SECOND, simulate};
use reports::model::{SeedResult, SeedVerdict};
use rt::disk;
use rt::sim::World;
use rt::sim::disk::DiskFault;
use seedstorm::plan::{Folder, Hostility, Lie, Order};
use seedstorm::{FaultKind, FaultProfile};
use std::path::{Path, PathBuf};
use storm::catalogue::faults_for;
use storm::run::{Keep, run};
use storm::scenario::Scenario;

fn write(name: &'static str, bytes: &'static [u8]) -> impl FnOnce() + Send {
    move || {
        disk::create_durable_dir(Path::new("/data")).unwrap();
        let file = disk::open(&Path::new("/data").join(name)).unwrap();
        file.write_at(0, bytes).unwrap();
    }
}

async fn on(world: &World, machine: rt::sim::machine::MachineId, work: impl FnOnce() + Send + 'static) {
    world.spawn_on(machine, rt::task::blocking(work)).await.unwrap();
}

#[test]
fn a_copied_disk_holds_what_programs_saw_and_keeps_it() {
    simulate(|world| async move {
        let idle = std::future::pending::<()>;
        let one = world.add_machine("one", "10.0.0.1".parse().unwrap(), idle);
        let other = world.add_machine("other", "10.0.0.2".parse().unwrap(), idle);
        on(&world, one, write("notes", b"not synced")).await;
        on(&world, other, write("old", b"gone")).await;
        world.crash(other);
        world.copy_disk(one, other);
        on(&world, one, write("notes", b"NOT")).await;
        let all = |machine| world.disk_files(machine, |_| true);
        assert_eq!(all(other).keys().collect::<Vec<_>>(), [&PathBuf::from("/data/notes")]);
        assert_ne!(all(one), all(other), "what is written to one is not written to the other");
        let before = all(other);
        world.start(other);
        world.power_loss(other);
        assert_eq!(all(other), before, "all of it is durable");
        world.start(other);
        on(&world, other, || {
            let mut bytes = [0; 10];
            disk::open(Path::new("/data/notes")).unwrap().read_at(0, &mut bytes).unwrap();
            assert_eq!(&bytes, b"not synced");
        })
        .await;
        assert!(world.disk_files(other, |name| name.ends_with("nothing")).is_empty());
    });
}

#[test]
fn damage_shows_in_a_look_at_the_files() {
    simulate(|world| async move {
        let machine = world.add_machine("one", "10.0.0.1".parse().unwrap(), std::future::pending::<()>);
        on(&world, machine, || {
            write("notes", b"something")();
            let file = disk::open(Path::new("/data/notes")).unwrap();
            file.sync().unwrap();
            file.write_at(4096, b"more").unwrap();
            file.sync().unwrap();
        })
        .await;
        let before = world.disk_files(machine, |_| true);
        world.injure_disk(machine, DiskFault::Rot { sectors: 10 });
        let after = world.disk_files(machine, |_| true);
        assert!(before.keys().eq(after.keys()) && before != after);
        rt::time::sleep(SECOND / 10 + MS).await;
    });
}

/// A calm plan with one fault of a kind.
fn alone(seed: u64, for_ms: u64, kind: FaultKind) -> SeedResult {
    let mut plan = Scenario::named("calm").unwrap().plan(seed);
    plan.duration_ms = 8000;
    plan.faults = vec![seedstorm::Fault { at_ms: 3000, for_ms, kind }];
    run(plan, Keep::default(), String::new()).unwrap().result
}

#[test]
#[cfg(feature = "second-tier")]
fn each_of_them_fires_and_bites() {
    let node = || "worker-1".to_owned();
    let all = || vec!["control".to_owned(), node(), "worker-2".into()];
    let lies = [Lie::Terms, Lie::Indexes, Lie::Commits, Lie::Snapshots, Lie::Frames, Lie::Forged];
    let mut kinds: Vec<FaultKind> =
        lies.into_iter().map(|what| FaultKind::Liar { node: node(), what }).collect();
    kinds.extend([Folder::Empty, Folder::Copied].map(|folder| FaultKind::Impostor { node: node(), folder }));
    kinds.extend([Order::Together, Order::OneAfterTheOther].map(|how| FaultKind::Ruin { nodes: all(), how }));
    let hostile = [Hostility::SlowReader, Hostility::SlowWriter, Hostility::Silent, Hostility::Flood];
    kinds.extend(hostile.map(|how| FaultKind::Hostile { node: node(), how }));
    kinds.push(FaultKind::Rollback { node: node() });
    for (seed, kind) in (0..).zip(kinds) {
        let result = alone(seed, 3000, kind.clone());
        // A node that panics ends the run before anything is counted.
        let bit = result.faults.iter().any(|count| count.kind == kind.name() && count.bit == 1);
        let found = (&result.violations, &result.harness_fault);
        assert!(bit && result.verdict == SeedVerdict::Held, "{kind:?}: {:?} {found:?}", result.faults);
    }
}

#[test]
fn profiles_of_their_own_draw_them_and_the_swarm_does_not() {
    for profile in [
        FaultProfile::Impostor,
        FaultProfile::Liar,
        FaultProfile::Hostile,
        FaultProfile::Rollback,
        FaultProfile::Ruin,
    ] {
        let scenario = Scenario::named("storm").unwrap().with_faults(profile);
        let plan = scenario.plan(7);
        assert!(
            !plan.faults.is_empty()
                && plan.faults.iter().all(|fault| fault.kind.name() == profile.to_string())
        );
        assert!(!FaultProfile::Swarm.kinds().contains(&plan.faults[0].kind.name()));
        assert_eq!(plan.faults, faults_for(&plan, profile.kinds()));
    }
}
