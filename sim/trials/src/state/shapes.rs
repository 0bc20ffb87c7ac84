//! Values that two correct runs need not agree on. Forks share the counters and the random generators in a program's
//! memory, so reference runs alone would not show all of them. An experiment takes the mask away again where it finds that
//! such values are data.

use seedstorm_protocols::pattern::{MASK, has_digit, is_random, replace_words, without_numbers};
use std::ops::Range;
use std::time::{Duration, UNIX_EPOCH};

const DAY_S: f64 = 86_400.0;
/// A number within so many days of the run is a reading of its clock, or an expiry.
const NEAR_DAYS: Range<f64> = -800.0..800.0;
/// A time may be a duration from the present, which differs between two runs by a few minutes. So it is rounded, with a
/// border that whole hours from the present stay clear of.
const ROUNDING_S: f64 = 1800.0;
const EARLY_S: f64 = 300.0;
/// From the beginning of a step, the times that may be readings of the clock during its scene, which may be cut to their
/// minute. They are worth no experiment.
const PRESENT_S: Range<f64> = -60.0..20.0;
const LONGEST_DATE: usize = 40;
/// The digits of a count, or of a date.
const LONGEST_COUNT: usize = 8;

/// What a value that is masked looks like.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Shape {
    Time,
    Token,
}

/// `None` if the value, which is JSON, is compared as it is. It is `None` too for a link, whose ids are counted, and for
/// a reading of the clock at the step.
pub(super) fn shape_of(value: &str, now_s: f64, sent: &str) -> Option<Shape> {
    let text = value.trim_matches('"');
    if steady(value, now_s, sent) == value || is_masked_in_its_numbers(text) {
        return None;
    }
    match as_a_time(text, now_s) {
        Some(seconds) => (!PRESENT_S.contains(&(seconds - now_s))).then_some(Shape::Time),
        None if has_time_of_day(text) || ends_with_the_present(text, now_s) => Some(Shape::Time),
        None => Some(Shape::Token),
    }
}

/// Whether a value is masked as a token, or is a whole number that is masked as a reading of the clock at the step.
pub(super) fn may_be_a_serial_number(value: &str, now_s: f64, sent: &str) -> bool {
    match shape_of(value, now_s, sent) {
        Some(shape) => shape == Shape::Token,
        None => value.trim_matches('"').parse::<u64>().is_ok() && steady(value, now_s, sent) != value,
    }
}

fn is_masked_in_its_numbers(text: &str) -> bool {
    text.starts_with('/') || text.contains("://") || text.ends_with(" ago")
}

/// A value of the same shape, with another first letter or digit.
pub(crate) fn another(value: &str) -> String {
    let Some(at) = value.find(|it: char| it.is_ascii_alphanumeric()) else { return format!("{value}a") };
    let next = match value.as_bytes()[at] {
        b'9' => b'1',
        b'f' | b'z' => b'a',
        b'F' | b'Z' => b'A',
        byte => byte + 1,
    };
    format!("{}{}{}", &value[..at], char::from(next), &value[at + 1..])
}

fn has_time_of_day(text: &str) -> bool {
    text.as_bytes()
        .windows(5)
        .any(|it| matches!(it, [b'0'..=b'9', b':', b'0'..=b'5', b'0'..=b'9', b':' | b' ']))
}

/// As `12/31/2026 18:22` does on that day. On another day, the minute may be that of a booking.
fn ends_with_the_present(text: &str, now_s: f64) -> bool {
    let numbers = |text: &str| {
        Vec::from_iter(text.split(|it: char| !it.is_ascii_digit()).filter_map(|it| it.parse::<u32>().ok()))
    };
    let (own, [.., b'0'..=b'9', b':', b'0'..=b'5', b'0'..=b'9']) = (numbers(text), text.as_bytes()) else {
        return false;
    };
    let is_its_day = |days: i32| {
        let time = UNIX_EPOCH + Duration::from_secs_f64((now_s + f64::from(days) * DAY_S).max(0.0));
        let [year, month, day, ..] = numbers(&humantime::format_rfc3339_seconds(time).to_string())[..] else {
            return false;
        };
        let before = &own[..own.len().saturating_sub(2)];
        [[year, month, day], [month, day, year], [day, month, year]].iter().any(|date| before.ends_with(date))
    };
    (-1..=2).any(is_its_day)
}

/// A year of this century, with more around it.
pub(crate) fn has_date(text: &str) -> bool {
    let numbers = Vec::from_iter(text.split(|it: char| !it.is_ascii_digit()).filter(|it| !it.is_empty()));
    numbers.len() > 1 && numbers.iter().any(|it| it.len() == 4 && it.starts_with("20"))
}

