//! The users and groups of an image, as Docker looks them up.

/// Whom a program runs as.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Account {
    /// Its user and its group.
    pub owner: [u32; 2],
    /// The other groups that the user is in.
    pub groups: Vec<u32>,
    /// The user's home directory.
    pub home: String,
}

/// A name that the image does not know.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum UnknownAccount {
    /// It is not in `/etc/passwd`.
    #[error("the image's /etc/passwd has no user {0:?}; give a name that it has, or a number")]
    User(String),
    /// It is not in `/etc/group`.
    #[error("the image's /etc/group has no group {0:?}; give a name that it has, or a number")]
    Group(String),
}

/// A line of either file: a name, a password, an id, and more.
struct Row<'a> {
    name: &'a str,
    id: u32,
    rest: Vec<&'a str>,
}

fn rows(text: &str) -> impl Iterator<Item = Row<'_>> {
    text.lines().filter_map(|line| {
        let mut fields = line.trim().split(':');
        Some(Row { name: fields.next()?, id: fields.nth(1)?.parse().ok()?, rest: fields.collect() })
    })
}

impl Account {
    /// `wanted` is `USER` or `USER:GROUP`, each a name or a number. A number need not be in its file.
    /// `users` and `groups` are the texts of `/etc/passwd` and `/etc/group`.
    ///
    /// # Errors
    /// If a name is unknown.
    pub fn look_up(wanted: &str, users: &str, groups: &str) -> Result<Account, UnknownAccount> {
        let (user, group) = wanted.split_once(':').unwrap_or((wanted, ""));
        let number = if user.is_empty() { Some(0) } else { user.parse().ok() };
        let row = rows(users).find(|row| number.map_or(row.name == user, |number| row.id == number));
        let uid = number.or(row.as_ref().map(|row| row.id)).or((user == "root").then_some(0));
        let uid = uid.ok_or_else(|| UnknownAccount::User(user.into()))?;
        let field = |index: usize| {
            row.as_ref().and_then(|row| row.rest.get(index).copied()).filter(|it| !it.is_empty())
        };
        let home = field(2).unwrap_or("/").to_owned();
        if !group.is_empty() {
            let gid =
                group.parse().ok().or_else(|| rows(groups).find(|row| row.name == group).map(|row| row.id));
            let gid = gid.ok_or_else(|| UnknownAccount::Group(group.into()))?;
            return Ok(Account { owner: [uid, gid], groups: Vec::new(), home });
        }
        let has_user = |group: &Row<'_>| {
            let members = group.rest.first().copied().unwrap_or_default();
            row.as_ref().is_some_and(|row| members.split(',').any(|member| member == row.name))
        };
        let gid = field(0).and_then(|gid| gid.parse().ok()).unwrap_or(0);
        Ok(Account {
            owner: [uid, gid],
            groups: rows(groups).filter(has_user).map(|it| it.id).collect(),
            home,
        })
    }
}
