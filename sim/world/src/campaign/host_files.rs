//! The files of the host that a case depends on: programs, libraries, scripts. They are a part of its [`Record`].

use super::record::Record;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Adds these files, as they are now, to a case file.
///
/// # Errors
/// If that cannot be written.
pub fn record(case: &Path, files: &[PathBuf]) -> io::Result<()> {
    let record = Record::in_case(&fs::read_to_string(case)?).map_err(io::Error::other)?;
    record.having_read(files).write_into(case)
}

/// Gives the record of one case file to another that was derived from it. An original that is gone has none.
///
/// # Errors
/// If `derived` cannot be written.
pub fn pass_on(original: &Path, derived: &Path) -> io::Result<()> {
    let record = fs::read_to_string(original).ok().and_then(|text| Record::in_case(&text).ok());
    record.filter(|record| *record != Record::default()).map_or(Ok(()), |record| record.write_into(derived))
}

/// Names the files in the text of a case file that are missing or different on this host; `None` if there are none.
pub fn warning(case: &str) -> Option<String> {
    Record::in_case(case).ok()?.warning(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changed_and_missing_files_are_named_and_no_others() {
        let directory = tempfile::tempdir().unwrap();
        let files = ["case", "same", "edited", "gone"].map(|name| directory.path().join(name));
        files.iter().for_each(|file| fs::write(file, "seed = 1\n").unwrap());
        record(&files[0], &files[1..]).unwrap();
        let line = |file: &PathBuf| format!("# Read {:016x} {file:?}\n", guest::fingerprint(file).unwrap());
        let cases = [fs::read_to_string(&files[0]).unwrap(), files[1..].iter().map(line).collect()];
        assert_eq!(cases.each_ref().map(|case| warning(case)), [None, None]);

        fs::write(&files[2], "seed = 2\n").and(fs::remove_file(&files[3])).unwrap();
        let named = format!("way:\n  changed: {}\n  missing: {}", files[2].display(), files[3].display());
        assert!(cases.iter().all(|case| warning(case).unwrap().ends_with(&named)));
    }
}
