//! The further public items of `seedstorm_rootfs`.

mod _root {
    use crate::of_5ffa3115::common::*;
    use ::seedstorm_rootfs::{Cache, ImageError, KeptLayer, Layers, RootFs};

    call!(Cache::get_earlier(&Cache, &str) -> Option<(PathBuf, RootFs)>);
    fn _cache_unpacked_earlier(it: &Cache, name: &str, unpack: impl FnOnce(&Path) -> std::io::Result<()>) {
        let _: std::io::Result<PathBuf> = Cache::unpacked_earlier(it, name, unpack);
    }
    call!(Cache::layer(&Cache, &str) -> std::io::Result<KeptLayer>);
    call!(KeptLayer::file(&KeptLayer) -> &std::fs::File);
    call!(KeptLayer::clear(&mut KeptLayer) -> std::io::Result<()>);
    implements!(KeptLayer: Send, Sync);
    variants!(ImageError: SeveralImages { 0: String }, OtherLayers, BrokenLink { 0: PathBuf },
        Compression { 0: &'static str });
    call!(RootFs::links(&RootFs, &Path) -> Option<(&Path, u32)>);
    fn _layers_add_all<R: std::io::BufRead>(
        it: &mut Layers,
        count: usize,
        open: impl FnMut(usize) -> Result<R, ImageError>,
    ) {
        let _: Result<(), ImageError> = Layers::add_all(it, count, open);
    }
}
