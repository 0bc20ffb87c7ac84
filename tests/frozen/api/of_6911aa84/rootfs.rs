//! The public items of `seedstorm_rootfs`.

mod _root {
    use crate::of_6911aa84::common::*;
    use ::seedstorm_rootfs::{
        ARCHITECTURE, Archive, Cache, Entry, ImageError, Kind, Layers, MOST_BYTES, MOST_LAYERS, RootFs,
        cache_directory,
    };

    value!(ARCHITECTURE: &str);
    call!(Archive::open(std::fs::File) -> Result<Archive, ImageError>);
    call!(Archive::merge(&Archive, &mut Layers) -> Result<(), ImageError>);
    implements!(Archive: Send, Sync);
    call!(Cache::open() -> std::io::Result<Cache>);
    call!(Cache::at(&Path) -> std::io::Result<Cache>);
    call!(Cache::directory(&Cache) -> &Path);
    call!(Cache::path(&Cache, &str) -> PathBuf);
    call!(Cache::get(&Cache, &str) -> Option<RootFs>);
    fn _cache_get_or_merge<E: From<ImageError>>(
        it: &Cache,
        name: &str,
        fill: impl FnOnce(&mut Layers) -> Result<(), E>,
    ) {
        let _: Result<RootFs, E> = Cache::get_or_merge(it, name, fill);
    }
    call!(Cache::of_archive(&Cache, std::fs::File) -> Result<(String, RootFs), ImageError>);
    fn _cache_unpacked(it: &Cache, name: &str, unpack: impl FnOnce(&Path) -> std::io::Result<()>) {
        let _: std::io::Result<PathBuf> = Cache::unpacked(it, name, unpack);
    }
    implements!(Cache: Send, Sync);
    call!(cache_directory() -> Option<PathBuf>);
    variants!(ImageError: Unreadable { 0: std::io::Error }, NoImage, Lacks { 0: String }, Malformed {
        0: String, 1: serde_json::Error }, OtherPlatform, Zstd, TooLarge);
    implements!(ImageError: Debug, Display, From<std::io::Error>, Send, Sync, std::error::Error);
    fields!(Entry: kind: Kind, mode: u32, owner: [u32; 2]);
    implements!(Entry: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize,
        serde::de::DeserializeOwned);
    all_variants!(Kind: Directory, File { offset: u64, len: u64, modified_s: u64 }, Link {
        0: std::ffi::OsString });
    implements!(Kind: Clone, Debug, Eq, PartialEq, Send, Sync, serde::Serialize, serde::de::DeserializeOwned);
    call!(RootFs::is_in(&std::fs::File) -> bool);
    call!(RootFs::open(std::fs::File) -> Result<RootFs, ImageError>);
    call!(RootFs::file(&RootFs) -> &Arc<std::fs::File>);
    call!(RootFs::configuration(&RootFs) -> &[u8]);
    call!(RootFs::environment(&RootFs) -> &[String]);
    call!(RootFs::get(&RootFs, &Path) -> Option<&Entry>);
    call!(RootFs::subtree(&RootFs, &Path) -> _);
    call!(RootFs::list(&RootFs, &Path) -> _);
    call!(RootFs::resolve(&RootFs, &Path) -> Option<PathBuf>);
    call!(RootFs::read(&RootFs, &Path, u64) -> Option<Vec<u8>>);
    implements!(RootFs: Send, Sync);
    call!(Layers::new(std::fs::File) -> Layers);
    call!(Layers::configure(&mut Layers, &str, Vec<u8>) -> Result<(), ImageError>);
    fn _layers_add(it: &mut Layers, stored: impl std::io::BufRead) {
        let _: Result<(), ImageError> = Layers::add(it, stored);
    }
    call!(Layers::finish(Layers) -> std::io::Result<std::fs::File>);
    implements!(Layers: Send, Sync);
    value!(MOST_BYTES: u64);
    value!(MOST_LAYERS: usize);
}
