"""A list with a built-in row, behind a login with a form and a cookie."""

import json
from http.server import BaseHTTPRequestHandler
from socketserver import TCPServer
from urllib.parse import parse_qs

items = ["All"]


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        form = parse_qs(self.rfile.read(int(self.headers.get("content-length", 0))).decode())
        if self.path == "/login":
            self.send_response(303)
            self.send_header("set-cookie", f"user={form['name'][0]}")
            self.send_header("location", "/lists/4")
        elif (self.path, self.headers["cookie"]) == ("/lists/4", "user=ann"):
            items.extend(form.get("name", []))
            self.send_response(200)
        else:
            self.send_response(403)
        self.end_headers()
        self.wfile.write(json.dumps(items).encode())

    def do_GET(self) -> None:
        self.do_POST()


TCPServer(("", 8080), Handler).serve_forever()
