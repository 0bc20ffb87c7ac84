//! Collections and their documents.

use super::{COLLECTION, Document, Documents, MAX_ANSWER_BYTES, State, document_key, named};
use crate::distri::command::{self, Refused, Reply};
use crate::distri::command::{
    FIRST_COLLECTIONS, MAX_COLLECTIONS, MAX_DOCUMENTS, MAX_HELD_BYTES, MAX_TOTAL_BYTES,
};
use crate::distri::query::Found;
use crate::distri::selector::{Attributes, Selector};
use replica::{Effort, Stopped};
use std::ops::Bound;
use std::sync::Arc;

/// What it costs to look at a document, in nanoseconds.
const LOOK_NS: u64 = 500;
/// Documents between two looks at the clock.
const LOOKS: usize = 256;

impl State {
    pub(super) fn create(&mut self, name: String) -> Result<Reply, Refused> {
        if !command::is_name(&name) {
            return Err(Refused::Invalid);
        }
        if self.collections.contains_key(&name) {
            return Err(Refused::Known);
        }
        if self.collections.len() >= MAX_COLLECTIONS {
            return Err(Refused::Full);
        }
        self.changed.insert(named(COLLECTION, &name));
        self.collections.insert(name, Documents::default());
        Ok(Reply::Done)
    }

    pub(super) fn drop_collection(&mut self, name: &str) -> Result<Reply, Refused> {
        if FIRST_COLLECTIONS.contains(&name) {
            return Err(Refused::Fixed);
        }
        let documents = self.collections.remove(name).ok_or(Refused::NoCollection)?;
        self.changed.insert(named(COLLECTION, name));
        for (id, document) in documents.iter() {
            self.forget(name, id, document);
        }
        Ok(Reply::Deleted(documents.len() as u64))
    }

    /// Takes a document that was removed out of the sums.
    pub(super) fn forget(&mut self, collection: &str, id: &str, document: &Document) {
        self.documents -= 1;
        self.bytes -= document.body.len();
        self.held_bytes -= document.held_bytes;
        self.changed.insert(document_key(collection, id));
    }

    pub(super) fn put(&mut self, name: &str, id: String, body: String, new: bool) -> Result<Reply, Refused> {
        let document = Document::parse(body)?;
        if !command::is_id(&id) {
            return Err(Refused::Invalid);
        }
        let collection = self.collections.get_mut(name).ok_or(Refused::NoCollection)?;
        let old = collection.get(&id).map(|document| (document.body.len(), document.held_bytes));
        match old {
            Some(_) if new => return Err(Refused::Known),
            None if !new => return Err(Refused::NoDocument),
            _ => (),
        }
        let (old_bytes, old_held) = old.unwrap_or_default();
        let bytes = self.bytes - old_bytes + document.body.len();
        let held_bytes = self.held_bytes - old_held + document.held_bytes;
        let documents = self.documents + usize::from(new);
        // What an older version let in is held all the same; it may become less.
        let holds_too_much = held_bytes > self.room.limit(MAX_HELD_BYTES) && held_bytes > self.held_bytes;
        if documents > MAX_DOCUMENTS || bytes > MAX_TOTAL_BYTES || holds_too_much {
            return Err(Refused::Full);
        }
        (self.documents, self.bytes, self.held_bytes) = (documents, bytes, held_bytes);
        self.changed.insert(document_key(name, &id));
        collection.insert(id, Arc::new(document));
        Ok(Reply::Done)
    }

    pub(super) fn delete(
        &mut self,
        name: &str,
        selector: &str,
        matches: fn(&Selector, &str, &Attributes) -> bool,
    ) -> Result<Reply, Refused> {
        let selector = Selector::parse(selector.as_bytes()).map_err(|_| Refused::Invalid)?;
        let collection = self.collections.get_mut(name).ok_or(Refused::NoCollection)?;
        let ids: Vec<String> = if let Selector::Id(id) = &selector {
            rt::task::work(LOOK_NS);
            vec![id.clone()]
        } else {
            rt::task::work(LOOK_NS * collection.len() as u64);
            let matching =
                collection.iter().filter(|(id, document)| matches(&selector, id, &document.attributes));
            matching.map(|(id, _)| id.clone()).collect()
        };
        let gone = ids.into_iter().filter_map(|id| collection.remove(&id).map(|document| (id, document)));
        let gone: Vec<(String, Arc<Document>)> = gone.collect();
        for (id, document) in &gone {
            self.forget(name, id, document);
        }
        Ok(Reply::Deleted(gone.len() as u64))
    }

    pub(super) fn one(&self, collection: &str, id: &str) -> Found {
        let Some(collection) = self.collections.get(collection) else { return Found::default() };
        let document = collection.get_key_value(id).map(|(id, document)| (id.clone(), document.body.clone()));
        Found { collection: true, documents: document.into_iter().collect(), more: false }
    }
}

/// Documents of a collection that are wanted, no more than fit.
pub(super) fn found(
    documents: Option<&Documents>,
    after: Option<String>,
    limit: u64,
    effort: &Effort<'_>,
    wanted: impl Fn(&str, &Document) -> bool,
) -> Result<Found, Stopped> {
    let Some(documents) = documents else { return Ok(Found::default()) };
    let mut found = Found { collection: true, ..Found::default() };
    let mut bytes = 0;
    let from = after.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
    for (number, (id, document)) in (1..).zip(documents.from::<String>(from)) {
        if number % LOOKS == 0 {
            effort.work(LOOK_NS * LOOKS as u64)?;
        }
        if !wanted(id, document) {
            continue;
        }
        bytes += document.body.len();
        if found.documents.len() as u64 >= limit || bytes > MAX_ANSWER_BYTES {
            found.more = true;
            break;
        }
        found.documents.push((id.clone(), document.body.clone()));
    }
    Ok(found)
}
