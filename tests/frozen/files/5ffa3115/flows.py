"""Keeps one order, numbers its versions, and tells the machine `mail`. With the argument `suite`, tests that."""

import json
import sys
from http.server import BaseHTTPRequestHandler
from socketserver import TCPServer
from urllib.request import urlopen

order = {"version": 0}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(order).encode())

    def do_POST(self) -> None:
        if self.path == "/order":
            order["version"] += 1
            urlopen("http://mail:8080/send", b"").close()
        self.do_GET()


if sys.argv[1:] == ["suite"]:
    urlopen("http://app:8080/order", b"").close()
    urlopen("http://app:8080/order").close()
else:
    TCPServer(("", 8080), Handler).serve_forever()
