//! `[[verify]]`: a number of the service that writes make grow, and how it is read.
//! Leaves out checking it, which is `run::consistency`.

use super::call::{Call, When};
use super::expected::pointer;
use super::file::{Entry, Fault, File};
use crate::connection::{Connections, Failure, Target};
use serde_json::Value;
use std::time::{Duration, Instant};

/// How long a request is tried: the service may still be busy with what it was sent.
const PATIENCE: Duration = Duration::from_secs(5);
const BETWEEN_TRIES: Duration = Duration::from_millis(300);

/// A `[[verify]]` that was found good.
#[derive(Debug)]
pub(super) struct Verify {
    pub(super) call: Call,
    pointer: String,
    missing: Option<u64>,
    /// Numbers of requests of the load, and what each adds.
    writes: Vec<(usize, u64)>,
}

impl Verify {
    /// Those of a file. `is_known` says whether the value of a name is there before the load.
    pub(super) fn all(
        file: &File,
        names: &[String],
        is_known: impl Fn(usize) -> bool,
    ) -> Result<Vec<Self>, Fault> {
        let is_misplaced =
            |entry: &&Entry| entry.count.is_some() || entry.missing.is_some() || !entry.writes.is_empty();
        if let Some(entry) = file.setup.iter().chain(&file.request).chain(&file.teardown).find(is_misplaced) {
            return Err(Fault::at(&entry.path, "`count`, `missing` and `writes` are for `[[verify]]`"));
        }
        let mut all = Vec::new();
        for entry in &file.verify {
            let verify = Self::new(entry, file, names)?;
            if let Some(name) = verify.call.uses.iter().find(|name| !is_known(**name)) {
                let reason = format!("`${{{}}}` is not available before the load", names[*name]);
                return Err(Fault::at(&entry.path, reason));
            }
            all.push(verify);
        }
        Ok(all)
    }

    fn new(entry: &Entry, file: &File, names: &[String]) -> Result<Self, Fault> {
        let is_whole = !entry.writes.is_empty() && entry.extract.is_empty();
        let Some(count) = entry.count.as_ref().filter(|_| is_whole) else {
            let reason = "`[[verify]]` needs `count = \"/pointer\"` and `writes.NAME = 1`, and no `extract`";
            return Err(Fault::at(&entry.path, reason));
        };
        let mut writes = Vec::new();
        for (name, adds) in &entry.writes {
            let before = writes.len();
            for (number, request) in file.request.iter().enumerate() {
                if request.name.as_ref().is_some_and(|own| own.get_ref() == name) {
                    writes.push((number, u64::from(*adds.get_ref())));
                }
            }
            if writes.len() == before {
                return Err(Fault::at(adds, format!("no `[[request]]` has `name = \"{name}\"`")));
            }
        }
        let call = Call::new(entry, When::Around, &file.headers, names)?;
        Ok(Self { call, pointer: pointer(count.get_ref(), count)?, missing: entry.missing, writes })
    }

    /// The number in the body of a response that was expected.
    fn number(&self, body: &[u8]) -> Result<u64, String> {
        let body: Value = serde_json::from_slice(body).unwrap_or_default();
        // Some services write 80 as 80.0.
        let whole = |number: f64| (number >= 0.0 && number.fract() == 0.0).then_some(number as u64);
        let number = match body.pointer(&self.pointer) {
            None | Some(Value::Null) => self.missing,
            Some(found) => found.as_u64().or_else(|| found.as_f64().and_then(whole)),
        };
        number.ok_or_else(|| format!("no integer at `{}` in the response", self.pointer))
    }
}

/// A `[[verify]]` of a run: the same requests before the load and after it.
pub(crate) struct Counter<'a> {
    pub(super) verify: &'a Verify,
    /// One for each repetition.
    pub(super) requests: Vec<(&'a Target, Vec<u8>)>,
    /// Requests of the scenarios before its own in the mix.
    pub(super) requests_before: usize,
}

impl Counter<'_> {
    /// Its method and path.
    pub(crate) fn name(&self) -> String {
        format!("{} {}", self.verify.call.method, self.verify.call.path_typed)
    }

    /// The requests that make it grow, by their numbers in the mix, and what each adds.
    pub(crate) fn writes(&self) -> Vec<(usize, u64)> {
        self.verify.writes.iter().map(|(number, adds)| (self.requests_before + number, *adds)).collect()
    }

    /// The sum of the numbers of all repetitions.
    pub(crate) async fn read(&self, timeout: Duration) -> Result<u64, String> {
        tokio::time::sleep(self.verify.call.think).await;
        let (mut connections, mut sum) = (Connections::new(timeout), 0_u64);
        for (target, request) in &self.requests {
            let body =
                self.ask(&mut connections, target, request).await.map_err(|failure| failure.to_string())?;
            sum = sum.saturating_add(self.verify.number(&body)?);
        }
        Ok(sum)
    }

    /// The body of the first answer that is as expected.
    async fn ask(
        &self,
        connections: &mut Connections,
        target: &Target,
        request: &[u8],
    ) -> Result<Vec<u8>, Failure> {
        let (call, give_up) = (&self.verify.call, Instant::now() + PATIENCE);
        loop {
            let failure = match connections.ask(target, request, Instant::now()).await {
                Ok(answer) => match call.expected.check(&answer) {
                    Ok(_) => return answer.decoded().map(Vec::from),
                    Err(failure) => failure,
                },
                Err(failure) => failure,
            };
            // What is no GET may change the number that it reads.
            if Instant::now() >= give_up || (call.method != "GET" && failure.may_have_taken_effect()) {
                return Err(failure);
            }
            tokio::time::sleep(BETWEEN_TRIES).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::scenario::Scenario;

    #[test]
    fn a_number_is_whole_or_not_read() {
        let number = |more: &str, body: &str| {
            let text = format!(
                "request = [{{ path = '/', name = 'a' }}]\n\
                 [[verify]]\npath = '/'\ncount = '/n'\nwrites.a = 1\n{more}"
            );
            Scenario::parse(&text).expect("a good scenario").verify[0].number(body.as_bytes()).ok()
        };
        for (body, expected) in
            [("{\"n\":7}", Some(7)), ("{\"n\":7.0}", Some(7)), ("{\"n\":7.5}", None), ("{}", None)]
        {
            assert_eq!(number("", body), expected, "{body}");
        }
        assert_eq!((number("missing = 0", "{}"), number("missing = 0", "{\"n\":-1}")), (Some(0), None));
    }
}
