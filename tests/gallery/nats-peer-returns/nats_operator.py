"""What an operator asks of a NATS cluster with the stream S.

    remove SERVER    takes that server off the stream, as `nats stream cluster peer-remove` does
    check SERVER,…   exits with 1 if some server's Raft group for the stream keeps another size than 3
"""

import json
import socket
import sys
import time


def remove(server: str) -> bool:
    body = json.dumps({"peer": server})
    connection = socket.create_connection((server, 4222), timeout=3)
    connection.sendall(b"CONNECT {}\r\nSUB r 1\r\n")
    connection.sendall(f"PUB $JS.API.STREAM.PEER.REMOVE.S r {len(body)}\r\n{body}\r\n".encode())
    reply = next(line for line in connection.makefile() if line.startswith("{"))
    print(reply)
    return "error" not in json.loads(reply)


def groups(server: str) -> list[tuple[str, int, list[str]]]:
    connection = socket.create_connection((server, 8222), timeout=3)
    connection.sendall(b"GET /raftz?acc=$G HTTP/1.0\r\n\r\n")
    found = json.loads(connection.makefile("rb").read().partition(b"\r\n\r\n")[2]).get("$G", {})
    return [
        (server, group["size"], sorted(peer.get("name", "?") for peer in (group["peers"] or {}).values()))
        for group in found.values()
    ]


def check(servers: list[str]) -> bool:
    # While a replacement catches up, the group may be larger.
    for _ in range(10):
        seen = [group for server in servers for group in groups(server)]
        if all(size == 3 for _, size, _ in seen):
            return True
        time.sleep(2)
    for server, size, peers in seen:
        print(f"{server} counts {size} members; its peers are {', '.join(peers)}")
    return False


try:
    sys.exit(not (remove(sys.argv[2]) if sys.argv[1] == "remove" else check(sys.argv[2].split(","))))
except OSError:
    sys.exit(75)
