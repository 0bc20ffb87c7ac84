//! Name lookups that fail. A stock program finds names in its `/etc/hosts`, or asks the name server on its own loopback.
//! That then is not there, which resolvers report as a temporary failure.

use crate::acts::What;
use crate::injection::Injection;
use crate::machine::MachineId;
use crate::{State, World};

pub(super) const NAME_SERVER_PORT: u16 = 53;

impl World {
    /// Keeps a machine from looking up the names of others. Bites for each query that fails.
    pub fn fail_lookups(&self, machine: MachineId) -> Injection {
        let injection = self.state().bites.begin();
        self.state().net.failing_lookups.insert(injection, machine);
        self.record(machine.number(), "fail_lookups", 0, 0);
        injection
    }

    /// False while a machine finds no name but its own and `localhost`.
    pub fn can_look_up(&self, machine: MachineId) -> bool {
        !self.state().net.failing_lookups.values().any(|failing| *failing == machine)
    }

    /// A machine asks for a name. False if that fails.
    pub(super) fn ask_name_server(&self, machine: MachineId) -> bool {
        let State { net, bites, .. } = &mut *self.state();
        let failing = net.failing_lookups.iter().filter(|(_, failing)| **failing == machine);
        let works = failing.inspect(|(injection, _)| bites.bite(**injection)).count() == 0;
        if !works {
            self.note_act(machine, || What::CallFails {
                call: "lookup",
                about: "the name server".into(),
                result: "a temporary failure".into(),
            });
        }
        works
    }

    /// Ends such an injection, if it is one.
    pub(crate) fn mend_lookups(&self, injection: Injection) {
        let machine = self.state().net.failing_lookups.remove(&injection);
        machine.into_iter().for_each(|machine| self.record(machine.number(), "lookups_mended", 0, 0));
    }
}
