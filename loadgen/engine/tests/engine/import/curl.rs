//! Drafts from curl commands.

use super::{draft, name, saved, seeded, table, text};
use crate::server::Server;
use proptest::prelude::*;
use seedstorm_load::import::{Selection, from_curl};
use serde_json::{Value, json};
use std::process::Command;

#[track_caller]
fn request(command: &str) -> Value {
    table(&draft(&["--curl", command]).expect(command))["request"][0].take()
}

#[test]
#[cfg(feature = "second-tier")]
fn a_draft_sends_what_curl_sends() {
    let table = [
        r#"'URL/a?b=%20c' -H 'X-One: 1' -sSA agent -r 0-9 -H 'X-Empty;'"#,
        r#"-XPUT URL/a --json '{"b": 1.50,  "a": "\u00fc"}'"#,
        "-G URL/a?x=1 -d y=2 \\\n --data-urlencode 'z=a b&c' -e http://from.example/",
        r#"URL -d n=1 -d "n=\"2\"" -X PATCH"#,
    ];
    for arguments in table {
        let (by_curl, by_us) = (Server::start(), Server::start());
        let line = format!("curl -q --noproxy '*' {}", arguments.replace("URL", &by_curl.url("")));
        assert!(Command::new("sh").args(["-c", &line]).output().expect("a shell").status.success(), "{line}");
        let scenario = saved(&draft(&["--curl", &line]).expect(arguments));
        crate::load(&[&by_us.url(""), "--scenario", name(&scenario), "--rps", "50"]);
        let [expected, sent] = [by_curl.received().remove(0), by_us.only_request()].map(|mut request| {
            for own in ["host", "accept"].into_iter().chain((!line.contains("agent")).then_some("user-agent"))
            {
                request.headers.remove(own);
            }
            request
        });
        assert_eq!(sent, expected, "{line}");
    }
}

