//! What the programs' messages tell a user to write into a file.

use crate::source::rust_files;
use syn::visit_mut::{VisitMut, visit_file_mut, visit_macro_mut};

/// Its line is for SQLite.
const OF_OTHER_PROGRAMS: [&str; 1] = ["synchronous = EXTRA"];

/// The texts of a file, outside its comments and its tests.
#[derive(Default)]
struct Texts(Vec<String>);

impl VisitMut for Texts {
    fn visit_attribute_mut(&mut self, _: &mut syn::Attribute) {}

    fn visit_item_mod_mut(&mut self, module: &mut syn::ItemMod) {
        if module.ident != "tests" {
            syn::visit_mut::visit_item_mod_mut(self, module);
        }
    }

    fn visit_lit_str_mut(&mut self, text: &mut syn::LitStr) {
        self.0.push(text.value());
    }

    fn visit_macro_mut(&mut self, call: &mut syn::Macro) {
        let texts = call
            .tokens
            .clone()
            .into_iter()
            .filter_map(|token| syn::parse_str::<syn::LitStr>(&token.to_string()).ok());
        self.0.extend(texts.map(|text| filled(&text.value())));
        visit_macro_mut(self, call);
    }
}

/// A text of `format!` with a number for each of its arguments.
fn filled(text: &str) -> String {
    let pieces = text.replace("{{", "\u{1}").replace("}}", "\u{2}");
    let pieces = pieces
        .split('{')
        .map(|piece| piece.split_once('}').map_or(piece.to_owned(), |(_, rest)| format!("1{rest}")));
    String::from_iter(pieces).replace('\u{1}', "{").replace('\u{2}', "}")
}

#[test]
fn every_setting_that_a_message_suggests_is_valid_toml() {
    let (mut count, mut wrong) = (0, Vec::new());
    for source in rust_files(&["sim", "loadgen", "reports"]).iter().filter(|source| !source.is_test()) {
        let mut texts = Texts::default();
        if source.text.contains('`') {
            visit_file_mut(&mut texts, &mut syn::parse_file(&source.text).unwrap());
        }
        let is_a_setting = |line: &&str| {
            line.split_once(" = ").is_some_and(|(key, _)| !key.contains(' '))
                && !OF_OTHER_PROGRAMS.contains(line)
        };
        for line in texts.0.iter().flat_map(|text| text.split('`').skip(1).step_by(2)).filter(is_a_setting) {
            count += 1;
            if line.parse::<toml::Table>().is_err() {
                wrong.push(format!("{}: {line}", source.path));
            }
        }
    }
    assert!(count > 0 && wrong.is_empty(), "write these so that they can be pasted: {wrong:#?}");
}
