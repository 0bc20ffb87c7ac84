//! Bounds and multiples: whether numbers keep them, and numbers that do.

use super::fit::Fit;
use super::{Sample, keyword};
use serde_json::Value;

/// A range begins at 1 and is this wide where the bounds allow: such numbers suit most ids, counts and prices.
const WIDTH: f64 = 99.0;
/// Up to here a float holds every integer.
const EXACT_MAX: f64 = (1_u64 << 53) as f64;

/// Whether a range lies within limits.
pub(super) fn within<T: PartialOrd>((low, high): (T, T), (least, most): (T, T)) -> Fit {
    if high < least || low > most {
        Fit::Never
    } else if low >= least && high <= most {
        Fit::Always
    } else {
        Fit::Maybe
    }
}

/// The least and the greatest number that all parts allow.
fn bounds(parts: &[&Value]) -> (f64, f64) {
    let (mut least, mut most) = (f64::NEG_INFINITY, f64::INFINITY);
    for part in parts {
        // An exclusive bound is a flag beside the other in OpenAPI 3.0, and a number since 3.1.
        let exclusive =
            |name: &str, plain: &str| part[if part[name] == true { plain } else { name }].as_f64();
        let above = exclusive("exclusiveMinimum", "minimum").map(f64::next_up);
        let below = exclusive("exclusiveMaximum", "maximum").map(f64::next_down);
        least = part["minimum"].as_f64().into_iter().chain(above).fold(least, f64::max);
        most = part["maximum"].as_f64().into_iter().chain(below).fold(most, f64::min);
    }
    (least, most)
}

/// The keywords for numbers, which any other value satisfies.
pub(super) fn fit(sample: &Sample, schema: &Value) -> Fit {
    let range = match sample {
        Sample::Integer(low, high) => Some((*low as f64, *high as f64)),
        Sample::Number(low, high) => Some((*low, *high)),
        Sample::Fixed(value) => value.as_f64().map(|number| (number, number)),
        _ => None,
    };
    let Some((low, high)) = range else { return Fit::Always };
    let multiple = match schema["multipleOf"].as_f64() {
        Some(step) if low == high => Fit::of(rounded(low / step).fract() == 0.0),
        Some(_) => Fit::Maybe,
        None => Fit::Always,
    };
    within((low, high), bounds(&[schema])).min(multiple)
}

/// Without the error of binary fractions: 3 × 0.1 is 0.3.
fn rounded(number: f64) -> f64 {
    format!("{number:.14e}").parse().unwrap_or(number)
}

/// Numbers within the bounds: a range, or a choice of multiples.
pub(super) fn candidate(parts: &[&Value], is_integer: bool) -> Option<Sample> {
    let (least, most) = bounds(parts);
    let steps = keyword(parts, "multipleOf").filter_map(Value::as_f64).filter(|step| *step > 0.0);
    if let Some(step) = steps.reduce(f64::max) {
        let (first, last) = window((least / step).ceil(), (most / step).floor())?;
        let multiples = (first as i64..=last as i64).map(|factor| rounded(factor as f64 * step));
        let value =
            |it: f64| if it.fract() == 0.0 && it.abs() < EXACT_MAX { (it as i64).into() } else { it.into() };
        return Some(Sample::Choice(multiples.map(value).collect()));
    }
    if is_integer {
        let (low, high) = window(least.ceil(), most.floor())?;
        return Some(match low == high {
            true => Sample::Fixed((low as i64).into()),
            false => Sample::Integer(low as i64, high as i64),
        });
    }
    let (low, high) = window(least, most)?;
    if low == high {
        return Some(Sample::Fixed(low.into()));
    }
    // An exclusive bound has hundreds of digits by now; a range a little further inside reads better.
    let inner = |end: f64, other: f64| {
        let is_short = end == 0.0 || end.is_normal() && rounded(end) == end;
        if is_short { end } else { rounded(end + (other - end) / 100.0) }
    };
    Some(Sample::Number(inner(low, high), inner(high, low)))
}

/// The part of the bounds that is nearest to 1.
fn window(least: f64, most: f64) -> Option<(f64, f64)> {
    let low = 1.0_f64.max(least).min(most);
    let window = match low == most && least.is_finite() {
        true => (least.max(most - WIDTH), most),
        false => (low, most.min(low + WIDTH)),
    };
    (least <= most && low.abs() + WIDTH < EXACT_MAX).then_some(window)
}
