//! Drawn and planned faults between a server and its clients.

use super::campaigns::options;
use super::idle;
use rt::net::{TcpListener, TcpStream};
use rt::time::{sleep, timeout};
use seedstorm::campaign::{explain, shrink};
use seedstorm::plan::{CLIENTS, Family};
use seedstorm::prelude::*;
use seedstorm::scenario::{Keep, Staged};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const LOAD: Duration = Duration::from_secs(10);

async fn echo() -> std::io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7").await?;
    loop {
        let (mut from, mut to) = listener.accept().await?.0.into_split();
        rt::spawn(async move { tokio::io::copy(&mut from, &mut to).await });
    }
}

/// Breaks on any disturbance of its link.
async fn fragile_client(rounds: u8) -> Result<(), String> {
    let patience = Duration::from_millis(500);
    sleep(Duration::from_millis(50)).await;
    let connecting = timeout(patience, TcpStream::connect("echo:7"));
    let mut stream = connecting.await.map_err(|_| "late")?.map_err(|_| "broken")?;
    for round in 0..rounds {
        let exchange = async { stream.write_u8(round).await.and(stream.read_u8().await) };
        timeout(patience, exchange).await.map_err(|_| "late")?.map_err(|_| "broken")?;
        sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

async fn one_server(stage: Stage) -> Result<(), String> {
    stage.machine("echo", echo);
    let client = stage.client(fragile_client(100));
    stage.inject_faults(LOAD).await;
    client.await.unwrap()
}

/// Its client starts when the faults have been drawn.
async fn late_client(stage: Stage) -> Result<(), String> {
    stage.machine("echo", echo);
    let later = async {
        sleep(Duration::from_secs(1)).await;
        stage.client(fragile_client(100)).await.unwrap()
    };
    tokio::join!(biased; stage.inject_faults(LOAD), later).1
}

fn under(faults: &str, stage: Stage) -> Stage {
    stage.with_faults(faults.parse().unwrap())
}

#[test]
fn some_seed_disturbs_the_only_link() {
    let sweep = sweep(0..20, |stage| one_server(under("network", stage)));
    assert!(sweep.failures().count() >= 10, "{sweep}");
}

#[test]
fn every_kind_takes_effect_on_a_single_server_and_a_client_that_starts_later() {
    for kind in FaultKind::names_of(Family::Network) {
        let sweep = sweep(0..6, |stage| late_client(under(kind, stage)));
        assert!(sweep.faults().values().any(|counts| counts.bit > 0), "{kind}: {sweep}");
        assert!(sweep.failures().all(|run| matches!(run.verdict, Verdict::Violated(_))), "{kind}: {sweep}");
    }
}

#[test]
fn clients_of_a_cluster_are_faulted_too() {
    let sweep = sweep(0..40, async |stage: Stage| {
        idle(&stage, &["a", "b"]);
        late_client(under("cut_symmetric", stage)).await
    });
    assert!(sweep.failures().count() > 0, "{sweep}");
}

#[test]
fn a_fault_in_force_reaches_a_client_that_starts_and_ends_for_it_too() {
    for name in [CLIENTS, "client-1"] {
        let run = run(1, move |stage: Stage| async move {
            stage.machine("echo", echo);
            let kind = FaultKind::CutSymmetric { left: vec!["echo".into()], right: vec![name.into()] };
            let (nemesis, faults) = (stage.nemesis(), [Fault { at_ms: 0, for_ms: 2000, kind }]);
            let meanwhile = async {
                sleep(Duration::from_secs(1)).await;
                stage.client(fragile_client(1)).await.unwrap()
            };
            assert_eq!(tokio::join!(biased; nemesis.carry_out(&faults), meanwhile).1, Err("late".into()));
            stage.client(fragile_client(1)).await.unwrap()
        });
        assert_eq!((&run.verdict, run.faults.counts["cut_symmetric"].bit), (&Verdict::Held, 1), "{run}");
        assert_eq!(run.faults.spans[0].machines, ["echo", "client-1"]);
    }
}

#[test]
fn such_a_failure_replays_from_its_file_shrinks_and_is_explained() {
    let options = options(Staged::new("late", "cut_symmetric, clog".parse().unwrap(), late_client));
    let run = |plan| options.scenario.run(plan, Keep::default(), String::new()).unwrap();
    let mut outcomes = (0..20).map(|seed| run(options.scenario.plan(seed)));
    let failed = outcomes.find(|it| !it.result.violations.is_empty() && it.plan.faults.len() > 1).unwrap();
    let plan = Plan::from_toml(&failed.plan.to_toml()).unwrap();
    assert_eq!(run(plan.clone()).result.event_hash, failed.result.event_hash);
    let bands = failed.result.timeline.unwrap().faults;
    assert!(bands.iter().any(|band| band.nodes.contains(&"client-1".to_owned())), "{bands:?}");

    let (shrunk, _) = shrink::shrink(&options, &plan, Duration::from_secs(600), || ()).unwrap();
    assert_eq!(shrunk.plan.faults.len(), 1);
    let explanation = explain::explain(&options, &shrunk.plan, Duration::from_secs(600), || ()).unwrap();
    assert!(explanation.to_string().contains(shrunk.plan.faults[0].kind.name()), "{explanation}");
}
