//! How a later file, or a service that `extends` another, changes what is there. Both are in their long forms.

use super::node::{Node, Tag, Value};

impl Node {
    /// `path` has the keys from the top of a file down to this node.
    pub(super) fn merge(&mut self, later: Node, path: &[&str]) {
        let is_whole = matches!(
            path,
            ["services", _, "command" | "entrypoint"]
                | ["services", _, "healthcheck", "test"]
                | ["services", _, "environment" | "volumes" | "configs" | "secrets", _]
        );
        if is_whole || later.tag != Tag::Merge {
            *self = later;
            return;
        }
        match (&mut self.value, later.value) {
            (_, Value::Null) => {}
            (Value::List(items), Value::List(more)) => items.extend(more),
            (Value::Map(fields), Value::Map(more)) => {
                for (key, node) in more {
                    match fields.get_mut(&key) {
                        Some(field) => field.merge(node, &[path, &[key.as_str()]].concat()),
                        None => drop(fields.insert(key, node)),
                    }
                }
            }
            (_, value) => *self = Node { value, ..later },
        }
    }

    /// Its tags have had their effect, and must have none on the next merge.
    pub(super) fn settle(&mut self) {
        self.tag = Tag::Merge;
        if let Value::Map(fields) = &mut self.value {
            fields.retain(|_, field| field.tag != Tag::Reset);
            fields.values_mut().for_each(Node::settle);
        }
    }
}
