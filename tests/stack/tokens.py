"""The token server that the registry sends its clients to, as the Distribution project's specification has it."""

import base64
import json
import secrets
import subprocess
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

USER, PASSWORD = "tester", "only-for-this-test"
BASIC = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
ISSUER, SERVICE = "test-tokens", "test-registry"
LIFE_S = 300


def encoded(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def granted(scope: str, is_known: bool) -> dict[str, object]:
    """Whoever gives no password may pull from `library`, and do nothing else."""
    kind, _, rest = scope.partition(":")
    name, _, actions = rest.rpartition(":")
    allowed = [it for it in actions.split(",") if is_known or (it == "pull" and name.startswith("library/"))]
    return {"type": kind, "name": name, "actions": allowed}


class TokenServer(ThreadingHTTPServer):
    def __init__(self, directory: Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.key, self.certificate = directory / "key.pem", directory / "certificate.pem"
        request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", f"/CN={ISSUER}"]
        subprocess.run([*request, "-keyout", self.key, "-out", self.certificate], check=True, capture_output=True)

    def token(self, scopes: list[str], is_known: bool) -> str:
        now = int(time.time())
        header = {"typ": "JWT", "alg": "RS256", "x5c": ["".join(self.certificate.read_text().splitlines()[1:-1])]}
        claims = {
            "iss": ISSUER,
            "sub": USER if is_known else "",
            "aud": SERVICE,
            "iat": now,
            "nbf": now,
            "exp": now + LIFE_S,
            "jti": secrets.token_hex(8),
            "access": [granted(scope, is_known) for scope in scopes],
        }
        signed = ".".join(encoded(json.dumps(part).encode()) for part in (header, claims))
        signature = subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", self.key], input=signed.encode())
        return f"{signed}.{encoded(signature)}"


class Handler(BaseHTTPRequestHandler):
    server: TokenServer

    def do_GET(self) -> None:
        given = self.headers.get("Authorization")
        if given not in (None, f"Basic {BASIC}"):
            self.answer(401, {"errors": [{"code": "UNAUTHORIZED", "message": "incorrect user name or password"}]})
            return
        scopes = " ".join(parse_qs(urlsplit(self.path).query).get("scope", [])).split()
        self.answer(200, {"token": self.server.token(scopes, is_known=given is not None), "expires_in": LIFE_S})

    def answer(self, status: int, document: dict[str, object]) -> None:
        body = json.dumps(document).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:
        """The registry's log has every request that matters."""
