//! Gives one name, `stock_programs`, to the condition under which `Cargo.toml` brings in the simulation, and lists the
//! files of the manual for `seedstorm docs`.

#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]

use std::path::{Path, PathBuf};
use std::{fs, io};

/// The pages below `directory`, and the examples that they link to.
fn list(manual: &Path, directory: &Path, all: &mut Vec<(PathBuf, PathBuf)>) -> io::Result<()> {
    for entry in fs::read_dir(manual.join(directory))? {
        let name = directory.join(entry?.file_name());
        let (path, is_example) = (manual.join(&name), name.starts_with("examples"));
        if path.is_dir() && is_example {
            list(manual, &name, all)?;
        } else if (is_example || name.extension().is_some_and(|it| it == "md"))
            && fs::read_to_string(&path).is_ok()
        {
            all.push((name, path));
        }
    }
    Ok(())
}

fn main() -> io::Result<()> {
    let directory = |name| PathBuf::from(std::env::var_os(name).unwrap_or_default());
    let mut files = Vec::new();
    list(&directory("CARGO_MANIFEST_DIR").join("manual"), Path::new(""), &mut files)?;
    files.sort();
    let rows: String =
        files.iter().map(|(name, path)| format!("({name:?}, include_str!({path:?})),\n")).collect();
    fs::write(directory("OUT_DIR").join("manual.rs"), format!("&[\n{rows}]\n"))?;
    println!("cargo::rerun-if-changed=manual");
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(stock_programs)");
    let wanted = [("MADSIM", ""), ("TARGET_OS", "linux"), ("TARGET_ARCH", "x86_64"), ("TARGET_ENV", "gnu")];
    if wanted
        .iter()
        .all(|(key, value)| std::env::var(format!("CARGO_CFG_{key}")).is_ok_and(|it| it == *value))
    {
        println!("cargo::rustc-cfg=stock_programs");
    }
    Ok(())
}
