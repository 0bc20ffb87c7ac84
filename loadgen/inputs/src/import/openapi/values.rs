//! The values of a schema as a template.

use crate::import::text::Text;
pub(super) use crate::import::text::plain;
use seedstorm_openapi::{Piece, Sample};
use serde_json::Value;

/// As a parameter or a form has it: an array or an object within a value is JSON.
pub(super) fn text(sample: &Sample) -> Text {
    match sample {
        Sample::Fixed(value) => plain(value).into(),
        Sample::Choice(values) => choice(values),
        Sample::Integer(low, high) => Text::placeholder(format!("int:{low}..{high}")),
        Sample::Number(low, high) => Text::placeholder(format!("float:{low}..{high}")),
        Sample::Text(text) => Text::join(text.pieces.iter().map(piece), ""),
        Sample::Array(_) | Sample::Object(_) => fixed_json(sample),
    }
}

/// JSON for a place where the engine does not escape placeholders as JSON.
pub(super) fn fixed_json(sample: &Sample) -> Text {
    sample.draw(&mut |_| 0).to_string().into()
}

pub(super) fn json(sample: &Sample) -> Text {
    match sample {
        Sample::Fixed(value) => value.to_string().into(),
        Sample::Choice(values) if !values.iter().any(Value::is_string) => text(sample),
        Sample::Integer(..) | Sample::Number(..) => text(sample),
        Sample::Choice(_) | Sample::Text(_) => text(sample).in_json(),
        Sample::Array(items) => Text::from("[").then(Text::join(items.iter().map(json), ", ")).then("]"),
        Sample::Object(all) => object(all.iter().map(|(name, field)| (name.clone(), json(field)))),
    }
}

/// An object of values that are JSON already.
pub(super) fn object(all: impl IntoIterator<Item = (String, Text)>) -> Text {
    let all = all.into_iter().map(|(name, field)| Text::from(name).in_json().then(": ").then(field));
    Text::from("{").then(Text::join(all, ", ")).then("}")
}

/// Those of the values that `${choice:…}` can hold.
fn choice(values: &[Value]) -> Text {
    let fits =
        |text: &String| !text.is_empty() && !text.contains(|it: char| "|}".contains(it) || it.is_control());
    let fitting: Vec<String> = values.iter().map(plain).filter(fits).collect();
    match &fitting[..] {
        [] => values.first().map(plain).unwrap_or_default().into(),
        [only] => only.as_str().into(),
        several => Text::placeholder(format!("choice:{}", several.join("|"))),
    }
}

fn piece(piece: &Piece) -> Text {
    match piece {
        Piece::Literal(text) => text.as_str().into(),
        Piece::Letters(0) => Text::default(),
        Piece::Letters(count) => Text::placeholder(format!("string:{count}")),
        Piece::Digits(low, high) => Text::placeholder(format!("int:{low}..{high}")),
    }
}
