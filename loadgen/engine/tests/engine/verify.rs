//! How `[[verify]]` reads the replies to writes.

use crate::server::Server;
use crate::{Finished, load};
use axum::http::StatusCode;
use axum::response::IntoResponse;
use std::sync::atomic::{AtomicU64, Ordering};

/// Five orders. `script` says of each whether it is stored, its status, and its body or location.
fn order(more: &str, script: [(bool, u16, &'static str); 5]) -> Finished {
    let stored = AtomicU64::new(0);
    let server = Server::answering(move |request| {
        let (is_stored, status, text) = match &*request.uri {
            "/count" => return stored.load(Ordering::SeqCst).to_string().into_response(),
            "/orders" => script[request.text().parse::<usize>().unwrap()],
            "/orders/" => (true, 200, ""),
            page => return page.to_owned().into_response(),
        };
        stored.fetch_add(is_stored.into(), Ordering::SeqCst);
        (StatusCode::from_u16(status).unwrap(), [("location", text)], text).into_response()
    });
    let file = tempfile::NamedTempFile::new().unwrap();
    let text = format!(
        "verify = [{{ path = '/count', count = '', writes.order = 1 }}]\n\
         [[request]]\nname = 'order'\npath = '/orders'\nbody = '${{counter}}'\nfollow_redirects = true\n{more}"
    );
    std::fs::write(&file, text).unwrap();
    load(&[&server.url(""), "--scenario", file.path().to_str().unwrap()])
}

/// Acknowledged, unknown and stored writes, and whether those fit.
fn counts(finished: Finished) -> (u64, u64, u64, bool) {
    let found = finished.load.consistency.expect("the count is read");
    (found.acknowledged, found.unknown, found.stored, found.held)
}

#[test]
fn a_write_that_a_gateway_gave_up_on_may_be_stored() {
    let script = [(true, 200, ""), (true, 408, ""), (true, 429, ""), (true, 499, ""), (false, 400, "")];
    assert_eq!(counts(order("", script)), (1, 3, 4, true));
    assert_eq!(counts(order("fail = 429", script)), (1, 2, 4, false));
    assert_eq!(counts(order("unknown = [400]", script)), (1, 4, 4, true));
}

#[test]
fn a_login_page_or_an_error_with_status_200_acknowledges_nothing() {
    let error = r#"{"errors": ["no stock"]}"#;
    let script = [
        (true, 200, ""),
        (false, 302, "/login"),
        (false, 307, "/login"),
        (false, 307, "/orders/"),
        (false, 200, error),
    ];
    assert_eq!(counts(order("", script)), (2, 3, 2, true));
    assert_eq!(counts(order("fail = ['/login', 'no stock']", script)), (2, 0, 2, true));
}

#[test]
fn the_page_after_a_write_acknowledges_it_if_the_scenario_knows_that_page() {
    let mut script = [(true, 303, "/thanks"); 5];
    assert_eq!(counts(order("", script)), (0, 5, 5, true));
    script[2].0 = false;
    assert_eq!(counts(order("contains = 'thanks'", script)), (5, 0, 4, false));
    let blind = order("", script);
    assert!(blind.code == 2 && blind.text.contains("say with `contains` or `json`"), "{}", blind.text);
}
