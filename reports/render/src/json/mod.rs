//! `report.json`: the whole [`Report`], indented, for other programs.
//!
//! Leaves out older schemas: a file from another version is refused with both versions named. A figure
//! that is not a finite number is written as `null`, which cannot be read back.

mod records;

use crate::model::{ByteCount, Report, SCHEMA_VERSION, StepBreakdown};
use serde_json::Value;
use thiserror::Error;

/// Why a report could not be written as JSON or read back.
#[derive(Debug, Error)]
pub enum JsonError {
    /// Not JSON, or not a report.
    #[error("not a Seedstorm report: {0}")]
    Malformed(#[from] serde_json::Error),
    /// Written by a program with another schema.
    #[error("the report has schema version {found}, but this program reads version {SCHEMA_VERSION}")]
    Schema {
        /// Version in the file.
        found: u64,
    },
}

/// The report as indented JSON that ends with a line break.
pub fn to_bytes(report: &Report) -> Result<Vec<u8>, JsonError> {
    to_bytes_by_request(report, &[])
}

/// The same with the keys of each breakdown in its step. Readers that do not know them pass them by.
pub fn to_bytes_by_request(report: &Report, breakdowns: &[StepBreakdown]) -> Result<Vec<u8>, JsonError> {
    let mut all = serde_json::to_value(report)?;
    records::write(report, &mut all);
    extend_each(all.pointer_mut("/load/steps"), breakdowns)?;
    extend_each(all.pointer_mut("/load/seconds"), breakdowns.iter().flat_map(|one| &one.bytes_by_second))?;
    let mut bytes = serde_json::to_vec_pretty(&all)?;
    bytes.push(b'\n');
    Ok(bytes)
}

/// Gives each object of an array the keys of one more.
fn extend_each<T: serde::Serialize>(
    array: Option<&mut Value>,
    more: impl IntoIterator<Item = T>,
) -> Result<(), JsonError> {
    for (object, more) in array.and_then(Value::as_array_mut).into_iter().flatten().zip(more) {
        if let (Value::Object(object), Value::Object(more)) = (object, serde_json::to_value(more)?) {
            object.extend(more);
        }
    }
    Ok(())
}

/// Reads back what [`to_bytes_by_request`] wrote. A report without figures by request has no breakdowns.
pub fn from_bytes_by_request(bytes: &[u8]) -> Result<(Report, Vec<StepBreakdown>), JsonError> {
    #[derive(serde::Deserialize)]
    struct Whole {
        load: Option<Load>,
    }
    #[derive(serde::Deserialize)]
    struct Load {
        steps: Vec<StepBreakdown>,
        seconds: Vec<Second>,
    }
    #[derive(serde::Deserialize)]
    struct Second {
        sent_bytes: Option<u64>,
        received_bytes: Option<u64>,
    }
    let report = from_bytes(bytes)?;
    let breakdowns = serde_json::from_slice::<Whole>(bytes)?.load.map(|Load { mut steps, seconds }| {
        if let Some(first) = steps.first_mut() {
            let bytes = |second: &Second| Some(ByteCount::new(second.sent_bytes?, second.received_bytes?));
            first.bytes_by_second = seconds.iter().map_while(bytes).collect();
        }
        steps
    });
    let is_told = |all: &Vec<StepBreakdown>| all.iter().any(|one| *one != StepBreakdown::default());
    Ok((report, breakdowns.filter(is_told).unwrap_or_default()))
}

/// Reads back what [`to_bytes`] wrote.
pub fn from_bytes(bytes: &[u8]) -> Result<Report, JsonError> {
    #[derive(serde::Deserialize)]
    struct Version {
        schema_version: u64,
    }
    // The version first: a newer report may have another shape, and must say so itself.
    let found = serde_json::from_slice::<Version>(bytes)?.schema_version;
    if found != u64::from(SCHEMA_VERSION) {
        return Err(JsonError::Schema { found });
    }
    let mut report = serde_json::from_slice(bytes)?;
    records::read(bytes, &mut report)?;
    Ok(report)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comes_back_as_it_was() {
        let report = crate::sample::report();
        let bytes = to_bytes(&report).unwrap();
        assert!(bytes.ends_with(b"}\n"));
        assert_eq!(from_bytes(&bytes).unwrap(), report);
    }

    #[test]
    fn an_empty_report_comes_back() {
        let report = Report { schema_version: SCHEMA_VERSION, ..Report::default() };
        assert_eq!(from_bytes(&to_bytes(&report).unwrap()).unwrap(), report);
    }

    #[test]
    fn another_schema_is_refused_by_name() {
        let error = from_bytes(br#"{"schema_version": 99, "shape": "new"}"#).unwrap_err();
        assert!(matches!(error, JsonError::Schema { found: 99 }));
        assert!(error.to_string().contains("99"));
        assert!(matches!(from_bytes(b"[]").unwrap_err(), JsonError::Malformed(_)));
    }
}
