"""The service of items.proto, on a little of HTTP/2. Some writes fail, with or without effect."""

import socketserver

DATA, HEADERS, SETTINGS = 0, 1, 4
END_STREAM, END_HEADERS = 1, 4
FAILED_PRECONDITION, UNAVAILABLE = "9", "14"

# Messages of Protobuf that follow each other are one message, with their lists joined.
items: list[bytes] = []
writes = 0


def add(message: bytes) -> str:
    global writes
    writes += 1
    if writes % 7 == 0:
        return FAILED_PRECONDITION
    items.append(message)
    return UNAVAILABLE if writes % 5 == 0 else "0"


class Handler(socketserver.StreamRequestHandler):
    def send(self, kind: int, flags: int, stream: bytes, payload: bytes) -> None:
        self.wfile.write(len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream + payload)

    def handle(self) -> None:
        self.rfile.read(24)
        self.send(SETTINGS, 0, bytes(4), b"")
        while len(head := self.rfile.read(9)) == 9:
            kind, flags, stream = head[3], head[4], head[5:]
            payload = self.rfile.read(int.from_bytes(head[:3], "big"))
            if kind == SETTINGS and not flags:
                self.send(SETTINGS, 1, stream, b"")
            elif kind == DATA:
                status = add(payload[5:]) if payload[5:] else "0"
                reply = b"".join(items)
                self.send(HEADERS, END_HEADERS, stream, b"\x88")
                self.send(DATA, 0, stream, len(reply).to_bytes(5, "big") + reply)
                trailer = b"\0\x0bgrpc-status" + bytes([len(status)]) + status.encode()
                self.send(HEADERS, END_HEADERS | END_STREAM, stream, trailer)


socketserver.ThreadingTCPServer(("", 50051), Handler).serve_forever()
