//! What `seedstorm record` does to a system file, and to the secrets of its visit. Pure.

use crate::draft::stand_in;
use std::collections::BTreeMap;
use std::ops::Range;
use toml::de::{DeTable, DeValue};

/// Names a file to which a dry run adds a line for each reply.
pub const REPLIES: &str = "SEEDSTORM_REPLIES";
/// If it is set, it has a stand-in on each line, and a dry run is only to show whether those work. It ends at a step that
/// sends one and fails, and does not begin again with empty disks.
pub const ONLY_ONCE: &str = "SEEDSTORM_ONLY_ONCE";
/// The extension of the file beside a visit that has a line `export NAME=value` for each secret without a stand-in.
pub const SECRETS: &str = "secrets";
pub(crate) const NO_FLOW: &str = "the file has no workload with kind = \"flows\", which says where a visit goes. Add one, with \
    protocol = \"http\", `machines` and `port`";
/// Images come with these, so they are nobody's secret.
const DEFAULTS: [&str; 8] = ["admin", "admin123", "changeme", "demo", "guest", "password", "secret", "test"];

/// The variables in the `text` of a file of [`SECRETS`].
pub fn parse_secrets(text: &str) -> BTreeMap<String, String> {
    let words = shlex::split(text).unwrap_or_default();
    let pairs = words.iter().filter_map(|word| word.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

/// The first workload of flows, and the end of its `kind`.
fn workload(text: &str) -> Option<(DeTable<'_>, usize)> {
    let file = DeTable::parse(text).ok()?;
    let all = file.get_ref().get("workload")?;
    let all = match all.get_ref() {
        DeValue::Array(all) => all.iter().collect(),
        _ => vec![all],
    };
    all.into_iter().filter_map(|it| it.get_ref().as_table()).find_map(|table| {
        let kind = table.get("kind").filter(|it| it.get_ref().as_str() == Some("flows"))?;
        Some((table.clone(), kind.span().end))
    })
}

/// Of that workload: the end of its `kind`, and its `scenario` or `command` from the key on.
fn places(text: &str) -> Option<(usize, Option<Range<usize>>)> {
    let (table, kind_end) = workload(text)?;
    let source = table.iter().find(|it| ["scenario", "command"].contains(&it.0.get_ref().as_ref()));
    Some((kind_end, source.map(|(key, value)| key.span().start..value.span().end)))
}

/// The name of its visit.
pub(crate) fn scenario(text: &str) -> Option<String> {
    Some(workload(text)?.0.get("scenario")?.get_ref().as_str()?.to_owned())
}

/// The file with another `value` for a variable of that workload's `env`. `None` if it has no such variable.
pub fn with_another_value(text: &str, name: &str, value: &str) -> Option<String> {
    let place = workload(text)?.0.get("env")?.get_ref().as_table()?.get(name)?.span();
    Some([&text[..place.start], &toml::Value::from(value).to_string(), &text[place.end..]].concat())
}

/// The file without the steps of its flow, which may be missing or broken.
pub fn without_a_visit(text: &str) -> String {
    let Some((_, Some(source))) = places(text) else { return text.to_owned() };
    // Its errors keep their lines.
    let blank = "\n".repeat(text[source.clone()].matches('\n').count());
    [&text[..source.start], &blank, &text[source.end..]].concat()
}

/// The file with these steps in place of its flow's. `variables` of the shell are passed on to them.
pub fn with_the_visit(text: &str, name: &str, variables: &[&String]) -> Option<String> {
    let (kind_end, source) = places(text)?;
    let newline = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let line = format!("scenario = {}", toml::Value::from(seedstorm_template::escape(name)));
    let line_end = |at: usize| at + text[at..].find(['\r', '\n']).unwrap_or(text.len() - at);
    let text = match source {
        Some(it) if text[it.clone()].starts_with("scenario") => {
            [&text[..it.start], &line, &text[it.end..]].concat()
        }
        Some(it) => {
            let old = text[it.clone()].replace('\n', "\n# ");
            [&text[..it.start], &line, newline, "# ", &old, &text[it.end..]].concat()
        }
        None => [&text[..line_end(kind_end)], newline, &line, &text[line_end(kind_end)..]].concat(),
    };
    variables.iter().try_fold(text, |text, name| {
        if let Some(changed) = with_another_value(&text, name, &format!("${{env:{name}}}")) {
            return Some(changed);
        }
        let entry = format!("{name} = \"${{env:{name}}}\"");
        let at = places(&text)?.0;
        let end = at + text[at..].find(['\r', '\n']).unwrap_or(text.len() - at);
        let dotted = [&text[..end], newline, "env.", &entry, &text[end..]].concat();
        // An inline table takes no dotted key.
        let inline = || {
            Some(text[at..].find("env = {")? + at + "env = {".len())
                .map(|it| [&text[..it], " ", &entry, ",", &text[it..]].concat())
        };
        let header = text[at..].find("[workload.env]").map(|it| at + it + "[workload.env]".len());
        let in_a_table = header.map(|it| [&text[..it], newline, &entry, &text[it..]].concat());
        [Some(dotted), inline(), in_a_table].into_iter().flatten().find(|it| places(it).is_some())
    })
}

/// For each variable of a visit, what may be committed in its place: the value itself if it `is_public`, and otherwise a
/// stand-in of its form. The second result has the variables with stand-ins.
pub fn defaults(
    secrets: &BTreeMap<String, String>,
    is_public: impl Fn(&str) -> bool,
) -> (BTreeMap<&String, String>, Vec<&String>) {
    let (mut all, mut replaced) = (BTreeMap::new(), Vec::new());
    for (number, (name, value)) in secrets.iter().enumerate() {
        let is_plain = value.chars().all(|it| it.is_ascii_alphanumeric() || "-_.+/=:@!~".contains(it));
        let stays = is_plain && (DEFAULTS.contains(&&**value) || is_public(value));
        replaced.extend((!stays).then_some(name));
        all.insert(name, if stays { value.clone() } else { stand_in(value, number) });
    }
    (all, replaced)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_flow_gets_its_visit_however_the_file_is_written() {
        let other = "[[workload]]\nkind = 'set'\nscenario = 'other.toml'\n[[workload]]";
        for head in ["[workload]", other] {
            for more in [
                "",
                "scenario = 'old.har' # why",
                "command = [\n 'pytest',\n]",
                "env = { A = 'b' }",
                "env.A = 'b'",
                "env = { A = 'b', KEY = 'a stand-in' }",
                "[workload.env]\nKEY = 'a stand-in'",
                "[workload.env]\nA = 'b'",
            ] {
                for newline in ["\n", "\r\n"] {
                    let text =
                        format!("{head}\nkind = 'flows' # ours\nport = 80\n{more}").replace('\n', newline);
                    let new = with_the_visit(&text, "a b.toml", &[&"KEY".to_owned()]).unwrap();
                    let file: toml::Table = new.parse().unwrap();
                    let flow = file["workload"].get(1).unwrap_or(&file["workload"]);
                    assert_eq!(
                        [flow["scenario"].as_str(), flow["env"]["KEY"].as_str()],
                        [Some("a b.toml"), Some("${env:KEY}")]
                    );
                    assert!(flow.get("command").is_none() && new.contains("# ours"), "{new}");
                    assert!(places(&without_a_visit(&new)).unwrap().1.is_none(), "{new}");
                }
            }
        }
    }
}
