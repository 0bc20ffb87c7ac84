//! How a fault holds its [`When`], and the other spellings of one.
//!
//! Programs build a [`Fault`] as a literal, so it can have no further field. In memory the aim is therefore a selector
//! among the fault's machines, which only this file reads and writes. In a file it is the table `when`.

use crate::when::Mistake;
use crate::{Cue, Fault, FaultKind, Plan, When};
use serde::{Deserialize, Serialize};

/// In an aimed fault, a selector for the machine at which its moment comes.
pub const THERE: &str = "@there";

/// With the name of a coverage point behind it, short for [`THERE`] in a fault that waits for [`Cue::Point`].
pub const POINT: &str = "@point:";

/// Short for [`THERE`] in a fault that waits for [`Cue::NewPoint`].
pub const NEW_POINT: &str = "@new-point";

/// With the JSON of a machine's name and a [`When`] behind it, stands in place of that name.
const WHEN: &str = "@when:";

/// With the name of a machine behind it, a knob that is short for [`Fault::crash_point`]. With 0 it is no fault: the
/// remarks of the run's outcome list all changes of that machine's disk.
pub const CRASH_POINT: &str = "crash_point_";

/// How long the fault of a crash point or of a trigger lasts.
const STRIKE_MS: u64 = 1000;

/// Whether a fault that names this selector waits for a moment; see [`Fault::when`].
pub fn is_aimed(selector: &str) -> bool {
    read(selector).is_some()
}

/// The name that a selector stands in place of, and the moment.
fn read(selector: &str) -> Option<(String, When)> {
    let cue = match selector.strip_prefix(POINT) {
        Some(name) if !name.is_empty() => Cue::Point(name.to_owned()),
        _ if selector == NEW_POINT => Cue::NewPoint,
        _ => return serde_json::from_str(selector.strip_prefix(WHEN)?).ok(),
    };
    Some((THERE.to_owned(), When::new(cue)))
}

/// The short selector that says the same as `when`, if there is one.
fn short(when: &When) -> Option<String> {
    let selector = if let Cue::Point(name) = &when.cue { format!("{POINT}{name}") } else { NEW_POINT.into() };
    read(&selector).is_some_and(|(_, meant)| meant == *when).then_some(selector)
}

impl Fault {
    /// The same fault, which waits from its `at_ms` on for this moment, in place of any other. It may name any machines,
    /// and [`THERE`].
    ///
    /// ```
    /// use seedstorm_plan::{Cue, Fault, FaultKind, THERE, When};
    /// let fault = Fault { at_ms: 0, for_ms: 500, kind: FaultKind::PowerLoss { nodes: vec![THERE.into()] } };
    /// let when = When::new(Cue::Rename("*.manifest".into())).nth(2);
    /// let aimed = fault.clone().aimed(&when);
    /// assert_eq!((aimed.when(), aimed.unaimed()), (Some(when), fault));
    /// ```
    #[must_use]
    pub fn aimed(self, when: &When) -> Fault {
        let mut fault = self.unaimed();
        let mut names = fault.kind.machines_mut();
        match short(when).filter(|_| names.iter().any(|name| *name == THERE)) {
            Some(selector) => {
                names.into_iter().filter(|name| *name == THERE).for_each(|name| name.clone_from(&selector));
            }
            None => {
                if let Some(first) = names.first_mut() {
                    **first = format!("{WHEN}{}", serde_json::json!([first, when]));
                }
            }
        }
        fault
    }

    /// The moment that it waits for, if any.
    pub fn when(&self) -> Option<When> {
        self.kind.machines().into_iter().find_map(read).map(|(_, when)| when)
    }

    /// The same fault without its moment. Its machines have their own names, or are [`THERE`].
    #[must_use]
    pub fn unaimed(&self) -> Fault {
        let aim = self.kind.machines().into_iter().find_map(|selector| Some((selector, read(selector)?.0)));
        aim.map_or_else(|| self.clone(), |(selector, name)| self.renamed(selector, &name))
    }

    /// The same fault with `new` wherever it names the machine `old`.
    #[must_use]
    pub fn renamed(&self, old: &str, new: &str) -> Fault {
        let mut fault = self.clone();
        for name in fault.kind.machines_mut().into_iter().filter(|name| *name == old) {
            new.clone_into(name);
        }
        fault
    }

