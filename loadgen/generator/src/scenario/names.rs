//! The names that placeholders of a scenario may use, and what each stands for.

use super::file::{Data, Entry, Fault, File, Order};
use crate::data::{Layout, Table};
use seedstorm_template::{Template, lexer};
use std::collections::BTreeSet;
use std::fmt;
use std::path::Path;
use toml::Spanned;

/// Gives the value of a variable, if it is set.
pub(super) type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The names of a scenario, by number.
#[derive(Debug, Default)]
pub(super) struct Names {
    all: Vec<String>,
    pub(super) bindings: Vec<Binding>,
    /// The most bytes of each value, as far as that is known before a run.
    sizes: Vec<u64>,
    pub(super) tables: Vec<(Table, Order)>,
}

/// What a name stands for.
pub(super) enum Binding {
    /// An environment variable, if it is set or has a default.
    Variable(Option<String>),
    Column {
        table: usize,
        column: usize,
    },
    /// One of `[values]`. It may use variables and columns.
    Drawn(Template),
    Extracted,
}

/// Without the values of variables.
impl fmt::Debug for Binding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Variable(_) => f.write_str("Variable"),
            Self::Column { table, column } => write!(f, "Column({table}, {column})"),
            Self::Drawn(template) => write!(f, "Drawn({template:?})"),
            Self::Extracted => f.write_str("Extracted"),
        }
    }
}

impl Names {
    /// Reads the `environment` and the data files, which are in `folder`. `text` is that of the `file`.
    pub(super) fn new(
        file: &File,
        text: &str,
        folder: &Path,
        environment: Environment<'_>,
    ) -> Result<Self, Fault> {
        let mut names = Self::default();
        // `file` was read from it, so it is valid.
        names.add_variables(&super::file::untyped(text), environment);
        let used = text.lines().flat_map(lexer::words).chain(file.load().flat_map(Entry::condition_names));
        let used: BTreeSet<&str> = used.collect();
        file.data.iter().try_for_each(|data| names.add_columns(data, &used, folder))?;
        let drawn = file.values.values().map(|text| names.template(text));
        let drawn = drawn.collect::<Result<Vec<Template>, Fault>>()?;
        for ((name, text), template) in file.values.iter().zip(drawn) {
            check_spelling(name, text)?;
            names.check_unused(name, text)?;
            names.add(name.clone(), Binding::Drawn(template));
        }
        for (name, place) in file.entries().flat_map(|entry| &entry.extract) {
            // It is what a login is most likely to give, and then stands in for `--token`.
            if name != "token" {
                check_spelling(name, place)?;
            }
            if !names.number(name).is_some_and(|number| names.is_extracted(number)) {
                names.check_unused(name, place)?;
                names.add(name.clone(), Binding::Extracted);
            }
        }
        Ok(names)
    }

    /// Of a variable, its name in the environment.
    pub(super) fn name(&self, number: usize) -> &str {
        let name = &self.all[number];
        lexer::variable(name).map_or(name, |(name, _)| name)
    }

    pub(super) fn number(&self, name: &str) -> Option<usize> {
        self.all.iter().position(|known| known == name)
    }

    pub(super) fn is_extracted(&self, number: usize) -> bool {
        matches!(self.bindings[number], Binding::Extracted)
    }

    /// The templates of `[values]`.
    pub(super) fn drawn(&self) -> impl Iterator<Item = &Template> {
        self.bindings.iter().filter_map(|binding| match binding {
            Binding::Drawn(template) => Some(template),
            _ => None,
        })
    }

    pub(super) fn drawn_bytes(&self, template: &Template) -> u64 {
        template.drawn_bytes(&|name| self.sizes[name])
    }

    pub(super) fn template(&self, text: &Spanned<String>) -> Result<Template, Fault> {
        self.parse(text.get_ref(), text)
    }

    /// `text` is a part of what stands at `place`.
    pub(super) fn parse<T>(&self, text: &str, place: &Spanned<T>) -> Result<Template, Fault> {
        Template::parse(text, &self.all).map_err(|reason| Fault::at(place, reason))
    }

