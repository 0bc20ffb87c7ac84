//! What the end of an exchange says about the effect of a write. Leaves out what each status means, which is
//! `check::reply`. Pure.

use super::exchange::{Fetched, Refusal};
use crate::connection::Failure;
use check::reply::{Overrides, Reading};

/// A body without one of these has nothing against its write, and need not be parsed.
const TELLING_KEYS: [&str; 4] = ["\"error", "\"ok\"", "\"success\"", "\"status\""];

/// How the replies to one request are read.
#[derive(Debug, Default)]
pub(crate) struct Reader {
    pub(crate) fail: Vec<String>,
    pub(crate) unknown: Vec<String>,
    /// Its checks look at the body, so a reply that passes them is the one that was meant.
    pub(crate) checks_the_body: bool,
}

impl Reader {
    /// `refusal` is why the request counts as failed, if it does.
    pub(crate) fn read(&self, fetched: &Fetched, refusal: Option<&Refusal>) -> Reading {
        let answer = fetched.answer.as_ref().ok();
        let body = answer.and_then(|answer| answer.decoded().ok()).unwrap_or_default();
        let body = String::from_utf8_lossy(&body);
        let usual = match refusal {
            None if self.checks_the_body => Reading::Acknowledged,
            _ if fetched.diverted_by.is_some() => Reading::Unknown,
            Some(refusal) => refusal.failure.reading(),
            None if !TELLING_KEYS.iter().any(|key| body.contains(key)) => Reading::Acknowledged,
            None => Reading::of_write(&serde_json::from_str(&body).unwrap_or_default()),
        };
        let (code, text) = match (refusal, fetched.diverted_by.or(answer.map(|answer| answer.status))) {
            (Some(refusal @ Refusal { failure: Failure::Grpc(code), .. }), _) => {
                (u16::from(*code), refusal.to_string().into())
            }
            (_, Some(status)) => (status, body),
            (_, None) => return usual,
        };
        Overrides::new(&self.fail, &self.unknown).apply(usual, &code.to_string(), &text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_grpc_status_is_overruled_by_its_name_or_its_number_and_a_timeout_by_nothing() {
        let read = |fail: &str, failure: Failure| {
            let (reader, refusal) =
                (Reader { fail: vec![fail.to_owned()], ..Reader::default() }, failure.into());
            reader.read(&Fetched { answer: Err(failure.into()), diverted_by: None }, Some(&refusal))
        };
        let readings = ["UNAVAILABLE", "14", "ABORTED"].map(|fail| read(fail, Failure::Grpc(14)));
        assert_eq!(readings, [Reading::Refused, Reading::Refused, Reading::Unknown]);
        assert_eq!(read("timeout", Failure::Timeout), Reading::Unknown);
    }
}
