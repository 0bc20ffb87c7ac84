//! Secrets in files that nothing has named as configuration: what a file's name says of it, and tokens by their shape.

use super::find;
use super::names::{GENERATED_BYTES, has, is_in_name, is_secret, is_value};
use std::path::Path;

const CREDENTIAL_NAMES: &str = ".netrc _netrc .pgpass .npmrc .pypirc .htpasswd htpasswd .my.cnf .mylogin.cnf .s3cfg \
    .boto .dockercfg .git-credentials .vault-token .erlang.cookie credentials kubeconfig id_rsa id_dsa id_ecdsa \
    id_ed25519";
const KEY_STORES: &str = "p12 pfx p8 pk8 jks jceks keystore keytab kdbx ppk creds nk jwk tfvars tfstate";
const CREDENTIAL_DIRECTORIES: &str = "secrets .secrets credentials .ssh .aws .kube .gnupg";
const SETTINGS: &str = "conf cfg cnf config ini json yaml yml toml xml acl properties";
/// Beside those of settings, the extensions of files that are no code.
const DATA: &str = "txt pem der bin enc key token secret password";
/// How the tokens of well-known services begin.
const PREFIXES: &str = "ghp_ gho_ ghs_ ghu_ github_pat_ glpat- xoxb- xoxp- sk_live_ sk_test_ rk_live_ whsec_ sk- \
    AKIA ASIA AIza hvs. npm_ pypi- SG.";
/// A value of a secret's name is no identifier of a program if it has this length, and a digit.
const DISTINCTIVE_BYTES: usize = 8;

/// What a file holds, to judge by its path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Holds {
    /// Variables, as `.env` does. Any of them may be secret.
    Variables,
    /// Keys or logins, by the convention of some tool.
    Credentials,
    /// The same if a person has chosen the name. A database may call its files `7.key`.
    LikelyCredentials,
    /// Settings, whose names say which of them are secret.
    Settings,
    /// Code or data.
    Other,
}

impl Holds {
    /// For the file at this path.
    pub fn of(path: &Path) -> Self {
        let parts =
            [path.file_name(), path.file_stem(), path.extension(), path.parent().and_then(Path::file_name)];
        let [name, stem, extension, directory] = parts.map(|it| it.unwrap_or_default().to_string_lossy());
        let is_data = extension.is_empty() || has(DATA, &extension) || has(SETTINGS, &extension);
        let is_called_so =
            [stem.trim_end_matches("file").trim_end_matches('s'), &stem, &name].into_iter().any(is_secret);
        if name.starts_with(".env") || has("env", &extension) || has(".flaskenv .dev.vars", &name) {
            Holds::Variables
        } else if has(CREDENTIAL_NAMES, &name) || has(KEY_STORES, &extension) {
            Holds::Credentials
        } else if is_data && (is_called_so || has(CREDENTIAL_DIRECTORIES, &directory)) {
            Holds::LikelyCredentials
        } else if has(SETTINGS, &extension) {
            Holds::Settings
        } else {
            Holds::Other
        }
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter| !is_in_name(letter) && !"+/~".contains(letter))
}

/// Whether it can be masked in code and data without hitting anything else.
pub fn is_distinctive(secret: &str) -> bool {
    let is_mixed = secret.contains(char::is_numeric) && secret.contains(char::is_alphabetic);
    secret.len() >= if is_mixed { DISTINCTIVE_BYTES } else { GENERATED_BYTES }
}

/// The words of a file of credentials that look generated, under whatever name.
pub fn generated_words(text: &str) -> impl Iterator<Item = &str> {
    let values = words(text).filter(|word| {
        let behind = &text[find::place(text, word).end..];
        // Base64 may end in `=`, but has nothing behind that.
        !behind.starts_with('=')
            || behind.trim_start_matches('=').chars().next().is_none_or(char::is_whitespace)
    });
    let is_name = |word: &str| word.contains(['.', '_', '/']) && !word.contains(char::is_numeric);
    values.filter(move |it| it.len() >= GENERATED_BYTES && !is_name(it) && !it.starts_with(['/', '.', '-']))
}

/// The lines of the private keys in a text.
pub fn key_lines(text: &str) -> impl Iterator<Item = &str> {
    let blocks =
        text.split("-----BEGIN ").skip(1).filter_map(|it| it.split_once("-----END")?.0.split_once("-----"));
    let keys = blocks.filter(|(label, _)| label.contains("PRIVATE KEY"));
    // In JSON and in code, its line breaks are escaped.
    let lines = keys
        .flat_map(|(_, key)| key.split("\\n"))
        .flat_map(|it| it.split(['\n', '\r', ' ', '"', '\'', '\\']));
    let is_base64 = |line: &str| line.chars().all(|it| it.is_ascii_alphanumeric() || "+/=".contains(it));
    lines.filter(move |it| {
        is_base64(it) && it.len() >= if it.ends_with('=') { DISTINCTIVE_BYTES } else { GENERATED_BYTES }
    })
}

