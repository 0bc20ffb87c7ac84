//! The same figures of another binary `node`, an older one for instance, and of the programs beside it, in turn
//! with ours: run by run, each on a fresh cluster, so that a machine that slows down slows both.

use super::place::Place;
use super::table::{Rival, Row};
use super::{Figure, FiguresOptions, median};
use server::{print, println};
use std::path::Path;

/// Measures a figure; beside `other` if there is one.
///
/// # Errors
/// If ours cannot be measured. Of the other one it is said, and the figure is not known.
pub(super) fn measure(
    figure: Figure,
    place: &Place,
    options: &FiguresOptions,
    other: Option<&Path>,
) -> anyhow::Result<Vec<Row>> {
    let Some(node) = other else { return figure.measure(place, options) };
    let once = FiguresOptions { rounds: 1, node: Some(node.to_owned()), ..options.clone() };
    let mut beside = Place::new(&once)?;
    (beside.etcd, beside.victoria, beside.duckdb) = (None, None, false);
    let (mut ours, mut others) = (Vec::new(), Vec::new());
    for _ in 0..options.rounds {
        ours.push(figure.measure(place, &once)?);
        print!("the other node:");
        match figure.measure(&beside, &once) {
            Ok(rows) => others.push(rows),
            Err(error) => println!("not measured: {error:#}"),
        }
    }
    for why in others.iter().flatten().filter_map(|row| row.spoiled.as_ref()) {
        println!("the other node: {why}");
    }
    let rows = ours.last().cloned().unwrap_or_default();
    Ok(rows.into_iter().enumerate().map(|(number, row)| middle(row, number, &ours, &others)).collect())
}

/// The row of this number, of all runs.
fn middle(last: Row, number: usize, ours: &[Vec<Row>], others: &[Vec<Row>]) -> Row {
    let runs = || ours.iter().filter_map(|rows| rows.get(number));
    let rivals: Vec<Rival> = runs().filter_map(|row| row.rival).collect();
    let figure = median(rivals.iter().map(|rival| rival.figure).collect());
    let other: Vec<f64> = others.iter().filter_map(|rows| rows.get(number)).map(|row| row.ours).collect();
    let figures = || runs().map(|row| row.ours);
    Row {
        ours: median(figures().collect()),
        spread: Some([figures().fold(f64::INFINITY, f64::min), figures().fold(f64::NEG_INFINITY, f64::max)]),
        rival: rivals.first().map(|rival| Rival { figure, ..*rival }),
        other: (!other.is_empty()).then(|| median(other)),
        spoiled: runs().find_map(|row| row.spoiled.clone()),
        ..last
    }
}
