//! What is drawn, and the triggers.

use super::tables::each;
use crate::kinds::{Entry, Mix};
use crate::placeholders::Scope;
use crate::spec::{FaultsSpec, TriggerSpec};
use crate::system::Faults;
use crate::techniques::Class;
use seedstorm_workloads::spec::Mistake;
use std::time::Duration;

impl Scope<'_> {
    /// `maintenance` has the classes of techniques that the rest of the file gives something to do.
    pub(super) fn faults(&self, spec: &FaultsSpec, maintenance: &[Class]) -> Result<Faults, Mistake> {
        let entries =
            |key, names: &[String]| each(key, names, |name| Entry::named(name, spec.leader.is_some()));

        let asked = spec.kinds.as_ref().map(|names| entries("kinds", &names.0)).transpose()?;

        if spec.at_start && !maintenance.is_empty() {
            return Err(Mistake::at(
                "at_start",
                "nobody upgrades or operates a system while it first starts; take this key off",
            ));
        }
        let left_out = entries("without", spec.without.as_ref().map_or(&[], |names| &names.0))?;
        let mix = Mix::of(asked, &left_out, spec.leader.is_some(), maintenance)?;
        let longest = spec.longest.map_or(Duration::from_secs(600), |time| time.0);
        if !(Duration::from_secs(1)..=Duration::from_secs(3600)).contains(&longest) {
            return Err(Mistake::at("longest", "`longest` is a time from 1s to 1h"));
        }
        let trigger = |trigger: &TriggerSpec| {
            if [&trigger.write, &trigger.sync, &trigger.rename, &trigger.log].into_iter().flatten().count()
                != 1
            {
                return Err(Mistake::at("", "a trigger has one of write, sync, rename and log"));
            }
            Mistake::unless_in("among", trigger.among.unwrap_or(1), 1..=1_000_000)?;
            let machines = trigger.machine.as_ref().map(|name| self.find("machine", name)).transpose()?;
            if machines.iter().flatten().any(|index| self.members[*index].is_external) {
                return Err(Mistake::at(
                    "machine",
                    "no fault stops an `external` machine; name one of your own",
                ));
            }
            Ok((trigger.clone(), machines.unwrap_or_else(|| self.own_machines())))
        };
        Ok(Faults {
            mix,
            longest,
            is_plain: spec.kinds.is_none(),
            duration: spec.duration.map_or(Duration::from_secs(10), |time| time.0),
            has_duration: spec.duration.is_some(),
            recovery: spec.recovery.map_or(Duration::from_secs(60), |time| time.0),
            at_start: spec.at_start,
            reuses_starts: spec.reuse_starts.unwrap_or(true),
            keeps_disks: spec.keep_disks.unwrap_or(true),
            file_system: spec.file_system,
            triggers: each("trigger", &spec.trigger, trigger)?,
        })
    }
}
