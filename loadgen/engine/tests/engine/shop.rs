//! A web application with a login form, a CSRF token, a session cookie and redirects.

use crate::server::{Received, Server};
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse, Redirect, Response};

/// Everybody's password is `pw&` and their name. `/expired` has forgotten every session, and `/to?URL` redirects.
pub(crate) fn shop() -> Server {
    Server::answering(answer)
}

fn answer(request: &Received) -> Response {
    let cookie = |name: &str| request.header("cookie").split("; ").find_map(|pair| pair.strip_prefix(name));
    let field =
        |name: &str| request.text().split('&').find_map(|pair| pair.strip_prefix(name)).unwrap_or_default();
    match (request.method.as_str(), request.uri.as_str(), cookie("sid=")) {
        ("GET", "/login", _) => {
            ([("set-cookie", "csrf=c1; Path=/login")], Html("<input name=csrf value=\"a&amp;b\">"))
                .into_response()
        }
        ("POST", "/login", _) => {
            let user = field("user=");
            if (cookie("csrf="), field("csrf="), field("password="))
                != (Some("c1"), "a%26b", &format!("pw%26{user}"))
            {
                return (
                    StatusCode::FORBIDDEN,
                    format!("refused: {}", field("password=").replace("%26", "&")),
                )
                    .into_response();
            }
            ([("set-cookie", format!("sid={user}; HttpOnly"))], Redirect::to("/home")).into_response()
        }
        (_, uri, _) if uri.starts_with("/to?") => Redirect::temporary(&uri[4..]).into_response(),
        (_, "/loop", _) => Redirect::to("loop").into_response(),
        (_, "/expired", _) | (_, _, None) => StatusCode::UNAUTHORIZED.into_response(),
        ("GET", "/home", Some(user)) => format!("Hello {user}").into_response(),
        ("POST", "/orders", Some(user)) => {
            (StatusCode::CREATED, [("location", format!("/orders/{user}"))]).into_response()
        }
        ("GET", uri, Some(user)) if uri == format!("/orders/{user}") => {
            format!(r#"{{"owner": "{user}"}}"#).into_response()
        }
        _ => StatusCode::NOT_FOUND.into_response(),
    }
}
