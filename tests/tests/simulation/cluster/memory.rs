//! What machines hold: by machine, without the world's own, gone with the process, and bounded.

use crate::stage::{self, MS, SECOND, idle, on, simulate, work};
use replica::machine::{Prepared, Row, RowChange};
use replica::{Credentials, Envelope, Gateway, GroupSpec, ReplicaOptions, StateMachine};
use reports::model::SeedVerdict;
use rt::disk;
use rt::sim::machine::MachineId;
use rt::sim::{Options, World};
use rt::time::{Instant, sleep};
use seedstorm::FaultProfile;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use storm::run::{Keep, run};
use storm::scenario::Scenario;

const MIB: u64 = 1 << 20;

fn now(world: &World, machine: MachineId) -> u64 {
    world.memory(machine).unwrap().now_bytes
}

#[test]
fn what_a_machine_holds_is_its_own_until_it_lets_go() {
    simulate(|world| async move {
        let (one, other) = (idle(&world, 1), idle(&world, 2));
        let before = (now(&world, one), now(&world, other));
        let held = on(&world, one, async { vec![1u8; 5 << 20] }).await;
        assert!((5 * MIB..6 * MIB).contains(&(now(&world, one) - before.0)), "{}", now(&world, one));
        assert!(now(&world, other) - before.1 < MIB / 10);
        // Whoever frees it.
        on(&world, other, async move { drop(held) }).await;
        assert!(now(&world, one) - before.0 < MIB / 10);
        assert!(world.memory(one).unwrap().most_bytes >= 5 * MIB);
        let mut grown = on(&world, one, async { vec![0u8; 100] }).await;
        // It stays with whoever has it, though another one makes it grow.
        grown.reserve_exact(3 << 20);
        assert!((3 * MIB..4 * MIB).contains(&(now(&world, one) - before.0)));
    });
}

#[test]
fn aligned_and_zeroed_blocks_are_what_they_should_be() {
    #[repr(align(256))]
    struct Wide([u8; 256]);
    let wide: Vec<Box<Wide>> = (0..50).map(|n| Box::new(Wide([n; 256]))).collect();
    assert!(wide.iter().all(|wide| std::ptr::from_ref(&**wide).addr().is_multiple_of(256)));
    assert!((0..50).zip(&wide).all(|(n, wide)| wide.0 == [n; 256]));
    let mut bytes = vec![0u8; 10_000];
    assert!(bytes.iter().all(|byte| *byte == 0));
    bytes.fill(7);
    for size in [10, 100_000, 5] {
        bytes.truncate(size);
        bytes.shrink_to_fit();
        bytes.resize(size, 7);
        assert!(bytes.iter().all(|byte| *byte == 7));
    }
}

#[test]
fn a_killed_process_holds_nothing() {
    simulate(|world| async move {
        let machine = world.add_machine("holder", [10, 0, 0, 9].into(), async || {
            let held = vec![1u8; 2 << 20];
            std::future::pending::<()>().await;
            drop(held);
        });
        sleep(MS).await;
        for _ in 0..3 {
            assert!(now(&world, machine) >= 2 * MIB);
            world.crash(machine);
            assert_eq!(now(&world, machine), 0);
            world.start(machine);
            sleep(SECOND).await;
            assert!((2 * MIB..3 * MIB).contains(&now(&world, machine)), "{}", now(&world, machine));
        }
    });
}

#[test]
fn a_disk_is_nobodys_memory() {
    simulate(|world| async move {
        let machine = idle(&world, 1);
        let before = now(&world, machine);
        work(&world, machine, || {
            disk::create_durable_dir(Path::new("/data"))?;
            let file = disk::open(Path::new("/data/large"))?;
            (0..100).try_for_each(|n| file.write_at(n << 16, &[1; 1 << 16]))?;
            file.sync()
        })
        .await;
        let held = now(&world, machine) - before;
        assert!(held < MIB / 2, "{held}");
    });
}

