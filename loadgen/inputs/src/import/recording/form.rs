//! The pairs of a query or a form.

use crate::import::secrets::is_secret;
use percent_encoding::percent_decode_str;
use std::collections::BTreeSet;
use url::form_urlencoded::Serializer;

/// What stands between the pairs of a query or a form. Perl's CGI writes `a=1;b=2`, but a secret may hold both
/// signs, by itself or inside JSON or a URL.
pub(super) fn separator(text: &str) -> &'static str {
    let has_semicolons = text.split_once(';').is_some_and(|(first, rest)| {
        rest.contains('=') && first.split_once('=').is_some_and(|(name, _)| !is_secret(name))
    });
    if has_semicolons && !text.contains(['&', '"', ':']) { ";" } else { "&" }
}

pub(super) fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// As a query or a form encodes it.
pub(super) fn form_decoded(text: &str) -> String {
    decoded(&text.replace('+', " "))
}

/// Those of a form that a table can hold. That has neither a name twice nor bytes that are not UTF-8, and is not sent with
/// semicolons. A form that `is_recorded` must also come out in the same bytes, as one of a browser does.
pub(super) fn fields(text: &str, is_recorded: bool) -> Option<Vec<(String, String)>> {
    let field =
        |pair: &str| pair.split_once('=').map(|(name, value)| (form_decoded(name), form_decoded(value)));
    let all: Vec<_> = text.split('&').map(field).collect::<Option<_>>()?;
    let names = BTreeSet::from_iter(all.iter().map(|(name, _)| name));
    let fits = names.len() == text.split(separator(text)).count()
        && !decoded(text).contains('\u{fffd}')
        && (!is_recorded || Serializer::new(String::new()).extend_pairs(&all).finish() == text);
    fits.then_some(all)
}
