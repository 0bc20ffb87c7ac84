//! Texts by which users call things.

use super::error::ApiError;

/// Refuses a text that is empty, has more than `limit` bytes, or holds control characters.
///
/// # Errors
/// [`ApiError`] that says what is allowed.
pub fn check(code: &'static str, field: &str, text: &str, limit: usize) -> Result<(), ApiError> {
    let wrong = match text.chars().find(|c| c.is_control()) {
        _ if text.is_empty() => "is empty".to_owned(),
        _ if text.len() > limit => format!("has {} bytes", text.len()),
        Some(found) => format!("holds the control character {found:?}"),
        None => return Ok(()),
    };
    let allowed = format!("allowed are 1 to {limit} bytes of UTF-8 without control characters");
    Err(ApiError::invalid(code, format!("`{field}` {wrong}; {allowed}")))
}

/// Refuses the names that clients take out of an address: nobody could ask for what is called so.
///
/// # Errors
/// [`ApiError`] that names it.
pub fn check_addressable(code: &'static str, field: &str, name: &str) -> Result<(), ApiError> {
    if [".", ".."].contains(&name) {
        return Err(ApiError::invalid(
            code,
            format!("`{field}` is {name:?}, which clients take out of an address"),
        ));
    }
    Ok(())
}
