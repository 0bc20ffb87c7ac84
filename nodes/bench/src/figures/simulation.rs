//! The speed of the simulation: of one core, and of the hundred seeds that the main command runs.

use super::place::Place;
use super::table::{Bar, Peer, Row};
use super::{FiguresOptions, median};
use anyhow::Context;
use seedstorm_console::println;
use std::process::{Command, Output};
use std::time::Instant;

const SEEDS_S: f64 = 2.0;

pub(super) fn measure(place: &Place, options: &FiguresOptions) -> anyhow::Result<Vec<Row>> {
    println!();
    let (mut speeds, mut seconds) = (Vec::new(), Vec::new());
    for round in 1..=options.rounds {
        let bench = storm(place, &["bench", "--no-real", "--determinism", "0", "--seeds", "10"])?;
        let text = String::from_utf8_lossy(&bench.stdout).into_owned();
        let speed = speed(&text).with_context(|| format!("`storm bench` told no speed:\n{text}"))?;
        let began = Instant::now();
        let sweep = storm(place, &["sweep", "--seeds", "100"])?;
        let took = began.elapsed().as_secs_f64();
        anyhow::ensure!(sweep.status.success(), "some seeds failed, so the speed cannot be measured");
        println!("simulation round {round}: {speed:.0} simulated seconds a second, 100 seeds in {took:.1} s");
        speeds.push(speed);
        seconds.push(took);
    }
    let row = |name, unit, ours, bar| Row::new(name, unit, median(ours), bar);
    Ok(vec![
        row("simulation, one core", "s/s", speeds, Bar::AtLeastTimes(5.0, Peer::Other)),
        row("100 seeds", "s", seconds, Bar::AtMost(SEEDS_S)),
    ])
}

fn storm(place: &Place, arguments: &[&str]) -> anyhow::Result<Output> {
    let program = place.beside("storm")?;
    let folder = place.fresh_folder("storm")?;
    let output = Command::new(&program).args(arguments).current_dir(folder).output();
    output.with_context(|| format!("running {}", program.display()))
}

/// The line `speed      1234 simulated seconds a wall second …`.
fn speed(text: &str) -> Option<f64> {
    text.lines().find_map(|line| line.strip_prefix("speed ")?.split_whitespace().next()?.parse().ok())
}
