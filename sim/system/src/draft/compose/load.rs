//! Several files as one tree: overrides, `include` and `extends`.

use super::node::{Node, Origin, Value, normalized};
use super::variables::Variables;
use super::{Flaw, MOST_DEPTH, Reader};
use crate::FileError;
use seedstorm_workloads::spec::unknown;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;

const TOP_KEYS: [&str; 9] =
    ["services", "name", "version", "include", "networks", "volumes", "configs", "secrets", "models"];

/// A project, or one that it includes.
#[derive(Clone, Copy)]
pub(super) struct Scope<'a> {
    pub(super) variables: &'a Variables,
    /// The files whose `include` has led here.
    pub(super) within: &'a [PathBuf],
}

/// While the services of one document are extended.
struct Lineage<'a> {
    variables: &'a Variables,
    files: BTreeMap<PathBuf, Rc<Node>>,
    /// Files and services, from the one that is asked for.
    chain: Vec<(PathBuf, String)>,
}

pub(super) fn directory_of(file: &Path) -> PathBuf {
    normalized(file.parent().unwrap_or(file))
}

impl Reader {
    /// Each document overrides those before it. `None` if there are none.
    pub(super) fn load(&mut self, documents: Vec<Node>, scope: Scope<'_>) -> Result<Option<Node>, FileError> {
        let mut model: Option<Node> = None;
        for mut document in documents {
            self.prepare(&mut document, scope.variables)?;
            let mut whole = document.with(Value::Map(BTreeMap::new()));
            let includes = document.remove("include");
            for entry in includes.as_ref().map_or(Ok(&[][..]), Node::items)? {
                self.include(entry, scope)?.into_iter().for_each(|included| whole.merge(included, &[]));
            }
            whole.merge(document, &[]);
            self.extend_all(&mut whole, scope.variables)?;
            let model = model.get_or_insert_with(|| whole.with(Value::Map(BTreeMap::new())));
            model.merge(whole, &[]);
            model.settle();
        }
        Ok(model)
    }

    fn prepare(&mut self, document: &mut Node, variables: &Variables) -> Result<(), FileError> {
        let fields =
            document.fields().map_err(|_| document.error("expected a Compose file, with `services`"))?;
        if let Some((key, node)) =
            fields.iter().find(|(key, _)| !key.starts_with("x-") && !TOP_KEYS.contains(key))
        {
            return Err(node.error(unknown("key", key, TOP_KEYS)));
        }
        self.interpolate_all(document, variables, &[])?;
        self.spell_out(document, variables)
    }

    /// The file that a node names. If that cannot be read, the error is the node's.
    pub(super) fn read_named(&mut self, node: &Node) -> Result<(PathBuf, String), FileError> {
        let path = node.path()?;
        let text = self.read(&path).map_err(|error| node.error(format!("cannot read {error}")))?;
        Ok((path, text))
    }

    fn include(&mut self, entry: &Node, scope: Scope<'_>) -> Result<Option<Node>, FileError> {
        let files = if let Value::Map(_) = entry.value { entry.needs("path")? } else { entry }.items()?;
        let Some(first) = files.first() else { return Ok(None) };
        if first.text()?.contains("://") || first.text()?.starts_with("git@") {
            let place = first.error("an `include` from the network is left out, with its services");
            self.notes.push(place.to_string());
            return Ok(None);
        }
        let directory = match entry.get("project_directory") {
            Some(given) => given.path()?,
            None => directory_of(&first.path()?),
        };
        let mut variables = Variables::new();
        let usual = Some(normalized(&directory.join(".env"))).filter(|path| path.is_file());
        if let (None, Some(path)) = (entry.get("env_file"), usual) {
            let text = self.read(&path)?;
            self.dotenv((&path, &text), &[scope.variables], &mut variables)?;
        }
        for file in entry.items_of("env_file")?.iter().filter(|it| it.text() != Ok("/dev/null")) {
            let (path, text) = self.read_named(file)?;
            self.dotenv((&path, &text), &[scope.variables], &mut variables)?;
        }
        let outer = scope.variables.iter().map(|(name, it)| name.len() + it.real.len());
        self.spend(outer.sum()).map_err(|flaw| entry.error(flaw))?;
        variables.extend(scope.variables.clone());

        let within = [scope.within, &[identity(&entry.origin.file)]].concat();
        let mut documents = Vec::new();
        for named in files {
            let (file, text) = self.read_named(named)?;
            if within.contains(&identity(&file)) {
                return Err(
                    named.error(format!("`include` goes round in a circle through {}", file.display()))
                );
            } else if within.len() > MOST_DEPTH {
                return Err(named.error(Flaw::TooDeep));
            }
            documents.extend(self.yaml(&text, Origin { file, directory: directory.clone() })?);
        }
        self.load(documents, Scope { variables: &variables, within: &within })
    }