#[test]
fn secrets_become_variables_and_are_listed() {
    let command = r#"curl 'https://shop.example/a/s3cret-one?api_key=s3cret2&q=1' \
      -H 'authorization: Bearer s3cret-one' -b 'sid=s3cret3' -H 'content-type: application/json' \
      -H 'referer: https://shop.example/?token=s3cret4' -H "x-tenant: t-$TENANT" \
      --data-raw $'{"user":{"password":"s3cret\'5"},"note":"eyJs3cret6aa.bbbbbbbb.c","n":1}' -k"#;
    let draft = draft(&["--curl", command]).expect("a draft");
    assert!(
        !text(&draft).contains("s3cret") && text(&draft).contains("--rps 10 --insecure"),
        "{}",
        text(&draft)
    );
    let variables: Vec<_> = draft.variables().collect();
    assert_eq!(variables, ["API_KEY", "COOKIE", "JWT", "PASSWORD", "TENANT", "TOKEN", "TOKEN_2"]);
    let request = &table(&draft)["request"][0];
    assert_eq!(request["path"], "/a/${env:TOKEN}?api_key=${env:API_KEY}&q=1");
    assert_eq!(request["headers"]["x-tenant"], "t-${env:TENANT}");
    assert_eq!(request["body"], r#"{"user":{"password":"${env:PASSWORD}"},"note":"${env:JWT}","n":1}"#);
}

#[test]
fn options_become_the_keys_of_a_scenario() {
    let basic = json!({"user": "ann", "password": "${env:PASSWORD}"});
    let upload =
        json!([{"name": "f", "file": "a.png", "content_type": "image/png"}, {"name": "k", "value": "v"}]);
    let recorded = concat!(
        r"h -H 'Content-Type: multipart/form-data; boundary=b' --data-raw $'--b\r\n",
        r#"Content-Disposition: form-data; name="f"; filename="../a.png"\r\nContent-Type: image/png\r\n\r\n"#,
        r#"\r\n--b\r\nContent-Disposition: form-data; name="k"\r\n\r\nv\r\n--b--\r\n'"#
    );
    let table = [
        ("-u ann:pw h", "basic_auth", basic.clone()),
        ("http://ann:pw@h", "basic_auth", basic),
        ("h -u sk_1:", "basic_auth", json!({"user": "${env:USERNAME}", "password": ""})),
        ("h -d 'a=b+c&pwd=x'", "form", json!({"a": "b c", "pwd": "${env:SECRET_PWD}"})),
        (
            "h -d '<a><password>x</password></a>'",
            "body",
            json!("<a><password>${env:PASSWORD}</password></a>"),
        ),
        ("h -F 'f=@a.png;type=image/png' -F k=v", "multipart", upload.clone()),
        (recorded, "multipart", upload),
        ("h --data-binary @a.bin", "body_file", json!("a.bin")),
        ("-sLI h 2>&1 | head -1", "follow_redirects", json!(true)),
        (r"$BASE/a'?b\[0\]=1' # c", "path", json!("/a?b[0]=1")),
    ];
    for (arguments, key, expected) in table {
        assert_eq!(request(&format!("curl {arguments}"))[key], expected, "{arguments}");
    }
}

#[test]
fn several_commands_are_a_flow_without_other_hosts() {
    let draft =
        draft(&["--curl", "\u{feff}curl h/a \\\r\n -x p ;\r\ncurl other/b &&\r\ncurl h/c"]).expect("a draft");
    let steps = json!([{"name": "GET /a", "path": "/a"}, {"name": "GET /c", "path": "/c"}]);
    assert_eq!(table(&draft)["flow"][0]["step"], steps);
    assert_eq!(draft.left_out(), ["the option --proxy", "requests to http://other (1); see --host"]);
}

#[test]
fn an_error_says_what_to_do_and_quotes_no_value() {
    let table = [
        ("curl h -H Authorization: Bearer s3cret", "check the quotes"),
        ("curl h?a=1&key=s3cret", "quote a URL"),
        ("curl h -d 's3cret", "not closed"),
        ("curl h -d $(cat s3cret)", "are not run"),
        ("curl h --what=s3cret", "--what is not supported"),
        ("curl h -d @-", "name a file"),
        (r"curl h -d $'\xff'", "not UTF-8"),
        ("curl ftp://a:s3cret@h", "not a valid"),
        ("http://a:s3cret@h", "expected a command"),
    ];
    for (command, expected) in table {
        let error = draft(&["--curl", command]).expect_err(command);
        assert!(error.contains(expected) && !error.contains("s3cret"), "{error}");
    }
}

#[test]
fn a_body_survives_every_way_of_quoting_it() {
    let result = seeded(200).run(&r#"[ -@\[-`{-~xü😀\n\t]{1,20}"#, |body| {
        let units: String = body.encode_utf16().map(|unit| format!("\\u{unit:04x}")).collect();
        let bytes: String = body.bytes().map(|byte| format!("\\x{byte:02x}")).collect();
        let carets = |it: char| if it == '\n' { "^\n\n".to_owned() } else { format!("^{it}") };
        let for_cmd: String = body.replace('\\', r"\\").replace('"', "\\\"").chars().map(carets).collect();
        let words = [
            shlex::try_quote(&body).expect("no NUL").into_owned(),
            format!("$'{units}'"),
            format!("$'{bytes}'"),
        ];
        let commands = words.map(|word| format!("curl h -H content-type:text/plain --data-raw {word}"));
        let windows = format!("curl ^\"h^\" ^\n  -H content-type:text/plain ^\n  --data-raw ^\"{for_cmd}^\"");
        for command in commands.iter().chain([&windows]) {
            prop_assert_eq!(&request(command)["body"], &body.replace("${", "${$}{"), "{}", command);
        }
        Ok(())
    });
    result.expect("it holds");
}

#[test]
fn any_command_gives_a_draft_in_toml_or_an_error() {
    let pieces = r#"curl h( -[HdFubXGü] ?| --(json|url-query|data-urlencode) |\$'|\$\{?|\\[ux]?|['"^;:=&@{}<a1ü\n ]){0,12}"#;
    let result = seeded(2_000).run(&pieces, |command| {
        match from_curl(&command, &Selection::default()) {
            Ok(draft) => prop_assert!(table(&draft).is_object() && draft.requests() == 1),
            Err(error) => prop_assert!(!error.to_string().contains(char::is_control)),
        }
        Ok(())
    });
    result.expect("it holds");
}
