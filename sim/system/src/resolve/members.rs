//! The names and addresses of machines and jobs.

use super::tables::{PLAIN, each, is_plain};
use crate::placeholders::Member;
use crate::spec::{JobSpec, MachineSpec};
use crate::system::OBSERVER;
use seedstorm_workloads::spec::Mistake;

const MOST_MACHINES: u32 = 100;

pub(super) fn members(tables: &[MachineSpec]) -> Result<Vec<Member>, Mistake> {
    let mut members: Vec<Member> = Vec::new();
    for (table, MachineSpec { name: group, count, spare, external, .. }) in tables.iter().enumerate() {
        let refuse = |key, cause: &str| Err(Mistake::at(key, cause).within(table).within("machine"));
        if !(1..=MOST_MACHINES - members.len() as u32).contains(&count.unwrap_or(1)) {
            return refuse(
                "count",
                &format!("`count` is at least 1, and a system has {MOST_MACHINES} machines at most"),
            );
        }
        let (first, spare) = (count.unwrap_or(1), spare.unwrap_or(0));
        if spare > 0 && (count.is_none() || spare > MOST_MACHINES - members.len() as u32 - first) {
            return refuse(
                "spare",
                &format!("`spare` needs a `count`, and a system has {MOST_MACHINES} machines at most"),
            );
        }
        for index in 1..=first + spare {
            let name = if count.is_some() { format!("{group}-{index}") } else { group.clone() };
            if !is_plain(group) {
                return refuse("name", PLAIN);
            } else if is_reserved(&name) {
                return refuse("name", &format!("Seedstorm needs the name `{name}` itself; choose another"));
            } else if members.iter().any(|it| it.name == name || it.group == *group && it.table != table) {
                return refuse("name", &format!("there are two machines called `{name}`"));
            }
            // As a stage numbers them.
            let host = [10, 0, 0, members.len() as u8 + 1].into();
            members.push(Member {
                name,
                group: group.clone(),
                table,
                index,
                host,
                is_external: *external,
                is_spare: index > first,
            });
        }
    }
    let cause = "there is no [[machine]]; `seedstorm init` in an empty directory writes an example";
    if members.is_empty() {
        return Err(Mistake::at("machine", cause));
    }
    if members.iter().all(|member| member.is_external) {
        let cause = "every machine is `external`, so none is tested; take the key off those that are yours";
        return Err(Mistake::at("external", cause).within(0).within("machine"));
    }
    Ok(members)
}

pub(super) fn is_reserved(name: &str) -> bool {
    let is_client = name.strip_prefix("client-").is_some_and(|number| number.parse::<u8>().is_ok());
    is_client || [OBSERVER, "localhost"].contains(&name)
}

/// They have a network of their own, so that one more job moves no machine.
pub(super) fn jobs(tables: &[JobSpec], machines: &[Member]) -> Result<Vec<Member>, Mistake> {
    let name = |JobSpec { name, .. }: &JobSpec| {
        let is_taken = machines.iter().any(|it| it.name == *name || it.group == *name)
            || tables.iter().filter(|it| it.name == *name).count() > 1;
        if !is_plain(name) {
            Err(Mistake::at("name", PLAIN))
        } else if is_taken || is_reserved(name) {
            Err(Mistake::at(
                "name",
                format!("a machine or another job is called `{name}`; choose another name"),
            ))
        } else {
            Ok(name.clone())
        }
    };
    let member = |(table, name): (usize, String)| Member {
        group: name.clone(),
        name,
        table,
        index: 1,
        host: [10, 0, 3, table as u8 + 1].into(),
        is_external: false,
        is_spare: false,
    };
    Ok(each("job", tables, name)?.into_iter().enumerate().map(member).collect())
}
