//! The cookies of one user of a recording. Pure.
//!
//! A replay has another host, scheme and clock than the application expects. So `Domain` and `Secure` are ignored, and
//! a cookie lasts until the server removes it.

use chrono::{Month, NaiveDate};
use std::collections::BTreeMap;

/// As many as a browser keeps for a site. A service that names each anew would fill the memory.
pub const COOKIES_MAX: usize = 180;
/// Stands in for the time of a response without a `date`: September 2001.
const LONG_AGO_S: i64 = 1_000_000_000;

/// Values by path and name.
#[derive(Clone, Default)]
pub struct SiteCookies(BTreeMap<(String, String), String>);

/// By RFC 6265, 5.1.1: each word is taken for the first part of a date that it can be, and a zone is ignored.
#[inline]
fn seconds(date: &str) -> Option<i64> {
    let (mut time, mut day, mut month, mut year) = (None, None, None, None);
    for word in date.split(|it: char| !it.is_ascii_alphanumeric() && it != ':') {
        let digits = &word[..word.find(|it: char| !it.is_ascii_digit()).unwrap_or(word.len())];
        match word.split(':').map(str::parse::<u32>).collect::<Vec<_>>()[..] {
            [Ok(hour), Ok(minute), Ok(second)] => time = time.or(Some((hour, minute, second))),
            _ if day.is_none() && (1..=2).contains(&digits.len()) => day = digits.parse::<u32>().ok(),
            _ if (2..=4).contains(&digits.len()) => year = year.or(digits.parse::<i32>().ok()),
            _ => month = month.or(word.get(..3).and_then(|it| it.parse::<Month>().ok())),
        }
    }
    let ((hour, minute, second), year) = (time?, year?);
    let year = year + [2000, 1900, 0][usize::from(year >= 70) + usize::from(year >= 100)];
    let date = NaiveDate::from_ymd_opt(year, month?.number_from_month(), day?)?;
    Some(date.and_hms_opt(hour, minute, second)?.and_utc().timestamp())
}

impl SiteCookies {
    /// Follows one `set-cookie` of the response to a request for `path`.
    // The load generator calls it for responses, so it is compiled there, with optimisation.
    #[inline]
    pub fn set(&mut self, header: &str, path: &str, date: Option<&str>) {
        let mut pairs = header
            .split(';')
            .filter_map(|it| it.split_once('='))
            .map(|(name, value)| (name.trim(), value.trim()));
        let Some((name, value)) = pairs.next().filter(|_| !header.contains(char::is_control)) else { return };
        let attribute = |wanted| pairs.clone().find(|it| it.0.eq_ignore_ascii_case(wanted)).map(|it| it.1);
        let folder = path.rsplit_once('/').map_or("", |(folder, _)| folder);
        let path = attribute("path").filter(|path| path.starts_with('/')).unwrap_or(folder);
        let key = (path.trim_end_matches('/').to_owned(), name.to_owned());
        let until_expiry =
            || Some(seconds(attribute("expires")?)? - date.and_then(seconds).unwrap_or(LONG_AGO_S));
        let lifetime = attribute("max-age").and_then(|age| age.parse().ok()).or_else(until_expiry);
        self.0.remove(&key);
        if lifetime.is_none_or(|seconds| seconds > 0) && self.0.len() < COOKIES_MAX {
            self.0.insert(key, value.to_owned());
        }
    }

    /// The names and values that go with a request for `path`, which may have a query.
    pub fn sent_to(&self, path: &str) -> impl Iterator<Item = (&str, &str)> {
        let is_below = move |own: &str| {
            path.strip_prefix(own).is_some_and(|rest| rest.is_empty() || rest.starts_with(['/', '?']))
        };
        self.0.iter().filter(move |((own, _), _)| is_below(own)).map(|((_, name), value)| (&**name, &**value))
    }

    /// All names and values.
    pub fn all(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|((_, name), value)| (&**name, &**value))
    }
}
