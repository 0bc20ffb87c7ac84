"""`wal_server.py SQLITE FILE`: `PUT /N` commits a row, and `GET /` lists all. Two processes of the shell SQLITE take
turns at the requests. A third one makes the checkpoints, so that no commit has to wait for one."""

import itertools
import os
import subprocess
import sys
import time
from http.server import BaseHTTPRequestHandler, HTTPServer


class Shell:
    def __init__(self) -> None:
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(sys.argv[1:], stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT, text=True)
        print(self.ask("PRAGMA busy_timeout = 1000; PRAGMA journal_mode = WAL; SELECT sqlite_version()"), flush=True)

    def ask(self, sql: str) -> list[str]:
        """Gives the rows, or the lines of an error."""
        assert self.process.stdin and self.process.stdout
        print(f"{sql};\n.print done", file=self.process.stdin, flush=True)
        lines = []
        while (line := self.process.stdout.readline()) != "done\n":
            if not line:
                sys.exit("the shell has ended")
            lines.append(line.strip())
        return lines


class Handler(BaseHTTPRequestHandler):
    timeout = 1

    def do_PUT(self) -> None:
        self.answer(f"INSERT INTO items VALUES ({int(self.path[1:])})")

    def do_GET(self) -> None:
        self.answer("SELECT value FROM items")

    def answer(self, sql: str) -> None:
        lines = next(shells).ask(sql)
        good = all(line.isdigit() for line in lines)
        if not good:
            print(lines[-1], flush=True)
        body = f"[{','.join(lines)}]"
        self.wfile.write(f"HTTP/1.0 {200 if good else 500} Done\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())


first = Shell()
if error := first.ask("CREATE TABLE IF NOT EXISTS items (value INTEGER PRIMARY KEY)"):
    sys.exit(error[0])
if os.fork() == 0:
    checkpointer = Shell()
    while True:
        checkpointer.ask("PRAGMA wal_checkpoint")
        time.sleep(0.05)
shells = itertools.cycle([first, Shell()])
HTTPServer(("", 8080), Handler).serve_forever(poll_interval=60)
