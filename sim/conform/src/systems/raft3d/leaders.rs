//! Who leads: one node in a term, and the one that was asked to.

use super::refusal::{refusal, refused};
use crate::model::Answer;
use crate::request::Request;
use std::collections::{BTreeMap, BTreeSet};

/// What answers have told about leaders. Others may move the leadership at any time.
#[derive(Clone, Default)]
pub struct Leaders {
    /// Ids of nodes by the term in which they lead.
    by_term: BTreeMap<u64, u64>,
    /// Addresses that this client asks.
    asked: BTreeSet<String>,
}

impl Leaders {
    /// Notes an address that has answered.
    pub fn note(&mut self, asked: &str) {
        self.asked.insert(address(asked).to_owned());
    }

    /// Takes the answer to a request that moves the leadership.
    pub fn judge(&mut self, request: &Request, answer: &Answer) -> Result<(), String> {
        let becomes = request.operation.path.ends_with("/become_leader");
        if answer.status != 200 {
            return refused_to_move(becomes, answer);
        }
        let found = answer.json();
        let (Some(leader), Some(term)) = (found["leader"].as_u64(), found["term"].as_u64()) else {
            return Err("200 with `leader` and `term`".into());
        };
        let known = *self.by_term.entry(term).or_insert(leader);
        if known != leader {
            return Err(format!("node {known}, which leads in term {term}"));
        }
        let (api, asked) = (found["api"].as_str().unwrap_or_default(), address(&request.asked));
        // Behind a proxy nodes have addresses that nobody asks here: they tell nothing.
        if becomes && api != asked && self.asked.contains(api) {
            return Err(format!("the node that was asked, {asked}"));
        }
        if !becomes && api == asked {
            return Err(format!("a node other than the one that was asked, {asked}"));
        }
        Ok(())
    }
}

fn refused_to_move(becomes: bool, answer: &Answer) -> Result<(), String> {
    // A node may lose its vote while it is asked.
    let no_member = refusal(404, "no-member");
    if becomes {
        return refused(answer, &[refusal(409, "not-a-voter"), no_member]);
    }
    refused(answer, &[refusal(409, "not-leader"), refusal(409, "no-heir"), no_member])?;
    let is_named = answer.json().get("leader").is_some_and(|leader| leader.is_u64() || leader.is_null());
    if answer.code() != "not-leader" || is_named { Ok(()) } else { Err("`leader`: an id, or null".into()) }
}

/// An endpoint without `http://`.
fn address(endpoint: &str) -> &str {
    endpoint.rsplit_once("//").map_or(endpoint, |(_, address)| address)
}