    /// A fault of a second at a moment: what a trigger of a system file stands for.
    pub fn strike(kind: FaultKind, when: &When) -> Fault {
        Fault { at_ms: 0, for_ms: STRIKE_MS, kind }.aimed(when)
    }

    /// A power loss of a second right after the `nth` change of a machine's disk in the whole run.
    pub fn crash_point(machine: &str, nth: u64) -> Fault {
        let when = When::new(Cue::Change("*".into())).on(machine).nth(nth).in_the_whole_run();
        Fault::strike(FaultKind::PowerLoss { nodes: vec![machine.into()] }, &when)
    }

    fn is_aimed_twice(&self) -> bool {
        self.unaimed().when().is_some()
    }
}

impl Plan {
    /// The name of the knob that is short for the faults of a scenario's trigger, which count from 0 here.
    pub fn trigger_knob(index: usize) -> String {
        format!("trigger_{}", index + 1)
    }

    /// Replaces the knobs that are short for aimed faults by those faults. `triggers` has the faults of each of the
    /// scenario's triggers; its [knob](Plan::trigger_knob) is the occurrence that they wait for.
    pub fn spell_out(&mut self, triggers: &[Vec<Fault>]) {
        for (index, faults) in triggers.iter().enumerate() {
            let Some(nth) = self.knobs.remove(&Plan::trigger_knob(index)) else { continue };
            let at_nth = |fault: &Fault| Some(fault.clone().aimed(&fault.when()?.nth(nth)));
            self.faults.extend(faults.iter().filter_map(at_nth));
        }
        self.knobs.retain(|knob, nth| {
            let machine = knob.strip_prefix(CRASH_POINT).filter(|_| *nth > 0);
            self.faults.extend(machine.map(|machine| Fault::crash_point(machine, *nth)));
            machine.is_none()
        });
    }
}

/// A fault as a file has it.
#[derive(Serialize, Deserialize)]
#[serde(expecting = "struct Fault")]
pub(crate) struct Written {
    at_ms: u64,
    for_ms: u64,
    #[serde(flatten)]
    kind: FaultKind,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    when: Option<When>,
}

impl TryFrom<Written> for Fault {
    type Error = Mistake;
    fn try_from(Written { at_ms, for_ms, kind, when }: Written) -> Result<Self, Mistake> {
        let fault = Fault { at_ms, for_ms, kind };
        match (when, fault.when()) {
            (Some(_), Some(_)) => Err(Mistake::Twice),
            // Two selectors with different moments are left for `Plan::check`, which names the second.
            (Some(when), None) | (None, Some(when)) if !fault.is_aimed_twice() => Ok(fault.aimed(&when)),
            _ => Ok(fault),
        }
    }
}

