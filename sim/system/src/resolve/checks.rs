//! Invariants and test commands.

use crate::placeholders::Scope;
use crate::spec::{AntithesisSpec, InvariantSpec};
use crate::system::{Invariant, Process};
use seedstorm_workloads::spec::Mistake;

const TEST_COMMANDS: &str = "/opt/antithesis/test/v1";

impl Scope<'_> {
    pub(super) fn invariants(&self, spec: &InvariantSpec) -> Result<Vec<Invariant>, Mistake> {
        let on = |machine: Option<usize>| {
            let words = Scope { own: machine.map(|index| &self.members[index]), ..*self }
                .words("command", &spec.command)?;
            // An interpreter that cannot find it would exit like a rule that is broken.
            let is_script =
                |word: &&String| [".py", ".sh", ".js", ".rb", ".pl"].iter().any(|end| word.ends_with(end));
            if let Some(script) =
                words.get(1).filter(is_script).filter(|it| machine.is_none() && !it.starts_with('-'))
            {
                self.existing("command", script)?;
            }
            Ok(Invariant { name: spec.name.replace(char::is_control, " "), words, when: spec.when, machine })
        };
        match &spec.machine {
            Some(name) => self.find("machine", name)?.into_iter().map(Some).map(on).collect(),
            None => Ok(vec![on(None)?]),
        }
    }

    pub(super) fn tests(&self, spec: &AntithesisSpec) -> Result<Option<Process>, Mistake> {
        let tests = match (&spec.tests, &spec.image) {
            (None, None) => return Ok(None),
            (Some(tests), None) => self.existing("tests", tests)?,
            (tests, Some(_)) => self.directory.join(tests.as_deref().unwrap_or(TEST_COMMANDS)),
        };
        self.process(vec![tests.display().to_string()], &spec.env, spec.image.as_ref()).map(Some)
    }
}
