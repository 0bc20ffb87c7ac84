//! Batches: which metrics are stored, and which are refused for themselves.

use super::MetricStream;
use super::asked::LONGEST;
use super::clock::About;
use super::points::{Given, Point, tags_of};
use crate::KEY;
use crate::model::Answer;
use crate::request::{JSON, Request};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// For so long a key is certainly remembered. It is ten minutes, but 20 s in some simulated clusters.
const REMEMBERED_MS: u64 = 15_000;

impl MetricStream {
    /// `POST /metrics` with a batch.
    pub(super) fn batch(&mut self, request: &Request, answer: &Answer) -> Result<(), String> {
        let key = request.text(KEY);
        // The key of another batch: see `suggest`.
        if let Some(since_ms) = key.as_ref().and_then(|key| self.keys.get(key))
            && (answer.code() == "key-reused" || answer.between_ms.1 < since_ms + REMEMBERED_MS)
        {
            return answer.refuses(&[(422, "key-reused")]);
        }
        let (answered, now) = (answer.json(), About::now(answer.between_ms));
        let errors = answered["errors"].as_array().map(Vec::as_slice).unwrap_or_default();
        let errors: BTreeMap<usize, &str> = errors.iter().filter_map(place_and_error).collect();
        let metrics = request.said()["metrics"].as_array().map(Vec::as_slice).unwrap_or_default();
        let mut stored = Vec::new();
        for (place, metric) in metrics.iter().enumerate() {
            let error = errors.get(&place).copied();
            let checked = self.check(request, metric, error, now);
            checked.map_err(|expected| format!("metric {place} {expected}"))?;
            if error.is_none() {
                stored.push(metric);
            }
        }
        let rejected = metrics.len() - stored.len();
        let is_counted = answered["accepted"] == stored.len()
            && answered.get("metrics_processed").is_none_or(|count| *count == stored.len())
            && answered["rejected"] == rejected
            && errors.len() == rejected;
        if !is_counted {
            return Err(format!("{} accepted, and {rejected} rejected with an error each", stored.len()));
        }
        if stored.is_empty() {
            return answer.refuses(&[(422, "invalid-batch")]);
        }
        if answer.status != 200 || answered["success"] != true {
            return Err("200 with success: true".into());
        }
        self.keys.extend(key.map(|key| (key, answer.between_ms.0)));
        self.store(&stored, rejected, now);
        Ok(())
    }

    fn store(&mut self, stored: &[&Value], rejected: usize, when: About) {
        let [received, batches, errors, _] = &mut self.counts;
        // What the statistics said last may be any number.
        *received = received.saturating_add(stored.len() as u64);
        *batches = batches.saturating_add(1);
        *errors = errors.saturating_add(rejected as u64);
        // Counts every batch, whatever others add in between.
        let given = Given { batch: *batches, when };
        for metric in stored {
            let name = metric["name"].as_str().unwrap_or_default();
            self.points.entry(name.to_owned()).or_default().push(Point::of(metric, given));
        }
    }

    /// Whether a metric may be stored, or refused with this error.
    fn check(
        &mut self,
        request: &Request,
        metric: &Value,
        error: Option<&str>,
        now: About,
    ) -> Result<(), String> {
        match (is_valid(request, metric), metric["timestamp"].as_u64(), error) {
            (false, _, Some(_)) | (true, None, None) => Ok(()),
            (false, _, None) => Err("refused: it breaks a rule".into()),
            // A partition that is full of series takes no new ones.
            (true, _, Some(error)) if error.contains("series") => Ok(()),
            (true, None, Some(_)) => Err("stored: it breaks no rule".into()),
            (true, Some(at_ms), error) => self.clock.check(at_ms, error, now),
        }
    }
}

fn place_and_error(error: &Value) -> Option<(usize, &str)> {
    let place = usize::try_from(error["index"].as_u64()?).ok()?;
    Some((place, error["error"].as_str().filter(|text| !text.is_empty())?))
}

/// Whether a metric obeys the schema, and the rules that only its texts tell. Times are another matter.
fn is_valid(request: &Request, metric: &Value) -> bool {
    let alone = json!({ "metrics": [metric] });
    let kind = metric["type"].as_str().unwrap_or("gauge");
    let is_text = |text: &str| text.len() <= LONGEST && !text.chars().any(char::is_control);
    let is_value = match &metric["value"] {
        Value::String(member) => kind == "set" && !member.is_empty() && is_text(member),
        number => kind != "counter" || number.as_f64() >= Some(0.0),
    };
    let tags = tags_of(&metric["tags"]);
    is_value
        && request.operation.bodies.get(JSON).is_some_and(|schema| schema.allows(&alone))
        && metric["name"].as_str().is_some_and(is_text)
        && tags.iter().all(|(name, value)| is_text(name) && is_text(value))
}
