//! Path, query, headers and cookies, in the styles that OpenAPI defines.

use super::{Drafter, values};
use crate::import::draft::Step;
use crate::import::secrets::is_secret;
use crate::import::text::Text;
use seedstorm_openapi::{Location, Operation, Parameter, Sample};
use serde_json::Value;

/// A name and a value of a query or a form, not yet percent-encoded.
pub(super) type Pair = (String, Text);

impl<'a> Drafter<'a> {
    /// Adds credentials and the required parameters.
    pub(super) fn add_parameters(
        &mut self,
        operation: &Operation<'a>,
        step: &mut Step,
    ) -> Result<(), String> {
        let mut query = Vec::new();
        self.add_credentials(operation, step, &mut query);
        for parameter in operation.parameters.iter().filter(|parameter| parameter.required) {
            let name = parameter.name;
            let lower = name.to_ascii_lowercase();
            match parameter.location {
                Location::Path => {}
                Location::Query if query.iter().any(|(known, _)| known == name) => {}
                Location::Query => match self.reference(name) {
                    Some(id) => query.push((name.to_owned(), id)),
                    None => query.extend(pairs(name, &self.value(parameter, step)?, parameter.object)),
                },
                Location::Cookie => {
                    let all = pairs(name, &self.value(parameter, step)?, parameter.object);
                    all.into_iter().try_for_each(|pair| add_header(step, "cookie", encoded([pair])))?;
                }
                // The specification has the first two ignored as parameters.
                Location::Header if lower == "accept" || lower == "content-type" => {}
                Location::Header if step.headers.contains_key(&lower) => {}
                Location::Header if is_secret(name) && !self.is_flow() => {
                    add_header(step, name, self.secrets.hide(name, &format!("the header {name}"), &lower))?;
                }
                Location::Header => {
                    let all =
                        list(&self.value(parameter, step)?, parameter.object["explode"] == true, Text::clone);
                    add_header(step, name, Text::join(all, ","))?;
                }
            }
        }
        step.path = self.path(operation, step)?;
        if !query.is_empty() {
            step.path.push(if operation.path.contains('?') { "&" } else { "?" });
            step.path.push(encoded(query));
        }
        Ok(())
    }

    fn path(&mut self, operation: &Operation<'a>, step: &mut Step) -> Result<Text, String> {
        // Some documents tell operations of one path apart by a fragment.
        let template = operation.path.split('#').next().unwrap_or_default();
        if !template.starts_with('/') {
            return Err("its path does not begin with `/`".to_owned());
        }
        let (mut path, mut rest) = (Text::default(), template);
        while let Some((before, after)) = rest.split_once('{') {
            let (name, after) = after.split_once('}').ok_or("a `{` in its path is not closed")?;
            let collection = template[..template.len() - rest.len() + before.len()].strip_suffix('/');
            let mut declared = operation.parameters.iter().filter(|it| it.location == Location::Path);
            let parameter = declared.find(|it| it.name == name);
            let parameter = parameter.ok_or_else(|| format!("it does not declare the parameter `{name}`"))?;
            path.push(before);
            let id = match collection {
                Some(collection) if self.is_flow() => {
                    let invented = segment(parameter, &self.value(parameter, step)?)?;
                    Some(self.linked_segment(collection, parameter, invented))
                }
                _ => collection.and_then(|collection| self.extracted_id(collection, name)),
            };
            match id {
                Some(id) => path.push(id),
                None => {
                    step.comments.push("Its path needs ids that exist.".to_owned());
                    path.push(segment(parameter, &self.value(parameter, step)?)?);
                }
            }
            rest = after;
        }
        Ok(path.then(rest).in_target())
    }

    fn value(&mut self, parameter: &Parameter<'a>, step: &mut Step) -> Result<Sample, String> {
        let content = self.document.content(parameter.object).map_err(|error| error.to_string())?;
        let Some(&(media_type, holder)) = content.first() else {
            return self.sample(parameter.name, parameter.object, step);
        };
        let sample = self.sample(parameter.name, holder, step)?;
        let as_json = || Sample::Fixed(sample.draw(&mut |_| 0).to_string().into());
        Ok(if media_type.contains("json") { as_json() } else { sample })
    }
}

fn add_header(step: &mut Step, name: &str, value: Text) -> Result<(), String> {
    step.add_header(name, value)
        .then_some(())
        .ok_or_else(|| format!("HTTP does not allow its header `{name}`"))
}

/// `a=1&b=2`
pub(super) fn encoded(pairs: impl IntoIterator<Item = Pair>) -> Text {
    // Delimiters stay readable; servers decode a value before they split it.
    let pair = |(name, value): Pair| {
        let mut pair = Text::from(name).in_component().then("=").then(value.in_component());
        pair.replace("%2C", || ",".into());
        pair
    };
    Text::join(pairs.into_iter().map(pair), "&")
}

/// The items of an array, or the names and values of an object.
fn list(sample: &Sample, explode: bool, encode: fn(&Text) -> Text) -> Vec<Text> {
    let one = |sample| encode(&values::text(sample));
    match sample {
        Sample::Array(items) => items.iter().map(one).collect(),
        Sample::Object(all) => {
            let all = all.iter().map(|(name, field)| [encode(&name.as_str().into()), one(field)]);
            if explode { all.map(|pair| Text::join(pair, "=")).collect() } else { all.flatten().collect() }
        }
        scalar => vec![one(scalar)],
    }
}

/// A path parameter in the style `simple`, `label` or `matrix`.
fn segment(parameter: &Parameter<'_>, sample: &Sample) -> Result<Text, String> {
    let explode = parameter.object["explode"] == true;
    let all = list(sample, explode, Text::in_component);
    if all.iter().all(Text::is_empty) {
        return Err(format!("the value of `{}` is empty; give it an `example`", parameter.name));
    }
    let named = format!(";{}=", parameter.name);
    let prefix = match parameter.object["style"].as_str() {
        Some("label") => ".",
        Some("matrix") if explode && matches!(sample, Sample::Object(_)) => ";",
        Some("matrix") => &named,
        _ => "",
    };
    Ok(Text::from(prefix).then(Text::join(all, if explode && !prefix.is_empty() { prefix } else { "," })))
}

/// A value of a query or a form, in the style that its Parameter Object or Encoding Object names.
pub(super) fn pairs(name: &str, sample: &Sample, encoding: &Value) -> Vec<Pair> {
    let style = encoding["style"].as_str().unwrap_or("form");
    let explode = encoding["explode"].as_bool().unwrap_or(style == "form");
    match sample {
        Sample::Array(items) if style == "deepObject" => items
            .iter()
            .enumerate()
            .flat_map(|(n, item)| pairs(&format!("{name}[{n}]"), item, encoding))
            .collect(),
        Sample::Object(all) if style == "deepObject" => {
            all.iter().flat_map(|(key, field)| pairs(&format!("{name}[{key}]"), field, encoding)).collect()
        }
        Sample::Array(items) if explode => {
            items.iter().map(|item| (name.to_owned(), values::text(item))).collect()
        }
        Sample::Object(all) if explode => {
            all.iter().map(|(key, field)| (key.clone(), values::text(field))).collect()
        }
        _ => {
            let separator = match style {
                "spaceDelimited" => " ",
                "pipeDelimited" => "|",
                _ => ",",
            };
            vec![(name.to_owned(), Text::join(list(sample, false, Text::clone), separator))]
        }
    }
}
