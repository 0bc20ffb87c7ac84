"""Compiles the application of the Compose stack, against the Go libraries that Debian has."""

import hashlib
import os
import subprocess
from pathlib import Path

import debian

SOURCE = Path(__file__).resolve().parent / "compose/app"
LIBRARIES = ("golang-github-lib-pq-dev", "golang-github-gomodule-redigo-dev")


def program() -> bytes:
    sources = b"".join(path.read_bytes() for path in sorted(SOURCE.glob("*.go")))
    built = debian.CACHE / f"notes-{hashlib.sha256(sources).hexdigest()[:24]}"
    if not built.exists():
        subprocess.run([debian.CHECKOUT / ".ci/programs", "go"], check=True)
        programs = Path(os.environ.get("SEEDSTORM_PROGRAMS") or debian.CACHE.parent / "programs")
        roots = ":".join(str(debian.unpacked(library) / "usr/share/gocode") for library in LIBRARIES)
        settings = os.environ | {"GO111MODULE": "off", "GOPATH": roots, "GOFLAGS": "", "CGO_ENABLED": "0"}
        draft = built.with_suffix(".new")
        subprocess.run([programs / "bin/go", "build", "-trimpath", "-o", draft], cwd=SOURCE, env=settings, check=True)
        draft.rename(built)
    return built.read_bytes()
