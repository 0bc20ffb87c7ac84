//! What was to be reached, and what was. Pure.

use super::echo::Seen;
use super::rivals::{OfEach, Rival};

/// Largest error of the rate.
const RATE_ERROR: f64 = 0.001;
/// Latest median wake of the pacer.
const LAG_US: u64 = 100;
/// Largest error of the 99th percentile while the server stood still.
const P99_ERROR: f64 = 0.05;
/// Most that the generator may grow for each further request of a run with faults. Keeping each took 40 bytes.
const GROWTH_BYTES: f64 = 4.0;

/// A line of the table.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Row {
    what: String,
    /// Empty if the figure is only there for comparison.
    bar: String,
    ours: String,
    /// `None`: there is nothing to compare it with.
    is_reached: Option<bool>,
    /// Figures of the others, where there are any.
    others: OfEach<String>,
}

impl Row {
    /// How far the rate that the server saw lies from the one that was asked for.
    pub(super) fn of_rate(rate: u64, ours: Seen, others: OfEach<Seen>) -> Self {
        let error = |seen: Seen| rate_error(seen, rate as f64);
        Self {
            what: format!("rate error at {rate}/s"),
            bar: format!("<= {} %", RATE_ERROR * 100.0),
            ours: percent(error(ours)),
            is_reached: Some(error(ours) <= RATE_ERROR),
            others: others.map(|seen| seen.map(|seen| percent(error(seen)))),
        }
    }

    /// The same, of arrivals that each begin a flow.
    pub(super) fn of_flow_rate(rate: u64, ours: Seen) -> Self {
        Self { what: format!("rate error at {rate} flows/s"), ..Self::of_rate(rate, ours, OfEach::default()) }
    }

    /// CPU seconds for each request, of which ours may be `share` of k6's.
    pub(super) fn beside_k6(what: &str, share: f64, ours_and_k6: Option<(f64, f64)>) -> Self {
        let figure = |(ours, k6): (f64, f64)| format!("{:.1} µs ({:.2} x)", ours * 1e6, ours / k6);
        Self {
            what: what.to_owned(),
            bar: format!("<= {share} x k6"),
            ours: ours_and_k6.map_or("unknown".to_owned(), figure),
            is_reached: ours_and_k6.map(|(ours, k6)| ours / k6 <= share),
            others: OfEach::default(),
        }
    }

    /// Bytes of memory for each request that a longer run has more.
    pub(super) fn of_growth(bytes: Option<f64>) -> Self {
        Self {
            what: "growth per request, faults".to_owned(),
            bar: format!("<= {GROWTH_BYTES} bytes"),
            ours: bytes.map_or("unknown".to_owned(), |bytes| format!("{bytes:.1} bytes")),
            is_reached: bytes.map(|bytes| bytes <= GROWTH_BYTES),
            others: OfEach::default(),
        }
    }

    /// The median wake of the pacer, in microseconds.
    pub(super) fn of_lag(lag_us: u64) -> Self {
        Self {
            what: "median pacer lag".to_owned(),
            bar: format!("<= {LAG_US} µs"),
            ours: format!("{lag_us} µs"),
            is_reached: Some(lag_us <= LAG_US),
            others: OfEach::default(),
        }
    }

    /// 99th percentiles in seconds, of measurements that took so many seconds, while the server stood still for some.
    pub(super) fn of_freeze(rate: u64, seconds: f64, frozen: f64, ours: f64, others: OfEach<f64>) -> Self {
        let truth = frozen_p99(seconds, frozen);
        let ms = |seconds: f64| format!("{:.1} ms", seconds * 1e3);
        Self {
            what: format!("p99 at {rate}/s, frozen for 1 s"),
            bar: format!("{:.0} ms ± {:.0} %", truth * 1e3, P99_ERROR * 100.0),
            ours: ms(ours),
            is_reached: Some((ours / truth - 1.0).abs() <= P99_ERROR),
            others: others.map(|p99| p99.map(ms)),
        }
    }

    /// Requests for each second of processor time: ours and those of `wrk` in each turn, and the last ones of the others.
    /// It shows the median ratio, which is to reach the `least`, and their range.
    pub(super) fn of_cost(
        (what, least): (&str, Option<f64>),
        pairs: &[(f64, Option<f64>)],
        others: OfEach<f64>,
    ) -> Self {
        let figure = |each: f64| format!("{each:.0}");
        let mut shares = Vec::from_iter(pairs.iter().filter_map(|(ours, wrk)| Some(ours / (*wrk)?)));
        shares.sort_by(f64::total_cmp);
        let median = shares.get(shares.len().saturating_sub(1) / 2);
        Self {
            what: what.to_owned(),
            bar: least.map(|least| format!(">= {least} x wrk")).unwrap_or_default(),
            ours: match median {
                Some(median) => format!("{median:.2} ({:.2}-{:.2})", shares[0], shares[shares.len() - 1]),
                None => pairs.last().map_or("unknown".to_owned(), |(ours, _)| figure(*ours)),
            },
            is_reached: median.zip(least).map(|(median, least)| *median >= least),
            others: others.map(|each| each.map(figure)),
        }
    }
}

/// Even arrivals span one gap less than there are arrivals.
fn rate_error(seen: Seen, rate: f64) -> f64 {
    if seen.requests < 2 || seen.seconds <= 0.0 {
        return 1.0;
    }
    ((seen.requests - 1) as f64 / seen.seconds / rate - 1.0).abs()
}

