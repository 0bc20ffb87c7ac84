//! Plain data in, bytes out. One report shows both verdicts of a Seedstorm run: does the system stay
//! correct when everything goes wrong, and how much load does it sustain? Nothing here reads a clock,
//! opens a file or knows where the data came from; the caller writes the bytes where it wants them.
//!
//! Reading order:
//!
//! | module | what it is |
//! |---|---|
//! | [`model`] | the data; its JSON form is `report.json` |
//! | `record` | the typed facts of runs, which that data carries |
//! | [`verdict`] | what the data amounts to, and the exit code |
//! | [`causes`] | failures that seem to have one cause |
//! | `fault_kinds` | which kinds of faults stand for each other |
//! | [`marks`] | facts about runs that the model has no field for |
//! | `known` | what all formats say of findings that are set aside, and of ages and notes |
//! | `warnings`, `overview` | what is suspicious and not proven; the list that a report opens with |
//! | `coverage`, `digest` | how much of a flow was tried; the warnings and notes that its report shows unasked |
//! | `by_request` | what all formats say of a step's requests, limits and errors |
//! | `repeats` | what counts of a rate that was driven several times |
//! | [`knee`] | where a load bends, by three rules |
//! | `bottleneck` | what limits it there |
//! | [`window`] | the operations that show a history not to be linearizable |
//! | [`comparison`] | a load against that of an earlier report |
//! | [`json`], [`junit`], [`markdown`], [`terminal`], [`html`] | one form each |
//! | [`bundle`] | all files of a report directory at once |
//! | [`csv`], [`hgrm`] | the results of a load test, for other programs |
//! | [`mutants`] | which known bugs are found |
//! | [`recording`] | every event of one seed, for its timeline ([`html::recording`]) |
//! | [`story`] | how a run came to fail, in words |
//! | `story_text`, `listed` | what all formats share of a story, and of the violations of a run |
//! | [`sarif`], [`annotations`] | findings alone, each at its line of the sources |
//! | [`shards`] | campaigns on several machines, and their merged report |
//! | [`trend`] | campaigns over time |
//! | [`bisection`] | which of their cases are bisected, and what came of it |
//! | [`journey`] | the rate that each stage of an architecture sustains |
//! | `folded` | results of long campaigns, taken in one by one |
//! | `slices` | a load over time, in bounded space |
//! | [`histograms`] | histograms that several generators can be merged from |
//! | [`extremes`] | the longest outages and the slowest seeds |
//! | `changes` | what is different from an earlier report |
//! | `score` | the detection score in summaries and trends |
//! | `findings` | what is to be looked at in the code, for forms that point there |
//! | `subject` | what a report is about, and the build that it comes from |
//! | `totals`, `format` | sums and number formats that the forms share |
//! | `sample` | invented reports, for tests and for looking at the pages |

pub mod bisection;
#[doc(hidden)]
pub mod bottleneck;
pub mod causes;
pub mod comparison;
pub mod knee;
pub mod model;
#[doc(hidden)]
pub mod record;
pub mod verdict;

pub mod annotations;
pub mod bundle;
pub mod csv;
pub mod hgrm;
pub mod html;
pub mod json;
pub mod junit;
pub mod markdown;
pub mod marks;
pub mod mutants;
pub mod recording;
pub mod sarif;
pub mod story;
pub mod terminal;

mod by_request;
mod changes;
mod coverage;
pub mod cycle;
mod digest;
pub mod extremes;
mod fault_kinds;
mod findings;
mod folded;
mod format;
mod gaps;
pub mod histograms;
pub mod journey;
mod known;
mod listed;
mod overview;
mod repeats;
mod score;
pub mod shards;
mod slices;
mod smallest;
#[cfg(test)]
mod snapshot_tests;
#[cfg(test)]
mod story_tests;
mod story_text;
mod subject;
mod totals;
pub mod trend;
mod warnings;
pub mod window;

#[doc(hidden)]
pub mod sample;
