"""Visits the desk at `SEEDSTORM_URL`. An argument is the port of this host that leads to the bank."""

import json
import os
import socket
import sys
from http.client import HTTPConnection

DESK = int(os.environ["SEEDSTORM_URL"].rsplit(":", 1)[1])


def send(request: str, cookie: str = "", body: object = None, port: int = DESK) -> str:
    """Gives the cookie that the reply sets."""
    link = HTTPConnection("localhost", port)
    headers = {"cookie": cookie, "content-type": "" if body is None else "application/json"}
    link.request(*request.split(), body and json.dumps(body), {name: it for name, it in headers.items() if it})
    reply = link.getresponse()
    assert reply.read() and reply.status < 300, (request, reply.status)
    return reply.getheader("set-cookie", "")


def ask_on_a_websocket() -> None:
    with socket.create_connection(("localhost", DESK)) as link, link.makefile("rb") as lines:
        head = f"GET /live HTTP/1.1\r\nhost: localhost:{DESK}\r\nupgrade: websocket\r\nconnection: upgrade\r\n"
        link.sendall(f"{head}sec-websocket-version: 13\r\nsec-websocket-key: {'A' * 22}==\r\n\r\n".encode())
        while lines.readline().strip():
            pass
        for message in [b'{"type": "subscribe"}', b'{"type": "seats"}']:
            link.sendall(bytes([0x81, 0x80 | len(message), 0, 0, 0, 0]) + message)
            lines.read(lines.read(2)[1])


ann = send("POST /signup", body={"username": "ann", "password": "made-up-Passw0rd"})
send("POST /seats", ann)
send("GET /show", ann)
for bank in sys.argv[1:]:
    bob = send("POST /signup", body={"username": "bob", "password": "made-up-Passw0rd"})
    for cookie in [ann, bob]:
        send("GET /me", cookie)
    send("GET /reviews", ann)
    send("GET /rates", port=int(bank))
    ask_on_a_websocket()
