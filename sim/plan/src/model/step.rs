//! A fault as ordinary data.

use super::Property;
use crate::fault::Action;
use crate::{Kind, NOBODY, When};

/// One fault of a plan. It converts from and to the frozen [`crate::Fault`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// When it begins, or begins to wait.
    pub at_ms: u64,
    /// How long it lasts.
    pub for_ms: u64,
    /// What goes wrong, and where.
    pub action: Action,
    /// The moment that it waits for.
    pub when: Option<When>,
}

impl Step {
    /// One that waits for nothing but its time.
    pub fn new(at_ms: u64, for_ms: u64, action: Action) -> Self {
        Step { at_ms, for_ms, action, when: None }
    }

    /// The same, waiting for this moment.
    #[must_use]
    pub fn aimed(self, when: When) -> Self {
        Step { when: Some(when), ..self }
    }

    /// The kind of its action.
    pub fn kind(&self) -> Kind {
        self.action.kind()
    }

    /// Whether it waits from the very start of a run.
    pub fn is_for_the_whole_run(&self) -> bool {
        self.when.as_ref().is_some_and(|when| when.whole_run)
    }

    /// The same at the same moment, which hits nobody. To leave it out could end the load sooner.
    #[must_use]
    pub fn harmless(mut self) -> Self {
        if self.kind().has(Property::NeedsNoMachine) {
            self.action = Action::Pause { node: NOBODY.into() };
        }
        self.action.machines_mut().into_iter().for_each(|name| NOBODY.clone_into(name));
        self
    }
}

impl Action {
    /// Puts `new` wherever it names the machine `old`.
    pub fn rename(&mut self, old: &str, new: &str) {
        self.machines_mut().into_iter().filter(|name| *name == old).for_each(|name| new.clone_into(name));
    }

    /// The name of its `[[operation]]`.
    pub fn operation(&self) -> Option<&str> {
        if let Action::Operation { name, .. } = self { Some(name) } else { None }
    }
}
