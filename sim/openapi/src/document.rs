//! A document with the files that it refers to, and what a `$ref` leads to.
//!
//! Every reference is rewritten to name its file relative to the main document, so a value can be resolved without
//! knowing which file it came from.

use crate::syntax::{Reader, text_weight};
use crate::{COPIES_MAX, DEPTH_MAX, Error, fields, items};
use percent_encoding::percent_decode_str;
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// The most files that a document may refer to.
pub const FILES_MAX: usize = 10_000;
/// The longest chain of references to references.
const CHAIN_MAX: usize = 32;
/// Extensions that refer to many files which no request depends on.
const CODE_SAMPLES: [&str; 2] = ["x-codeSamples", "x-code-samples"];

/// An OpenAPI document.
#[derive(Debug)]
pub struct Document {
    pub(crate) root: Value,
    /// A file that cannot be read spoils only what refers to it.
    files: BTreeMap<String, Result<Value, String>>,
}

impl Document {
    /// A document that refers to no other file.
    pub fn new(root: Value) -> Self {
        Self { root, files: BTreeMap::new() }
    }

    /// Parses JSON or YAML, and every file that it refers to. `read` gets a URI reference relative to the document,
    /// such as `models/pet.yaml`, and returns the text or a reason. It decides which files may be read.
    ///
    /// # Errors
    /// If the text is neither JSON nor YAML, or a limit is exceeded.
    pub fn load(text: &str, read: &mut dyn FnMut(&str) -> Result<String, String>) -> Result<Self, Error> {
        let mut reader = Reader::default();
        let mut document = Self::new(reader.parse(text)?);
        let mut wanted = BTreeSet::new();
        rebase(&mut document.root, "", &mut wanted);
        while let Some(name) = wanted.pop_first() {
            if name.is_empty() || document.files.contains_key(&name) {
                continue;
            }
            if document.files.len() == FILES_MAX {
                return Err(Error::TooManyFiles);
            }
            let mut file = match read(&name).map(|text| reader.parse(&text)) {
                Ok(Err(limit @ (Error::TooLarge | Error::TooManyCopies))) => return Err(limit),
                Ok(parsed) => parsed.map_err(|error| error.to_string()),
                Err(reason) => Err(reason),
            };
            if let Ok(value) = &mut file {
                rebase(value, &name, &mut wanted);
            }
            document.files.insert(name, file);
        }
        Ok(document)
    }

    /// The top level of the main file.
    pub fn root(&self) -> &Value {
        &self.root
    }

    /// What one reference points at, which may be another reference.
    pub(crate) fn target(&self, reference: &str) -> Result<&Value, Error> {
        let (file, pointer) = reference.split_once('#').unwrap_or((reference, ""));
        let dangling = || Error::Dangling(reference.to_owned());
        let top = match self.files.get(file) {
            Some(Ok(top)) => top,
            Some(Err(reason)) => return Err(Error::File { file: file.to_owned(), reason: reason.clone() }),
            None if file.is_empty() => &self.root,
            None => return Err(dangling()),
        };
        let decoded = || top.pointer(&percent_decode_str(pointer).decode_utf8_lossy());
        top.pointer(pointer).or_else(decoded).ok_or_else(dangling)
    }

    /// The value itself, or what its `$ref` leads to in the end.
    ///
    /// # Errors
    /// If a reference leads nowhere, or in a circle.
    pub fn resolve<'a>(&'a self, mut value: &'a Value) -> Result<&'a Value, Error> {
        for _ in 0..CHAIN_MAX {
            match value["$ref"].as_str() {
                Some(reference) => value = self.target(reference)?,
                None => return Ok(value),
            }
        }
        Err(Error::Circular)
    }

    /// A copy of the value with each `$ref` in it replaced by what it leads to.
    ///
    /// # Errors
    /// If a reference leads nowhere, the value contains itself, or the copy would be too large.
    pub fn inlined(&self, value: &Value) -> Result<Value, Error> {
        self.inline(value, 0, &mut 0)
    }

    fn inline(&self, value: &Value, depth: usize, copies: &mut usize) -> Result<Value, Error> {
        let value = self.resolve(value)?;
        *copies += value.as_str().map_or(1, text_weight);
        if depth > DEPTH_MAX {
            return Err(Error::Circular);
        }
        if *copies > COPIES_MAX {
            return Err(Error::TooManyCopies);
        }
        let mut inline = |part| self.inline(part, depth + 1, copies);
        match value {
            Value::Object(all) => {
                let all = all.iter().map(|(name, field)| Ok((name.clone(), inline(field)?)));
                all.collect::<Result<Map<_, _>, Error>>().map(Value::Object)
            }
            Value::Array(all) => all.iter().map(inline).collect(),
            scalar => Ok(scalar.clone()),
        }
    }

