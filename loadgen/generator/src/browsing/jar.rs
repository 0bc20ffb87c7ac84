//! One user's cookies, by the rules of RFC 6265.

use super::Message;
use crate::connection::Answer;
use cookie_store::CookieStore;
use seedstorm_load_inputs::{COOKIES_MAX, SiteCookies};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Cookies. A clone costs nothing until it gets one of its own.
#[derive(Clone, Default)]
pub(crate) struct Jar {
    store: Option<Arc<CookieStore>>,
    /// Those of each user of a recording.
    recorded: BTreeMap<usize, SiteCookies>,
}

impl Jar {
    /// Keeps what the answer to a message sets.
    pub(crate) fn store(&mut self, message: &Message<'_>, answer: &Answer) {
        let mut cookies = answer.headers("set-cookie").peekable();
        let Some(url) = cookies.peek().and_then(|_| message.url()) else { return };
        if let Some(user) = message.recorded_user {
            let date = answer.headers("date").next().and_then(|date| str::from_utf8(date).ok());
            let own = self.recorded.entry(user).or_default();
            return cookies.for_each(|cookie| own.set(&String::from_utf8_lossy(cookie), url.path(), date));
        }
        let store = Arc::make_mut(self.store.get_or_insert_default());
        for cookie in cookies.map(String::from_utf8_lossy).filter(|cookie| !cookie.contains(char::is_control))
        {
            // A browser ignores a cookie that is broken, or for another site.
            let _stored = store.parse(&cookie, &url);
        }
        if store.iter_any().count() > COOKIES_MAX {
            let live = store.iter_unexpired().take(COOKIES_MAX).cloned().map(Ok::<_, ()>);
            *store = CookieStore::from_cookies(live, false).unwrap_or_default();
        }
    }

    /// The names and values that go with a message, those of longer paths first.
    pub(super) fn each_for(&self, message: &Message<'_>, mut take: impl FnMut(&str, &str)) {
        if let Some(own) = message.recorded_user.and_then(|user| self.recorded.get(&user)) {
            return own.sent_to(&message.path).for_each(|(name, value)| take(name, value));
        }
        let Some((store, url)) = self.store.as_ref().and_then(|store| Some((store, message.url()?))) else {
            return;
        };
        let mut cookies = store.matches(&url);
        cookies.sort_by_key(|cookie| (std::cmp::Reverse(cookie.path.len()), cookie.name()));
        cookies.iter().for_each(|cookie| take(cookie.name(), cookie.value()));
    }

    /// All names and values.
    pub(crate) fn cookies(&self) -> impl Iterator<Item = (&str, &str)> {
        let own =
            self.store.iter().flat_map(|store| store.iter_unexpired()).map(|cookie| cookie.name_value());
        own.chain(self.recorded.values().flat_map(SiteCookies::all))
    }
}
