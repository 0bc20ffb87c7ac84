"""`embedded_server.py MODULE.py DIRECTORY [OPTION…]` serves the class `Store` of that module.

`PUT /N` commits N with the request's body, `GET /` lists all numbers, and `POST /` runs the store's housekeeping.
"""

import importlib
import os
import socket
import sys
import threading

directory, module = os.path.split(os.path.abspath(sys.argv[1]))
sys.path.insert(0, directory)
store = importlib.import_module(module.removesuffix(".py")).Store(*sys.argv[2:])


def answer(method: str, path: str, body: str) -> tuple[int, str]:
    try:
        if method == "GET":
            return 200, str(list(store.values()))
        if method == "PUT":
            store.put(int(path[1:]), body)
        else:
            store.tidy()
        return 200, ""
    except BaseException as error:  # A panic of Rust is no `Exception`.
        os.write(2, f"{method} {path}: {error!r}\n".encode())
        if store.must_reopen(error):
            os._exit(1)
        return 500, type(error).__name__


def serve(connection: socket.socket) -> None:
    try:
        with connection, connection.makefile("rb") as stream:
            while words := stream.readline().decode().split():
                length = 0
                while header := stream.readline().strip().lower():
                    if header.startswith(b"content-length:"):
                        length = int(header[15:])
                status, text = answer(words[0], words[1], stream.read(length).decode())
                connection.sendall(f"HTTP/1.1 {status} -\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())
    except ConnectionError:
        pass


listener = socket.create_server(("", 8080))
while True:
    threading.Thread(target=serve, args=(listener.accept()[0],), daemon=True).start()
