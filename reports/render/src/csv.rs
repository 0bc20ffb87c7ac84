//! The seconds of a load, a line each, for spreadsheets and plots. Units are in the titles.

use crate::model::LoadSecond;
use std::fmt::Write;

const TITLES: &str = "at_seconds,warm_up,offered,sent,ok,failed,\
                      intended_p50_us,intended_p99_us,service_p50_us,service_p99_us\n";

/// The titles and a line for each second.
pub fn seconds(seconds: &[LoadSecond]) -> String {
    let mut text = TITLES.to_owned();
    for second in seconds {
        let LoadSecond { at_seconds, warm_up, offered, sent, ok, failed, .. } = second;
        let latencies =
            [second.intended_p50_us, second.intended_p99_us, second.service_p50_us, second.service_p99_us]
                .map(|latency| latency.to_string())
                .join(",");
        writeln!(text, "{at_seconds},{warm_up},{offered},{sent},{ok},{failed},{latencies}")
            .expect("a string takes everything");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_figure_stands_below_its_title() {
        let second = LoadSecond {
            at_seconds: 3.0,
            warm_up: true,
            offered: 1,
            sent: 2,
            ok: 3,
            failed: 4,
            intended_p50_us: 5,
            intended_p99_us: 6,
            service_p50_us: 7,
            service_p99_us: 8,
        };
        let text = seconds(&[second]);
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!(lines[1..], ["3,true,1,2,3,4,5,6,7,8"]);
        let titles: Vec<&str> = lines[0].split(',').collect();
        assert_eq!((titles.len(), titles[5], titles[9]), (10, "failed", "service_p99_us"));
    }
}
