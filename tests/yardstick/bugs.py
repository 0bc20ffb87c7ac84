"""The sets of bugs, and the scratch copies on which they are hunted."""

import re
import shutil
import subprocess
import tomllib
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import plain

HERE = Path(__file__).resolve().parent
GALLERY = HERE.parent / "gallery"
# The CPU seconds of a hunt in each set, and of a control.
BUDGETS = {"gallery": 300, "apps": 120, "blind": 120}
CONTROL_BUDGET = 600


class Unusable(Exception):
    """A name, a list of bugs or a build with which no hunt can begin."""


@dataclass(frozen=True)
class Target:
    """A bug, or a control."""

    set: str
    name: str
    directory: Path
    file: str
    control_file: str
    # The value of BUG.
    switch: str | None
    programs: tuple[str, ...]
    build: tuple[str, ...]
    # The checkers that count, or none if all do.
    finds: tuple[str, ...]
    # A regular expression that the case, with its evidence and its plan, or the programs' output must match.
    says: str
    # Tables `[[known]]` for its control: other defects that the control's programs have too.
    known: str = ""
    is_control: bool = False

    def control(self) -> "Target":
        name = self.name if self.set == "gallery" else f"{self.directory.name}/{self.file.removesuffix('.toml')}"
        return replace(self, name=name, file=self.control_file, switch=None, finds=(), says="", is_control=True)

    def shown_by(self, checkers: list[str], text: str) -> str | None:
        """The checker by which a failure shows this bug, if it does."""
        fitting = [it for it in checkers if not self.finds or it in self.finds]
        return fitting[0] if fitting and re.search(self.says, text) else None

    def copy_to(self, place: Path) -> Path:
        """Makes a plain copy, and gives its system file."""
        unused = shutil.ignore_patterns("case.toml", "bugs.toml", "__pycache__")
        # The links of an entry are relative, and those that a build has made lead to whole installations.
        shutil.copytree(self.directory, place, symlinks=self.set != "gallery", ignore=unused)
        file: Path | None = place / self.file
        while file:
            text = file.read_text()
            if self.set == "gallery":
                text = plain.without_aims(text) or ""
                if not text:
                    raise Unusable(f"{self.directory / file.name}: give each key of `[faults]` one line")
            elif aims := plain.aims(text):
                raise Unusable(f"{self.directory / file.name} is not plain: remove `faults.{aims[0]}`")
            file.write_text(text)
            # Some entries use the scripts of another.
            for other in re.findall(r"\.\./([\w-]+)", text):
                if (GALLERY / other).is_dir():
                    shutil.copytree(GALLERY / other, place.with_name(other), ignore=unused, dirs_exist_ok=True)
            extended = tomllib.loads(text).get("extends")
            file = (file.parent / extended).resolve() if extended else None
            if file and not file.is_relative_to(place):
                raise Unusable(f"{self.directory / self.file} extends a file outside its directory")
        with (place / self.file).open("a") as system:
            system.write(self.known if self.is_control else "")
        return place / self.file


def built(targets: list[Target], place: Path, environment: dict[str, str]) -> list[Target]:
    """Builds each application once, in a copy below `place`, and gives the targets with those directories."""
    for directory, command in {it.directory: it.build for it in targets if it.build}.items():
        copy = place / directory.name
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(directory, copy)
        done = subprocess.run(command, cwd=copy, env=environment, capture_output=True, text=True)
        if done.returncode != 0:
            raise Unusable(f"`{' '.join(command)}` failed in {copy}:\n{done.stdout}{done.stderr}")
    return [replace(it, directory=place / it.directory.name, build=()) if it.build else it for it in targets]


def listed(value: str | list[str]) -> tuple[str, ...]:
    return (value,) if isinstance(value, str) else tuple(value)


def fields_of(entry: Path) -> dict[str, str]:
    """The lines such as `# Seeds: 20` of an entry of the gallery."""
    return dict(re.findall(r"(?m)^# (\w+): (.*)$", (entry / "seedstorm.toml").read_text()))


def of_gallery(bug: dict[str, Any], known: dict[str, str]) -> Target:
    directory = GALLERY / bug["name"]
    fields = fields_of(directory)
    return Target(
        set="gallery",
        name=bug["name"],
        directory=directory,
        file="seedstorm.toml",
        control_file="control.toml",
        switch=None,
        programs=tuple(fields["Programs"].split()),
        build=(),
        finds=listed(bug.get("finds", fields["Finds"])),
        says=bug.get("says", ""),
        known="".join(f"\n{known[name]}" for name in bug.get("control_has", ())),
    )


def of_application(listing: Path) -> list[Target]:
    application, directory = tomllib.loads(listing.read_text()), listing.parent
    build = tuple(application.get("build", ()))
    programs = listed(application.get("programs", ["go"] if build[:1] == ("go",) else []))
    try:
        return [
            Target(
                set=directory.parent.name,
                name=f"{directory.name}/{bug['name']}",
                directory=directory,
                file=bug["file"],
                control_file=bug["file"],
                switch=bug["name"],
                programs=programs,
                build=build,
                finds=listed(bug.get("finds", [])),
                says=bug.get("says", ""),
            )
            for bug in application["bug"]
        ]
    except KeyError as key:
        raise Unusable(f"{listing} lacks the key {key}") from key


def sets() -> list[str]:
    return [name for name in BUDGETS if name == "gallery" or (HERE / name).is_dir()]


def named(name: str) -> list[Target]:
    """A set, an application, one of its bugs or an entry of the gallery. No other application is read."""
    if name == "cheapest":
        return [it for bug in tomllib.loads((HERE / "cheapest.toml").read_text())["bugs"] for it in named(bug)]
    application, _, bug = name.partition("/")
    listings = sorted(HERE.glob(f"{name}/*/bugs.toml")) if name in BUDGETS else []
    listings += [it for place in BUDGETS if (it := HERE / place / application / "bugs.toml").is_file()]
    found = [it for listing in listings for it in of_application(listing) if not bug or it.name == name]
    gallery = tomllib.loads((HERE / "gallery.toml").read_text())
    found += [of_gallery(entry, gallery["known"]) for entry in gallery["bug"] if name in ("gallery", entry["name"])]
    if not found and (GALLERY / name / "seedstorm.toml").is_file():
        found = [of_gallery({"name": name, "says": gallery["says"].get(name, "")}, {})]
    if not found:
        choices = f"{', '.join(BUDGETS)}, cheapest, an application, APP/BUG or an entry"
        raise Unusable(f"there is no bug in {name}: name {choices}")
    return found
