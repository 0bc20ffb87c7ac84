//! Schedules as they are written on the command line. Of a recording, the file is read as well.

use super::Shape;
use std::fs::File;
use std::io::{self, Read};
use std::time::Duration;

/// What may be written.
const EXAMPLES: &str = "for example 500, ramp:200..2000, stairs:200,500,1000, spike:200..5000,at=4s,for=2s, \
    sine:200..2000,every=10s, poisson:500, poisson:ramp:200..2000 or replay:FILE";

/// Longest recording: some twenty million arrivals.
const RECORDING_BYTES_MAX: u64 = 256 << 20;

/// Highest rate that may be asked for.
pub const RPS_MAX: f64 = 1_000_000.0;

/// How arrivals are spread over a step.
#[derive(Clone, Debug, PartialEq)]
pub struct Pattern {
    /// As it was written.
    pub text: String,
    /// The rate over time, or a recording.
    pub shape: Shape,
    /// With random gaps around that rate, as many independent users have them.
    pub poisson: bool,
}

/// Reads a schedule.
///
/// # Errors
/// In words: what is wrong, and what is allowed.
pub fn parse(text: &str) -> Result<Pattern, String> {
    let (poisson, rest) = text.strip_prefix("poisson:").map_or((false, text), |rest| (true, rest));
    let (kind, rest) = rest.split_once(':').unwrap_or(("constant", rest));
    let shape = match kind {
        "constant" => Shape::Constant(rate(rest)?),
        "ramp" => {
            let (from, to) = rates(rest)?;
            Shape::Ramp(from, to)
        }
        "stairs" => Shape::Stairs(rest.split(',').map(rate).collect::<Result<_, _>>()?),
        "spike" => {
            let ((base, peak), [at, lasts]) = timed(rest, ["at", "for"])?;
            Shape::Spike { base, peak, at, lasts }
        }
        "sine" => {
            let ((low, high), [period]) = timed(rest, ["every"])?;
            if period < Duration::from_secs(1) {
                return Err(format!("`every` is {period:?}; at least 1s is allowed"));
            }
            Shape::Sine { low, high, period }
        }
        "replay" if !poisson => Shape::Recorded(recording(rest)?.into()),
        _ => return Err(format!("unknown schedule `{kind}`; {EXAMPLES}")),
    };
    if shape.peak() < 1.0 {
        return Err("its rate never reaches 1 request a second".to_owned());
    }
    Ok(Pattern { text: text.to_owned(), shape, poisson })
}

fn rate(text: &str) -> Result<f64, String> {
    let rate: Option<f64> = text.trim().parse().ok();
    let rate = rate.filter(|rate| (0.0..=RPS_MAX).contains(rate));
    rate.ok_or_else(|| format!("`{text}` is not a rate from 0 to {RPS_MAX} requests a second; {EXAMPLES}"))
}

/// `200..2000`
fn rates(text: &str) -> Result<(f64, f64), String> {
    let (from, to) = text.split_once("..").ok_or_else(|| format!("`{text}` is not FROM..TO; {EXAMPLES}"))?;
    Ok((rate(from)?, rate(to)?))
}

/// `200..2000,every=10s`, with every one of these names.
fn timed<const N: usize>(text: &str, names: [&str; N]) -> Result<((f64, f64), [Duration; N]), String> {
    let mut parts = text.split(',');
    let rates = rates(parts.next().unwrap_or_default())?;
    let mut times = [None; N];
    for part in parts {
        let (name, value) = part.split_once('=').unwrap_or((part, ""));
        let place = names.iter().position(|known| *known == name);
        let place = place.ok_or_else(|| format!("`{name}` is not one of {names:?}; {EXAMPLES}"))?;
        let time = humantime::parse_duration(value).map_err(|error| format!("`{part}`: {error}"))?;
        times[place] = Some(time);
    }
    let mut found = [Duration::ZERO; N];
    for ((found, time), name) in found.iter_mut().zip(times).zip(names) {
        *found = time.ok_or_else(|| format!("`{name}=` is missing; {EXAMPLES}"))?;
    }
    Ok((rates, found))
}

fn read(path: &str) -> io::Result<String> {
    let too_long = || io::Error::other(format!("it is over {} MiB", RECORDING_BYTES_MAX >> 20));
    let facts = std::fs::metadata(path)?;
    if facts.is_file() {
        return if facts.len() > RECORDING_BYTES_MAX {
            Err(too_long())
        } else {
            seedstorm_console::read_text(path)
        };
    }
    // A pipe does not say how long it is.
    let text = io::read_to_string(File::open(path)?.take(RECORDING_BYTES_MAX + 1))?;
    if text.len() as u64 > RECORDING_BYTES_MAX { Err(too_long()) } else { Ok(text) }
}

/// One time in seconds a line, from whatever beginning; the first arrival comes at once.
fn recording(path: &str) -> Result<Vec<Duration>, String> {
    let text = read(path).map_err(|error| format!("cannot read `{path}`: {error}"))?;
    let mut times = Vec::new();
    for (number, line) in text.lines().map(str::trim).enumerate() {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let time: Option<f64> = line.parse().ok().filter(|time: &f64| time.is_finite());
        let wrong =
            || format!("{path}:{}: `{line}` is not a time in seconds, for example 12.345", number + 1);
        times.push(time.ok_or_else(wrong)?);
    }
    times.sort_by(f64::total_cmp);
    let first = times.first().copied().ok_or_else(|| format!("`{path}` contains no timestamps"))?;
    let times = times.into_iter().map(|time| Duration::try_from_secs_f64(time - first));
    times.collect::<Result<Vec<Duration>, _>>().map_err(|error| format!("`{path}`: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nonsense_is_answered_with_what_is_allowed() {
        let table = [
            ("", "`` is not a rate"),
            ("fast", "`fast` is not a rate from 0 to 1000000"),
            ("ramp:200", "`200` is not FROM..TO"),
            ("ramp:200..2000000", "`2000000` is not a rate"),
            ("stairs:100,,300", "`` is not a rate"),
            ("tide:100..300", "unknown schedule `tide`"),
            ("spike:1..5,at=4s", "`for=` is missing"),
            ("spike:1..5,at=4s,till=5s", "`till` is not one of [\"at\", \"for\"]"),
            ("sine:1..5,every=10", "`every=10`: "),
            ("sine:1..5,every=1ms", "at least 1s"),
            ("poisson:replay:times.txt", "unknown schedule `replay`"),
            ("replay:/no/such/file", "cannot read `/no/such/file`"),
            ("ramp:0..0.5", "never reaches 1"),
            ("constant:-5", "`-5` is not a rate"),
        ];
        for (text, expected) in table {
            let error = parse(text).expect_err(text);
            assert!(error.contains(expected), "{text}: {error}");
        }
    }

    #[test]
    fn every_example_is_a_schedule() {
        let examples = EXAMPLES.trim_start_matches("for example ").replace(" or replay:FILE", "");
        for example in examples.split(", ") {
            assert!(parse(example).is_ok(), "{example}: {:?}", parse(example));
        }
    }
}