    fn extend_all(&mut self, document: &mut Node, variables: &Variables) -> Result<(), FileError> {
        let Some(services) = document.get_mut("services") else { return Ok(()) };
        let mut lineage = Lineage { variables, files: BTreeMap::new(), chain: Vec::new() };
        let mut extended = BTreeMap::new();
        for (name, service) in services.fields()?.into_iter().filter(|(_, it)| it.get("extends").is_some()) {
            lineage.chain.clear();
            extended.insert(name.to_owned(), self.extend(name, service, services, &mut lineage)?);
        }
        if let Value::Map(all) = &mut services.value {
            all.extend(extended);
        }
        Ok(())
    }

    /// A service with all that it inherits. `siblings` are the services of its file.
    fn extend(
        &mut self,
        name: &str,
        service: &Node,
        siblings: &Node,
        lineage: &mut Lineage<'_>,
    ) -> Result<Node, FileError> {
        let mut own = self.copy(service, 0).map_err(|flaw| service.error(flaw))?;
        let Some(extends) = own.remove("extends").filter(|_| service.get("extends").is_some()) else {
            return Ok(own);
        };
        let link = (identity(&extends.origin.file), name.to_owned());
        if lineage.chain.contains(&link) {
            return Err(extends.error(format!("`extends` goes round in a circle through `{name}`")));
        } else if lineage.chain.len() > MOST_DEPTH {
            return Err(extends.error(Flaw::TooDeep));
        }
        lineage.chain.push(link);
        let others = extends.get("file").map(|file| self.services_in(file, lineage)).transpose()?;
        let (siblings, wanted) = (others.as_deref().unwrap_or(siblings), extends.needs("service")?.text()?);
        let Some(base) = siblings.get(wanted) else {
            return Err(extends.error(unknown("service", wanted, siblings.fields()?.iter().map(|it| it.0))));
        };
        let mut base = self.extend(wanted, base, siblings, lineage)?;
        base.settle();
        base.merge(own, &["services", name]);
        Ok(Node { value: base.value, tag: service.tag, ..service.with(Value::Null) })
    }

    fn services_in(&mut self, named: &Node, lineage: &mut Lineage<'_>) -> Result<Rc<Node>, FileError> {
        if let Some(known) = lineage.files.get(&named.path()?) {
            return Ok(known.clone());
        }
        let (file, text) = self.read_named(named)?;
        let mut services = named.with(Value::Map(BTreeMap::new()));
        for mut document in self.yaml(&text, Origin { directory: directory_of(&file), file: file.clone() })? {
            self.prepare(&mut document, lineage.variables)?;
            document.remove("services").into_iter().for_each(|more| services.merge(more, &["services"]));
        }
        Ok(lineage.files.entry(file).or_insert(Rc::new(services)).clone())
    }
}

/// The same for all paths of one file.
fn identity(file: &Path) -> PathBuf {
    file.canonicalize().unwrap_or_else(|_| file.to_owned())
}
