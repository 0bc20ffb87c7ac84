//! Who sent each request. Tokens are linked like any other value, but each user needs a cookie jar.

use super::{Exchange, Recording, header};
use crate::SiteCookies;
use data_encoding::BASE64;
use serde_json::Value;
use std::collections::BTreeSet;

/// What logins call a bearer token.
const TOKENS: [&str; 6] = ["access_token", "accessToken", "access", "token", "jwt", "auth_token"];

/// A session is at least this long, and a cookie that a test makes up is seldom.
const SESSION_MIN: usize = 16;

/// A user as it was during the recording.
#[derive(Default)]
struct User {
    jar: SiteCookies,
    /// Every value that its cookies have had.
    values: BTreeSet<String>,
    /// The number of its latest request.
    latest: usize,
}

#[derive(Default)]
pub(super) struct Users {
    all: Vec<User>,
    requests: usize,
}

/// The server has not known the sender.
fn is_turned_away(exchange: &Exchange) -> bool {
    exchange.response.as_ref().is_some_and(|response| {
        let location = header(&response.headers, "location").unwrap_or_default();
        matches!(response.status, 401 | 403)
            || ["login", "signin", "sign_in"].iter().any(|it| location.contains(it))
    })
}

impl Users {
    /// The user whose jar has most of the request's cookies and no others, or else a new one. The request keeps only
    /// the cookies which that jar lacks.
    pub(super) fn identify(&mut self, exchange: &mut Exchange) -> usize {
        let headers: Vec<_> = exchange.headers.extract_if(.., |(name, _)| name == "cookie").collect();
        let cookies = headers.iter().flat_map(|(_, all)| all.split(';'));
        let sent: Vec<_> = cookies.filter_map(|cookie| cookie.trim().split_once('=')).collect();
        let path = exchange.url.path();
        let count = |user: &usize| self.all[*user].jar.sent_to(path).count();
        let fits = |user: &usize| self.all[*user].jar.sent_to(path).all(|it| sent.contains(&it));
        let exact = (0..self.all.len()).filter(fits).max_by_key(count);
        let is_open = exact.as_ref().is_none_or(|user| count(user) == 0) && !is_turned_away(exchange);
        let renewed = is_open.then(|| self.with_a_renewed_session(&sent, path)).flatten();
        let number = renewed.or(exact).unwrap_or(self.all.len());
        self.all.resize_with(self.all.len().max(number + 1), User::default);
        self.requests += 1;
        let User { jar, values, latest } = &mut self.all[number];
        *latest = self.requests;
        let lacking = sent.iter().filter(|cookie| !jar.sent_to(path).any(|it| it.0 == cookie.0));
        exchange
            .headers
            .extend(lacking.map(|(name, value)| ("cookie".to_owned(), format!("{name}={value}"))));
        if let Some(response) = &exchange.response {
            let set = response.headers.iter().filter(|(name, _)| name == "set-cookie");
            set.flat_map(|(_, all)| all.lines())
                .for_each(|it| jar.set(it, path, header(&response.headers, "date")));
        }
        values.extend(jar.all().map(|(_, value)| value.to_owned()));
        number
    }

    /// Some servers sign a session anew in every response, also in those that are left out or were never recorded. So
    /// a user may send a value that its jar has not seen, or one that it has had before.
    fn with_a_renewed_session(&self, sent: &[(&str, &str)], path: &str) -> Option<usize> {
        let is_like = |(name, own): (&str, &str)| {
            sent.iter().any(|it| it.0 == name && (it.1 == own || it.1.len() >= SESSION_MIN))
        };
        let fits = |(_, user): &(usize, &User)| {
            user.jar.sent_to(path).next().is_some() && user.jar.sent_to(path).all(is_like)
        };
        let known = |user: &User| sent.iter().filter(|it| user.values.contains(it.1)).count();
        self.all.iter().enumerate().filter(fits).max_by_key(|(_, it)| (known(it), it.latest)).map(|it| it.0)
    }
}

/// Takes Basic authentication apart, so that its password can be linked or replaced.
pub(super) fn decode_basic(exchange: &mut Exchange) {
    let encoded = header(&exchange.headers, "authorization").and_then(|it| it.strip_prefix("Basic "));
    let text = encoded.and_then(|it| String::from_utf8(BASE64.decode(it.as_bytes()).ok()?).ok());
    if let Some((user, password)) = text.as_ref().and_then(|text| text.split_once(':')) {
        exchange.credentials = Some((user.to_owned(), password.to_owned()));
        exchange.headers.retain(|(name, _)| !name.eq_ignore_ascii_case("authorization"));
    }
}

/// The outermost one.
fn token_in(reply: &Value) -> Option<&str> {
    let own = TOKENS.iter().find_map(|name| reply[name].as_str());
    own.or_else(|| reply.as_object()?.values().find_map(token_in))
}

impl Recording {
    /// Chrome exports no `authorization` and no cookies by default. The token of the latest login is the best guess.
    pub(in crate::import) fn restore_bearer_tokens(&mut self) {
        if self.shows_cookies
            || self.exchanges.iter().any(|it| header(&it.headers, "authorization").is_some())
        {
            return;
        }
        let mut token: Option<String> = None;
        for Exchange { headers, body, response, .. } in &mut self.exchanges {
            let Some(response) = response.as_ref().filter(|response| response.status != 401) else {
                continue;
            };
            let lacking =
                token.as_ref().filter(|token| !headers.iter().any(|(_, value)| value.contains(*token)));
            headers.extend(lacking.map(|token| ("authorization".to_owned(), format!("Bearer {token}"))));
            if body.as_ref().is_some_and(super::Payload::has_password) {
                let json: Value = serde_json::from_str(&response.body).unwrap_or_default();
                token = token_in(&json).map(str::to_owned).or(token);
            }
        }
        let has_a_login =
            self.exchanges.iter().any(|it| it.body.as_ref().is_some_and(super::Payload::has_password));
        let has_cookies =
            |it: &Exchange| it.response.iter().any(|it| header(&it.headers, "set-cookie").is_some());
        let note = match token {
            Some(_) => "the header authorization, which was not exported; the login's token is sent instead",
            None if has_a_login && !self.exchanges.iter().any(has_cookies) => {
                "all cookies, which were not exported. If a step is refused, export with sensitive data, or use \
                 `seedstorm record`"
            }
            None => return,
        };
        self.left_out.push(note.to_owned());
    }
}