/// The private keys and tokens in code, data or a log, where a name such as `token` mostly has an expression behind it.
pub fn tokens(text: &str) -> Vec<&str> {
    let named = find::in_text(text).into_iter().filter(|at| is_literal(&text[..at.start], &text[at.clone()]));
    let is_issued =
        |word: &&str| word.contains(char::is_numeric) && PREFIXES.split(' ').any(|it| word.starts_with(it));
    named.map(|at| &text[at]).chain(key_lines(text)).chain(generated_words(text).filter(is_issued)).collect()
}

/// Whether what stands in the place of a secret is one, and no variable, call or template.
fn is_literal(before: &str, value: &str) -> bool {
    let is_name =
        value.contains(['_', '.', '/']) && value.chars().all(|it| it.is_alphabetic() || "_./".contains(it));
    let is_template = value.starts_with(['$', '{', '<']) || value.contains("${") || value.ends_with('}');
    let is_of_a_shell = before.strip_suffix('=').is_some_and(|name| name.ends_with(char::is_uppercase));
    let is_bare = is_of_a_shell
        || before.ends_with(':')
        || value.starts_with("eyJ")
        || value.matches(char::is_numeric).count() > 3;
    is_distinctive(value)
        && !(is_name || is_template || value.contains([' ', '\n', '\0']))
        && (before.ends_with(['"', '\'']) || is_bare && !value.contains(['(', '[']))
}

/// A file of variables at the same length, with asterisks for its comments and values. Ports and switches stay, because
/// its program could not start without them.
pub fn without_values(bytes: &[u8]) -> Vec<u8> {
    let (mut masked, mut open_quote) = (bytes.to_vec(), None);
    for line in masked.split_mut(|byte| *byte == b'\n') {
        let text = String::from_utf8_lossy(line).into_owned();
        let plain = text.trim_start_matches(['\u{feff}', ' ', '\t']);
        let setting = plain.trim_start_matches("export ").split_once('=').filter(|_| open_quote.is_none());
        let kept = match setting.filter(|(name, _)| name.trim().chars().all(is_in_name)) {
            Some((name, value)) => {
                let bare = value.trim().trim_matches(['"', '\'']);
                let is_setting = !is_value(bare) && !bare.contains(['$', '`']) || bare.parse::<u16>().is_ok();
                if is_setting && !is_secret(name) {
                    line.len()
                } else {
                    text.len() - value.trim_start().len()
                }
            }
            None => text.len() - plain.trim_start_matches('#').len(),
        };
        for (place, byte) in line.iter_mut().skip(kept).enumerate() {
            match *byte {
                b'"' | b'\'' if place == 0 && setting.is_some() && !plain.starts_with('#') => {
                    open_quote = Some(*byte)
                }
                quote if open_quote == Some(quote) => open_quote = None,
                b'\r' => {}
                _ => *byte = b'*',
            }
        }
    }
    masked
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_says_what_its_file_holds() {
        for (holds, paths) in [
            (Holds::Variables, ".env a/.env.production prod.env .envrc"),
            (Holds::Credentials, ".netrc .aws/credentials id_ed25519 store.p12"),
            (Holds::LikelyCredentials, "tls.key secrets/db secrets.yaml api_token.txt keyfile tokens.json"),
            (Holds::Settings, "app.yaml redis.conf"),
            (Holds::Other, "token.py secrets/main.go id_rsa.pub cert.pem env server"),
        ] {
            paths.split(' ').for_each(|path| assert_eq!(Holds::of(path.as_ref()), holds, "{path}"));
        }
    }

    #[test]
    fn code_keeps_its_expressions() {
        let code =
            "token = read_token_from(file2)\npassword = settings.database_password\nsecret = 'made-up-12'\n";
        assert_eq!(tokens(code), ["made-up-12"]);
        assert_eq!(
            tokens("export API_TOKEN=abc12def\nSECRET_KEY = \"made-up(a$b{c)-d\"\nPASSWORD=$OTHER_1234"),
            ["abc12def", "made-up(a$b{c)-d"]
        );
    }

    #[test]
    fn variables_keep_their_names_ports_and_switches() {
        let file =
            "\u{feff}A=b c\r\nexport PORT=8080\nPIN=8080\nDEBUG=true\n# OLD=x\nB = \"one\ntwo=\"\nC=\n";
        let masked =
            "\u{feff}A=***\r\nexport PORT=8080\nPIN=****\nDEBUG=true\n#******\nB = \"***\n****\"\nC=\n";
        assert_eq!(String::from_utf8(without_values(file.as_bytes())).unwrap(), masked);
    }
}
