//! The code in the manual's pages.

use super::{entries, in_checkout};

/// A block of code, one command of such a block, or code within a sentence.
#[derive(Clone, Debug)]
pub struct Code {
    /// Such as `load.md`.
    pub page: String,
    /// That of its block; empty within a sentence.
    pub language: String,
    pub text: String,
}

/// All of the README and of `docs`, with blocks for a shell taken apart.
pub fn all_code() -> Vec<Code> {
    let pages = entries(&in_checkout("docs")).into_iter().chain([in_checkout("README.md")]);
    let pages = pages.filter(|path| path.extension().is_some_and(|it| it == "md"));
    let read = |path: std::path::PathBuf| {
        code_in(path.file_name().unwrap().to_str().unwrap(), &std::fs::read_to_string(&path).unwrap())
    };
    pages.flat_map(read).collect()
}

fn code_in(page: &str, markdown: &str) -> Vec<Code> {
    let mut found = Vec::new();
    let mut add = |language: &str, text: &str| {
        found.push(Code { page: page.into(), language: language.into(), text: text.into() });
    };
    for (index, part) in markdown.split("```").enumerate() {
        if index % 2 == 0 {
            part.split('`').skip(1).step_by(2).for_each(|span| add("", &span.replace('\n', " ")));
            continue;
        }
        match part.split_once('\n').unwrap() {
            ("sh" | "bash" | "shell", lines) => commands(lines).iter().for_each(|command| add("sh", command)),
            ("text" | "console" | "", lines) => {
                lines
                    .lines()
                    .filter_map(|it| it.trim_start().strip_prefix("$ "))
                    .for_each(|it| add("sh", it));
            }
            (language, text) => add(language, text),
        }
    }
    found
}

/// A line stays with the next one if it ends in a backslash, or only sets a variable.
fn commands(lines: &str) -> Vec<String> {
    let (mut commands, mut open) = (Vec::new(), String::new());
    for line in lines.lines().map(str::trim_start).filter(|line| !line.is_empty() && !line.starts_with('#')) {
        open += line;
        let is_variable = |(name, _): (&str, _)| name.chars().all(|it| it.is_ascii_lowercase());
        if line.ends_with('\\') || open.split_once('=').is_some_and(is_variable) && !open.contains('\n') {
            open.push('\n');
        } else {
            commands.push(std::mem::take(&mut open));
        }
    }
    commands.extend(Some(open).filter(|rest| !rest.is_empty()));
    commands
}

#[test]
fn code_is_found_in_blocks_and_in_sentences() {
    let page =
        "Run `a\nb`.\n```sh\n# c\nat=1\nd $at\ne \\\n  f\n```\n```text\n$ g\nh\n```\n```toml\ni = 1\n```\n";
    let found =
        Vec::from_iter(code_in("", page).into_iter().map(|it| format!("{}:{}", it.language, it.text)));
    assert_eq!(found, [":a b", "sh:at=1\nd $at", "sh:e \\\nf", "sh:g", "toml:i = 1\n"]);
}
