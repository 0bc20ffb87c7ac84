"""Notes which payments have been reported, however often."""

import json
from http.server import BaseHTTPRequestHandler, HTTPServer

paid: set[str] = set()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = json.dumps(sorted(paid)).encode()
        self.wfile.write(b"HTTP/1.0 200 OK\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body))

    def do_POST(self) -> None:
        paid.add(self.path)
        self.wfile.write(b"HTTP/1.0 204 No Content\r\n\r\n")


HTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
