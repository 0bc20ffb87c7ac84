"""Debian's packages as files in a cache. Nothing is installed, so nothing here needs root."""

import os
import subprocess
import tempfile
from collections.abc import Iterable
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "seedstorm" / "stack"
LIBRARIES = ("lib", "zlib")
# What only scripts and plug-ins of the servers need. PostgreSQL's compiler alone would double its image.
NEEDLESS = ("libllvm", "libperl", "libdbi", "libconfig-", "libjson-perl", "libpam-modules", "libpam-runtime")
# What only the scripts of packages or a whole system need.
OF_AN_INSTALLATION = ("perl", "dpkg", "debconf", "passwd", "adduser", "locales", "fonts-", "base-files", "systemd")


def apt(program: str, arguments: list[str], directory: Path = CACHE) -> str:
    """The host's lists may be old, or none: then by lists of our own."""
    command = [program, "-o", "APT::Sandbox::User=root", *arguments]
    by_host = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    if by_host.returncode == 0:
        return by_host.stdout
    for needed in ("lists/partial", "cache/archives/partial"):
        (CACHE / "apt" / needed).mkdir(parents=True, exist_ok=True)
    own = ["-o", f"Dir::State::Lists={CACHE}/apt/lists", "-o", f"Dir::Cache={CACHE}/apt/cache"]
    subprocess.run(["apt-get", "-qq", "-o", "APT::Sandbox::User=root", *own, "update"], check=True)
    return subprocess.check_output([*command, *own], cwd=directory, text=True)


def with_libraries(packages: Iterable[str]) -> set[str]:
    """These packages, and the shared libraries that they depend on."""
    found, new = set[str](), set(packages)
    while new:
        found |= new
        lines = apt("apt-cache", ["depends", "--important", *sorted(new)]).splitlines()
        needed = {line.split()[-1] for line in lines if "Depends:" in line}
        new = {name for name in needed if name.startswith(LIBRARIES) and not name.startswith(NEEDLESS)} - found
    return found


def with_dependencies(packages: Iterable[str]) -> list[str]:
    """All that apt would install with these on an empty system."""
    empty = ["-o", "Dir::State::status=/dev/null", "--simulate", "--no-install-recommends"]
    lines = apt("apt-get", [*empty, "install", *packages]).splitlines()
    names = (line.split()[1] for line in lines if line.startswith("Inst "))
    return sorted(name for name in names if not name.startswith((*NEEDLESS, *OF_AN_INSTALLATION)))


def archives(packages: Iterable[str]) -> list[Path]:
    """Their .deb files, which are downloaded once."""
    paths = {name: CACHE / "packages" / f"{name}.deb" for name in sorted(packages)}
    if missing := [name for name, path in paths.items() if not path.exists()]:
        (CACHE / "packages").mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as work:
            apt("apt-get", ["-qq", "download", *missing], Path(work))
            for archive in Path(work).iterdir():
                archive.rename(paths[archive.name.partition("_")[0]])
    return list(paths.values())


def unpacked(package: str) -> Path:
    """The root of one package's files, for use on the host."""
    return Path(subprocess.check_output([CHECKOUT / ".ci/debian-package", package], text=True).strip())


def postgres_version() -> str:
    """The major version that this release of Debian has."""
    noted = CACHE / "postgres-version"
    if not noted.exists():
        needed = apt("apt-cache", ["depends", "--important", "postgresql"]).split()
        noted.write_text(next(word for word in needed if word.startswith("postgresql-")).partition("-")[2])
    return noted.read_text()