/// Of requests that are due evenly, who comes `t` after the server stopped waits for the rest of its stop. So a
/// hundredth of all wait longer than the stop without a hundredth of the whole time.
fn frozen_p99(seconds: f64, frozen: f64) -> f64 {
    frozen - 0.01 * seconds
}

fn percent(share: f64) -> String {
    format!("{:.3} %", share * 100.0)
}

/// 3 if a bar was missed, else 2 if one could not be judged, else 0.
pub(super) fn exit_code(rows: &[Row]) -> u8 {
    let code = |row: &Row| match row.is_reached {
        Some(true) => 0,
        None => 2,
        Some(false) => 3,
    };
    rows.iter().filter(|row| !row.bar.is_empty()).map(code).max().unwrap_or(2)
}

/// The table, at most 110 columns wide.
pub(super) fn text(rows: &[Row]) -> String {
    let [wrk, oha, hey, goose] = Rival::ALL.map(Rival::name);
    let mut text = line(["", "goal", "loadgen", "", wrk, oha, hey, goose]);
    for row in rows {
        let word = match row.is_reached {
            Some(true) => "PASS",
            Some(false) => "FAIL",
            None if row.bar.is_empty() => "",
            None => "UNKNOWN",
        };
        let [wrk, oha, hey, goose] = row.others.each_ref().map(|other| other.as_deref().unwrap_or("-"));
        text += &line([&row.what, &row.bar, &row.ours, word, wrk, oha, hey, goose]);
    }
    text
}

fn line([what, bar, ours, word, wrk, oha, hey, goose]: [&str; 8]) -> String {
    let line = format!("{what:<30}{bar:>15}{ours:>17} {word:<8}{wrk:>9}{oha:>10}{hey:>10}{goose:>10}");
    format!("{}\n", line.trim_end())
}

#[cfg(test)]
mod tests {
    use super::*;

    const LEVEL: (&str, Option<f64>) = ("", Some(1.0));

    #[test]
    fn the_bars_are_where_they_are_said_to_be() {
        let seen = |requests, seconds| Seen { requests, seconds };
        let rate = |seen| Row::of_rate(200, seen, OfEach::default()).is_reached;
        assert_eq!(rate(seen(1_001, 5.0)), Some(true));
        assert_eq!(rate(seen(1_001, 5.004)), Some(true));
        assert_eq!(rate(seen(1_001, 5.006)), Some(false));
        assert_eq!(rate(seen(999, 5.0)), Some(false));
        assert_eq!(rate(seen(0, 0.0)), Some(false));
        assert_eq!((Row::of_lag(100).is_reached, Row::of_lag(101).is_reached), (Some(true), Some(false)));
        // 1 % of 5 s is 50 ms.
        let freeze = |p99| Row::of_freeze(2_000, 5.0, 1.0, p99, [None, None, Some(0.003), None]).is_reached;
        assert_eq!([0.90, 0.905, 0.99, 1.0].map(freeze), [Some(false), Some(true), Some(true), Some(false)]);
        let cost = |ours: &[f64], wrk| {
            Row::of_cost(LEVEL, &Vec::from_iter(ours.iter().map(|ours| (*ours, wrk))), OfEach::default())
                .is_reached
        };
        assert_eq!(cost(&[101.0, 50.0, 120.0], Some(100.0)), Some(true));
        assert_eq!(cost(&[300.0, 99.0, 98.0], Some(100.0)), Some(false));
        assert_eq!((cost(&[71.0], None), cost(&[], Some(1.0))), (None, None));
        let k6 = |ours| Row::beside_k6("", 0.2, Some((ours, 100.0))).is_reached;
        assert_eq!([19.0, 21.0].map(k6), [Some(true), Some(false)]);
        assert_eq!(
            [Some(1.0), Some(40.0), None].map(|bytes| Row::of_growth(bytes).is_reached),
            [Some(true), Some(false), None]
        );
    }

    #[test]
    fn the_table_fits_on_a_screen() {
        let rows = [
            Row::of_rate(
                10_000,
                Seen::default(),
                [None, None, Some(Seen { requests: 9, seconds: 1.0 }), None],
            ),
            Row::of_freeze(2_000, 5.0, 1.0, 0.9512, [Some(0.003), None, Some(1.9999), Some(0.005)]),
            Row::of_cost(
                LEVEL,
                &[(53.0, Some(100.0)), (90.0, Some(100.0))],
                [Some(234_567.8), Some(34_567.8), None, None],
            ),
        ];
        let text = text(&rows);
        assert!(text.lines().all(|line| line.chars().count() <= 110), "{text}");
        assert!(text.contains("951.2 ms FAIL") || text.contains("951.2 ms PASS"), "{text}");
        assert!(text.contains("0.53 (0.53-0.90) FAIL       234568     34568"), "{text}");
    }

    #[test]
    fn a_bar_that_was_not_judged_is_not_reached() {
        let rows = [Row::of_lag(1), Row::of_cost(LEVEL, &[(9.0, None)], OfEach::default()), Row::of_lag(999)];
        assert_eq!([1, 2, 3].map(|count| exit_code(&rows[..count])), [0, 2, 3]);
        assert!(text(&rows).contains("UNKNOWN"));
    }

    #[test]
    fn a_figure_without_a_bar_has_no_verdict() {
        let limit = Row::of_cost(("bare", None), &[(130.0, Some(100.0))], OfEach::default());
        let rows = [Row::of_lag(1), limit];
        assert_eq!(exit_code(&rows), 0);
        assert!(text(&rows).contains("1.30 (1.30-1.30)  "), "{}", text(&rows));
    }
}
