//! A client's call, or what came of it.

use super::syntax::FORMS;
use super::{LineError, settings};
use crate::history::Outcome;
use crate::workload::{Checker, Datum, Invocation};

/// The first five are the columns of a log.
const FIELDS: [&str; 11] =
    ["process", "type", "f", "value", "error", "key", "time", "node", "final?", "final", "checker"];

pub(super) struct Event {
    pub(super) process: u32,
    pub(super) call: Invocation,
    /// `None` for an invocation.
    pub(super) outcome: Option<Outcome<()>>,
    pub(super) time: Option<u64>,
    pub(super) node: Datum,
    pub(super) is_final: bool,
    pub(super) checker: Option<Checker>,
}

impl Event {
    /// `None` if it is not a client's.
    pub(super) fn read(line: usize, text: &str, event: Datum) -> Result<Option<Self>, LineError> {
        let mut fields: [Datum; FIELDS.len()] = Default::default();
        match event {
            Datum::List(columns) => fields.iter_mut().zip(columns).for_each(|(field, value)| *field = value),
            Datum::Map(pairs) => {
                for (key, value) in pairs {
                    if let Some(place) = FIELDS.iter().position(|field| key.name() == Some(field)) {
                        fields[place] = value;
                    }
                }
            }
            _ => {}
        }
        let [process, kind, function, value, error, key, time, node, final_in_edn, final_in_json, checker] =
            fields;
        if matches!(process, Datum::Keyword(_)) || process.name() == Some("nemesis") {
            return Ok(None);
        }
        let refuse = |found: &Datum, allowed| LineError::new(line, &format!("{found:?}"), allowed);
        // Elle's histories may leave out the function and the process.
        let function = match (function, &kind) {
            (Datum::Keyword(name) | Datum::Text(name), Datum::Keyword(_) | Datum::Text(_)) => name,
            (Datum::Nil, Datum::Keyword(_) | Datum::Text(_)) if matches!(value, Datum::List(_)) => {
                "txn".into()
            }
            _ => return Err(LineError::new(line, text.trim_end(), FORMS)),
        };
        let number =
            if process == Datum::Nil { Some(0) } else { process.integer().and_then(|it| it.try_into().ok()) };
        let process = number.ok_or_else(|| refuse(&process, ":process must be a number or :nemesis"))?;
        // A log may have the reason in place of the value.
        let reason = || match (&error, &value) {
            (Datum::Nil, reason @ Datum::Keyword(_)) => format!("{reason:?}"),
            (Datum::Nil, _) => String::new(),
            (reason, _) => format!("{reason:?}"),
        };
        let outcome = match kind.name() {
            Some("invoke") => None,
            Some("ok") => Some(Outcome::Ok(())),
            Some("fail") => Some(Outcome::Rejected(reason())),
            Some("info") => Some(Outcome::Unknown(reason())),
            _ => return Err(refuse(&kind, ":type must be :invoke, :ok, :fail or :info")),
        };
        let time = time.integer().and_then(|time| time.try_into().ok());
        let known =
            || refuse(&checker, ":checker must name a model and a consistency that this version knows");
        let checker = matches!(checker, Datum::Map(_)).then(|| settings::read(&checker).ok_or_else(known));
        let (call, is_final) =
            (Invocation { function, key, value }, final_in_edn.is_true() || final_in_json.is_true());
        Ok(Some(Event { process, call, outcome, time, node, is_final, checker: checker.transpose()? }))
    }
}