impl From<Fault> for Written {
    fn from(fault: Fault) -> Self {
        let when = fault.when().filter(|_| !fault.is_aimed_twice());
        let Fault { at_ms, for_ms, kind } = if when.is_some() { fault.unaimed() } else { fault };
        Written { at_ms, for_ms, kind, when }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEAD: &str = "scenario = 's'\nseed = 1\nduration_ms = 9\n";

    fn plan(fault: &str) -> Result<Plan, String> {
        let text = format!("{HEAD}[[fault]]\nat_ms = 0\nfor_ms = 1000\n{fault}");
        let plan = Plan::from_toml(&text).map_err(|error| error.to_string())?;
        assert_eq!(Plan::from_toml(&plan.to_toml()).as_ref(), Ok(&plan));
        plan.check(&["a".into(), "b".into()]).map_err(|error| error.to_string()).map(|()| plan)
    }

    #[test]
    fn any_aim_comes_back_from_a_fault_and_from_its_file() {
        let texts = ["*.wal", "", "\"]\\ \n@there", "@point:x", "ü"].map(str::to_owned);
        let with_text = [
            Cue::Point,
            Cue::Write,
            Cue::Sync,
            Cue::Rename,
            Cue::Change,
            Cue::Log,
            Cue::Site,
            Cue::BeforeSite,
        ];
        let cues =
            with_text.iter().flat_map(|cue| texts.clone().map(cue)).chain([Cue::NewPoint, Cue::Message]);
        let whens = cues.map(When::new).flat_map(|when| [when.clone().on("b").nth(u64::MAX), when]);
        for when in whens {
            for (from, to) in [("a", "b"), (THERE, "b"), ("a", THERE), (THERE, THERE), ("a", "a")] {
                let kind = FaultKind::CutOneWay { from: vec![from.into()], to: vec![to.into()] };
                let plain = Fault { at_ms: 3, for_ms: 4, kind };
                let aimed = plain.clone().aimed(&When::new(Cue::Message)).aimed(&when);
                assert_eq!((aimed.when().as_ref(), aimed.unaimed()), (Some(&when), plain));
                let plan = Plan { faults: vec![aimed], ..Plan::from_toml(HEAD).unwrap() };
                assert_eq!(plan.check(&["a".into(), "b".into()]), Ok(()));
                assert!(plan.to_toml().contains("[fault.when]") && !plan.to_toml().contains(WHEN));
                assert_eq!(Plan::from_toml(&plan.to_toml()), Ok(plan));
            }
        }
    }

    #[test]
    fn selectors_are_short_for_a_when() {
        for (selector, cue) in [("@point:a vote", "point = 'a vote'"), (NEW_POINT, "new_point = true")] {
            let short = plan(&format!("kind = 'pause'\nnode = '{selector}'")).unwrap();
            assert_eq!(short.faults[0].kind, FaultKind::Pause { node: selector.into() });
            assert_eq!(plan(&format!("kind = 'pause'\nnode = '@there'\nwhen = {{ {cue} }}")), Ok(short));
        }
    }

    #[test]
    fn knobs_are_short_for_faults() {
        let spelt_out = |knobs: &str| {
            let mut plan = Plan::from_toml(&format!("{HEAD}[knobs]\n{knobs}")).unwrap();
            let pause = FaultKind::Pause { node: "b".into() };
            plan.spell_out(&[Vec::new(), vec![Fault::strike(pause, &When::new(Cue::Log("up".into())))]]);
            Ok(plan)
        };
        let point = "kind = 'power_loss'\nnodes = ['a']\nwhen = { change = '*', on = 'a', nth = 7, whole_run = true }";
        assert_eq!(spelt_out("crash_point_a = 7"), plan(point));
        assert_eq!(
            spelt_out("trigger_2 = 3"),
            plan("kind = 'pause'\nnode = 'b'\nwhen = { log = 'up', nth = 3 }")
        );
        let others = spelt_out("crash_point_a = 0\nclients = 2").unwrap();
        assert_eq!((others.knobs.len(), others.faults.len()), (2, 0));
    }

    #[test]
    fn mistakes_in_an_aim_are_named() {
        for (rest, words) in [
            ("nodes = ['a']\nwhen = {}", "exactly one of point,"),
            ("nodes = ['a']\nwhen = { log = 'x', sync = '*' }", "exactly one of point,"),
            ("nodes = ['a']\nwhen = 'write'", "a table such as"),
            ("nodes = ['a']\nwhen = { wirte = '*' }", "unknown field `wirte`"),
            ("nodes = ['a']\nwhen = { log = 'x', nth = 0 }", "counts from 1"),
            ("nodes = ['a']\nwhen = { log = 'x', on = 'c' }", "names the machine \"c\""),
            ("nodes = ['a']\nwhen = { log = 'x', on = '@leader' }", "no selector"),
            ("nodes = ['a']\nwhen = { point = 'x', whole_run = true }", "not for coverage points"),
            ("nodes = ['a']\nwehn = { log = 'x' }", "expected one of at_ms, for_ms, kind, nodes, when"),
            ("nodes = ['c']\nwhen = { log = 'x' }", "names the machine \"c\""),
            ("nodes = []\nwhen = { log = 'x' }", "names no machine"),
            ("nodes = ['@there']", "names the machine \"@there\""),
            ("nodes = ['@new-point']\nwhen = { log = 'x' }", "waits for one moment"),
            ("nodes = ['@new-point', '@point:x']", "names the machine \"@point:x\""),
        ] {
            let error = plan(&format!("kind = 'crash'\n{rest}")).unwrap_err();
            assert!(error.contains(words), "{rest}: {error}");
        }
    }
}
