"""A driver for the built-in example server."""

import json
import socket


class Connection:
    def __init__(self, host: str, timeout: float) -> None:
        self.socket = socket.create_connection((host, 8080), timeout)

    def send(self, request: str) -> bytes:
        self.socket.sendall(f"{request} HTTP/1.0\r\n\r\n".encode())
        head, _, body = self.socket.makefile("rb").read().partition(b"\r\n\r\n")
        if b" 200 " not in head:
            raise ConnectionError(head)
        return body

    def add(self, value: int) -> None:
        self.send(f"PUT /items/{value}")

    def items(self) -> list[int]:
        return list(json.loads(self.send("GET /items")))


def connect(host: str, timeout: float) -> Connection:
    return Connection(host, timeout)
