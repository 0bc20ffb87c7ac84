//! `[[known]]`: findings that are set aside.
//!
//! What a run does after such a finding is in `driver::aside`.

use crate::spec::KnownSpec;
use crate::system::System;
use reports::record::{Offer, Signature, quoted};
use seedstorm_plan::Kind;
use seedstorm_template::lexer::{self, Piece};
use seedstorm_workloads::spec::{Mistake, unknown};

const MOST_ENTRIES: usize = 100;

/// One entry. Its texts have their secrets hidden, as have the lines and findings that they are compared with.
pub(crate) struct Known {
    /// Without its machine.
    pub(crate) signature: Signature,
    pub(crate) log: Option<String>,
    pub(crate) evidence: Option<String>,
    /// The names of machines; empty for any.
    pub(crate) machines: Vec<String>,

    /// All of the above, for reports.
    pub(crate) name: String,
    pub(crate) reason: String,
}

impl System {
    pub(crate) fn add_known(&mut self, specs: &[KnownSpec]) -> Result<(), Mistake> {
        if specs.len() > MOST_ENTRIES {
            return Err(Mistake::at("known", format!("`known` may have {MOST_ENTRIES} entries at most")));
        }
        for (index, spec) in specs.iter().enumerate() {
            let hidden = |it: Mistake| Mistake { cause: self.secrets.hide(&it.cause), ..it };
            let entry = self.known_entry(spec).map_err(|it| hidden(it).within(index).within("known"))?;
            if self.known.iter().all(|other| other.name != entry.name) {
                self.known.push(entry);
            }
        }
        Ok(())
    }

    fn known_entry(&self, spec: &KnownSpec) -> Result<Known, Mistake> {
        let text = |key, text: &String| plain_text(key, text).map(|text| self.secrets.hide(&text));
        let optional = |key, value: &Option<String>| value.as_ref().map(|value| text(key, value)).transpose();
        let (log, evidence) = (optional("log", &spec.log)?, optional("evidence", &spec.evidence)?);
        if log.as_ref().is_some_and(|log| log.contains('\n')) {
            return Err(Mistake::at("log", "`log` is a part of one line, and cannot hold a line break"));
        }
        if spec.reason.trim().is_empty() {
            return Err(Mistake::at("reason", format!("`reason` is empty; say {}", Offer::REASON)));
        }
        let workloads = Vec::from_iter(self.loads.iter().map(|load| &*load.name));
        let operations = Vec::from_iter(self.operations.iter().map(|operation| &*operation.name));
        let kinds = Vec::from_iter(Kind::ALL.iter().map(|kind| kind.name()));
        let signature = Signature {
            checker: text("checker", &spec.checker)?,
            // The findings of a file's only workload do not name it.
            workload: one_of(("workload", "workload"), &spec.workload, &workloads)?
                .filter(|_| workloads.len() > 1),
            machine: None,
            error: optional("error", &spec.error)?,
            function: optional("function", &spec.function)?,
            request: optional("request", &spec.request)?,
            fault: one_of(("fault", "kind of fault"), &spec.fault, &kinds)?,
            operation: one_of(("operation", "operation"), &spec.operation, &operations)?,
        };
        let mut name = Signature { machine: spec.machine.clone(), ..signature.clone() }.to_string();
        name.extend(log.iter().map(|text| format!(", log {}", quoted(text))));
        name.extend(evidence.iter().map(|text| format!(", evidence {}", quoted(text))));
        Ok(Known {
            machines: spec.machine.as_deref().map(|name| self.called(name)).transpose()?.unwrap_or_default(),

            name: name.replace(char::is_control, " "),
            reason: self.secrets.hide(spec.reason.trim()).replace(char::is_control, " "),
            signature,
            log,
            evidence,
        })
    }

    fn called(&self, name: &str) -> Result<Vec<String>, Mistake> {
        let meant = self.machines.iter().filter(|it| it.name == name || it.group == name);
        let names = Vec::from_iter(meant.map(|it| it.name.clone()));
        let all = self.machines.iter().flat_map(|it| [&it.group, &it.name]);
        match names.is_empty() {
            true => Err(Mistake::at(
                "machine",
                unknown("machine", name, std::collections::BTreeSet::from_iter(all)),
            )),
            false => Ok(names),
        }
    }
}

