//! The JSON of a reply whose `Any` holds a type that no descriptor has: its `@type`, and its bytes as `value`. Pure.
//!
//! The library writes that form for a `BytesValue` only. So such an `Any` is passed off as one, by an ending of its
//! type's URL which is then taken out of the JSON.

use prost::Message;
use prost_reflect::prost_types::Any;
use prost_reflect::{DynamicMessage, ReflectMessage, SerializeOptions, Value};

const ENDING: &str = "/undescribed/google.protobuf.BytesValue";
/// An `Any` within more than so many others stays bytes too.
const DEPTH_MAX: usize = 8;

/// Fields at their defaults are there too, so that checks find them.
pub(super) fn to_json(mut message: DynamicMessage) -> serde_json::Result<Vec<u8>> {
    let json = |message: &DynamicMessage| {
        let (options, mut json) = (SerializeOptions::new().skip_default_fields(false), Vec::new());
        message.serialize_with_options(&mut serde_json::Serializer::new(&mut json), &options).map(|()| json)
    };
    json(&message).or_else(|_| {
        wrap_unknown(&mut message, DEPTH_MAX);
        Ok(String::from_utf8_lossy(&json(&message)?).replace(ENDING, "").into_bytes())
    })
}

fn wrap_unknown(message: &mut DynamicMessage, depth: usize) {
    let descriptor = message.descriptor();
    if descriptor.full_name() != "google.protobuf.Any" {
        message.fields_mut().for_each(|(_, value)| wrap_within(value, depth));
        return message.extensions_mut().for_each(|(_, value)| wrap_within(value, depth));
    }
    let Ok(Any { type_url, value }) = message.transcode_to::<Any>() else { return };
    let known =
        type_url.rsplit_once('/').and_then(|(_, name)| descriptor.parent_pool().get_message_by_name(name));
    let inner = known.filter(|_| depth > 0).and_then(|known| DynamicMessage::decode(known, &value[..]).ok());
    let (type_url, value) = match inner {
        Some(mut inner) => {
            wrap_unknown(&mut inner, depth - 1);
            (type_url, inner.encode_to_vec())
        }
        // To prost, a vector of bytes is a `BytesValue`.
        None => (type_url + ENDING, value.encode_to_vec()),
    };
    if let Ok(wrapped) = DynamicMessage::decode(descriptor, &Any { type_url, value }.encode_to_vec()[..]) {
        *message = wrapped;
    }
}

fn wrap_within(value: &mut Value, depth: usize) {
    match value {
        Value::Message(message) => wrap_unknown(message, depth),
        Value::List(values) => values.iter_mut().for_each(|value| wrap_within(value, depth)),
        Value::Map(values) => values.values_mut().for_each(|value| wrap_within(value, depth)),
        _ => {}
    }
}
