//! Which kinds of faults stand for each other, by the names that a report has.

use seedstorm_plan::Kind;

/// A scenario may name faults of its own, which are related only to themselves.
fn are_related(one: &str, other: &str, relation: fn(Kind, Kind) -> bool) -> bool {
    one == other || Kind::named(one).zip(Kind::named(other)).is_some_and(|(one, other)| relation(one, other))
}

/// Whether a fault of the kind `had` is one that the `fault` of a `[[known]]` entry names.
pub fn counts_as(had: &str, named: &str) -> bool {
    are_related(had, named, Kind::counts_as)
}

/// Whether a fault of the kind `had` does to a system what one of the kind `needed` does, and perhaps more.
pub fn stands_for(had: &str, needed: &str) -> bool {
    are_related(had, needed, Kind::stands_for)
}

/// Whether two kinds of faults differ only in whom they hit, or when.
pub fn is_alike(one: &str, other: &str) -> bool {
    are_related(one, other, Kind::is_like)
}
