//! The files of a report directory, as names and bytes. The caller writes them.

use crate::json::{self, JsonError};
use crate::junit::{self, JunitError};
use crate::model::Report;
use crate::{html, markdown, sarif};
use thiserror::Error;

/// File name of the HTML page.
pub const PAGE: &str = "index.html";

/// File name of the report as JSON.
pub const DATA: &str = "report.json";

/// A file of the report that could not be rendered.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum BundleError {
    /// `report.json`.
    #[error("cannot render {DATA}")]
    Json(#[source] JsonError),
    /// `junit.xml`.
    #[error("cannot render junit.xml")]
    Junit(#[source] JunitError),
    /// `findings.sarif`.
    #[error("cannot render findings.sarif")]
    Sarif(#[source] JsonError),
}

/// Renders [`DATA`], `junit.xml`, `findings.sarif`, `summary.md` and [`PAGE`], in this order.
///
/// The summary lists what changed since `before`. `exists` says whether a path, relative to the report directory, is a
/// file: the page links only to those.
///
/// # Errors
/// If the report cannot be serialized.
pub fn files(
    report: &Report,
    before: Option<&Report>,
    exists: &dyn Fn(&str) -> bool,
) -> Result<Vec<(&'static str, Vec<u8>)>, BundleError> {
    Ok(vec![
        (DATA, json::to_bytes(report).map_err(BundleError::Json)?),
        ("junit.xml", junit::to_bytes(report).map_err(BundleError::Junit)?),
        ("findings.sarif", sarif::to_bytes(report).map_err(BundleError::Sarif)?),
        ("summary.md", markdown::summary(report, before).into_bytes()),
        (PAGE, html::page_with_links(report, exists).into_bytes()),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_format_is_rendered_under_its_name() {
        let (report, before) = (crate::sample::report(), Report::default());
        let files = files(&report, Some(&before), &|_| true).unwrap();
        let names: Vec<&str> = files.iter().map(|(name, _)| *name).collect();
        assert_eq!(names, ["report.json", "junit.xml", "findings.sarif", "summary.md", "index.html"]);
        assert_eq!(json::from_bytes(&files[0].1).unwrap(), report);
        assert_eq!(files[2].1, sarif::to_bytes(&report).unwrap());
        assert_eq!(files[3].1, markdown::summary(&report, Some(&before)).into_bytes());
        assert_eq!(files[4].1, html::page_with_links(&report, &|_| true).into_bytes());
    }
}