#[test]
#[cfg(feature = "second-tier")]
fn a_node_that_holds_more_than_it_may_is_named() {
    let limited = |mib| {
        let mut plan = Scenario::named("metricstream").unwrap().with_faults(FaultProfile::Calm).plan(5);
        plan.duration_ms = 8000;
        for (knob, value) in [("memory_mib", mib), ("operations_per_second", 600), ("clients", 16)] {
            plan.knobs.insert(knob.into(), value);
        }
        plan.knobs.remove("posts_per_second");
        run(plan, Keep::default(), String::new()).unwrap()
    };
    let generous = limited(64);
    assert_eq!(generous.result.verdict, SeedVerdict::Held, "{:?}", generous.result.violations);
    assert!(generous.memory.values().all(|most| *most > MIB / 10), "{:?}", generous.memory);
    let tight = limited(1).result;
    assert!(!tight.violations.is_empty(), "{:?}", generous.memory);
    for violation in &tight.violations {
        assert_eq!(violation.judge, "bounded-memory");
        assert!(violation.evidence.ends_with("where 1 are allowed"), "{}", violation.evidence);
    }
}

const GROUP: u64 = 1;
/// Rows of 64 KiB: together far more than a node needs.
const ROWS: u64 = 256;
const ROW_BYTES: u64 = 64 << 10;

/// Writes a large row for each command, and holds none of them. Counts those that it is given back.
struct LargeRows {
    new: Vec<Row>,
    given_back: Arc<AtomicU64>,
}

impl StateMachine for LargeRows {
    fn apply(&mut self, command: &[u8], _at_ms: u64) -> Vec<u8> {
        self.new.push(([&[1][..], command].concat(), command.repeat(ROW_BYTES as usize / command.len())));
        Vec::new()
    }

    fn prepare(&self, _query: &[u8]) -> Prepared {
        Prepared::Answer(Vec::new())
    }

    fn take_changes(&mut self) -> Vec<RowChange> {
        self.new.drain(..).map(|(key, row)| (key, Some(row))).collect()
    }

    fn restore(&mut self, rows: &mut dyn Iterator<Item = Row>) -> Result<(), String> {
        self.given_back.store(rows.count() as u64, Ordering::Relaxed);
        Ok(())
    }

    fn hash(&self) -> u64 {
        0
    }
}

/// Writes all rows, a few at a time, so that they are on the disk before the next ones come.
async fn fill(gateway: &Gateway) {
    for number in 0..ROWS {
        let envelope = Envelope { key: None, payload: number.to_be_bytes().to_vec() };
        while gateway.write(GROUP, envelope.clone(), Instant::now() + SECOND).await.is_err() {
            sleep(10 * MS).await;
        }
        if number % 8 == 7 {
            sleep(2 * SECOND).await;
        }
    }
}

#[test]
fn a_start_holds_a_page_of_its_rows_at_a_time() {
    stage::run(0, Options::default(), |world| async move {
        let (given_back, filled) = (Arc::<AtomicU64>::default(), Arc::<AtomicU64>::default());
        let (counter, done) = (given_back.clone(), filled.clone());
        let machines = Arc::new(move |_| {
            Box::new(LargeRows { new: Vec::new(), given_back: counter.clone() }) as Box<dyn StateMachine>
        });
        let options = ReplicaOptions {
            credentials: Credentials::new(Some(storm::scenario::secret())),
            cache_bytes: 256 << 10,
            ..ReplicaOptions::new(1, [(1, "10.0.0.1:9090".to_owned())].into(), "/data".into(), machines)
        };
        let machine = world.add_machine("node-1", [10, 0, 0, 1].into(), move || {
            let (options, done) = (options.clone(), done.clone());
            async move {
                let mut replica = replica::start::start(options).await.expect("it starts");
                let spec = GroupSpec { group: GROUP, voters: vec![1], learners: vec![], home: 1 };
                replica.gateway().place_group(&spec);
                replica.groups().create(spec).await;
                if done.load(Ordering::Relaxed) == 0 {
                    fill(replica.gateway()).await;
                    done.store(1, Ordering::Relaxed);
                }
                panic!("its replica ended: {:?}", replica.ended().await);
            }
        });
        while filled.load(Ordering::Relaxed) == 0 {
            sleep(SECOND).await;
        }
        let (most, allowed) = (|| world.memory(machine).unwrap().most_bytes, ROWS * ROW_BYTES / 2);
        assert!(most() < allowed, "it held {} bytes before", most());
        world.crash(machine);
        world.start(machine);
        sleep(10 * SECOND).await;
        assert_eq!(given_back.load(Ordering::Relaxed), ROWS);
        assert!(most() < allowed, "its start held {} bytes", most());
    });
}
