"""Images as archives in the cache, which a system file names as `images/NAME.tar`."""

import io
import json
import sys
import tarfile
from collections.abc import Callable, Mapping
from pathlib import Path

import debian
from images import Image


def save(image: Image, path: Path) -> None:
    """As `docker save` does. After `docker load`, an engine knows the image as `images/NAME`."""
    root = {"type": "layers", "diff_ids": [layer.diff_id for layer in image.layers]}
    names = [f"layer-{number}" for number in range(len(image.layers))]
    documents = {
        "config.json": {"os": "linux", "architecture": "amd64", "config": image.config, "rootfs": root},
        "manifest.json": [{"Config": "config.json", "RepoTags": [f"images/{path.stem}:latest"], "Layers": names}],
    }
    unfinished = path.with_suffix(".part")
    with tarfile.open(unfinished, "w") as archive:
        for name, document in documents.items():
            member, content = tarfile.TarInfo(name), json.dumps(document).encode()
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
        for name, layer in zip(names, image.layers, strict=True):
            archive.add(layer.path, name)
    unfinished.rename(path)


def provide(directory: Path, recipes: Mapping[str, Callable[[], Image]]) -> None:
    """Makes the archives that the cache lacks, and links their directory as `images` into another."""
    archives = debian.CACHE / "archives"
    archives.mkdir(parents=True, exist_ok=True)
    for name, make in recipes.items():
        if not (archives / f"{name}.tar").exists():
            print(f"making the image {name}", file=sys.stderr)
            save(make(), archives / f"{name}.tar")
    (directory / "images").unlink(missing_ok=True)
    (directory / "images").symlink_to(archives)
