//! After the load: acknowledged writes against stored ones.

use super::parts::{Tone, badge};
use crate::format::count;
use crate::model::{LoadConsistency, LoadReport};
use crate::verdict::consistency_held;
use maud::{Html, html};

pub(super) fn panel(load: &LoadReport) -> Html {
    if load.consistency.is_none() && load.unchecked.is_none() {
        return html! {};
    }
    html! {
        div.panel {
            h3 { "Consistency after the load" }
            p.remark { "Acknowledged ≤ stored ≤ acknowledged + unknown. A write that got no response may or may not be stored." }
            @match &load.consistency {
                Some(found) => (figures(found)),
                None => p { "Could not be verified: " (load.unchecked.as_deref().unwrap_or_default()) },
            }
        }
    }
}

fn figures(found: &LoadConsistency) -> Html {
    let most = found.acknowledged.saturating_add(found.unknown);
    let held = consistency_held(found);
    let (tone, word) = if held { (Tone::Good, "PASS") } else { (Tone::Bad, "FAIL") };
    html! {
        div.chain {
            (link("acknowledged", found.acknowledged))
            (relation(found.acknowledged <= found.stored))
            (link("stored", found.stored))
            (relation(found.stored <= most))
            (link("acknowledged + unknown", most))
        }
        p {
            (badge(tone, word)) " "
            (count(found.unknown)) " writes got no response"
            @if held { "; " (count(found.stored - found.acknowledged)) " of them are stored" }
            @if found.stored < found.acknowledged {
                "; " (count(found.acknowledged - found.stored)) " acknowledged writes were lost"
            }
            @if found.stored > most { "; " (count(found.stored - most)) " stored writes were never attempted" }
            "."
        }
    }
}

fn link(name: &str, value: u64) -> Html {
    html! { div.link { span.value { (count(value)) } span.name { (name) } } }
}

fn relation(held: bool) -> Html {
    html! { span class={ "relation " (if held { "good" } else { "bad" }) } { (if held { "≤" } else { "≰" }) } }
}
