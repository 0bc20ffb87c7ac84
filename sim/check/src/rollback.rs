//! Rollback: an older version touches nothing of a newer one's data.
//!
//! Law: an older version that is started on a folder which a newer one has written to says that it does not
//! understand it, and leaves every file as it was. Source: etcd#13514 and Kafka's KIP-584 (downgrades that
//! destroy), and common sense: an unknown version is not damage.
//!
//! Does not check what it says, nor that the newer version starts again: liveness does.

use crate::violation::{Findings, Judge, Violation};

/// One older version on a newer folder.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RollbackFacts {
    /// Name of the machine whose folder it was.
    pub machine: String,
    /// When the older version was started.
    pub at_ns: u64,
    /// Why it did not run, in its own words; `None`: it ran.
    pub refused: Option<String>,
    /// Files that are no longer what they were, are gone, or are new.
    pub touched: Vec<String>,
}

/// Finds older versions that ran on the newer data, or changed them.
pub fn judge_rollback(rollbacks: &[RollbackFacts]) -> Vec<Violation> {
    let mut findings = Findings::new(Judge::Rollback);
    for RollbackFacts { machine, at_ns, refused, touched } in rollbacks {
        if refused.is_none() {
            findings.add(Some(*at_ns), || format!("an older version ran on the newer data of {machine}"));
        }
        if !touched.is_empty() {
            findings.add(Some(*at_ns), || {
                let (files, said) = (touched.join(", "), refused.as_deref().unwrap_or("nothing"));
                format!("an older version touched the newer data of {machine}: {files}; its output: {said}")
            });
        }
    }
    findings.into_vec()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn facts(refused: Option<&str>, touched: &[&str]) -> RollbackFacts {
        RollbackFacts {
            machine: "worker-1".into(),
            at_ns: 1,
            refused: refused.map(str::to_owned),
            touched: touched.iter().map(|&file| file.to_owned()).collect(),
        }
    }

    #[test]
    fn to_run_or_to_touch_is_a_violation() {
        assert_eq!(judge_rollback(&[facts(None, &[])]).len(), 1);
        assert_eq!(judge_rollback(&[facts(Some("format 5"), &["/data/replica.store"])]).len(), 1);
        assert_eq!(judge_rollback(&[facts(None, &["/data/replica.store"])]).len(), 2);
    }

    #[test]
    fn to_refuse_and_leave_everything_is_legal() {
        assert!(judge_rollback(&[facts(Some("format 5 is newer"), &[])]).is_empty());
    }
}
