//! The page: one file that loads nothing.

use super::report::{Function, Report, Share, Stretch};
use maud::{DOCTYPE, Html, html};

const STYLE: &str = "\
body { font: 15px/1.5 system-ui, sans-serif; max-width: 1100px; margin: 0 auto; padding: 24px }
dl, nav { display: flex; flex-wrap: wrap; gap: 8px 32px } dd { margin: 0; font-size: 20px; font-weight: 600 }
details { border-top: 1px solid #8884; padding: 4px 0 } summary { cursor: pointer; overflow-wrap: anywhere }
h3 { font-size: 15px; margin: 12px 0 4px } small { opacity: .7; font-weight: 400 }
pre { background: #8881; margin: 4px 0; padding: 8px; overflow-x: auto } mark { background: #e5484d44; color: inherit }
table { width: 100% } th, td { text-align: left; padding: 2px 8px }";

pub(crate) fn page(report: &Report) -> String {
    let files = || report.functions.chunk_by(|one, other| one.file == other.file);
    let markup = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { "Seedstorm: coverage" }
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body {
                h1 { "Coverage of " (report.packages.join(", ")) }
                p { (report.seeds) " seeds of " code { (report.scenario) } "; " (report.failed_seeds.len()) " did not pass." }
                dl { @for (name, figure) in report.figures() { div { dt { (name) } dd { (figure) } } } }
                (paths("Recovery paths that never ran", report, |function, _| function.is_recovery))
                (paths("Error paths that never ran", report, |function, path| !function.is_recovery && path.is_error))
                (paths("Other code that never ran", report, |function, path| !function.is_recovery && !path.is_error))
                h2 { "Seeds for each function" }
                @for file in files() { (table(file)) }
                @if report.functions.iter().any(|it| it.unreachable.is_some()) { h2 { "Cannot run in a simulation" } }
                @for it in &report.functions {
                    @if let Some(reason) = &it.unreachable {
                        p { code { (it.file.display()) ": " (it.name) } " " (reason) " " small { "ran in " (it.seeds) " seeds" } }
                    }
                }
            }
        }
    };
    markup.into_string()
}

fn paths(title: &str, report: &Report, belongs: fn(&Function, &Stretch) -> bool) -> Html {
    let all =
        report.reachable().flat_map(|function| function.never_ran.iter().map(move |path| (function, path)));
    let all: Vec<_> = all.filter(|(function, path)| belongs(function, path)).collect();
    html! {
        h2 { (title) " " small { (all.len()) } }
        @for file in all.chunk_by(|one, other| one.0.file == other.0.file) {
            details open[all.len() <= 100] {
                summary { code { (file[0].0.file.display()) } " " small { (file.len()) } }
                @for (function, path) in file {
                    h3 { (function.name) " " small { "line " (path.line) "; the function ran in " (function.seeds) " seeds" } }
                    pre { (path.before) mark { (path.text) } (path.after) }
                }
            }
        }
    }
}

fn table(file: &[Function]) -> Html {
    html! {
        details {
            summary { code { (file[0].file.display()) } " " small { (Share::sum(file.iter().map(|it| it.lines))) } }
            table {
                tr { th { "Function" } th { "Seeds" } th { "Lines" } th { "Branches" } }
                @for it in file { tr { td { (it.name) ":" (it.line) } td { (it.seeds) } td { (it.lines) } td { (it.branches) } } }
            }
        }
    }
}