fn one_of((key, noun): (&str, &str), name: &Option<String>, all: &[&str]) -> Result<Option<String>, Mistake> {
    match name {
        Some(name) if !all.contains(&name.as_str()) => {
            Err(Mistake::at(key, unknown(noun, name, all.iter().copied())))
        }
        _ => Ok(name.clone()),
    }
}

/// What a string stands for, once its variables are filled in.
fn plain_text(key: &str, text: &str) -> Result<String, Mistake> {
    if text.trim().is_empty() {
        let cause =
            format!("`{key}` is empty, and would match everything; copy the entry that the report prints");
        return Err(Mistake::at(key, cause));
    }
    let meant = |piece| match piece {
        Piece::Text(text) | Piece::Escape { meant: text, .. } => Ok(text),
        Piece::Placeholder(_) | Piece::Unclosed(_) => Err(Mistake::at(
            key,
            "only variables and ${env:NAME} are filled in here; a plain `${` is written `$${`",
        )),
    };
    lexer::pieces(text).map(meant).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const FILE: &str = "[variables]\nv = 'x'\n[[machine]]\nname = 'db'\ncount = 2\ncommand = 'true'\n";

    fn read(entries: &str) -> Result<System, String> {
        let file = format!("{FILE}env.DB_PASSWORD = 'hunter2secret'\n{entries}");
        System::parse("seedstorm.toml".as_ref(), &file).map_err(|error| error.to_string())
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: proptest::test_runner::RngSeed::Fixed(1),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]
        #[test]
        fn an_offered_entry_is_read_as_it_was_meant(text in r#"a(\$\{v\}|\$\{env:X\}|[$\{\}"'\\#\t\x1b\x7f é])*"#) {
            let [error, function, request, log] = [(); 4].map(|()| Some(text.clone()));
            let signature = Signature { error, function, request, ..Signature::of(&text) };
            let offer = Offer { signature, log, ..Offer::default() };
            let Known { signature, log, .. } = read(&offer.to_string()).unwrap().known.remove(0);
            prop_assert_eq!((signature, log), (offer.signature, offer.log));
        }
    }

    #[test]
    fn secrets_are_in_no_name() {
        let system =
            read("[[known]]\nchecker = 'no-stop'\nlog = 'bad hunter2secret'\nreason = 'hunter2secret'");
        let system = system.unwrap();
        assert_eq!((&*system.known[0].name, &*system.known[0].reason), ("no-stop, log \"bad ***\"", "***"));
    }

    #[test]
    #[cfg(feature = "sim")]
    fn secrets_are_in_no_signature() {
        use crate::driver::{Found, Notes};
        let system = read("").unwrap();
        let found = Found::new("invariant hunter2secret", 0, String::new());
        assert_eq!(Notes::default().weigh(&system, found, |_| 0).signature.checker, "invariant ***");
    }

    #[test]
    fn what_is_too_wide_or_wrong_is_refused_at_its_line() {
        for (keys, words) in [
            ("reason = 'r'", "needs the key `checker`"),
            ("log = 'x'\nreason = 'r'", "needs the key `checker`"),
            ("checker = 'no-stop'", "needs the key `reason`"),
            ("checker = 'no-stop'\nreason = ' '", "line 10: `reason` is empty"),
            ("checker = ''\nreason = 'r'", "line 9: `checker` is empty"),
            (
                "checker = 'no-stop'\nlog = ' '\nreason = 'r'",
                "line 10: `log` is empty, and would match everything",
            ),
            ("checker = 'no-stop'\nlog = \"a\\nb\"\nreason = 'r'", "line break"),
            ("checker = 'no-stop'\nevidence = '${host}'\nreason = 'r'", "only variables"),
            ("checker = 'no-stop'\nfault = 'crahs'\nreason = 'r'", "crash"),
            ("checker = 'no-stop'\nmachine = 'db-3'\nreason = 'r'", "db-3"),
        ] {
            let said = read(&format!("[[known]]\n{keys}")).err().unwrap_or_default();
            assert!(said.contains(words), "{keys}: {said}");
        }
    }
}
