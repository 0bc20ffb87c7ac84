//! Reads OpenAPI 3 and Swagger 2 documents. Does no I/O: the caller supplies the text of each file.
//!
//! | module | holds |
//! |---|---|
//! | `syntax` | JSON or YAML to a value, within limits |
//! | `document` | a document with the files that it refers to, and what a `$ref` leads to |
//! | `swagger` | Swagger 2 in the terms of OpenAPI 3 |
//! | `operation` | operations, with their parameters, bodies and responses |
//! | `sample` | values that a schema allows in a request |

mod document;
mod error;
mod operation;
mod sample;
mod swagger;
mod syntax;

pub use document::{Document, FILES_MAX};
pub use error::Error;
pub use operation::{InvalidOperation, Location, Operation, Parameter};
pub use sample::{Piece, Sample, Sampled, Sampler, Text};
pub use syntax::{BYTES_MAX, COPIES_MAX, DEPTH_MAX, VALUES_MAX, has_too_many_values};

/// The fields of an object; none for any other value.
pub fn fields(value: &serde_json::Value) -> impl Iterator<Item = (&str, &serde_json::Value)> {
    value.as_object().into_iter().flatten().map(|(name, field)| (name.as_str(), field))
}

/// The items of an array; none for any other value.
pub fn items(value: &serde_json::Value) -> &[serde_json::Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
