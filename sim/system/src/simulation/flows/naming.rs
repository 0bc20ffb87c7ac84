//! What the path of a step, or the name of its operation, says about it.

const LOGINS: [&str; 7] = ["login", "signin", "session", "token", "auth", "logon", "jwt"];
const LOGOUTS: [&str; 3] = ["logout", "signout", "logoff"];
const VERBS: &str =
    "approve cancel change close delete disable enable mark move remove renew toggle trash update";
const FORM_TOKENS: [&str; 5] = ["csrf", "xsrf", "nonce", "sectok", "sesskey"];
/// Of the path of a link that logs a user in. They are short, so they count only as whole words.
const PROTOCOLS: [&str; 6] = ["cas", "oidc", "openid", "otp", "saml", "sso"];
/// The fields in which such a link has its proof.
const PROOFS: [&str; 6] = ["accesscode", "code", "onetimecode", "samlart", "ticket", "verificationcode"];

/// In small letters, and without dashes.
pub(super) fn plain(text: &str) -> String {
    text.to_lowercase().replace(['-', '_'], "")
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|it: char| !it.is_alphanumeric())
}

/// The names and values of the query.
fn fields(path: &str) -> impl Iterator<Item = (&str, &str)> {
    path.split(['?', '&']).skip(1).filter_map(|it| it.split_once('='))
}

/// `/catalog-offers` is none, although it has `logoff` in it.
pub(super) fn is_a_logout(name: &str) -> bool {
    words(&plain(name)).any(|word| LOGOUTS.iter().any(|it| word.starts_with(it) || word.ends_with(it)))
}

/// `marketplaceLogin` is one, and `updateLogin` is none.
pub(super) fn is_a_login(operation: &str) -> bool {
    let has_the_verb = |verb: &str| {
        let Some((first, rest)) = operation.split_at_checked(verb.len()) else { return false };
        let goes_on = rest.starts_with(|it: char| it.is_lowercase())
            || first == verb.to_uppercase() && rest.starts_with(char::is_alphabetic);
        first.eq_ignore_ascii_case(verb) && (!goes_on || LOGINS.contains(&&*plain(rest)))
    };
    LOGINS[..2].iter().any(|it| plain(operation).ends_with(it))
        && !VERBS.split(' ').chain(["add", "create"]).any(has_the_verb)
}

/// `/oauth2/authorize` is, and `/authors` is not.
pub(super) fn is_about_logins(path: &str) -> bool {
    let path = plain(path).replace("authori", "auth").replace("author", "");
    LOGINS.iter().any(|it| path.contains(it))
}

/// A link by which a user comes back from a mail or from an identity provider, and is logged in.
pub(super) fn is_a_return(path: &str) -> bool {
    let is_a_guard = |field: &str| {
        let name = field.split_once('=').unwrap_or_default().0.to_lowercase();
        FORM_TOKENS.iter().any(|it| name.contains(it)) || ["_token", "authenticity_token"].contains(&&*name)
    };
    let path = &Vec::from_iter(path.split(['?', '&']).filter(|it| !is_a_guard(it))).join("&");
    is_about_logins(path)
        || ["callback", "magic"].iter().any(|it| plain(path).contains(it))
        || words(&path.to_lowercase()).any(|it| PROTOCOLS.contains(&it.trim_end_matches('2')))
        || fields(&plain(path)).any(|(name, _)| PROOFS.contains(&name))
}

/// A link with a verb and a token against forgery. Some reads have such a token too.
pub(super) fn is_a_guarded_command(path: &str) -> bool {
    let path = path.to_lowercase();
    words(&path).any(|word| VERBS.split(' ').any(|it| it == word))
        && fields(&path)
            .any(|(name, value)| !value.is_empty() && FORM_TOKENS.iter().any(|it| name.contains(it)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_verb_before_a_login_counts_only_as_a_word() {
        for login in ["login", "marketplaceLogin", "AddressSignIn", "user_login", "MARKETPLACE_LOGIN"] {
            assert!(is_a_login(login), "{login}");
        }
        for other in ["updateLogin", "UpdateUserLogin", "delete_login", "DELETE_LOGIN", "addlogin", "é", ""]
        {
            assert!(!is_a_login(other), "{other}");
        }
    }

    #[test]
    fn a_return_is_known_by_whole_names() {
        for link in
            ["/back?state=1&code=2", "/oauth2/x", "/authorize", "/sso/1", "/saml2/acs", "/?ticket=ST-1"]
        {
            assert!(is_a_return(link), "{link}");
        }
        for other in [
            "/ship?zipcode=1",
            "/apply?coupon_code=A",
            "/follow?author=1",
            "/lessons/1/take",
            "/add?csrf_token=1&_token=2",
        ] {
            assert!(!is_a_return(other), "{other}");
        }
    }
}
