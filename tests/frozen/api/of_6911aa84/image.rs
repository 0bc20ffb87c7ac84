//! The public items of `seedstorm_image`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_image::{
        Account, BadReference, Cause, Config, Digest, FetchError, HealthCheck, Image, Reference,
        UnknownAccount, fetch, fetch_pinned, find, is_at_hand,
    };

    fields!(Account: owner: [u32; 2], groups: Vec<u32>, home: String);
    call!(Account::look_up(&str, &str, &str) -> Result<Account, UnknownAccount>);
    implements!(Account: Clone, Debug, Eq, PartialEq, Send, Sync);
    variants!(UnknownAccount: User { 0: String }, Group { 0: String });
    implements!(UnknownAccount: Clone, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);
    fields!(Config: entry_point: Vec<String>, command: Vec<String>, environment: BTreeMap<String, String>,
        user: String, directory: PathBuf, ports: Vec<u16>, health_check: Option<HealthCheck>,
        volumes: Vec<PathBuf>, stop_signal: Option<i32>);
    implements!(Config: Clone, Default, Eq, PartialEq, Send, Sync);
    all_variants!(HealthCheck: Words { 0: Vec<String> }, Shell { 0: String });
    implements!(HealthCheck: Clone, Eq, PartialEq, Send, Sync);
    call!(Digest::of(&[u8]) -> Digest);
    implements!(Digest: Clone, Debug, Display, Eq, Ord, PartialEq, PartialOrd, Send, Sync,
        serde::de::DeserializeOwned, std::str::FromStr);
    variants!(Cause: NotPulled, Policy, Unreachable { 0: String }, Untrusted { 0: String }, Unknown, Denied {
        0: &'static str }, Status { 0: u16 }, Protocol { 0: &'static str }, Corrupt { 0: Digest }, Engine {
        0: &'static str, 1: String }, Cache { 0: std::io::Error }, Image { 0: seedstorm_rootfs::ImageError });
    implements!(Cause: Debug, Display, From<seedstorm_rootfs::ImageError>, From<std::io::Error>, Send, Sync,
        std::error::Error);
    fields!(FetchError: reference: Box<Reference>, cause: Cause);
    implements!(FetchError: Debug, Display, Send, Sync, std::error::Error);
    call!(fetch(&Reference) -> Result<Image, FetchError>);
    call!(fetch_pinned(&Reference, &Digest) -> Result<Image, FetchError>);
    call!(find(&Reference) -> Option<Image>);
    call!(is_at_hand(&Reference) -> bool);
    call!(Image::of_archive(&Path) -> Result<Image, Cause>);
    call!(Image::path(&Image) -> &Path);
    call!(Image::digest(&Image) -> Option<&Digest>);
    call!(Image::config(&Image) -> &Config);
    fn _image_read(it: &Image, path: impl AsRef<Path>) {
        let _: Option<Vec<u8>> = Image::read(it, path);
    }
    call!(Image::resolve(&Image, &Path) -> PathBuf);
    fn _image_has(it: &Image, path: impl AsRef<Path>) {
        let _: bool = Image::has(it, path);
    }
    call!(Image::files(&Image, &Path) -> _);
    call!(Image::account(&Image, &str) -> Result<Account, UnknownAccount>);
    call!(Image::unpacked(&Image) -> std::io::Result<PathBuf>);
    implements!(Image: Send, Sync);
    variants!(BadReference: Registry, Name, Tag, Digest);
    implements!(BadReference: Clone, Copy, Debug, Display, Eq, PartialEq, Send, Sync, std::error::Error);
    call!(Reference::registry(&Reference) -> &str);
    call!(Reference::repository(&Reference) -> &str);
    call!(Reference::digest(&Reference) -> Option<&Digest>);
    implements!(Reference: Clone, Debug, Display, Eq, Ord, PartialEq, PartialOrd, Send, Sync,
        std::str::FromStr);
}
