//! How a [`LaterKind`] travels in a [`FaultKind`].
//!
//! Programs match a [`FaultKind`] exhaustively, so it can have no further variant. In memory a later kind is therefore a
//! `Bridge`, whose `left` has its machines and whose `bridge` has the rest. Only this file reads and writes that. In a
//! file it is a kind like any other.

use crate::model::{Action, Property};
use crate::{Family, FaultKind, Group, Kind, LaterKind, Limited, NOBODY};

/// With the JSON of a [`LaterKind`] without the names of its machines behind it.
const LATER: &str = "@later:";

impl From<Action> for FaultKind {
    fn from(action: Action) -> Self {
        action.into_namesake().unwrap_or_else(FaultKind::from)
    }
}

impl From<FaultKind> for Action {
    fn from(kind: FaultKind) -> Self {
        kind.passenger().unwrap_or_else(|| Action::of_namesake(Ok(kind)))
    }
}

impl From<LaterKind> for Action {
    fn from(later: LaterKind) -> Self {
        Action::of_namesake(Err(later))
    }
}

impl From<LaterKind> for FaultKind {
    fn from(later: LaterKind) -> Self {
        let mut action = Action::from(later);
        let mut left = Vec::from_iter(action.machines_mut().into_iter().map(std::mem::take));
        // A fault holds its aim in a name, so one that hits everybody needs a name too.
        left.extend((left.is_empty() && action.kind().has(Property::NeedsNoMachine)).then(|| NOBODY.into()));
        let bridge = format!("{LATER}{}", serde_json::json!(action.into_later_kind()));
        FaultKind::Bridge { left, right: Vec::new(), bridge }
    }
}

impl Action {
    /// For a frozen interface that takes one.
    pub fn into_later_kind(self) -> Option<LaterKind> {
        self.into_namesake().err()
    }
}

impl FaultKind {
    /// The later kind that it stands for, if any. Ask this before you match it.
    ///
    /// ```
    /// use seedstorm_plan::{FaultKind, LaterKind};
    /// let pause = LaterKind::ThreadPause { node: "db".into() };
    /// let kind = FaultKind::from(pause.clone());
    /// assert_eq!((kind.name(), kind.machines()), ("thread_pause", vec!["db"]));
    /// assert_eq!(kind.later(), Some(pause));
    /// ```
    pub fn later(&self) -> Option<LaterKind> {
        self.passenger()?.into_later_kind()
    }

    fn passenger(&self) -> Option<Action> {
        let FaultKind::Bridge { left, bridge, .. } = self else { return None };
        let mut action = Action::from(serde_json::from_str::<LaterKind>(bridge.strip_prefix(LATER)?).ok()?);
        action.machines_mut().into_iter().zip(left).for_each(|(place, name)| place.clone_from(name));
        Some(action)
    }

    /// Machines it names. In an aimed fault, see [`crate::Fault::unaimed`] first.
    pub fn machines(&self) -> Vec<&str> {
        let mut names = self.names();
        names.pop_if(|_| self.passenger().is_some());
        names
    }

    /// The same, to be changed.
    pub fn machines_mut(&mut self) -> Vec<&mut String> {
        let count = self.machines().len();
        self.names_mut().into_iter().take(count).collect()
    }

    /// Which kind it is.
    pub fn kind(&self) -> Kind {
        Action::from(self.clone()).kind()
    }

    /// Name of the kind.
    pub fn name(&self) -> &'static str {
        self.kind().name()
    }

    /// What it hits.
    pub fn family(&self) -> Family {
        self.kind().family()
    }

    /// True if it hits the links between two lists of machines, which may have clients on them.
    pub fn has_sides(&self) -> bool {
        Action::from(self.clone()).has_sides()
    }

    /// True if it may take a machine's synced data away: only a minority may suffer that at a time.
    pub fn damages(&self) -> bool {
        Group::Damage.has(self.kind())
    }

    /// True if it spoils what lies on a disk, which may come to light long after.
    pub fn spoils(&self) -> bool {
        Action::from(self.clone()).spoils()
    }

    /// True if it lies beyond what the protocol promises to survive: then the promise is another one, see
    /// `check::ruin`.
    pub fn is_beyond(&self) -> bool {
        self.family() == Family::Ruin
    }

    /// Its numbers with their ranges.
    pub fn numbers(&self) -> Vec<Limited> {
        Action::from(self.clone()).numbers()
    }
}

#[cfg(test)]
mod tests {
    use crate::{Cue, Fault, LaterKind, Plan, THERE, When};

    #[test]
    fn a_later_kind_is_aimed_renamed_checked_and_written_like_any_other() {
        let kind = LaterKind::ThreadPause { node: THERE.into() }.into();
        let fault = Fault { at_ms: 1, for_ms: 2, kind }.aimed(&When::new(Cue::Message));
        assert_eq!(
            fault.unaimed().renamed(THERE, "a").kind.later(),
            Some(LaterKind::ThreadPause { node: "a".into() })
        );

        let head = Plan::from_toml("scenario = 's'\nseed = 1\nduration_ms = 9").unwrap();
        let plan = Plan { faults: vec![fault], ..head };
        let text = plan.to_toml();
        assert!(text.contains("kind = \"thread_pause\"\nnode = \"@there\"\n"), "{text}");
        assert_eq!(plan.check(&["a".into()]), Ok(()));
        assert_eq!(Plan::from_toml(&text), Ok(plan));
        let error = Plan::from_toml(&text.replace("node", "knot")).unwrap_err().to_string();
        assert!(error.contains("not known to thread_pause"), "{error}");
    }
}
