//! A run is the same until a fault begins, whatever becomes of that fault and of those after it.

use rt::net::{TcpListener, TcpStream};
use rt::sim::trace::Event;
use rt::time::{Instant, sleep_until, timeout};
use seedstorm::draw::{DrawInput, add_aimed, draw};
use seedstorm::plan::{CLIENTS, WorldKnobs};
use seedstorm::prelude::*;
use seedstorm::stage::FaultSource;
use seedstorm::{Fault, FaultProfile};
use std::io;
use std::path::Path;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const MACHINES: [&str; 3] = ["a", "b", "c"];
const LOAD_MS: u64 = 3000;

fn store(byte: u8) -> io::Result<()> {
    rt::disk::create_durable_dir(Path::new("/data"))?;
    let file = rt::disk::open(Path::new("/data/last"))?;
    file.write_at(0, &[byte]).and_then(|()| file.sync())
}

async fn server() -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        rt::spawn(async move {
            let byte = stream.read_u8().await?;
            let is_stored = rt::task::blocking(move || store(byte)).await.is_ok();
            rt::sometimes!(byte % 8 == 7, "prefixes: an eighth request");
            stream.write_u8(is_stored.into()).await
        });
    }
}

/// All clients wake at the same nanoseconds, where only the order of their timers says who is first.
async fn client(server: &str, start: Instant) {
    for round in 1..=u8::MAX {
        sleep_until(start + Duration::from_millis(100) * round.into()).await;
        let ask = async {
            let mut stream = TcpStream::connect(format!("{server}:7")).await?;
            stream.write_u8(round).await?;
            stream.read_u8().await
        };
        let _ = timeout(Duration::from_millis(90), ask).await;
    }
}

fn events(seed: u64, faults: Vec<Fault>) -> Vec<Event> {
    let options = rt::sim::Options { keep_events: true, ..WorldKnobs::of_seed(seed).options() };
    let observed = seedstorm::observe(seed, options, async move |stage: Stage| {
        let (stage, start) = (stage.with_faults(FaultSource::plan(faults)), Instant::now());
        for name in MACHINES {
            stage.machine(name, server);
            stage.client(client(name, start));
        }
        stage.inject_faults_throughout(Duration::from_millis(LOAD_MS)).await;
    });
    observed.unwrap().events.into_iter().map(|(event, _)| event).collect()
}

fn faults(seed: u64) -> Vec<Fault> {
    let input = DrawInput {
        machines: MACHINES.map(str::to_owned).into(),
        clients: vec!["client-1".into(), CLIENTS.into()],
        selectors: Vec::new(),
        duration_ms: LOAD_MS,
        max_faults: 10,
        kinds: FaultProfile::Swarm.kinds(),
    };
    let mut faults = draw(seed, &input);
    add_aimed(seed, &input, &mut faults);
    // Short, so that earlier ones also end before the later ones begin.
    faults.into_iter().map(|fault| Fault { for_ms: 1 + fault.for_ms / 10, ..fault }).collect()
}

#[test]
#[cfg(feature = "second-tier")]
fn dropping_changing_or_adding_later_faults_changes_no_event_before_them() {
    let mut futures_that_differ = 0;
    for seed in 0..40 {
        let all = faults(seed);
        let from_ms = all[seed as usize % all.len()].at_ms;
        let (earlier, later): (Vec<Fault>, Vec<Fault>) =
            all.iter().cloned().partition(|it| it.at_ms < from_ms);
        let moved = |fault: Fault| Fault { at_ms: from_ms + fault.at_ms % (LOAD_MS - from_ms + 1), ..fault };
        let others: Vec<Fault> = faults(seed + 1000).into_iter().map(moved).collect();
        let before = |events: &[Event]| events.partition_point(|event| event.at_ns < from_ms * 1_000_000);

        let original = events(seed, all);
        assert!(before(&original) > 10, "seed {seed} has too little to compare");
        for (change, faults) in [
            ("dropped", earlier.clone()),
            ("changed", [&earlier[..], &others].concat()),
            ("added in front", [others, earlier, later].concat()),
        ] {
            let varied = events(seed, faults);
            let prefixes = (&original[..before(&original)], &varied[..before(&varied)]);
            let first = prefixes.0.iter().zip(prefixes.1).find(|(one, other)| one != other);
            assert!(prefixes.0 == prefixes.1, "seed {seed}, {change} from {from_ms} ms on: {first:?}");
            futures_that_differ += u32::from(varied != original);
        }
    }
    assert!(futures_that_differ > 100, "{futures_that_differ} of 120");
}
