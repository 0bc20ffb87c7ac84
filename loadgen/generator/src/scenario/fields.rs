//! The fields of a request's body, as JSON or as a form has them.

use serde_json::Value;

const MOST_FIELDS: usize = 100;

/// A field with a text or a whole number.
#[derive(Clone)]
pub struct Field {
    /// Its key.
    pub name: String,
    /// As the body spells it, without quotes.
    pub value: String,
    /// Where it is in JSON.
    pointer: Option<String>,
    is_quoted: bool,
}

impl Field {
    /// Its text in a request, and the text that gives it this value.
    pub fn replacement(&self, value: &str) -> (String, String) {
        let spell = |value: &str| match self.pointer {
            Some(_) => format!("\"{value}\""),
            None => format!("{}={value}", self.name),
        };
        (spell(&self.value), spell(value))
    }

    /// As this field would spell a text.
    pub fn spelled(&self, text: &str) -> String {
        match self.pointer {
            Some(_) => Value::from(text)
                .to_string()
                .strip_prefix('"')
                .and_then(|it| it.strip_suffix('"'))
                .unwrap_or(text)
                .into(),
            None => form_urlencoded::byte_serialize(text.as_bytes()).collect(),
        }
    }

    /// Its value without the encoding of a form.
    #[doc(hidden)]
    pub fn text(&self) -> String {
        let decoded = form_urlencoded::parse(self.value.as_bytes()).next().filter(|_| self.pointer.is_none());
        decoded.map_or_else(|| self.value.clone(), |(text, _)| text.into_owned())
    }

    /// Whether it has this text, in any spelling.
    pub fn has(&self, text: &str) -> bool {
        let is_encoded =
            || form_urlencoded::parse(self.value.as_bytes()).next().is_some_and(|it| it.0 == text);
        self.value == text || self.pointer.is_none() && is_encoded()
    }

    /// Whether it holds a text that is not empty.
    pub fn is_a_text(&self) -> bool {
        !self.value.is_empty() && (self.is_quoted || self.pointer.is_none())
    }

    /// The body with a number in this field.
    pub fn with_number(&self, body: &str, number: u64) -> String {
        let (Some(pointer), Ok(mut whole)) = (&self.pointer, serde_json::from_str::<Value>(body)) else {
            let (old, new) = self.replacement(&number.to_string());
            return Vec::from_iter(body.split('&').map(|it| if it == old { &new } else { it })).join("&");
        };
        if let Some(value) = whole.pointer_mut(pointer) {
            *value = if self.is_quoted { number.to_string().into() } else { number.into() };
        }
        whole.to_string()
    }
}

/// The outer ones first. Of a list, only those of its first item.
pub fn fields(body: &str) -> Vec<Field> {
    let Ok(whole) = serde_json::from_str::<Value>(body) else {
        let pairs = body.split('&').filter_map(|it| it.split_once('='));
        let field = |(name, value): (&str, &str)| Field {
            name: name.into(),
            value: value.into(),
            pointer: None,
            is_quoted: false,
        };
        return pairs.take(MOST_FIELDS).map(field).collect();
    };
    let (mut all, mut ahead) = (Vec::new(), vec![(String::new(), "", &whole)]);
    while let Some((pointer, name, value)) = ahead.pop().filter(|_| all.len() < MOST_FIELDS) {
        for (key, inner) in value.as_object().into_iter().flat_map(|it| it.iter().rev()) {
            ahead.push((format!("{pointer}/{}", key.replace('~', "~0").replace('/', "~1")), key, inner));
        }
        ahead.extend(value.get(0).map(|first| (format!("{pointer}/0"), name, first)));
        let text = value.as_str().filter(|it| !it.contains(['{', '"'])).map(str::to_owned);
        let (is_quoted, text) = (text.is_some(), text.or_else(|| value.as_u64().map(|it| it.to_string())));
        all.extend(text.map(|value| Field { name: name.into(), value, pointer: Some(pointer), is_quoted }));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_is_changed_in_the_spelling_of_its_body() {
        let (json, form) = (r#"{"items":[{"n":2}],"who":"a@b"}"#, "n=2&nn=2&who=a%40b");
        let [in_json, in_form] = [json, form].map(fields);
        assert_eq!(in_json[0].with_number(json, 70), r#"{"items":[{"n":70}],"who":"a@b"}"#);
        assert_eq!(in_form[0].with_number(form, 70), "n=70&nn=2&who=a%40b");
        let [one, other] = [&in_json[1], &in_form[2]];
        assert!(one.has("a@b") && other.has("a@b") && !in_json[0].is_a_text());
        assert_eq!(one.replacement(&one.spelled("c@d")), ("\"a@b\"".into(), "\"c@d\"".into()));
        assert_eq!(other.replacement(&other.spelled("c@d")), ("who=a%40b".into(), "who=c%40d".into()));
    }
}
