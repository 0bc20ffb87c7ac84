//! One user's cookies, by the rules of RFC 6265.

use super::Message;
use crate::connection::Answer;
use cookie_store::CookieStore;
use std::sync::Arc;

/// As many as a browser keeps for a site. A service that names each anew would fill the memory.
const COOKIES_MAX: usize = 180;

/// Cookies. A clone costs nothing until it gets one of its own.
#[derive(Clone, Default)]
pub(crate) struct Jar(Option<Arc<CookieStore>>);

impl Jar {
    /// Keeps what the answer to a message sets.
    pub(crate) fn store(&mut self, message: &Message<'_>, answer: &Answer) {
        let mut cookies = answer.headers("set-cookie").peekable();
        let Some(url) = cookies.peek().and_then(|_| message.url()) else { return };
        let store = Arc::make_mut(self.0.get_or_insert_default());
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
        let Some((store, url)) = self.0.as_ref().and_then(|store| Some((store, message.url()?))) else {
            return;
        };
        let mut cookies = store.matches(&url);
        cookies.sort_by_key(|cookie| (std::cmp::Reverse(cookie.path.len()), cookie.name()));
        cookies.iter().for_each(|cookie| take(cookie.name(), cookie.value()));
    }

    /// All names and values.
    pub(crate) fn cookies(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().flat_map(|store| store.iter_unexpired()).map(|cookie| cookie.name_value())
    }
}
