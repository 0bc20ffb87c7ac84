//! One screen at the end of a run: both verdicts, the key figures, what failed and how to replay it, the
//! load steps, and what to type next.
//!
//! At most 100 columns and about 40 lines besides stories; long lists are cut and say so. Commands and paths are never
//! cut or wrapped, because they are there to be copied. Leaves out everything over time, and reading the
//! terminal's size or abilities: the caller says whether to colour.

use crate::causes::{Cause, causes};
use crate::format::{clip, count, duration, list, plural, rate};
use crate::known::Remark;
use crate::model::{Report, SimulationReport, StepBreakdown};
use crate::overview::overview;
use crate::totals::Campaign;
use crate::verdict::{Half, HalfVerdict, Verdict};

mod failure;
mod flows;
mod paint;
mod requests;
mod steps;

pub use failure::story;
use paint::{Colour, Paint, plain};
pub use steps::faults_beside;

/// The note that belongs beside every table or chart of latencies.
pub const DUE: &str = "Latency counts from the moment a request was due.";

const WIDTH: usize = 100;
/// Causes of failures that are spelled out.
const MOST_CAUSES: usize = 3;
/// Lines of the list below the verdict.
const MOST_ITEMS: usize = 12;
/// Causes that are spelled out if they have a story.
const MOST_NAMED_CAUSES: usize = 10;

/// What the screen needs to know besides the report.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// Colour with ANSI escapes.
    pub colour: bool,
    /// Where the page was written.
    pub page: Option<String>,
}

/// The screen, with a line break at its end.
pub fn screen(report: &Report, options: &Options) -> String {
    screen_by_request(report, &[], options)
}

/// The same with the figures of each request and limit.
pub fn screen_by_request(report: &Report, breakdowns: &[StepBreakdown], options: &Options) -> String {
    screen_after(report, breakdowns, options, false)
}

/// The same where a part of the results may be lost, as for [`Verdict::exit_code_after`].
#[doc(hidden)]
pub fn screen_after(
    report: &Report,
    breakdowns: &[StepBreakdown],
    options: &Options,
    is_lost: bool,
) -> String {
    let verdict = Verdict::of(report);
    let paint = Paint { on: options.colour };
    let mut lines = heading(report, &verdict, paint);
    if let Some(simulation) = &report.simulation {
        lines.extend(overview_lines(simulation, paint));
        let has_trials = !simulation.record().grid.is_empty();
        lines.extend(if has_trials {
            flows::lines(simulation, paint)
        } else {
            simulation_lines(simulation, paint)
        });
        lines.extend(failure_lines(simulation, paint));
    }
    if let Some(load) = &report.load {
        lines.extend(steps::lines(load, breakdowns, paint));
    }
    lines.push(String::new());
    lines.push(last_line(report, verdict.exit_code_after(is_lost), options, paint));
    lines.join("\n") + "\n"
}

fn heading(report: &Report, verdict: &Verdict, paint: Paint) -> Vec<String> {
    let line = report.build_line();
    let mut lines = vec![format!("{}  {}", paint.bold("Seedstorm"), paint.dim(&clip(&line, WIDTH - 11)))];
    if report.interrupted {
        let text = "INTERRUPTED: the results cover only what ran.";
        lines.push(paint.colour(Colour::Yellow, text));
    }
    lines.push(String::new());
    // Half of the report is all that was asked for, as a rule.
    if report.simulation.is_some() || report.load.is_none() {
        lines.extend(verdict_lines("simulation", &verdict.simulation, paint));
    }
    if report.load.is_some() || report.simulation.is_none() {
        lines.extend(verdict_lines("load", &verdict.load, paint));
    }
    lines
}

fn verdict_lines(name: &str, half: &Half, paint: Paint) -> Vec<String> {
    let label = format!("{:<13}", half.verdict.label());
    let colour = colour_of(half.verdict);
    let mut lines = Vec::new();
    for (index, text) in wrap(&half.sentence, WIDTH - 27, 3).into_iter().enumerate() {
        lines.push(match index {
            0 => format!("{name:<12}{}  {text}", paint.colour(colour, &label)),
            _ => format!("{:27}{text}", ""),
        });
    }
    lines
}

fn colour_of(verdict: HalfVerdict) -> Colour {
    match verdict {
        HalfVerdict::Held => Colour::Green,
        HalfVerdict::Violated | HalfVerdict::LoadMissed | HalfVerdict::LoadWorse => Colour::Red,
        HalfVerdict::HarnessFault | HalfVerdict::Vacuous | HalfVerdict::LoadInvalid => Colour::Yellow,
        HalfVerdict::NotRun => Colour::Grey,
    }
}

