"""Layers of an image, made of Debian's packages or of given files. They are made once, and kept in the cache."""

import hashlib
import io
import json
import shutil
import subprocess
import tarfile
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

import debian

Compression = Literal["gzip", "zstd"]
# Packages still name these, while an image has them as links into /usr.
MERGED = ("bin", "sbin", "lib", "lib64")
# Left out as in Debian's slim images, and PostgreSQL's input for its compiler.
LEFT_OUT = tuple(f"usr/share/{name}/" for name in ("doc", "man", "info", "locale", "lintian", "zoneinfo/right"))
BITCODE = "/lib/bitcode"


@dataclass(frozen=True)
class Layer:
    path: Path
    compression: Compression
    digest: str
    # The digest before compression.
    diff_id: str


@dataclass(frozen=True)
class Entry:
    """A file if it has `content`, a symbolic link if it has a `target`, and else a directory."""

    path: str
    content: bytes | None = None
    target: str | None = None
    mode: int = 0o755
    owner: int = 0


def digest_of(path: Path) -> str:
    return "sha256:" + hashlib.sha256(path.read_bytes()).hexdigest()


def of_entries(entries: Sequence[Entry], compression: Compression = "gzip") -> Layer:
    def fill(layer: tarfile.TarFile) -> None:
        for entry in entries:
            member = tarfile.TarInfo(entry.path)
            member.mode, member.uid, member.gid = entry.mode, entry.owner, entry.owner
            if entry.content is not None:
                member.size = len(entry.content)
            elif entry.target is not None:
                member.type, member.linkname, member.mode = tarfile.SYMTYPE, entry.target, 0o777
            else:
                member.type = tarfile.DIRTYPE
            layer.addfile(member, io.BytesIO(entry.content or b""))

    return cached(repr(entries), compression, fill)


def of_packages(packages: Sequence[str], compression: Compression, above: Sequence[str] = ()) -> Layer:
    """With their libraries, but for those that the layer of the packages `above` which it lies has brought."""

    def fill(layer: tarfile.TarFile) -> None:
        seen = {""}
        for archive in debian.archives(debian.with_libraries(packages) - debian.with_libraries(above)):
            files = subprocess.check_output(["dpkg-deb", "--fsys-tarfile", archive])
            with tarfile.open(fileobj=io.BytesIO(files)) as package:
                for member in package:
                    content = package.extractfile(member) if member.isfile() else None
                    member.name = merged(member.name)
                    if member.islnk():
                        member.linkname = merged(member.linkname)
                    if member.name not in seen and not member.name.startswith(LEFT_OUT) and BITCODE not in member.name:
                        seen.add(member.name)
                        layer.addfile(member, content)

    return cached(repr((packages, above, LEFT_OUT, debian.LIBRARIES, debian.NEEDLESS)), compression, fill)


def of_directory(recipe: str, install: Callable[[Path], None]) -> Layer:
    """Of all that `install` puts into an empty directory. It is made again only for another `recipe`."""

    def owned_by_root(member: tarfile.TarInfo) -> tarfile.TarInfo:
        member.uid = member.gid = 0
        return member

    def fill(layer: tarfile.TarFile) -> None:
        with tempfile.TemporaryDirectory(dir=debian.CACHE) as work:
            root = Path(work, "root")
            root.mkdir()
            install(root)
            for top in sorted(root.iterdir()):
                layer.add(top, top.name, filter=owned_by_root)

    return cached(recipe, "zstd", fill)


def merged(name: str) -> str:
    path = name.removeprefix(".").removeprefix("/")
    return f"usr/{path}" if path.partition("/")[0] in MERGED else path


def cached(recipe: str, compression: Compression, fill: Callable[[tarfile.TarFile], None]) -> Layer:
    place = debian.CACHE / "layers" / f"{hashlib.sha256(recipe.encode()).hexdigest()[:24]}-{compression}"
    if not place.exists():
        place.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=place.parent) as work:
            plain, made = Path(work, "layer.tar"), Path(work, "made")
            made.mkdir()
            with tarfile.open(plain, "w", format=tarfile.GNU_FORMAT) as layer:
                fill(layer)
            program = shutil.which(compression) or debian.unpacked(compression) / "usr/bin" / compression
            with plain.open("rb") as source, (made / "blob").open("wb") as blob:
                subprocess.run([program, "-1"], stdin=source, stdout=blob, check=True)
            (made / "digests.json").write_text(json.dumps([digest_of(made / "blob"), digest_of(plain)]))
            made.rename(place)
    return Layer(place / "blob", compression, *json.loads((place / "digests.json").read_text()))
