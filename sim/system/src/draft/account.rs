//! The account that a Compose file sets up in an application, as with `ADMIN_USERNAME` and `ADMIN_PASSWORD`.

use super::part::Part;
use std::collections::BTreeMap;

type Variables = BTreeMap<String, String>;

/// With a word that begins so, a password is for a server that the application uses.
const OTHER_SERVERS: &str = "AMQP AWS BROKER CACHE CLICKHOUSE DATABASE DATASOURCE DB ELASTIC EMAIL IMAP JDBC KAFKA \
    LDAP MAIL MARIADB MINIO MONGO MQTT MSSQL MYSQL PG POSTGRES PROXY RABBIT REDIS S3 SMTP SQL VALKEY";
const ADMINISTRATORS: [&str; 4] = ["ADMIN", "SUPERUSER", "ROOT", "OWNER"];
const USERS: [&str; 7] = ["USERNAME", "USER", "USER_NAME", "LOGIN", "EMAIL", "MAIL", "NAME"];

/// `USERNAME` and `PASSWORD`, or nothing. A job may be what creates the account.
pub(super) fn of(part: &Part, all: &[Part]) -> Variables {
    let others = all.iter().filter(|other| other.is_job || !part.is_application() && other.is_application());
    let found = [part].into_iter().chain(others).find_map(|part| among(&part.service.env));
    ["USERNAME", "PASSWORD"].map(str::to_owned).into_iter().zip(found.into_iter().flatten()).collect()
}

/// An administrator is preferred, who may send every request.
fn among(env: &Variables) -> Option<[String; 2]> {
    let set = env.iter().filter(|(_, value)| !value.is_empty());
    let env = BTreeMap::from_iter(set.map(|(name, value)| (name.to_ascii_uppercase(), value.as_str())));
    let accounts = env.iter().filter_map(|(name, password)| {
        let prefix = ["PASSWORD", "PASSWD", "PASS"].iter().find_map(|end| name.strip_suffix(end))?;
        let is_a_server = |word: &str| OTHER_SERVERS.split(' ').any(|it| word.starts_with(it));
        if prefix.split(['_', '.', '-']).any(is_a_server) {
            return None;
        }
        let mut names = USERS.iter().map(|end| format!("{prefix}{end}"));
        let bare = env.get(prefix.trim_end_matches('_'));
        let user = names.find_map(|name| env.get(&name)).or(bare).copied();
        let user = user.or(prefix.contains("ADMIN").then_some("admin"))?;
        Some((!ADMINISTRATORS.iter().any(|word| prefix.contains(word)), [user, password]))
    });
    accounts.min().map(|(_, account)| account.map(str::to_owned))
}