fn overview_lines(simulation: &SimulationReport, paint: Paint) -> Vec<String> {
    let (mut items, mut lines) = (overview(simulation), Vec::new());
    items.sort_by_key(|item| item.verdict == Some(HalfVerdict::Held));
    for item in items.iter().take(MOST_ITEMS) {
        let colour = item.verdict.map_or(Colour::Yellow, colour_of);
        for (index, line) in wrap(&item.text, WIDTH - 4, 6).iter().enumerate() {
            lines.push(format!("{}{}", if index == 0 { "  " } else { "    " }, paint.colour(colour, line)));
        }
        let evidence = item.evidence.iter().flat_map(|text| wrap(text, WIDTH - 4, 3));
        lines.extend(
            evidence.chain(item.replay.iter().map(|it| paint.bold(it))).map(|line| format!("    {line}")),
        );
    }
    if items.len() > MOST_ITEMS {
        lines.push(format!("  and {} more, in the report", items.len() - MOST_ITEMS));
    }
    lines
}

fn simulation_lines(simulation: &SimulationReport, paint: Paint) -> Vec<String> {
    let campaign = Campaign::of(simulation);
    let mut lines = vec![String::new()];
    let title = format!(
        "{}, from seed {}, {}, {}",
        simulation.scenario,
        simulation.first_seed,
        plural(simulation.jobs as u64, "worker"),
        duration(simulation.elapsed_seconds)
    );
    lines.push(format!("{}  {}", paint.bold("Simulation"), clip(&plain(&title), WIDTH - 12)));
    lines.extend(time_line(&campaign, simulation));
    lines.extend(operation_line(&campaign));
    lines.push(fault_line(&campaign));
    lines.extend(simulation.ages_text().map(|text| format!("  {text}")));
    lines.extend(memory_line(simulation));
    lines.extend(state_line(&campaign));
    let toothless = campaign.toothless();
    let missing = &campaign.missing;
    if !missing.is_empty() && missing.is_fine() {
        let text = format!("too few seeds to affect the verdict: {}", missing.text(4));
        lines.push(format!("  {}", paint.dim(&clip(&text, WIDTH - 2))));
    } else if missing.is_empty() && !toothless.is_empty() {
        let text = format!("injected but never took effect, so untested: {}", list(&toothless, 6));
        lines.push(format!("  {}", paint.colour(Colour::Yellow, &clip(&text, WIDTH - 2))));
    }
    let unreached = campaign.unreached();
    if !unreached.is_empty() {
        let text = format!("never reached: {}", plain(&list(&unreached, 6)));
        lines.push(format!("  {}", paint.colour(Colour::Yellow, &clip(&text, WIDTH - 2))));
    }
    lines.extend(simulation.remarks().iter().flat_map(|remark| remark_lines(remark, paint)));
    lines
}

fn failure_lines(simulation: &SimulationReport, paint: Paint) -> Vec<String> {
    let (causes, mut lines, mut rest) = (causes(simulation), Vec::new(), Vec::new());
    for (number, cause) in causes.iter().enumerate() {
        if let Some(damage) = cause.shown.damage().filter(|_| number < MOST_NAMED_CAUSES) {
            lines.extend(flows::cause((number + 1, cause, &damage), simulation, paint));
        } else if number < MOST_CAUSES || number < MOST_NAMED_CAUSES && cause.story().is_some() {
            lines.extend(failure::one_cause(cause, simulation, paint));
        } else if cause.shown.law.is_empty() || cause.title().is_some() || number >= MOST_NAMED_CAUSES {
            rest.extend(cause.seeds());
        } else {
            let text = format!("  another cause, in seed {}: {}", list(&cause.seeds(), 2), cause.shown.law);
            lines.push(clip(&plain(&text), WIDTH));
        }
    }
    if !rest.is_empty() {
        lines.push(clip(&format!("  more failures: seeds {}", list(&rest, 8)), WIDTH));
    }
    lines
}

fn remark_lines(Remark { text, is_warning, .. }: &Remark, paint: Paint) -> Vec<String> {
    let line = |(index, line): (usize, String)| {
        let line = if *is_warning { paint.colour(Colour::Yellow, &line) } else { line };
        format!("{}{line}", if index == 0 { "  " } else { "    " })
    };
    wrap(text, WIDTH - 4, 6).into_iter().enumerate().map(line).collect()
}