    /// The schemas, and those that they include through `$ref` and these keywords, each once.
    pub(crate) fn included<'a>(
        &'a self,
        schemas: &[&'a Value],
        keywords: &[&str],
    ) -> Result<Vec<&'a Value>, Error> {
        let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
        let mut pending: Vec<&Value> = schemas.iter().rev().copied().collect();
        while let Some(schema) = pending.pop() {
            if seen.insert(std::ptr::from_ref(schema)) {
                found.push(schema);
                pending.extend(keywords.iter().flat_map(|keyword| items(&schema[keyword])).rev());
                pending.extend(schema["$ref"].as_str().map(|reference| self.target(reference)).transpose()?);
            }
        }
        Ok(found)
    }

    /// The properties that a schema or any of its parts and alternatives declares.
    pub fn properties<'a>(&'a self, schema: &'a Value) -> BTreeMap<&'a str, &'a Value> {
        let parts = self.included(&[schema], &["allOf", "oneOf", "anyOf"]).unwrap_or_default();
        parts.into_iter().rev().flat_map(|part| fields(&part["properties"])).collect()
    }
}

/// Makes the references in a value of `file` relative to the main document, and notes the files that they name.
fn rebase(value: &mut Value, file: &str, wanted: &mut BTreeSet<String>) {
    match value {
        Value::Object(all) => {
            for (name, field) in all {
                match field {
                    Value::String(reference) if name == "$ref" => {
                        let (path, pointer) =
                            reference.split_at(reference.find('#').unwrap_or(reference.len()));
                        let path = join(file, path);
                        *reference = format!("{path}{pointer}");
                        wanted.insert(path);
                    }
                    _ if CODE_SAMPLES.contains(&name.as_str()) => {}
                    _ => rebase(field, file, wanted),
                }
            }
        }
        Value::Array(all) => all.iter_mut().for_each(|item| rebase(item, file, wanted)),
        _ => {}
    }
}

/// Resolves a URI reference against a base that may itself be relative.
fn join(base: &str, path: &str) -> String {
    if path.is_empty() {
        return base.to_owned();
    }
    if path.contains("://") || path.starts_with("//") {
        return path.to_owned();
    }
    let authority =
        base.find("//").map_or(0, |at| base[at + 2..].find('/').map_or(base.len(), |n| at + 2 + n));
    let (origin, base) = base.split_at(authority);
    let directory = if path.starts_with('/') { "" } else { &base[..base.rfind('/').map_or(0, |at| at + 1)] };
    let whole = format!("{directory}{path}");
    let mut segments: Vec<&str> = Vec::new();
    for segment in whole.split('/').filter(|segment| !matches!(*segment, "" | ".")) {
        if segment == ".." && segments.last().is_some_and(|last| *last != "..") {
            segments.pop();
        } else {
            segments.push(segment);
        }
    }
    let root = if whole.starts_with('/') || !origin.is_empty() { "/" } else { "" };
    format!("{origin}{root}{}", segments.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_path_is_relative_to_the_file_that_names_it() {
        let table = [
            ("", "./a/b.yaml", "a/b.yaml"),
            ("a/b.yaml", "", "a/b.yaml"),
            ("a/b.yaml", "../c/d.yaml", "c/d.yaml"),
            ("a/b.yaml", "../../../d.yaml", "../../d.yaml"),
            ("a/b.yaml", "/d.yaml", "/d.yaml"),
            ("http://h/a/b.yaml", "../d.yaml", "http://h/d.yaml"),
            ("http://h/a/b.yaml", "/d.yaml", "http://h/d.yaml"),
            ("a/b.yaml", "http://h/d.yaml", "http://h/d.yaml"),
        ];
        for (base, path, expected) in table {
            assert_eq!(join(base, path), expected, "{base} and {path}");
        }
    }

    #[test]
    fn references_lead_through_files_and_each_is_read_once() {
        let mut asked = Vec::new();
        let mut read = |name: &str| {
            asked.push(name.to_owned());
            match name {
                "m/a.yaml" => Ok("x: {$ref: '#/y'}\ny: [{$ref: '../b.json#/%7Bid%7D'}]".to_owned()),
                "b.json" => Ok(r#"{"{id}": 7, "back": {"$ref": "m/a.yaml"}}"#.to_owned()),
                _ => Err("no such file".to_owned()),
            }
        };
        let text = "good: {$ref: 'm/a.yaml#/x'}\nbad: {$ref: c.yaml}\nx-codeSamples: [{$ref: go.yaml}]";
        let document = Document::load(text, &mut read).expect("a document");
        assert_eq!(document.inlined(&document.root()["good"]), Ok(json!([7])));
        let error = document.resolve(&document.root()["bad"]).expect_err("a missing file");
        assert_eq!(error.to_string(), "cannot read c.yaml: no such file");
        assert_eq!(asked, ["c.yaml", "m/a.yaml", "b.json"]);
    }

    #[test]
    fn references_without_an_end_are_refused() {
        let mut endless =
            |name: &str| Ok(format!("{{\"$ref\": \"{}\"}}", name.parse::<u32>().unwrap_or(0) + 1));
        assert_eq!(Document::load("$ref: '0'", &mut endless).err(), Some(Error::TooManyFiles));
        let level = |n: usize| (n.to_string(), json!(vec![json!({"$ref": format!("#/{}", n + 1)}); 10]));
        let wide = Document::new((0..9).map(level).chain([("9".to_owned(), json!(1))]).collect());
        assert_eq!(wide.inlined(&wide.root()["0"]), Err(Error::TooManyCopies));
        for root in [json!({"$ref": "#"}), json!([{"$ref": "#"}])] {
            assert_eq!(Document::new(root.clone()).inlined(&root), Err(Error::Circular));
        }
    }
}
