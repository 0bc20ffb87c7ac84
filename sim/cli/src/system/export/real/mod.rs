//! The directory `real` of an export: a failed trial, and the script that repeats it on real processes.

use super::secrets::Secrets;
use seedstorm_system::Reproducer;
use seedstorm_system::redaction::Author;
use std::path::Path;
use std::{fs, io};

pub(super) const DIRECTORY: &str = "real";

const SCRIPTS: [(&str, &str); 3] = [
    ("reproduce.py", include_str!("reproduce.py")),
    ("tracer.py", include_str!("tracer.py")),
    ("visit.py", include_str!("visit.py")),
];

pub(super) fn save(out: &Path, reproducer: &Reproducer, secrets: &mut Secrets) -> io::Result<()> {
    let directory = out.join(DIRECTORY);
    fs::create_dir_all(directory.join("steps"))?;
    SCRIPTS.iter().try_for_each(|(name, text)| fs::write(directory.join(name), text))?;
    for (step, request) in &reproducer.requests {
        let path = Path::new(DIRECTORY).join(format!("steps/{step}.http"));
        fs::write(out.join(&path), secrets.file(Author::Run, &path, request.clone()))?;
    }
    fs::write(directory.join("plan.json"), secrets.json(&format!("{:#}\n", reproducer.plan)))
}
