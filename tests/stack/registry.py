"""Debian's `docker-registry` on loopback, behind token authentication, with the images in it."""

import fcntl
import json
import re
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path

import debian
import tokens
from images import Image
from push import Repository

START_LIMIT_S = 120


class RegistryError(Exception):
    pass


def configuration(server: tokens.TokenServer, port: int) -> dict[str, object]:
    token = {
        "realm": f"http://127.0.0.1:{server.server_port}/token",
        "service": tokens.SERVICE,
        "issuer": tokens.ISSUER,
        "rootcertbundle": str(server.certificate),
    }
    return {
        "version": "0.1",
        "storage": {"filesystem": {"rootdirectory": str(debian.CACHE / "registry")}},
        "http": {"addr": f"127.0.0.1:{port}"},
        "auth": {"token": token},
    }


def address_in(log: Path, process: subprocess.Popen[bytes]) -> str:
    deadline = time.monotonic() + START_LIMIT_S
    while process.poll() is None and time.monotonic() < deadline:
        if found := re.search(r"listening on (127\.0\.0\.1:\d+)", log.read_text()):
            return found[1]
        time.sleep(0.05)
    raise RegistryError(f"the registry did not start:\n{log.read_text()}")


@contextmanager
def serving(images: Mapping[str, Callable[[], Image]], port: int = 0) -> Iterator[dict[str, str]]:
    """Gives the variables by which a client finds it: `REGISTRY`, and `DOCKER_CONFIG` with the password."""
    debian.CACHE.mkdir(parents=True, exist_ok=True)
    program = debian.unpacked("docker-registry") / "usr/bin/docker-registry"
    with ExitStack() as stack:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="registry-")))
        server = stack.enter_context(tokens.TokenServer(work))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.shutdown)

        # JSON is YAML. The environment is empty, since the registry takes settings from it too.
        (work / "registry.yml").write_text(json.dumps(configuration(server, port)))
        log = stack.enter_context((work / "registry.log").open("wb"))
        command: list[str | Path] = [program, "serve", work / "registry.yml"]
        process = stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log, env={}))
        stack.callback(process.terminate)
        address = address_in(work / "registry.log", process)

        with (debian.CACHE / "lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            for reference, make in images.items():
                image, (name, tag) = make(), reference.split(":")
                Repository(address, name, server.token([f"repository:{name}:pull,push"], True)).push(tag, image)
        (work / "config.json").write_text(json.dumps({"auths": {address: {"auth": tokens.BASIC}}}))
        # An engine of the host is not asked, since it may have other images of these names.
        nowhere = dict.fromkeys(["DOCKER_HOST", "CONTAINER_HOST"], f"unix://{work}/no-engine")
        yield {"REGISTRY": address, "DOCKER_CONFIG": str(work), **nowhere}
