//! A client's cookies. All machines count as one site, as they do behind a balancer.

use crate::protocol::{Message, Settings};
use seedstorm_load::SiteCookies;
use seedstorm_load::connection::Answer;

/// A request that says itself who sends it gets none: with a session as well, many servers would want a CSRF token.
pub(super) fn attach(cookies: &SiteCookies, message: &mut Message<'_>, settings: &Settings) {
    let has_login = settings.user.is_some()
        || message.headers.iter().any(|(name, _)| ["authorization", "cookie"].contains(name));
    let pairs =
        Vec::from_iter(cookies.sent_to(&message.words[0]).map(|(name, value)| format!("{name}={value}")));
    if !has_login && !pairs.is_empty() {
        message.headers.push(("cookie", pairs.join("; ")));
    }
}

/// Keeps what the response to a request for `target` sets.
pub(super) fn keep(cookies: &mut SiteCookies, target: &str, response: &Answer) {
    let path = target.split('?').next().unwrap_or_default();
    let date = response.headers("date").find_map(|date| str::from_utf8(date).ok());
    response
        .headers("set-cookie")
        .for_each(|cookie| cookies.set(&String::from_utf8_lossy(cookie), path, date));
}
