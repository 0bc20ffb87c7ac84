//! The kind of a recorded fault, and what the table of `seedstorm_plan` says about it.

use crate::facts::Fault;
use seedstorm_plan::Kind;
use seedstorm_plan::model::{Call, Property, Restart, Stop};

impl Fault {
    /// `None` for one that a scenario has made up.
    pub(crate) fn known_kind(&self) -> Option<Kind> {
        Kind::named(&self.kind)
    }

    pub(crate) fn is(&self, kind: Kind) -> bool {
        self.known_kind() == Some(kind)
    }

    pub(crate) fn has(&self, property: Property) -> bool {
        self.known_kind().is_some_and(|kind| kind.has(property))
    }

    pub(crate) fn cuts_power(&self) -> bool {
        self.has(Property::Stops(Stop::Power))
    }

    pub(crate) fn restart(&self) -> Option<Restart> {
        self.known_kind()?.restart()
    }

    pub(crate) fn fails(&self) -> Option<Call> {
        self.known_kind()?.fails()
    }
}
