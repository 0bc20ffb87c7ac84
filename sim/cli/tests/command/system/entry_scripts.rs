//! Images whose entry scripts prepare a data directory, as those of PostgreSQL and MySQL do.

use crate::{Outcome, Sandbox};

/// It notes that it has begun before it is done, and never syncs its settings.
const ENTRY: &str = "#!/bin/sh
    if [ ! -e /data/begun ]; then : >/data/begun; sync /data/begun; echo open >/data/settings; fi
    read -r settings </data/settings || { echo the settings are lost; exit 1; }
    echo is up; exec sleep infinity\n";

/// Writes `image.tar`, with that script and the host's programs for it.
const PACK: &str = r#"
import hashlib, json, os, re, shutil, subprocess, tarfile
programs = {f"bin/{name}": shutil.which(name) for name in ("sh", "sleep", "sync")}
libraries = set(re.findall(r"\s(/\S+) \(", subprocess.check_output(["ldd", *programs.values()], text=True)))
os.chmod("entry", 0o755)
with tarfile.open("layer.tar", "w", dereference=True) as layer:
    for name, path in {**programs, **{path: path for path in libraries}, "bin/entry": "entry"}.items():
        layer.add(path, name)
root = {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(open("layer.tar", "rb").read()).hexdigest()]}
config = {"architecture": "amd64", "os": "linux", "rootfs": root, "config": {"Entrypoint": ["entry"]}}
for name, content in ("config.json", config), ("manifest.json", [{"Config": "config.json", "Layers": ["layer.tar"]}]):
    with open(name, "w") as file:
        json.dump(content, file)
with tarfile.open("image.tar", "w") as image:
    for name in "config.json", "manifest.json", "layer.tar":
        image.add(name)
"#;

#[test]
fn the_first_start_of_an_entry_script_is_spared() {
    let sandbox = Sandbox::new();
    sandbox.write("entry", ENTRY);
    let mut python = std::process::Command::new("/usr/bin/python3");
    assert!(python.args(["-c", PACK]).current_dir(sandbox.path(".")).status().unwrap().success());
    let run = |line: &str, more: &str, code: i32| {
        let file = "faults.duration = '2s'\n[[invariant]]\nname = 'true'\ncommand = 'true'\nmachine = 'db'\n\
                    [[machine]]\nname = 'db'\nimage = 'image.tar'\nready.log = 'is up'\n";
        sandbox.write("seedstorm.toml", format!("{file}{more}"));
        let mut command = sandbox.command(&Vec::from_iter(line.split(' ')));
        Outcome::of(command.env("SEEDSTORM_CACHE", sandbox.path(".cache"))).exits_with(code)
    };
    let campaign = "test --seeds 25 --jobs 1 --no-shrink --fail-fast --seed-wall-limit 1h --out out";
    let early_power_loss = "replay case.toml --seed-wall-limit 1h";
    let fault = "{ kind = 'power_loss', nodes = ['db'], at_ms = 50, for_ms = 100 }";
    sandbox.write("case.toml", format!("scenario = 'db'\nseed = 1\nduration_ms = 1000\nfault = [{fault}]"));
    run(early_power_loss, "", 0);
    run(campaign, "", 0);
    let mut faults = sandbox.seeds().into_iter().flat_map(|seed| seed.faults);
    assert!(faults.any(|it| it.kind.contains("power_loss") && it.fired > 0));

    // With a `command`, an archive is only a root, and the script is the program under test.
    for line in [early_power_loss, campaign] {
        let screen = run(line, "command = ['entry']", 1);
        assert!(screen.contains("the settings are lost"), "{screen}");
    }
}
