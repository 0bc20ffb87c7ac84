//! The parsers, on the specification's examples and on drawn texts.

use super::variables::{Lookup, Variable, Variables};
use super::{Flaw, Reader, words};
use crate::FileError;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use std::path::Path;

fn variables() -> Variables {
    [("SET", "x"), ("EMPTY", "")]
        .into_iter()
        .map(|(name, it)| (name.to_owned(), Variable::from(it)))
        .collect()
}

fn interpolate(text: &str) -> Result<String, Flaw> {
    Reader::default().interpolate(text, Lookup { layers: &[&variables()], hides: false })
}

fn dotenv(text: &str) -> Result<Vec<(String, String)>, FileError> {
    let mut own = Variables::new();
    Reader::default().dotenv((Path::new(".env"), text), &[&variables()], &mut own)?;
    Ok(own.into_iter().map(|(name, variable)| (name, variable.real)).collect())
}

#[test]
fn every_form_of_interpolation_tells_set_from_empty_from_unset() {
    for (form, expected) in [
        ("$@", [Some("x"), Some(""), Some("")]),
        ("${@}", [Some("x"), Some(""), Some("")]),
        ("${@:-d}", [Some("x"), Some("d"), Some("d")]),
        ("${@-d}", [Some("x"), Some(""), Some("d")]),
        ("${@:+r}", [Some("r"), Some(""), Some("")]),
        ("${@+r}", [Some("r"), Some("r"), Some("")]),
        ("${@:?why}", [Some("x"), None, None]),
        ("${@?why}", [Some("x"), Some(""), None]),
        ("${@:-${NO:-{$SET}}}", [Some("x"), Some("{x}"), Some("{x}")]),
    ] {
        let found = ["SET", "EMPTY", "UNSET"].map(|name| interpolate(&form.replace('@', name)).ok());
        assert_eq!(found, expected.map(|it| it.map(str::to_owned)), "{form}");
    }
    assert_eq!(interpolate("$$SET $ $1 $(a) $").as_deref(), Ok("$SET $ $1 $(a) $"));
    for wrong in ["${", "${}", "${SET", "${SET:}", "${SET/a/b}", "${1}", "${SET }"] {
        assert_eq!(interpolate(wrong), Err(Flaw::Interpolation), "{wrong}");
    }
    assert_eq!(interpolate(&("${NO:-".repeat(40) + &"}".repeat(40))), Err(Flaw::TooDeep));
}

#[test]
fn a_file_of_variables_has_comments_quotes_and_earlier_values() {
    let text =
        "# a comment\nexport A = a#b # c\nB: '$A \\' \\n'\nC=\"$A\\n\\$A\nmore\" # d\nSET\nUNSET\nD=\n";
    let expected = [("A", "a#b"), ("B", "$A ' \\n"), ("C", "a#b\n$A\nmore"), ("D", ""), ("SET", "x")];
    assert_eq!(dotenv(text).unwrap(), expected.map(|(name, value)| (name.to_owned(), value.to_owned())));
    for wrong in ["A=1\nmade up=1", "A=1\nB='made up\n\n", "A=1\nB=${made up}"] {
        let error = dotenv(wrong).unwrap_err();
        assert!(error.line == Some(2) && !error.cause.contains("made"), "{error}");
    }
}

#[test]
fn a_command_ends_at_an_operator_of_the_shell() {
    let split = |line| words::split(line).map(|(words, is_cut)| (words.join("|"), is_cut));
    assert_eq!(
        split(r#"a "b c" '\n' "" x\ y #z $(d e)"#),
        Ok((r"a|b c|\n||x y|#z|$(d e)".to_owned(), false))
    );
    assert_eq!(split("a 2>b"), Ok(("a".to_owned(), true)));
    assert_eq!(split("a 'b"), Err(Flaw::OpenQuote));
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn doubled_dollars_stand_for_themselves(text in "[${}:?+Sé\\-]{0,24}") {
        prop_assert_eq!(interpolate(&text.replace('$', "$$")), Ok(text.clone()));
        if let Ok(filled) = interpolate(&text) {
            prop_assert!(filled.len() <= text.len());
        }
    }

    #[test]
    fn a_quoted_value_is_read_back(value in "[a é#=$'\"\\\\\n]{0,16}") {
        let written = value.replace('\\', "\\\\").replace('"', "\\\"").replace('$', "\\$");
        prop_assert_eq!(dotenv(&format!("A=\"{written}\"")), Ok(vec![("A".to_owned(), value)]));
    }

    #[test]
    fn an_error_in_a_file_of_variables_has_one_of_its_lines(text in "[A é#=:${}'\"\\\\\n]{0,24}") {
        if let Err(error) = dotenv(&text) {
            prop_assert!(error.line.is_some_and(|line| (1..=text.lines().count()).contains(&line)));
        }
    }

    #[test]
    fn quoted_words_are_read_back(words in prop::collection::vec("[a é;&$(`'\"\\\\\n]{0,8}", 0..5)) {
        let quoted = words.iter().map(|word| format!("\"{}\"", word.replace('\\', "\\\\").replace('"', "\\\"")));
        let line = Vec::from_iter(quoted).join(" ");
        prop_assert_eq!(words::split(&line), Ok((words, false)));
    }
}
