//! The parts of a page, such as its images and scripts, which no draft asks for.

use super::har::{headers, number, text};
use super::recording::header;
use serde_json::Value;

/// What a browser says that it will use a reply for: in its own log, or in `sec-fetch-dest`.
const USES: [&str; 9] =
    ["image", "script", "stylesheet", "style", "font", "media", "audio", "video", "manifest"];
const PAGES: [&str; 2] = ["document", "iframe"];
const TYPES: [&str; 7] = ["image/", "font", "audio/", "video/", "text/css", "javascript", "/wasm"];
const ENDINGS: &str = "js mjs css map png jpg jpeg gif webp avif svg ico woff woff2 ttf webmanifest";

/// Whether a response of this media type is a part of a page, such as an image, which no draft asks for.
pub fn is_asset_type(media_type: &str) -> bool {
    TYPES.iter().any(|part| media_type.contains(part))
}

/// The end of its `path` counts only if neither the browser nor the server has said what the reply is.
pub(super) fn is_asset(entry: &Value, path: &str) -> bool {
    let (request, response) = (headers(&entry["request"]), &entry["response"]);
    let uses = [text(&entry["_resourceType"]), header(&request, "sec-fetch-dest").unwrap_or_default()];
    let media_type = text(&response["content"]["mimeType"]).to_ascii_lowercase();
    if uses.iter().any(|own| USES.contains(own)) || is_asset_type(&media_type) {
        return true;
    }
    let is_described = (200.0..300.0).contains(&number(&response["status"])) && !media_type.is_empty();
    let ending = path.rsplit_once('.').map(|(_, ending)| ending.to_ascii_lowercase()).unwrap_or_default();
    !is_described
        && !uses.iter().any(|own| PAGES.contains(own))
        && ENDINGS.split(' ').any(|known| known == ending)
}
