"""Pushes an image as an index of several platforms, the way that `docker buildx` does."""

import hashlib
import json
from contextlib import closing
from dataclasses import dataclass
from http.client import HTTPConnection
from urllib.parse import urlsplit

from images import Image
from layers import Entry, of_entries

OCI = "application/vnd.oci.image"


class PushError(Exception):
    pass


def descriptor(media_type: str, content: bytes) -> dict[str, object]:
    return {"mediaType": media_type, "digest": "sha256:" + hashlib.sha256(content).hexdigest(), "size": len(content)}


@dataclass(frozen=True)
class Repository:
    address: str
    name: str
    token: str

    def push(self, tag: str, image: Image) -> None:
        """Only amd64 has programs, and it is neither first nor last: a client that takes another starts nothing."""
        other = Image([of_entries([Entry("wrong-platform", b"")])], image.config)
        manifests = [
            self.manifest(other, {"os": "linux", "architecture": "arm64", "variant": "v8"}),
            self.manifest(other, {"os": "windows", "architecture": "amd64"}),
            self.manifest(image, {"os": "linux", "architecture": "amd64"}),
            self.manifest(other, {"os": "unknown", "architecture": "unknown"}),
        ]
        self.document(f"{OCI}.index.v1+json", {"manifests": manifests}, tag)

    def manifest(self, image: Image, platform: dict[str, str]) -> dict[str, object]:
        root = {"type": "layers", "diff_ids": [layer.diff_id for layer in image.layers]}
        config = json.dumps({**platform, "config": image.config, "rootfs": root}).encode()
        layers = [self.blob(f"{OCI}.layer.v1.tar+{it.compression}", it.path.read_bytes()) for it in image.layers]
        fields = {"config": self.blob(f"{OCI}.config.v1+json", config), "layers": layers}
        return {**self.document(f"{OCI}.manifest.v1+json", {**fields}), "platform": platform}

    def document(self, media_type: str, fields: dict[str, object], tag: str | None = None) -> dict[str, object]:
        content = json.dumps({"schemaVersion": 2, "mediaType": media_type, **fields}).encode()
        described = descriptor(media_type, content)
        self.ask("PUT", f"/v2/{self.name}/manifests/{tag or described['digest']}", content, media_type)
        return described

    def blob(self, media_type: str, content: bytes) -> dict[str, object]:
        described = descriptor(media_type, content)
        if self.ask("HEAD", f"/v2/{self.name}/blobs/{described['digest']}") is None:
            upload = urlsplit(self.ask("POST", f"/v2/{self.name}/blobs/uploads/") or "")
            self.ask("PUT", f"{upload.path}?{upload.query}&digest={described['digest']}", content)
        return described

    def ask(self, method: str, path: str, body: bytes = b"", kind: str = "application/octet-stream") -> str | None:
        """The `Location` of the answer, or None if a `HEAD` finds nothing."""
        with closing(HTTPConnection(self.address, timeout=300)) as connection:
            connection.request(method, path, body, {"Authorization": f"Bearer {self.token}", "Content-Type": kind})
            answer = connection.getresponse()
            if method == "HEAD" and answer.status == 404:
                return None
            if answer.status >= 300:
                raise PushError(f"{method} {path} was answered with {answer.status}: {answer.read().decode()}")
            return answer.getheader("Location", "")
