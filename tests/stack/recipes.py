"""What the images of whole applications are made with."""

import subprocess
from pathlib import Path

from images import BASE, skeleton
from layers import Entry, Layer, of_entries, of_packages


def system(packages: list[str], entries: list[Entry]) -> list[Layer]:
    """A small Debian with these `packages`, and the `entries` on top."""
    zone = Entry("etc/localtime", target="/usr/share/zoneinfo/Etc/UTC")
    programs = of_packages(packages, "zstd", above=BASE)
    return [skeleton(), of_packages(BASE, "gzip"), programs, of_entries([zone, *entries])]


def from_conda(root: Path, prefix: str, *arguments: str) -> None:
    """Installs below `root` what is to run at `prefix`."""
    place = ["--prefix", f"{root}{prefix}", "--relocate-prefix", prefix]
    channel = ["--override-channels", "--channel", "conda-forge"]
    subprocess.run(["micromamba", "create", "--quiet", "--yes", *place, *channel, *arguments], check=True)
