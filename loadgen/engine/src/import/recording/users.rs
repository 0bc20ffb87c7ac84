//! Who sent each request of a replay. Tokens are linked like any other value, but each user needs a cookie jar.

use super::{Exchange, Recording, header};
use crate::browsing::SiteCookies;
use data_encoding::BASE64;
use serde_json::Value;

/// Where logins answer with a bearer token.
const TOKENS: [&str; 7] =
    ["/access_token", "/accessToken", "/access", "/token", "/jwt", "/data/access_token", "/data/token"];

/// The jar of each user, as it was during the recording.
#[derive(Default)]
pub(super) struct Users(Vec<SiteCookies>);

impl Users {
    /// The user whose jar has most of the request's cookies and no others, or else a new one. The request keeps only
    /// the cookies which that jar lacks.
    pub(super) fn identify(&mut self, exchange: &mut Exchange) -> usize {
        let headers: Vec<_> = exchange.headers.extract_if(.., |(name, _)| name == "cookie").collect();
        let cookies = headers.iter().flat_map(|(_, all)| all.split(';'));
        let sent: Vec<_> = cookies.filter_map(|cookie| cookie.trim().split_once('=')).collect();
        let path = exchange.url.path();
        let fitting =
            self.0.iter().enumerate().filter(|(_, jar)| jar.sent_to(path).all(|it| sent.contains(&it)));
        let user =
            fitting.max_by_key(|(_, jar)| jar.sent_to(path).count()).map_or(self.0.len(), |(user, _)| user);
        self.0.resize_with(self.0.len().max(user + 1), SiteCookies::default);
        let jar = &mut self.0[user];
        let lacking = sent.iter().filter(|cookie| !jar.sent_to(path).any(|it| it == **cookie));
        exchange
            .headers
            .extend(lacking.map(|(name, value)| ("cookie".to_owned(), format!("{name}={value}"))));
        if let Some(response) = &exchange.response {
            let set = response.headers.iter().filter(|(name, _)| name == "set-cookie");
            set.flat_map(|(_, all)| all.lines())
                .for_each(|it| jar.set(it, path, header(&response.headers, "date")));
        }
        user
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
                token = TOKENS.iter().find_map(|at| json.pointer(at)?.as_str()).map(str::to_owned).or(token);
            }
        }
        let note = "the header authorization, which was not exported; the login's token is sent instead";
        self.left_out.extend(token.map(|_| note.to_owned()));
    }
}
