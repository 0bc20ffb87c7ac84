//! Tests of the readings that are easy to get wrong.

use super::Reading::{Acknowledged, Declined, Missing, Refused, Unknown};
use super::*;
use serde_json::json;

#[test]
fn a_status_that_may_follow_the_write_is_unknown() {
    for status in [301, 302, 303, 406, 408, 429, 460, 499].into_iter().chain(500..600) {
        assert_eq!(Reading::of_http(status), Unknown, "{status}");
    }
    let readings = [204, 307, 401, 404, 412].map(Reading::of_http);
    assert_eq!(readings, [Acknowledged, Refused, Refused, Missing, Declined]);
}

#[test]
fn a_gateway_does_not_make_a_grpc_status_more_certain() {
    // By google/rpc/code.proto. OUT_OF_RANGE shares its 400 with two that are certain.
    let statuses = [200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401];
    for (code, status) in (0..).zip(statuses).filter(|(code, _)| *code != 11) {
        assert!(Reading::of_grpc(code) != Unknown || Reading::of_http(status) == Unknown, "{code}");
    }
    let certain = Vec::from_iter((0..=u8::MAX).filter(|code| Reading::of_grpc(*code).is_without_effect()));
    assert_eq!(certain, [3, 5, 6, 7, 9, 10, 12, 16]);
}

#[test]
fn an_error_in_a_successful_body_is_unknown() {
    for body in [json!({ "error": -1 }), json!({ "errors": [{ "message": "no stock" }] })] {
        assert_eq!(Reading::of_body(&body), Unknown, "{body}");
    }
    for body in
        [json!({ "error": null, "errors": [] }), json!({ "errors": false }), json!("error"), json!([1])]
    {
        assert_eq!(Reading::of_body(&body), Acknowledged, "{body}");
    }
}

#[test]
fn a_write_whose_body_says_no_is_unknown() {
    for body in [json!({ "success": false }), json!({ "ok": 0 }), json!({ "status": "FAIL" })] {
        assert_eq!((Reading::of_write(&body), Reading::of_body(&body)), (Unknown, Acknowledged), "{body}");
    }
    assert_eq!(Reading::of_write(&json!({ "ok": true, "error": "late" })), Unknown);
    for body in [json!({ "success": true, "status": "paid" }), json!(false), json!(0), json!(null)] {
        assert_eq!(Reading::of_write(&body), Acknowledged, "{body}");
    }
}

#[test]
fn a_wait_confirms_only_as_many_copies_as_were_asked_for() {
    for (command, reply, expected) in [
        ("WAIT 1 10", json!(0), Some(Unknown)),
        ("wait 2 10", json!(1), Some(Unknown)),
        ("WAIT 1 10", json!(2), Some(Acknowledged)),
        ("WAIT 1 10", json!("QUEUED"), Some(Unknown)),
        ("WAITAOF 1 0 10", json!([1, 0]), Some(Acknowledged)),
        ("WAITAOF 1 1 10", json!([1, 0]), Some(Unknown)),
        ("WAITAOF 1 1 10", json!([0, 2]), Some(Unknown)),
        ("SADD s 1", json!(0), None),
    ] {
        let words = Vec::from_iter(command.split(' ').map(str::to_owned));
        assert_eq!(Reading::of_resp_wait(&words, &reply), expected, "{command}: {reply}");
    }
}

#[test]
fn an_error_is_read_by_its_whole_code() {
    let errors = ["BUSY running a script", "BUSYKEY exists", "ERR READONLY", ""];
    assert_eq!(errors.map(Reading::of_resp_error), [Refused, Unknown, Unknown, Unknown]);
    let codes = ["40001", "40003", "25006", "08007", "57P01", ""];
    assert_eq!(codes.map(Reading::of_sqlstate), [Declined, Unknown, Refused, Unknown, Unknown, Unknown]);
}

#[test]
fn a_file_overrules_the_protocol() {
    let file = Overrides::new(&["429", "\"stored\": false", "57P01", ""], &["409", "timed out"]);
    for (usual, code, text, expected) in [
        (Unknown, "429", "", Refused),
        (Unknown, "500", "item 429", Unknown),
        (Unknown, "57P01", "", Refused),
        (Unknown, "429", "it timed out", Unknown),
        (Acknowledged, "", "{\"stored\":false}", Refused),
        (Acknowledged, "", "{\"stored\":true}", Acknowledged),
        (Missing, "404", "{\"stored\":false}", Missing),
        (Declined, "409", "", Unknown),
    ] {
        assert_eq!(file.apply(usual, code, text), expected, "{code} {text}");
    }
}
