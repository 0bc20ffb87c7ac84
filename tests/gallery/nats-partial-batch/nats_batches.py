"""Exits with 1 if the stream S has a part of an order and its three items. Its argument is the server."""

import json
import socket
import sys

BODY = '{"subjects_filter": ">"}'

try:
    connection = socket.create_connection((sys.argv[1], 4222), timeout=3)
    connection.sendall(f"CONNECT {{}}\r\nSUB r 1\r\nPUB $JS.API.STREAM.INFO.S r {len(BODY)}\r\n{BODY}\r\n".encode())
    subjects = json.loads(next(line for line in connection.makefile() if line.startswith("{")))["state"]["subjects"]
except (OSError, KeyError, StopIteration):
    sys.exit(75)

batches = [subject.split(".")[1] for subject in subjects]
alone = [subject for subject, batch in zip(subjects, batches) if batches.count(batch) != 4]
sys.exit(f"the rest of the batch is missing beside {', '.join(alone)}" if alone else 0)
