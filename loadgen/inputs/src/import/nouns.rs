//! What a name is about, by which ids are linked.

use super::draft::identifier;

/// What `orderId` or `order_id` is the id of; empty for `id`, and `None` for a name that is no id.
pub(super) fn id_of(name: &str) -> Option<String> {
    let endings = ["_id", "-id", "Id", "ID", "_ids", "Ids"];
    let stem = endings.iter().find_map(|ending| name.strip_suffix(ending));
    stem.or(["id", "pk"].contains(&name).then_some("")).map(noun)
}

/// Equal for `Categories` and `category`.
pub(super) fn noun(name: &str) -> String {
    let name = identifier(name).to_ascii_lowercase().replace('_', "");
    name.trim_end_matches('s').trim_end_matches(['e', 'i', 'y']).to_owned()
}
