//! Percentiles as `HdrHistogram` writes them, in milliseconds: its plotter draws them, several files in one picture.
//!
//! Leaves out the standard deviation, which a report does not hold and no plot needs.

use crate::model::{LatencySummary, LoadReport};
use std::fmt::Write;

/// The latencies from the due time at the rate that a load was to reach; of several such steps, of the last. If it was
/// not driven, those of the last step.
pub fn of_load(load: &LoadReport) -> Option<String> {
    let at_target = load.steps.iter().rfind(|step| step.target_rps == load.target_rps);
    at_target.or(load.steps.last()).map(|step| percentiles(&step.intended))
}

/// A percentile distribution.
pub fn percentiles(latencies: &LatencySummary) -> String {
    let ms = |us: f64| us / 1_000.0;
    let mut text =
        format!("{:>12} {:>14} {:>10} {:>14}\n\n", "Value", "Percentile", "TotalCount", "1/(1-Percentile)");
    for (percentile, us) in &latencies.curve {
        let share = percentile / 100.0;
        let count = (share * latencies.count as f64).round();
        write!(text, "{:12.3} {share:14.12} {count:10.0}", ms(*us as f64)).expect(ROOM);
        if share < 1.0 {
            write!(text, " {:14.2}", 1.0 / (1.0 - share)).expect(ROOM);
        }
        text.push('\n');
        // Everything is told once the highest was: the curve goes on in ever smaller steps.
        if share >= 1.0 {
            break;
        }
    }
    writeln!(text, "#[Mean    = {:12.3}]", ms(latencies.mean_us)).expect(ROOM);
    writeln!(
        text,
        "#[Max     = {:12.3}, Total count    = {:12}]",
        ms(latencies.max_us as f64),
        latencies.count
    )
    .expect(ROOM);
    text
}

const ROOM: &str = "a string takes everything";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::LoadStep;

    fn latencies(max_us: u64) -> LatencySummary {
        let curve = vec![(25.0, 1_000), (75.0, 2_500), (100.0, max_us), (100.0, max_us)];
        LatencySummary { count: 4, mean_us: 2_250.0, max_us, curve, ..LatencySummary::default() }
    }

    #[test]
    fn the_plotter_reads_it() {
        let expected = "       Value     Percentile TotalCount 1/(1-Percentile)

       1.000 0.250000000000          1           1.33
       2.500 0.750000000000          3           4.00
       3.000 1.000000000000          4
#[Mean    =        2.250]
#[Max     =        3.000, Total count    =            4]
";
        assert_eq!(percentiles(&latencies(3_000)), expected);
    }

    #[test]
    fn it_is_that_of_the_target_rate() {
        let step =
            |target_rps, max_us| LoadStep { target_rps, intended: latencies(max_us), ..LoadStep::default() };
        let steps = vec![step(200.0, 3_000), step(500.0, 4_000), step(550.0, 9_000)];
        let mut load = LoadReport { target_rps: 500.0, steps, ..LoadReport::default() };
        assert!(of_load(&load).is_some_and(|text| text.contains("\n       4.000 1.0")));
        load.target_rps = 600.0;
        assert!(of_load(&load).is_some_and(|text| text.contains("\n       9.000 1.0")));
        assert_eq!(of_load(&LoadReport::default()), None);
    }
}