/// Whether what [`steady`] has left of a value is a time or a date, and little else.
pub(super) fn is_a_date(value: &str) -> bool {
    let numbers = Vec::from_iter(value.split(|it: char| !it.is_ascii_digit()).filter(|it| !it.is_empty()));
    // An amount and a serial number have only two numbers, or a second long one.
    has_date(value)
        && value.len() <= LONGEST_DATE
        && numbers.iter().filter(|it| it.len() > 2).count() == 1
        && (numbers.len() > 2 || value.contains(", "))
}

/// The seconds since 1970 of a number near the run, or of a time in RFC 3339 or SQL without its zone.
pub(super) fn as_a_time(text: &str, now_s: f64) -> Option<f64> {
    let is_near = |seconds: &f64| NEAR_DAYS.contains(&((seconds - now_s) / DAY_S));
    let counted = text
        .parse::<f64>()
        .ok()
        .and_then(|it| [1.0, 1e3, 1e6, 1e9].map(|unit| it / unit).into_iter().find(is_near));
    counted.or_else(|| {
        let written = humantime::parse_rfc3339_weak(text.get(..19).filter(|_| text.len() <= 35)?).ok()?;
        Some(written.duration_since(UNIX_EPOCH).ok()?.as_secs_f64())
    })
}

fn steady_time(seconds: f64, now_s: f64) -> String {
    let periods = ((seconds - now_s + EARLY_S) / ROUNDING_S).floor();
    if (-1.0..=1.0).contains(&periods) {
        return MASK.to_owned();
    }
    let rounded = now_s + periods * ROUNDING_S;
    let time =
        humantime::format_rfc3339_seconds(UNIX_EPOCH + Duration::from_secs(rounded.clamp(0.0, 25e10) as u64));
    format!("about {:.16}", time.to_string())
}

/// As `INV-20220416-00001` is: words and numbers, of which the last is short.
fn is_a_serial_number(word: &str) -> bool {
    let is_a_number = |profile: &str| profile.bytes().all(|it| it.is_ascii_digit());
    word.rsplit_once(['-', '_']).is_some_and(|(head, last)| {
        (1..=LONGEST_COUNT).contains(&last.len())
            && is_a_number(last)
            && head.split(['-', '_']).all(|it| it.len() <= LONGEST_COUNT && is_a_number(it) || !has_digit(it))
    })
}

/// Whether a value, which is JSON, is masked for being drawn, and not for being a time.
pub(super) fn is_a_token(value: &str, now_s: f64) -> bool {
    let text = value.trim_matches('"');
    !steady(value, now_s, "").contains(char::is_alphanumeric)
        && !text.contains(':')
        && text.parse::<f64>().is_err()
}

/// `value` is JSON. Whatever the user has `sent` stays, and so does the beginning of 1970, which is no time but a zero.
pub(super) fn steady(value: &str, now_s: f64, sent: &str) -> String {
    let text = value.trim_matches('"');
    // Only its padding tells the alphabet for URLs from a name with dashes.
    let is_padded = text.ends_with('=');
    let is_base64 = text.len() >= 20
        && (has_digit(text) || is_padded)
        && text.contains(char::is_uppercase)
        && text.bytes().all(|it| {
            it.is_ascii_alphanumeric() || b"+/=$.".contains(&it) || is_padded && b"-_".contains(&it)
        });
    if sent.contains(text) || text.starts_with("1970-01-01") || text.starts_with("0001-01-01") {
        value.to_owned()
    } else if let Some(seconds) = as_a_time(text, now_s) {
        steady_time(seconds, now_s)
    } else if is_base64 {
        MASK.to_owned()
    } else if has_time_of_day(text) || ends_with_the_present(text, now_s) {
        let is_time = |word: &str| has_digit(word) && word.contains(':') || has_date(word);
        Vec::from_iter(text.split(' ').map(|word| if is_time(word) { MASK } else { word })).join(" ")
    } else if is_masked_in_its_numbers(text) {
        without_numbers(value)
    } else if text == value {
        value.to_owned()
    } else {
        let is_drawn = |word: &str| {
            (is_random(word) && !is_a_serial_number(word) || as_a_time(word, now_s).is_some())
                && !sent.contains(word)
        };
        let rest = replace_words(value, is_drawn);
        // The punctuation inside a token is drawn too.
        if rest == value || rest.contains(|it: char| it.is_alphanumeric() || ", ".contains(it)) {
            rest
        } else {
            MASK.to_owned()
        }
    }
}
