"""A mock of the tax office and of the bank, on the host and port that are given. Its tokens last for 50 minutes."""

import hashlib
import json
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

LIFETIME_S = 3000


class Handler(BaseHTTPRequestHandler):
    def answer(self) -> tuple[int, object]:
        if self.path == "/token":
            return 200, {"access_token": f"until-{int(time.time()) + LIFETIME_S}", "expires_in": LIFETIME_S}
        until = self.headers.get("authorization", "").removeprefix("Bearer until-")
        if not until.isdecimal() or int(until) < time.time():
            return 401, {"error": "the token has expired"}
        if self.path.startswith("/registrations/"):
            return 200, {"percent": 20}
        if self.path == "/charges" and (key := self.headers.get("idempotency-key")):
            return 200, {"id": "ch_" + hashlib.sha256(key.encode()).hexdigest()[:12]}
        return 404, {"error": "not found"}

    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("content-length", 0)))
        status, value = self.answer()
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET


class Server(ThreadingHTTPServer):
    request_queue_size = 128


if __name__ == "__main__":
    Server((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
