//! Finds the first commit at which a case fails, in a git worktree of its own: the user's checkout is left alone.
//!
//! Git chooses the commits, as for `git bisect`. How one is tried is the caller's; see `probe`.

use anyhow::{Context, ensure};
use reports::bisection::Bisection;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// What a case does at a commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Probed {
    Passes,
    Fails,
    /// The commit does not build, cannot run the case, or fails by another checker.
    Skipped,
}

/// Searches between two commits of `repository`. Each commit to try is checked out at `tree`, an absolute path, and
/// `probe` is called with its name.
pub(super) fn bisect(
    repository: &Path,
    tree: &Path,
    (good, bad): (&str, &str),
    mut probe: impl FnMut(&str) -> anyhow::Result<Probed>,
) -> anyhow::Result<Bisection> {
    // The earlier campaign may have run on another branch.
    let good = git(repository, &["merge-base", "--end-of-options", good, bad])?;
    let bad = git(repository, &["rev-parse", "--verify", bad])?;
    let path = tree.to_str().context("the path of the worktree is not UTF-8")?;
    // Left by a campaign that was killed; mostly there is none.
    let _ = std::fs::remove_dir_all(tree);
    git(repository, &["worktree", "add", "--force", "--detach", path, &bad])?;
    let found = search(tree, &good, bad, |commit| {
        git(tree, &["checkout", "--force", "--detach", commit])?;
        probe(&describe(tree, commit)?)
    });
    // If it stays, the next search replaces it.
    let _ = git(repository, &["worktree", "remove", "--force", path]);
    found
}

fn search(
    tree: &Path,
    good: &str,
    mut bad: String,
    mut probe: impl FnMut(&str) -> anyhow::Result<Probed>,
) -> anyhow::Result<Bisection> {
    // Neither end is known: a new case never ran at the one, and the other may have had uncommitted changes.
    for (commit, expected) in [(good, Probed::Passes), (bad.as_str(), Probed::Fails)] {
        match probe(commit)? {
            found if found == expected => {}
            Probed::Fails => return describe(tree, commit).map(Bisection::AlreadyBad),
            Probed::Passes => return describe(tree, commit).map(Bisection::NotReproduced),
            Probed::Skipped => return describe(tree, commit).map(Bisection::Untestable),
        }
    }
    let (mut held, mut tried) = (vec![good.to_owned()], BTreeSet::from([bad.clone()]));
    loop {
        let mut arguments = vec!["rev-list", "--bisect-all", bad.as_str(), "--not"];
        arguments.extend(held.iter().map(String::as_str));
        let listed = git(tree, &arguments)?;
        // Those that halve the range best come first.
        let suspects: Vec<&str> = listed.lines().filter_map(|line| line.split(' ').next()).collect();
        let Some(next) = suspects.iter().copied().find(|commit| !tried.contains(*commit)) else {
            let named: anyhow::Result<Vec<String>> =
                suspects.iter().map(|commit| describe(tree, commit)).collect();
            return named.map(Bisection::FirstBad);
        };
        tried.insert(next.to_owned());
        match probe(next)? {
            Probed::Passes => held.push(next.to_owned()),
            Probed::Fails => bad = next.to_owned(),
            Probed::Skipped => {}
        }
    }
}

fn describe(tree: &Path, commit: &str) -> anyhow::Result<String> {
    git(tree, &["log", "-1", "--no-show-signature", "--abbrev=10", "--format=%h (%s)", commit])
}

pub(super) fn git(directory: &Path, arguments: &[&str]) -> anyhow::Result<String> {
    let mut git = Command::new("git");
    // Within a hook these point at the user's checkout, whatever the directory is.
    git.env_remove("GIT_DIR").env_remove("GIT_WORK_TREE").env_remove("GIT_INDEX_FILE");
    let output = git.arg("-C").arg(directory).args(arguments).output().context("git does not run")?;
    let said = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "`git {}` failed: {}", arguments.join(" "), said.trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    /// Bisects a repository with a commit for each letter, at which the case holds (h), fails (f), does not build (s),
    /// or is interrupted. Subjects count from 0. Gives the result in words, and the number of probes.
    fn bisected(history: &str) -> (String, usize) {
        let (source, state) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let run = |line: &str| git(source.path(), &line.split(' ').collect::<Vec<_>>()).unwrap();
        run("init");
        for (number, letter) in history.chars().enumerate() {
            fs::write(source.path().join("code"), letter.to_string()).unwrap();
            run("add code");
            let author = "-c user.name=test -c user.email=test@example.com";
            run(&format!("{author} commit --no-gpg-sign --no-verify --allow-empty -m {number}"));
        }
        fs::write(source.path().join("code"), "uncommitted").unwrap();
        let (tree, first) = (state.path().join("tree"), format!("HEAD~{}", history.len() - 1));
        run(&format!("worktree add --detach {}", tree.display()));
        let mut probes = 0;
        let found = bisect(source.path(), &tree, (first.as_str(), "HEAD"), |_| {
            probes += 1;
            match fs::read_to_string(tree.join("code"))?.as_str() {
                "h" => Ok(Probed::Passes),
                "f" => Ok(Probed::Fails),
                "s" => Ok(Probed::Skipped),
                _ => anyhow::bail!("interrupted"),
            }
        });
        assert_eq!(run("worktree list").lines().count(), 1, "not even the stale worktree is left");
        assert_eq!(fs::read_to_string(source.path().join("code")).unwrap(), "uncommitted");
        (found.map_or_else(|error| error.to_string(), |found| found.text()), probes)
    }

    #[test]
    fn the_first_bad_commit_is_found_by_halving() {
        let (text, probes) = bisected("hhhhhffff");
        assert!(text.starts_with("first bad commit: ") && text.ends_with("(5)"), "{text}");
        assert_eq!(probes, 2 + 3);
    }

    #[test]
    fn commits_that_do_not_build_are_skipped_and_stay_suspects() {
        let (text, _) = bisected("hssshff");
        assert!(text.starts_with("first bad commit: ") && text.ends_with("(5)"), "{text}");
        let (text, _) = bisected("hhsff");
        assert!(text.contains("(2)") && text.contains("(3)") && text.matches('(').count() == 2, "{text}");
    }

    #[test]
    fn no_commit_is_blamed_without_proof() {
        for (history, said) in
            [("ff", "already fails"), ("hh", "passes in a clean"), ("sf", "unknown"), ("h!f", "interrupted")]
        {
            let (text, _) = bisected(history);
            assert!(text.starts_with(said), "{history}: {text}");
        }
    }
}
