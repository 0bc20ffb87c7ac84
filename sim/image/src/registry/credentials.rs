//! What `docker login` and `podman login` have stored, in their files or with a helper.

use crate::reference::DOCKER_HUB;
use docker_credential::DockerCredential::{self, IdentityToken, UsernamePassword};
use docker_credential::{CredentialRetrievalError, get_credential_from_reader};
use std::env;
use std::fs::File;
use std::io::BufReader;
use std::path::PathBuf;

/// What Docker stores those of its hub under.
const HUB_KEY: &str = "https://index.docker.io/v1/";

fn files() -> impl Iterator<Item = PathBuf> {
    let path = |name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let home = |below| Some(path("HOME")?.join(below));
    let all = [
        path("REGISTRY_AUTH_FILE"),
        path("DOCKER_CONFIG").or_else(|| home(".docker")).map(|it| it.join("config.json")),
        path("XDG_RUNTIME_DIR").map(|it| it.join("containers/auth.json")),
        path("XDG_CONFIG_HOME").or_else(|| home(".config")).map(|it| it.join("containers/auth.json")),
    ];
    all.into_iter().flatten()
}

/// Those for a registry, or else why there are none. The library's errors are not shown: they quote a helper's output.
pub(super) fn look_up(registry: &str) -> Result<DockerCredential, &'static str> {
    let keys = (registry == DOCKER_HUB).then_some(HUB_KEY).into_iter().chain([registry]);
    let mut reason = "wants credentials, and you have none for it";
    for (path, key) in files().flat_map(|path| keys.clone().map(move |key| (path.clone(), key))) {
        let Ok(file) = File::open(path) else { continue };
        match get_credential_from_reader(BufReader::new(file), key) {
            // Some helpers answer so for a registry that they do not know. It would refuse even a public image then.
            Ok(UsernamePassword(_, secret) | IdentityToken(secret)) if secret.is_empty() => {}
            Ok(found) => return Ok(found),
            Err(CredentialRetrievalError::NoCredentialConfigured) => {}
            Err(CredentialRetrievalError::HelperFailure { .. }) => {
                reason = "wants credentials, and your credential helper gives none for it";
            }
            Err(CredentialRetrievalError::HelperCommunicationError) => {
                reason = "wants credentials, and your credential helper cannot be run";
            }
            Err(_) => reason = "wants credentials, and your config.json or auth.json is malformed",
        }
    }
    Err(reason)
}
