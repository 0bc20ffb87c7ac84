//! The further public items of `seedstorm_template`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_template::{Context, Template, is_built_in};

    implements!(Context: Send, Sync);
    call!(Template::pieces(&str, &[String]) -> _);
    call!(is_built_in(&str) -> bool);
}

mod _lexer {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_template::lexer::{Piece, UNCLOSED, escape, pieces, request_pieces, variable, words};

    all_variants!(Piece: Text { 0: &str }, Escape { typed: &'static str, meant: &'static str }, Placeholder {
        0: &str }, Unclosed { 0: &str });
    implements!(Piece: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    value!(UNCLOSED: &str);
    call!(pieces(&str) -> _);
    fn _request_pieces<'a>(text: &'a str, is_known: impl Fn(&str) -> bool) {
        let _: _ = request_pieces(text, is_known);
    }
    call!(words(&str) -> _);
    call!(variable(&str) -> Option<(&str, Option<&str>)>);
}

mod _secrets {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_template::secrets::{MASK, Secrets, is_secret};

    value!(MASK: &str);
    fn _secrets_of_request<'a>(path: &str, headers: impl Iterator<Item = (&'a str, &'a str)>, body: &[u8]) {
        let _: Secrets = Secrets::of_request(path, headers, body);
    }
    call!(Secrets::insert(&mut Secrets, &str));
    call!(Secrets::note(&mut Secrets, &str, &str));
    call!(Secrets::note_words(&mut Secrets, &[String]));
    call!(Secrets::note_file(&mut Secrets, &str, &str));
    call!(Secrets::note_header(&mut Secrets, &str, &str));
    call!(Secrets::all(&Secrets) -> _);
    call!(Secrets::is_revealed_by(&Secrets, &str) -> bool);
    call!(Secrets::hide(&Secrets, &str) -> String);
    call!(Secrets::places(&Secrets, &str) -> Vec<std::ops::Range<usize>>);
    implements!(Secrets: Clone, Debug, Default, Send, Sync);
    call!(is_secret(&str) -> bool);
}

mod _secrets_find {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_template::secrets::find::{in_command, in_text, in_value, replace};

    call!(in_text(&str) -> Vec<std::ops::Range<usize>>);
    call!(in_value(&str, &str) -> Vec<std::ops::Range<usize>>);
    call!(in_command(&[String]) -> Vec<Vec<std::ops::Range<usize>>>);
    call!(replace(&str, Vec<std::ops::Range<usize>>, &str) -> String);
}
