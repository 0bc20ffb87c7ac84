//! A file for each row of the table. Its `draw` gives `None` if it has nothing for this system, or would be unfair to it.

mod calendar;
mod clock_steps;
mod deploys;
mod disk;
mod durability;
mod edge_values;
mod first_start_sites;
mod growth;
mod interruptions;
mod lifetimes;
mod mixture;
mod more_data;
mod one_call;
mod one_operation;
mod operation_sites;
mod outages;
mod overlaps;
mod overload;
mod pools;
mod preemption;
mod races;
mod recovery_sites;
mod restarts;
mod serving_sites;
mod stalls;
mod succession;
mod upgrades;

use super::aims::{Aim, Batch, Pass, at_visit, waiting};
use super::clues;
use super::draft::{Beginning, Company, Draft};
use super::draw::{Draw, LONGEST_CUT_MS, Length, TAIL_MS};
use super::target::{FULL_LOAD_MS, action};
use crate::techniques::{Technique, table};
pub(super) use calendar::start_date;

pub(super) fn draw(technique: &Technique, draw: &mut Draw<'_>) -> Option<Draft> {
    macro_rules! by_name {
        ($($name:ident $class:ident $weights:tt $joins:ident $about:literal)+) => {
            match technique.name {
                $(stringify!($name) => $name::draw(draw),)+
                _ => None,
            }
        };
    }
    table!(by_name)
}
