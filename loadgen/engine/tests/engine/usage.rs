//! Help, and arguments that are refused before anything is sent.

use crate::server::Server;
use crate::{Line, parse, refusal};
use clap::CommandFactory;
use seedstorm_load::cli::LOAD_EXAMPLES;

#[test]
fn the_help_knows_no_cluster() {
    Line::command().debug_assert();
    let help = Line::command().render_long_help().to_string().to_lowercase();
    for word in ["cluster", "loadgen", "raft", "local-dev", "--workers", "--fault"] {
        assert!(!help.contains(word), "{word}: {help}");
    }
}

#[test]
fn the_examples_parse() {
    let examples: Vec<&str> =
        LOAD_EXAMPLES.lines().filter_map(|line| line.strip_prefix("  seedstorm load ")).collect();
    assert!(!examples.is_empty());
    for example in examples {
        // Every other piece was between quotes.
        let pieces = example.split(['"', '\'']).enumerate();
        let words = pieces
            .flat_map(|(n, piece)| if n % 2 == 1 { vec![piece] } else { piece.split_whitespace().collect() });
        parse(&words.collect::<Vec<_>>()).expect(example);
    }
}

#[test]
fn a_bad_url_is_refused_without_its_password() {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    for (url, expected) in [
        (file.path().to_str().expect("a name in UTF-8"), "is a path, not a URL"),
        ("shop.toml", "seedstorm load URL --scenario shop.toml"),
        ("ann:hunter2@localhost:1", "must start with http:// or https://"),
        ("ftp://ann:hunter2@localhost", "is not an http:// or https:// URL"),
        ("http://ann:hunter2@localhost:99999", "is not a valid URL"),
        ("http://ann:hunter2/x@localhost", "is not a valid URL"),
        ("http://", "is not a valid URL"),
    ] {
        let error = refusal(&[url]);
        assert!(error.contains(expected) && !error.contains("hunter2"), "{url}: {error}");
    }
}

#[test]
fn bad_arguments_send_nothing_and_show_no_secret() {
    let server = Server::start();
    let url = format!("http://ann:hunter2@{}/?q", server.address);
    for (arguments, expected) in [
        (["-H", "Bearer hunter2"], "--header number 1: expected 'name: value'"),
        (["-H", "Bearer hunter2:x"], "--header number 1: invalid name"),
        (["-H", "x-key: hunter2\r\nx: y"], "the value of `x-key`"),
        (["-H", "Content-Length: 5"], "`content-length` is set automatically"),
        (["-X", "GET /"], "--method: "),
        (["-d", "@/no/such/file"], "--data: cannot read /no/such/file"),
        (["--scenario", "shop.toml"], "base URL"),
        (["--rps", "0"], "--rps: 0 is not within"),
        (["--json", "/no/such/directory/x.json"], "cannot write"),
    ] {
        let arguments = [url.as_str(), arguments[0], arguments[1]];
        let error = refusal(&arguments);
        assert!(error.contains(expected) && !error.contains("hunter2"), "{arguments:?}: {error}");
        assert!(!format!("{:?}", parse(&arguments)).contains("hunter2"));
    }
    assert_eq!(server.received(), []);
}

#[test]
fn flags_that_contradict_each_other_are_refused() {
    for line in ["--scenario a -d b", "--scenario a -X GET", "--schedule 5 --rps 5", "--shard 1/2"] {
        let words: Vec<&str> = ["URL"].into_iter().chain(line.split(' ')).collect();
        assert!(parse(&words).is_err(), "{line}");
    }
}
