//! Rows that a spreadsheet has around its data: units below the header, and totals at the end.

const TOTALS: [&str; 9] =
    ["total", "totals", "subtotal", "grand total", "sum", "summe", "gesamt", "totale", "totaal"];

/// Whether the last row of a table begins with a word for a total.
pub(super) fn is_totals(row: &[String]) -> bool {
    let label = row.iter().map(|cell| cell.trim()).find(|cell| !cell.is_empty()).unwrap_or_default();
    row.len() > 1 && TOTALS.iter().any(|word| label.trim_end_matches(':').eq_ignore_ascii_case(word))
}

/// Whether the first row of a table has nothing but units, such as `$` or `(ms)`, each above a number.
pub(super) fn is_units(row: &[String], next: &[String]) -> bool {
    let is_unit = |cell: &str| {
        let within = cell.strip_prefix(['(', '[']).and_then(|rest| rest.strip_suffix([')', ']']));
        ["$", "€", "£", "¥", "%"].contains(&cell)
            || within.is_some_and(|unit| !unit.is_empty() && !unit.contains(|it: char| it.is_ascii_digit()))
    };
    let mut filled = row.iter().zip(next).filter(|(cell, _)| !cell.trim().is_empty()).peekable();
    row.len() > 1
        && filled.peek().is_some()
        && filled
            .all(|(cell, below)| is_unit(cell.trim()) && below.trim().replace(',', "").parse::<f64>().is_ok())
}
