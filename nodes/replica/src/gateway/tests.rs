//! What waits at a gateway while nobody leads.

use super::*;
use crate::machine::StateMachine;
use rt::time::Instant;
use std::path::PathBuf;

const GROUP: GroupId = 1;

fn run(story: impl Future<Output = ()>) {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(story);
}

/// One that knows that another node leads, and not where that is.
fn gateway() -> Gateway {
    let machines = Arc::new(|_: GroupId| -> Box<dyn StateMachine> { unreachable!("nothing is applied") });
    let options = ReplicaOptions::new(1, BTreeMap::new(), PathBuf::new(), machines);
    let events = mpsc::channel(10).0;
    let transport = crate::transport::Transport::start(&options, &events);
    let gateway = Gateway::new(&options, Routes::new(1, events, transport));
    gateway.place_group(&GroupSpec { group: GROUP, voters: vec![2], learners: vec![], home: 2 });
    gateway
}

#[test]
fn a_write_that_reached_no_leader_in_time_was_not_done() {
    run(async {
        let deadline = Instant::now() + Duration::from_millis(300);
        let written = gateway().write(GROUP, Envelope { key: None, payload: vec![1] }, deadline).await;
        assert_eq!(written, Err(WriteError::Unavailable));
    });
}

#[test]
fn a_read_that_reaches_no_leader_ends_at_its_deadline() {
    run(async {
        let (gateway, deadline) = (gateway(), Instant::now() + Duration::from_millis(300));
        let read = gateway.read(GROUP, vec![1], Consistency::Linearizable, deadline);
        assert_eq!(time::timeout(Duration::from_secs(30), read).await, Ok(Err(ReadError::Unavailable)));
        assert!(Instant::now() >= deadline);
    });
}

#[test]
fn writes_whose_senders_have_gone_count_until_they_are_over() {
    run(async {
        let gateway = gateway();
        let write = || {
            let payload = vec![0; gateway.waiting_budget_bytes() as usize / 4];
            let deadline = Instant::now() + Duration::from_secs(2);
            gateway.write(GROUP, Envelope { key: None, payload }, deadline)
        };
        for _ in 0..4 {
            // Its sender hangs up at once.
            let _ = time::timeout(Duration::ZERO, write()).await;
        }
        assert_eq!(gateway.waiting_bytes(), u64::from(gateway.waiting_budget_bytes()));
        assert_eq!(write().await, Err(WriteError::Busy));
        let over = async {
            while gateway.waiting_bytes() > 0 {
                time::sleep(Duration::from_millis(10)).await;
            }
        };
        time::timeout(Duration::from_secs(30), over).await.unwrap();
    });
}
