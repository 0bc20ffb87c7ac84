"""The images of the registry. Those of the servers are laid out as their official ones are, and start as root."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

import application
import debian
from layers import MERGED, Entry, Layer, of_entries, of_packages

HERE = Path(__file__).resolve().parent
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
BASE = ("bash", "coreutils", "dash", "findutils", "gosu", "grep", "gzip", "libc-bin", "sed", "tzdata", "util-linux")
APPLETS = "cat chown date echo env false grep hostname httpd id ls mkdir nc pwd rm sh sleep stat sync test true wget"


@dataclass(frozen=True)
class Image:
    layers: Sequence[Layer]
    # The `config` of the OCI image specification.
    config: dict[str, object]


def skeleton() -> Layer:
    links = [entry for name in MERGED for entry in (Entry(f"usr/{name}"), Entry(name, target=f"usr/{name}"))]
    directories = [Entry(name) for name in ("etc", "home", "run", "usr/local", "usr/local/bin", "var", "var/lib")]
    others = [Entry("root", mode=0o700), Entry("tmp", mode=0o1777), Entry("var/run", target="/run")]
    return of_entries([Entry("usr"), *links, *directories, *others])


def accounts(name: str, number: int, home: str) -> list[Entry]:
    users = f"root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n{name}:x:{number}:{number}::{home}:"
    groups = f"root:x:0:\nnogroup:x:65534:\n{name}:x:{number}:\n"
    return [
        Entry("etc/passwd", f"{users}/bin/sh\n".encode(), mode=0o644),
        Entry("etc/group", groups.encode(), mode=0o644),
    ]


def server(packages: Sequence[str], script: Path, entries: Sequence[Entry]) -> list[Layer]:
    zone = Entry("etc/localtime", target="/usr/share/zoneinfo/Etc/UTC")
    own = of_entries([zone, *entries, Entry("usr/local/bin/docker-entrypoint.sh", script.read_bytes())])
    return [skeleton(), of_packages(BASE, "gzip"), of_packages(packages, "zstd", above=BASE), own]


def busybox() -> Image:
    links = [Entry(f"usr/bin/{applet}", target="busybox") for applet in APPLETS.split()]
    own = of_entries([*links, *accounts("app", 10001, "/app"), Entry("app", owner=10001)])
    return Image([skeleton(), of_packages(["busybox-static"], "zstd"), own], {"Env": [f"PATH={PATH}"], "Cmd": ["sh"]})


def redis(script: Path = HERE / "entry/redis.sh") -> Image:
    entries = [*accounts("redis", 999, "/home/redis"), Entry("data", owner=999)]
    config: dict[str, object] = {
        "Env": [f"PATH={PATH}"],
        "Entrypoint": ["docker-entrypoint.sh"],
        "Cmd": ["redis-server"],
        "WorkingDir": "/data",
        "Volumes": {"/data": {}},
        "ExposedPorts": {"6379/tcp": {}},
    }
    return Image(server(["redis-server", "redis-tools"], script, entries), config)


def postgres(script: Path = HERE / "entry/postgres.sh") -> Image:
    version = debian.postgres_version()
    data = "/var/lib/postgresql/data"
    entries = [
        *accounts("postgres", 999, "/var/lib/postgresql"),
        Entry("var/lib/postgresql", mode=0o1777, owner=999),
        Entry(data[1:], mode=0o1777, owner=999),
        Entry("run/postgresql", mode=0o3777, owner=999),
        Entry("docker-entrypoint-initdb.d"),
    ]
    config: dict[str, object] = {
        "Env": [f"PATH={PATH}:/usr/lib/postgresql/{version}/bin", "LANG=C.UTF-8", f"PGDATA={data}"],
        "Entrypoint": ["docker-entrypoint.sh"],
        "Cmd": ["postgres"],
        "StopSignal": "SIGINT",
        "Volumes": {data: {}},
        "ExposedPorts": {"5432/tcp": {}},
    }
    packages = [f"postgresql-{version}", f"postgresql-client-{version}", "libnss-wrapper"]
    return Image(server(packages, script, entries), config)


def notes() -> Image:
    migrations = sorted((application.SOURCE / "migrations").iterdir())
    entries = [
        Entry("app/notes", application.program()),
        Entry("app/migrations", owner=10001),
        *(Entry(f"app/migrations/{file.name}", file.read_bytes(), mode=0o600, owner=10001) for file in migrations),
    ]
    config: dict[str, object] = {
        "Env": [f"PATH={PATH}"],
        "User": "app",
        "WorkingDir": "/app",
        "Entrypoint": ["/app/notes"],
        "Cmd": ["web"],
        "ExposedPorts": {"8080/tcp": {}},
    }
    return Image([*busybox().layers, of_entries(entries)], config)


# By their references in the registry. Anybody may pull from `library`; the rest needs the password.
IMAGES: dict[str, Callable[[], Image]] = {
    "library/busybox:1": busybox,
    "team/busybox:1": busybox,
    "library/redis:7": redis,
    "library/postgres:15": postgres,
    "team/notes:1": notes,
}
