//! Says what is missing before anything else is compiled, and sets `cfg(intercepts)` for the targets on which
//! `src/host` can intercept the calls of simulated code.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    if std::env::var_os("CARGO_CFG_MADSIM").is_none() {
        println!(
            "cargo::error=a simulation is built with `--cfg madsim`: create .cargo/config.toml beside your Cargo.toml with \
             `[target.'cfg(all())']` and, below it, `rustflags = [\"--cfg\", \"madsim\"]`. If it is there: an exported \
             RUSTFLAGS replaces it, unset that"
        );
    }

    println!("cargo::rustc-check-cfg=cfg(intercepts)");
    let target = |key: &str| std::env::var(format!("CARGO_CFG_TARGET_{key}")).unwrap_or_default();
    let is_static = target("FEATURE").split(',').any(|feature| feature == "crt-static");
    if target("OS") == "linux" && target("ARCH") == "x86_64" && target("ENV") == "gnu" && !is_static {
        println!("cargo::rustc-cfg=intercepts");
    }
}
