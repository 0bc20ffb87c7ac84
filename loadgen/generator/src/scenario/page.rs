//! What a page says, for the author of a scenario whose request has got the wrong one.

use regex::Regex;
use std::sync::LazyLock;

static MARKUP: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?is)<!--.*?-->|<script\b.*?</script>|<style\b.*?</style>|<[^<>]*>")
        .expect("a valid pattern")
});
static COMPLAINT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?i)<\w+\s[^<>]*\b(?:class|role)=["']?[^"'<>]*(?:alert|error|invalid|danger)"#)
        .expect("a valid pattern")
});

/// Its visible words, from its first message of an error on if it has one.
pub(super) fn page_text(page: &str) -> String {
    let rest = &page[COMPLAINT.find(page).map_or(0, |it| it.start())..];
    MARKUP.replace_all(rest, " ").split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::page_text;

    #[test]
    fn a_page_is_quoted_by_its_words_and_from_its_complaint_on() {
        let page = "<!--[if IE]><![endif]--><title>Shop</title><script>a < b</script>\n<p>Hello</p>";
        assert_eq!(page_text(page), "Shop Hello");
        assert_eq!(page_text(&format!("{page}<div class='alert x'><b>No</b> token</div>")), "No token");
    }
}
