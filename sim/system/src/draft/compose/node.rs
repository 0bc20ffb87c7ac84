//! A value of a Compose file, which knows where it was written.

use super::at_line;
use crate::FileError;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

/// What a node counts as, beside its text.
pub(super) const BYTES_OF_A_NODE: usize = 64;

pub(super) struct Origin {
    pub(super) file: PathBuf,
    /// What its relative paths begin at. An override has that of the first file.
    pub(super) directory: PathBuf,
}

/// A number or a boolean is a text, as it may be after interpolation.
#[derive(Clone)]
pub(super) enum Value {
    Null,
    Text(String),
    List(Vec<Node>),
    Map(BTreeMap<String, Node>),
}

/// What a value does to the one that it is merged into.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Tag {
    Merge,
    Override,
    Reset,
}

#[derive(Clone)]
pub(super) struct Node {
    pub(super) value: Value,
    pub(super) tag: Tag,
    /// The nearest key above it.
    pub(super) key: Rc<str>,
    pub(super) line: usize,
    pub(super) origin: Rc<Origin>,
}

impl Node {
    /// Another value, as if it were written here.
    pub(super) fn with(&self, value: Value) -> Node {
        Node { value, tag: Tag::Merge, key: self.key.clone(), line: self.line, origin: self.origin.clone() }
    }

    pub(super) fn with_text(&self, text: &str) -> Node {
        self.with(Value::Text(text.to_owned()))
    }

    pub(super) fn with_fields<'a>(&self, fields: impl IntoIterator<Item = (&'a str, &'a str)>) -> Node {
        self.with(Value::Map(
            fields.into_iter().map(|(key, text)| (key.to_owned(), self.with_text(text))).collect(),
        ))
    }

    pub(super) fn error(&self, cause: impl Display) -> FileError {
        at_line(&self.origin.file, self.line, &cause)
    }

    pub(super) fn expected(&self, what: &str) -> FileError {
        self.error(format!("wrong value of `{}`: expected {what}", self.key))
    }

    /// `None` also if it is null.
    pub(super) fn get(&self, key: &str) -> Option<&Node> {
        let Value::Map(fields) = &self.value else { return None };
        fields.get(key).filter(|node| !matches!(node.value, Value::Null))
    }

    pub(super) fn at(&self, keys: &[&str]) -> Option<&Node> {
        keys.iter().try_fold(self, |node, key| node.get(key))
    }

    pub(super) fn needs(&self, key: &str) -> Result<&Node, FileError> {
        self.get(key).ok_or_else(|| self.error(format!("`{}` needs the key `{key}`", self.key)))
    }

    pub(super) fn text(&self) -> Result<&str, FileError> {
        if let Value::Text(text) = &self.value { Ok(text) } else { Err(self.expected("a string")) }
    }

    /// `None` also if it is empty, as an unset variable leaves it.
    pub(super) fn text_of(&self, key: &str) -> Result<Option<&str>, FileError> {
        Ok(self.get(key).map(Node::text).transpose()?.filter(|text| !text.is_empty()))
    }

    pub(super) fn flag_of(&self, key: &str) -> Result<Option<bool>, FileError> {
        let flag = |node: &Node| match &*node.text()?.to_lowercase() {
            "true" | "yes" | "y" | "on" => Ok(true),
            "false" | "no" | "n" | "off" => Ok(false),
            _ => Err(node.expected("true or false")),
        };
        self.get(key).map(flag).transpose()
    }

    pub(super) fn count(&self) -> Result<u32, FileError> {
        self.text()?.parse().map_err(|_| self.expected("a whole number"))
    }

    pub(super) fn path(&self) -> Result<PathBuf, FileError> {
        let text = self.text()?;
        Ok(match text.strip_prefix('~').zip(std::env::home_dir()) {
            Some((rest, home)) => home.join(rest.trim_start_matches('/')),
            None => normalized(&self.origin.directory.join(text)),
        })
    }

    /// A string counts as a list of one.
    pub(super) fn items(&self) -> Result<&[Node], FileError> {
        match &self.value {
            Value::Null => Ok(&[]),
            Value::Text(_) => Ok(std::slice::from_ref(self)),
            Value::List(items) => Ok(items),
            Value::Map(_) => Err(self.expected("a list")),
        }
    }

    pub(super) fn items_of(&self, key: &str) -> Result<&[Node], FileError> {
        self.get(key).map_or(Ok(&[]), Node::items)
    }

    pub(super) fn fields(&self) -> Result<Vec<(&str, &Node)>, FileError> {
        match &self.value {
            Value::Null => Ok(Vec::new()),
            Value::Map(fields) => Ok(fields.iter().map(|(key, node)| (key.as_str(), node)).collect()),
            _ => Err(self.expected("keys with values")),
        }
    }

    pub(super) fn fields_of(&self, key: &str) -> Result<Vec<(&str, &Node)>, FileError> {
        self.get(key).map_or(Ok(Vec::new()), Node::fields)
    }

    pub(super) fn fields_mut(&mut self) -> impl Iterator<Item = (&String, &mut Node)> {
        let fields = if let Value::Map(fields) = &mut self.value { Some(fields) } else { None };
        fields.into_iter().flatten()
    }

    pub(super) fn get_mut(&mut self, key: &str) -> Option<&mut Node> {
        if let Value::Map(fields) = &mut self.value { fields.get_mut(key) } else { None }
    }

    pub(super) fn remove(&mut self, key: &str) -> Option<Node> {
        if let Value::Map(fields) = &mut self.value { fields.remove(key) } else { None }
    }

    /// What a copy of it costs, and how deep it is.
    pub(super) fn size(&self) -> (usize, usize) {
        let add = |(bytes, depth): (usize, usize), (key, node): (usize, &Node)| {
            let inner = node.size();
            (bytes + key + inner.0, depth.max(inner.1 + 1))
        };
        match &self.value {
            Value::Null => (BYTES_OF_A_NODE, 0),
            Value::Text(text) => (BYTES_OF_A_NODE + text.len(), 0),
            Value::List(items) => items.iter().map(|node| (0, node)).fold((BYTES_OF_A_NODE, 1), add),
            Value::Map(fields) => {
                fields.iter().map(|(key, node)| (key.len(), node)).fold((4 * BYTES_OF_A_NODE, 1), add)
            }
        }
    }
}

/// Without `.` and inner `..`. As in Compose, links are not looked at.
pub(crate) fn normalized(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.components() {
        match (part, plain.components().next_back()) {
            (Component::CurDir, _) | (Component::ParentDir, Some(Component::RootDir)) => {}
            (Component::ParentDir, Some(Component::Normal(_))) => drop(plain.pop()),
            _ => plain.push(part),
        }
    }
    if plain.as_os_str().is_empty() { ".".into() } else { plain }
}
