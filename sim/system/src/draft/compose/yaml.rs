//! YAML as nodes, with its aliases and merge keys applied.

use super::node::{BYTES_OF_A_NODE, Node, Origin, Tag, Value};
use super::{Flaw, MOST_DEPTH, Reader, at_line};
use crate::FileError;
use granit_parser::{Event, Parser, ScalarStyle, ScanError};
use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;

/// A list or a mapping whose end is still to come.
struct Open {
    node: Node,
    anchor: usize,
    /// The key whose value comes next.
    key: Option<Node>,
    /// What its merge keys name.
    merged: Vec<Node>,
}

impl Reader {
    /// The documents of a file that are not empty.
    pub(super) fn yaml(&mut self, text: &str, origin: Origin) -> Result<Vec<Node>, FileError> {
        let origin = Rc::new(origin);
        let top = Node { value: Value::Null, tag: Tag::Merge, key: "".into(), line: 1, origin };
        let (mut documents, mut open) = (Vec::new(), Vec::<Open>::new());
        let mut anchors = BTreeMap::<usize, Node>::new();
        let last_line = text.lines().count().max(1);
        for event in Parser::new_from_str(text) {
            let (event, span) = event.map_err(|error| malformed(&top.origin.file, text, &error))?;
            let suffix = event.tag().map(|tag| tag.suffix());
            let tag = match suffix {
                Some("reset") => Tag::Reset,
                Some("override") => Tag::Override,
                _ => Tag::Merge,
            };
            let expects_key = open.last().is_some_and(Open::expects_key);
            let is_text = expects_key || suffix == Some("str");
            let key = open.last().map_or(&top.key, |it| &it.key.as_ref().unwrap_or(&it.node).key).clone();
            let here = Node { tag, key, line: span.start.line().min(last_line), ..top.clone() };
            let refuse = |flaw: Flaw| here.error(flaw);
            self.spend(BYTES_OF_A_NODE).map_err(refuse)?;
            let begin = |value, anchor| Open {
                node: Node { value, ..here.clone() },
                anchor,
                key: None,
                merged: Vec::new(),
            };
            let (node, anchor) = match event {
                Event::SequenceStart { .. } | Event::MappingStart { .. } if open.len() == MOST_DEPTH => {
                    return Err(refuse(Flaw::TooDeep));
                }
                Event::SequenceStart { anchor_id, .. } => {
                    open.push(begin(Value::List(Vec::new()), anchor_id));
                    continue;
                }
                Event::MappingStart { anchor_id, .. } => {
                    open.push(begin(Value::Map(BTreeMap::new()), anchor_id));
                    continue;
                }
                Event::SequenceEnd { .. } | Event::MappingEnd { .. } => match open.pop() {
                    Some(ended) => ended.close()?,
                    None => continue,
                },
                Event::Scalar { value, style, anchor_id, .. } => {
                    let is_plain = !is_text && matches!(style, ScalarStyle::Plain { .. });
                    let value = if is_plain { plain(&value) } else { Value::Text(value.into_owned()) };
                    (Node { value, ..here.clone() }, anchor_id)
                }
                Event::Alias { anchor_id, .. } => {
                    let named = anchors
                        .get(&anchor_id)
                        .ok_or_else(|| here.error("an alias stands within its anchor"))?;
                    (Node { key: here.key.clone(), ..self.copy(named, open.len()).map_err(refuse)? }, 0)
                }
                _ => continue,
            };
            if anchor != 0 {
                anchors.insert(anchor, self.copy(&node, 0).map_err(refuse)?);
            }
            match open.last_mut() {
                Some(parent) => parent.add(node)?,
                None => documents.extend((!matches!(node.value, Value::Null)).then_some(node)),
            }
        }
        Ok(documents)
    }

    /// A copy that is to stand at some depth. Without a limit, a few lines could fill any memory.
    pub(super) fn copy(&mut self, node: &Node, depth: usize) -> Result<Node, Flaw> {
        let (bytes, height) = node.size();
        self.spend(bytes)?;
        if depth + height > MOST_DEPTH { Err(Flaw::TooDeep) } else { Ok(node.clone()) }
    }
}

/// A no-break space makes one word of its line, which is noticed only at the next key.
fn malformed(file: &Path, text: &str, error: &ScanError) -> FileError {
    let lines = Vec::from_iter((1..).zip(text.lines()).take(error.marker().line()));
    let said =
        lines.iter().rev().filter(|(_, line)| !line.trim().is_empty() && !line.trim().starts_with('#'));
    match said
        .take(2)
        .find_map(|(number, line)| Some((*number, seedstorm_console::pasted_by_mistake(line, 0)?)))
    {
        Some((number, hint)) => at_line(file, number, &format!("{}: {hint}", error.info())),
        None => at_line(file, lines.len().max(1), &error.info()),
    }
}

impl Open {
    fn expects_key(&self) -> bool {
        matches!(self.node.value, Value::Map(_)) && self.key.is_none()
    }

    fn add(&mut self, mut child: Node) -> Result<(), FileError> {
        if child.tag == Tag::Reset {
            child.value = Value::Null;
        }
        match (&mut self.node.value, self.key.take()) {
            (Value::List(items), _) => items.extend((child.tag != Tag::Reset).then_some(child)),
            (_, Some(key)) if &*key.key == "<<" => self.merged.push(Node { line: key.line, ..child }),
            (Value::Map(fields), Some(key)) => {
                if fields.insert(key.key.to_string(), Node { line: key.line, ..child }).is_some() {
                    return Err(key.error(format!("the key `{}` is there twice", key.key)));
                }
            }
            _ => {
                let name = child.text().map_err(|_| child.error("a key must be a string"))?.into();
                self.key = Some(Node { key: name, ..child });
            }
        }
        Ok(())
    }

    /// A mapping's own keys win, and then those of the mapping that is merged first.
    fn close(mut self) -> Result<(Node, usize), FileError> {
        for merged in self.merged {
            let refusal = merged.expected("a mapping, or a list of mappings");
            let several = if let Value::List(items) = merged.value { items } else { vec![merged] };
            for one in several {
                let (Value::Map(fields), Value::Map(more)) = (&mut self.node.value, one.value) else {
                    return Err(refusal);
                };
                for (key, node) in more {
                    fields.entry(key).or_insert(node);
                }
            }
        }
        Ok((self.node, self.anchor))
    }
}

/// Compose reads a scalar without quotes by its type and spells it anew, so a program gets `3.10` as `3.1`.
fn plain(text: &str) -> Value {
    let digits = text.replace('_', "");
    let whole = match digits.split_at_checked(2) {
        Some(("0x", rest)) => i64::from_str_radix(rest, 16),
        Some(("0o", rest)) => i64::from_str_radix(rest, 8),
        _ if digits.starts_with('0') => i64::from_str_radix(&digits, 8).or_else(|_| digits.parse()),
        _ => digits.parse(),
    };
    let fraction = digits.parse::<f64>().ok().filter(|it| *it == 0.0 || (1e-4..1e6).contains(&it.abs()));
    Value::Text(match (text, whole, fraction) {
        ("" | "~" | "null" | "Null" | "NULL", ..) => return Value::Null,
        ("True" | "TRUE" | "False" | "FALSE", ..) => text.to_lowercase(),
        _ if text.starts_with('_') => text.to_owned(),
        (_, Ok(whole), _) => whole.to_string(),
        (_, _, Some(fraction)) => fraction.to_string(),
        _ => text.to_owned(),
    })
}
