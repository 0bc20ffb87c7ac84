//! The stand-ins of a visit, and the file beside it that has the secrets for which none works. Every command reads that, and
//! git ignores it.

use super::replace;
use anyhow::Context;
use seedstorm_console::{println, read_text};
use seedstorm_system::own_secrets::StandIns;
use seedstorm_system::visit::{self, SECRETS};
use std::collections::BTreeMap;
use std::path::Path;

/// A shorter password may stand in a file by chance.
const SHORTEST_KEY: usize = 8;

type ByVariable<'a, T> = BTreeMap<&'a String, T>;

/// What the visit of a system `file` may have for each of its `secrets`, and those secrets whose stand-ins the system does
/// not know. `scripts` are those that the system has served.
pub(super) fn defaults<'a>(
    file: &Path,
    scripts: &str,
    secrets: &'a BTreeMap<String, String>,
    stand_ins: &StandIns,
) -> anyhow::Result<(ByVariable<'a, String>, ByVariable<'a, &'a String>)> {
    let stack =
        String::from_iter(read_text(file)?.lines().filter(|line| !line.trim_start().starts_with('#')))
            + scripts;
    let is_public = |value: &str| value.len() >= SHORTEST_KEY && stack.contains(value);
    let (mut defaults, mut replaced) = visit::defaults(secrets, is_public);
    // The system has had the user's own secrets, and has their stand-ins from now on.
    for (name, stand_in) in secrets.iter().filter_map(|(name, secret)| Some((name, stand_ins.of(secret)?))) {
        defaults.insert(name, stand_in.clone());
        replaced.retain(|other| *other != name);
        if let Some(text) = visit::with_another_value(&read_text(file)?, name, stand_in) {
            replace(file, &text, None).with_context(|| format!("cannot change {}", file.display()))?;
        }
    }
    Ok((defaults, replaced.into_iter().map(|name| (name, &secrets[name])).collect()))
}

/// Writes them where only this user can read them. Others that are there stay, since the system file may name them.
pub(super) fn keep(path: &Path, secrets: &BTreeMap<&String, &String>) -> anyhow::Result<()> {
    let mut all = visit::parse_secrets(&read_text(path).unwrap_or_default());
    all.extend(secrets.iter().map(|(name, value)| (name.to_string(), value.to_string())));
    let line =
        |(name, value): (&String, &String)| Ok(format!("export {name}={}\n", shlex::try_quote(value)?));
    let text = all.iter().map(line).collect::<anyhow::Result<String>>()?;
    replace(path, &text, Some(0o600)).with_context(|| format!("cannot write {}", path.display()))?;
    // The visit needs the file by now, so it stays even if git cannot be told.
    let list = path.with_file_name(".gitignore");
    ignore(&list).with_context(|| {
        format!(
            "{} has your secrets, so do not commit it. It could not be added to {}",
            path.display(),
            list.display()
        )
    })?;
    let names = Vec::from_iter(secrets.keys().map(|name| name.as_str())).join(", ");
    println!(
        "\nThe system takes no stand-ins, so the visit reads its secrets from {}, which git ignores. On another host, \
         such as that of CI, set these variables instead: {names}.",
        path.display()
    );
    Ok(())
}

fn ignore(list: &Path) -> anyhow::Result<()> {
    let (pattern, mut text) = (format!("*.{SECRETS}"), String::new());
    if list.exists() {
        text = read_text(list)?;
    }
    if text.lines().all(|line| line.trim_end() != pattern) {
        let gap = if text.is_empty() || text.ends_with('\n') { "" } else { "\n" };
        replace(list, &format!("{text}{gap}{pattern}\n"), None)?;
    }
    Ok(())
}
