//! The file beside a visit that has the secrets for which no stand-in works. Every command reads it, and git ignores it.

use super::replace;
use anyhow::Context;
use seedstorm_console::{println, read_text};
use seedstorm_system::visit::SECRETS;
use std::collections::BTreeMap;
use std::path::Path;

/// Writes them where only this user can read them.
pub(super) fn keep(path: &Path, secrets: &BTreeMap<&String, &String>) -> anyhow::Result<()> {
    let list = path.with_file_name(".gitignore");
    ignore(&list).with_context(|| format!("cannot write {}", list.display()))?;
    let line =
        |(name, value): (&&String, &&String)| Ok(format!("export {name}={}\n", shlex::try_quote(value)?));
    let text = secrets.iter().map(line).collect::<anyhow::Result<String>>()?;
    replace(path, &text, Some(0o600)).with_context(|| format!("cannot write {}", path.display()))?;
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
