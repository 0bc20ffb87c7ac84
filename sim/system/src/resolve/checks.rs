//! Invariants and test commands.

use super::images::Program;
use crate::placeholders::Scope;
use crate::spec::{AntithesisSpec, InvariantSpec};
use crate::system::{Invariant, Load, Machine, Process};
use seedstorm_workloads::spec::{CommandLine, Mistake, Protocol, Text, WorkloadSpec};
use seedstorm_workloads::{Query, Workload};

const TEST_COMMANDS: &str = "/opt/antithesis/test/v1";

/// Each key is the invariant's, or that of a workload which talks to the same server, or what the machine's
/// environment tells PostgreSQL's image and its tools.
fn login(spec: &InvariantSpec, machine: &Machine, workload: Option<&WorkloadSpec>) -> WorkloadSpec {
    let env = |names: &[&str]| {
        names.iter().filter_map(|name| machine.process.env.get(*name)).find(|it| !it.is_empty()).cloned()
    };
    let mut login = workload.cloned().unwrap_or_else(Query::usual_login);
    login.port = spec.port.or(login.port).or(env(&["PGPORT"]).and_then(|port| port.parse().ok()));
    login.user = spec.user.clone().or(login.user).or(env(&["POSTGRES_USER", "PGUSER"]));
    login.password =
        spec.password.clone().or(login.password).or(env(&["POSTGRES_PASSWORD", "PGPASSWORD"]).map(Text));
    // The image names its database after its user.
    login.database =
        spec.database.clone().or(login.database).or(env(&["POSTGRES_DB", "PGDATABASE", "POSTGRES_USER"]));
    login
}

impl Scope<'_> {
    pub(super) fn invariants(
        &self,
        spec: &InvariantSpec,
        machines: &[Machine],
        loads: &[Load],
    ) -> Result<Vec<Invariant>, Mistake> {
        let on = |machine: Option<usize>| {
            let scope = Scope { own: machine.map(|index| &self.members[index]), ..*self };
            let (words, query) = match (&spec.command, &spec.sql, machine) {
                (Some(command), None, _) => (scope.command_of_invariant(spec, command)?, None),
                (None, Some(sql), _) if sql.trim().is_empty() => {
                    return Err(Mistake::at("sql", "`sql` is empty"));
                }
                (None, Some(sql), Some(index)) => {
                    let talks_to_it = |load: &&Load| {
                        load.spec.protocol == Some(Protocol::Postgres) && load.targets.contains(&index)
                    };
                    let login =
                        login(spec, &machines[index], loads.iter().find(talks_to_it).map(|it| &it.spec));
                    let login = Workload::at_place(&self.with_outputs(login)?, 0, self.directory)?;
                    (Vec::new(), Some(Query::new(scope.fill("sql", sql)?, &machines[index].name, &login)))
                }
                (None, Some(_), None) => {
                    return Err(Mistake::at("sql", "`sql` needs `machine`, the one that runs PostgreSQL"));
                }
                _ => return Err(Mistake::at("sql", "an invariant needs either a `command` or `sql`")),
            };
            Ok(Invariant {
                name: spec.name.replace(char::is_control, " "),
                words,
                query,
                when: spec.when,
                machine,
            })
        };
        match &spec.machine {
            Some(name) => self.find("machine", name)?.into_iter().map(Some).map(on).collect(),
            None => Ok(vec![on(None)?]),
        }
    }

    fn command_of_invariant(
        &self,
        spec: &InvariantSpec,
        command: &CommandLine,
    ) -> Result<Vec<String>, Mistake> {
        let of_sql = [
            ("port", spec.port.is_some()),
            ("user", spec.user.is_some()),
            ("password", spec.password.is_some()),
            ("database", spec.database.is_some()),
        ];
        if let Some((key, _)) = of_sql.into_iter().find(|(_, is_given)| *is_given) {
            return Err(Mistake::at(
                key,
                format!("`{key}` is for `sql`, and this invariant has a `command`"),
            ));
        }
        let words = self.words("command", command)?;
        // An interpreter that cannot find it would exit like a rule that is broken.
        let is_script =
            |word: &&String| [".py", ".sh", ".js", ".rb", ".pl"].iter().any(|end| word.ends_with(end));
        if let Some(script) =
            words.get(1).filter(is_script).filter(|it| self.own.is_none() && !it.starts_with('-'))
        {
            self.existing("command", script)?;
        }
        Ok(words)
    }

    pub(super) fn tests(&self, spec: &AntithesisSpec) -> Result<Option<Process>, Mistake> {
        let tests = match (&spec.tests, &spec.image) {
            (None, None) => return Ok(None),
            (Some(tests), None) => self.existing("tests", tests)?,
            (tests, Some(_)) => self.directory.join(tests.as_deref().unwrap_or(TEST_COMMANDS)),
        };
        self.process_of(Some(vec![tests.display().to_string()]), Program::new(&spec.env, spec.image.as_ref()))
            .map(Some)
    }
}