/// Simulated time and what happened in it, as far as it was measured.
fn time_line(campaign: &Campaign, simulation: &SimulationReport) -> Option<String> {
    let mut parts = Vec::new();
    if campaign.simulated_seconds > 0.0 {
        let speed = Some(campaign.speed(simulation)).filter(|speed| speed.is_finite());
        let speed = speed.map(|speed| format!(" ({}x real time)", rate(speed))).unwrap_or_default();
        parts.push(format!("{} simulated{speed}", duration(campaign.simulated_seconds)));
    }
    let counts = [(campaign.events, "event"), (campaign.elections, "election")];
    parts.extend(
        counts.into_iter().filter(|(number, _)| *number > 0).map(|(number, noun)| plural(number, noun)),
    );
    (!parts.is_empty()).then(|| format!("  {}", parts.join(", ")))
}

fn operation_line(campaign: &Campaign) -> Option<String> {
    let operations = &campaign.operations;
    let [ok, rejected, unknown] = [operations.ok, operations.rejected, operations.unknown].map(count);
    (campaign.all_operations() > 0)
        .then(|| format!("  operations: {ok} ok, {rejected} rejected, {unknown} unknown"))
}

/// Memory of the processes of a campaign, at most and at the end.
fn memory_line(simulation: &SimulationReport) -> Option<String> {
    let memory = simulation.memory.filter(|memory| memory.worker_peak_bytes > 0)?;
    let mib = |bytes: u64| count(bytes >> 20);
    let deaths = match memory.worker_deaths {
        0 => String::new(),
        deaths => format!("; {} died", plural(deaths, "worker")),
    };
    Some(format!(
        "  memory: worker {} MiB peak, {} final; main process {} MiB peak, {} final{deaths}",
        mib(memory.worker_peak_bytes),
        mib(memory.worker_last_bytes),
        mib(memory.own_peak_bytes),
        mib(memory.own_last_bytes),
    ))
}

/// How many of the states that the code names were reached.
fn state_line(campaign: &Campaign) -> Option<String> {
    let all = campaign.states.len() as u64;
    let reached = campaign.states.iter().filter(|state| state.reached > 0).count() as u64;
    (all > 0).then(|| format!("  coverage points: {} of {} reached", count(reached), count(all)))
}

fn fault_line(campaign: &Campaign) -> String {
    let kinds = campaign.faults.iter().filter(|fault| fault.fired > 0).count() as u64;
    let planned = campaign.fault_sum(|fault| fault.armed);
    if planned == 0 {
        return "  faults: none injected".to_owned();
    }
    format!(
        "  faults: {} planned, {} injected ({}), {} took effect",
        count(planned),
        count(campaign.fault_sum(|fault| fault.fired)),
        plural(kinds, "kind"),
        count(campaign.fault_sum(|fault| fault.bit))
    )
}

fn last_line(report: &Report, exit_code: u8, options: &Options, paint: Paint) -> String {
    let mut parts = vec![format!("exit code {exit_code}")];
    parts.extend(options.page.as_ref().map(|page| format!("page: {}", plain(page))));
    let next =
        report.simulation.as_ref().and_then(|simulation| causes(simulation).first().map(Cause::next_command));
    if let Some(command) = next.filter(|command| !command.is_empty()) {
        parts.push(format!("next: {}", paint.bold(command)));
    }
    let text = parts.join("   ");
    // A page and a command on one line if they fit; a command is never broken.
    if paint::visible_width(&text) <= WIDTH { text } else { parts.join("\n") }
}

/// `text` in at most `most` lines of `width` columns, broken at spaces, and within a word that fills a line; the last one shows a cut.
fn wrap(text: &str, width: usize, most: usize) -> Vec<String> {
    let mut lines: Vec<String> = vec![String::new()];
    let words: Vec<Vec<char>> = text.split_whitespace().map(|word| plain(word).chars().collect()).collect();
    for word in words.iter().flat_map(|word| word.chunks(width)) {
        let taken = lines.last().map_or(0, |line| line.chars().count());
        let fits = taken == 0 || taken + 1 + word.len() <= width;
        if !fits {
            lines.push(String::new());
        }
        if let Some(line) = lines.last_mut() {
            if !line.is_empty() {
                line.push(' ');
            }
            line.extend(word);
        }
    }
    if lines.len() > most {
        lines.truncate(most);
        if let Some(last) = lines.last_mut() {
            *last += " …";
        }
    }
    lines.into_iter().map(|line| clip(&line, width)).collect()
}

#[cfg(test)]
mod tests;
