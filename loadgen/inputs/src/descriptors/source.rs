//! Descriptors from a `.proto` file and its imports.

use super::with_well_known_types;
use prost_reflect::DescriptorPool;
use protox::file::{File, FileResolver, GoogleFileResolver};
use seedstorm_console::read_text;
use std::path::{Path, PathBuf};

/// Finds and reads the files. The library's own reader refuses the byte order mark that Visual Studio writes.
#[derive(Clone)]
struct Sources {
    /// The file that was asked for. Its name is its path.
    root: PathBuf,
    folders: Vec<PathBuf>,
}

impl Sources {
    fn find(&self, name: &str) -> Option<PathBuf> {
        if self.root.to_string_lossy() == name {
            return Some(self.root.clone());
        }
        self.folders.iter().map(|folder| folder.join(name)).find(|path| path.is_file())
    }
}

impl FileResolver for Sources {
    fn resolve_path(&self, path: &Path) -> Option<String> {
        Some(path.to_string_lossy().into_owned())
    }

    fn open_file(&self, name: &str) -> Result<File, protox::Error> {
        let Some(path) = self.find(name) else { return GoogleFileResolver::new().open_file(name) };
        let text = read_text(&path).map_err(|error| protox::Error::new(format!("{name}: {error}")))?;
        File::from_source(name, &text)
    }
}

/// The descriptors, and the files that were read. Imports are looked for in `import_paths`, then in the file's own
/// folder and in those that its path names above it. The error continues a sentence that begins with the file's name.
pub fn compile(path: &Path, import_paths: &[PathBuf]) -> Result<(DescriptorPool, Vec<PathBuf>), String> {
    let folders = import_paths.iter().cloned().chain(path.ancestors().skip(1).map(Path::to_owned)).collect();
    let sources = Sources { root: path.to_owned(), folders };
    let mut compiler = protox::Compiler::with_file_resolver(sources.clone());
    compiler.open_file(path).map_err(|error| {
        let advice = match error.is_file_not_found() {
            true => "put it in this file's folder or one above, or name its root with --import-path DIR",
            false => "mend it, or if protoc accepts it, use `protoc --include_imports -o FILE`",
        };
        // Only this form has the line.
        format!("does not compile: {}; {advice}", format!("{error:?}").replace(char::is_control, " "))
    })?;
    let pool = compiler.descriptor_pool();
    if pool.services().len() == 0 {
        return Err("describes no service; name the file that has the `service`".to_owned());
    }
    let files = compiler.files().filter_map(|file| sources.find(file.name())).collect();
    Ok((with_well_known_types(pool), files))
}