    /// Adds every `${env:NAME}` of the strings in `value`, once for each default that it has.
    fn add_variables(&mut self, value: &toml::Value, environment: Environment<'_>) {
        match value {
            toml::Value::Table(table) => {
                table.values().for_each(|value| self.add_variables(value, environment));
                if table.get("placeholders_in_names").and_then(toml::Value::as_bool) == Some(true) {
                    let fields = table.get("form").and_then(toml::Value::as_table).into_iter().flatten();
                    fields.for_each(|(name, _)| self.add_variables(&name.as_str().into(), environment));
                }
            }
            toml::Value::Array(list) => list.iter().for_each(|value| self.add_variables(value, environment)),
            _ => {}
        }
        let is_name = |name: &str| {
            name.starts_with(|first: char| !first.is_ascii_digit())
                && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
        };
        for word in lexer::words(value.as_str().unwrap_or_default()) {
            if let Some((name, default)) = lexer::variable(word)
                && is_name(name)
                && self.number(word).is_none()
            {
                let value = environment(name).or(default.map(str::to_owned));
                self.add(word.to_owned(), Binding::Variable(value));
            }
        }
    }

    /// Adds the columns of a file, spelled as the scenario has `used` them: spreadsheets capitalise their headers.
    fn add_columns(&mut self, data: &Data, used: &BTreeSet<&str>, folder: &Path) -> Result<(), Fault> {
        let layout = Layout { delimiter: data.delimiter, columns: data.columns.clone(), skip: data.skip };
        let table = Table::read(&folder.join(data.file.get_ref()), &layout);
        let table = table.map_err(|error| Fault::at(&data.file, error))?;
        let prefix = data.name.as_ref().map(|name| format!("{name}.")).unwrap_or_default();
        let spelling = |column: &String| {
            let name = format!("{prefix}{column}");
            let is_alike =
                |word: &&&str| word.eq_ignore_ascii_case(&name) && !seedstorm_template::is_word(word);
            let is_own =
                |word: &&&str| table.columns.iter().any(|other| word.strip_prefix(&prefix) == Some(other));
            let alike =
                used.iter().filter(is_alike).find(|word| !is_own(word)).filter(|_| !used.contains(&*name));
            alike.map_or(name.clone(), |word| (*word).to_owned())
        };
        let columns: Vec<String> = table.columns.iter().map(spelling).collect();
        // Errors list the names, and those of a file without a header are its cells.
        if !columns.iter().any(|name| used.contains(&**name)) {
            let reason = "no placeholder names a column of this file; if it has no header, add `columns = [\"user\", \"password\"]`";
            return Err(Fault::at(&data.file, reason));
        }
        self.tables.push((table, data.order));
        for (column, name) in columns.into_iter().enumerate() {
            self.check_unused(&name, &data.file)?;
            self.add(name, Binding::Column { table: self.tables.len() - 1, column });
        }
        Ok(())
    }

    fn add(&mut self, name: String, binding: Binding) {
        self.sizes.push(match &binding {
            Binding::Variable(value) => value.as_ref().map_or(0, String::len) as u64,
            Binding::Column { table, column } => {
                self.tables[*table].0.rows.iter().map(|row| row[*column].len()).max().unwrap_or(0) as u64
            }
            Binding::Drawn(template) => self
                .drawn_bytes(template)
                .saturating_add(template.typed().map(str::len).sum::<usize>() as u64),
            Binding::Extracted => 0,
        });
        self.all.push(name);
        self.bindings.push(binding);
    }

    fn check_unused<T>(&self, name: &str, place: &Spanned<T>) -> Result<(), Fault> {
        let owner = match self.number(name).map(|number| &self.bindings[number]) {
            None => return Ok(()),
            Some(Binding::Column { .. }) => {
                "by a data file; a `name` below `[[data]]` makes it `${NAME.COLUMN}`"
            }
            Some(_) => "in `[values]`",
        };
        Err(Fault::at(place, format!("`{name}` is already defined {owner}")))
    }
}

fn check_spelling<T>(name: &str, place: &Spanned<T>) -> Result<(), Fault> {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || letter == '_' || letter == '-';
    if !name.is_empty() && name.chars().all(is_plain) && !seedstorm_template::is_word(name) {
        return Ok(());
    }
    let reason =
        format!("`{name}` is not a valid name: use letters, digits, `-` and `_`, and no built-in name");
    Err(Fault::at(place, reason))
}
