//! The public items of `seedstorm_openapi`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_openapi::{
        BYTES_MAX, COPIES_MAX, DEPTH_MAX, Document, Error, FILES_MAX, InvalidOperation, Location, Operation,
        Parameter, Piece, Sample, Sampled, Sampler, Text, VALUES_MAX, fields, has_too_many_values, items,
    };

    call!(Document::new(serde_json::Value) -> Document);
    call!(Document::load(&str, &mut dyn FnMut(&str) -> Result<String, String>) -> Result<Document, Error>);
    call!(Document::root(&Document) -> &serde_json::Value);
    call!(Document::resolve(&Document, &serde_json::Value) -> Result<&serde_json::Value, Error>);
    call!(Document::inlined(&Document, &serde_json::Value) -> Result<serde_json::Value, Error>);
    call!(Document::properties(&Document, &serde_json::Value) -> BTreeMap<&str, &serde_json::Value>);
    call!(Document::operations(&Document) -> Vec<Result<Operation<'_>, InvalidOperation>>);
    call!(Document::content(&Document, &serde_json::Value) -> Result<Vec<(&str, &serde_json::Value)>, Error>);
    implements!(Document: Debug, Send, Sync);
    value!(FILES_MAX: usize);
    variants!(Error: Syntax { 0: String }, TooLarge, TooDeep, TooManyCopies, TooManyFiles, File {
        file: String, reason: String }, Dangling { 0: String }, Circular, Invalid { 0: String }, NoValue {
        place: String, reason: String }, TooManyValues);
    implements!(Error: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);
    literal!(InvalidOperation: place: String, reason: Error);
    implements!(InvalidOperation: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);
    all_variants!(Location: Path, Query, Header, Cookie);
    implements!(Location: Clone, Copy, Debug, Eq, PartialEq, Send, Sync);
    fields!(Operation: method: String, path: &str, parameters: Vec<Parameter<'_>>, bodies: Vec<(&str,
        &serde_json::Value)>, needs_body: bool, object: &serde_json::Value, path_item: &serde_json::Value);
    call!(Operation::responses(&Operation<'_>) -> _);
    implements!(Operation: Clone, Debug, Send, Sync);
    fields!(Parameter: name: &str, location: Location, required: bool, object: &serde_json::Value);
    implements!(Parameter: Clone, Copy, Debug, Send, Sync);
    all_variants!(Piece: Literal { 0: String }, Letters { 0: usize }, Digits { 0: u64, 1: u64 });
    implements!(Piece: Clone, Debug, Eq, PartialEq, Send, Sync);
    all_variants!(Sample: Fixed { 0: serde_json::Value }, Choice { 0: Vec<serde_json::Value> }, Integer {
        0: i64, 1: i64 }, Number { 0: f64, 1: f64 }, Text { 0: Text }, Array { 0: Vec<Sample> }, Object {
        0: BTreeMap<String, Sample> });
    call!(Sample::draw(&Sample, &mut dyn FnMut(u64) -> u64) -> serde_json::Value);
    implements!(Sample: Clone, Debug, PartialEq, Send, Sync);
    fields!(Sampled: sample: Sample, is_ambiguous: bool);
    implements!(Sampled: Clone, Debug, PartialEq, Send, Sync);
    call!(Sampler::new(&Document) -> Sampler<'_>);
    call!(Sampler::sample(&mut Sampler<'_>, &str, &serde_json::Value) -> Result<Sampled, Error>);
    implements!(Sampler: Debug);
    fields!(Text: pieces: Vec<Piece>, format: Option<String>, pattern: Option<String>);
    implements!(Text: Clone, Debug, Default, PartialEq, Send, Sync);
    value!(BYTES_MAX: usize);
    value!(COPIES_MAX: usize);
    value!(DEPTH_MAX: usize);
    value!(VALUES_MAX: usize);
    call!(has_too_many_values(&str) -> bool);
    call!(fields(&serde_json::Value) -> _);
    call!(items(&serde_json::Value) -> &[serde_json::Value]);
}
