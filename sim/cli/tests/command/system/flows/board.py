"""A board whose page makes its own visit. Votes go over a WebSocket, and two at once lose one."""

import base64
import hashlib
import json
import os
import random
import secrets
import sqlite3
import threading
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PAGE = b"""<link rel=icon href=data:,><img src=/done.png><script>
(async () => {
  const send = async (path, body) => (await fetch(path, { method: "POST", body })).json();
  await send("/login", JSON.stringify({ name: "ann", password: "my-real-Passw0rd" }));
  const { id } = await send("/cards", new Uint8Array([0x89, 0xff, 0, 1]));
  const socket = new WebSocket(`ws://${location.host}/live`);
  const next = () => new Promise((resolve) => (socket.onmessage = resolve));
  await next();
  for (const message of [{ type: "subscribe" }, { type: "vote", card: `/cards/${id}` }]) {
    socket.send(JSON.stringify(message));
    await next();
  }
  await fetch("/cards");
  await fetch("/done.png?now");
})();
</script>"""
done = threading.Event()
PROOF, CHECK = secrets.token_hex(16), secrets.token_hex(16)


def sql(text, *values):
    db = sqlite3.connect("/data/board.db", isolation_level=None, timeout=20)
    db.execute("PRAGMA synchronous = EXTRA")
    return db.execute(text, values).fetchall()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self, value, status=200, kind=b"application/json", more=b""):
        body = value if isinstance(value, bytes) else json.dumps(value).encode()
        head = b"HTTP/1.1 %d X\r\ncontent-type: %s\r\ncontent-length: %d\r\n" % (status, kind, len(body))
        self.wfile.write(head + more + b"\r\n" + body)

    def is_known(self):
        return sql("SELECT 1 FROM sessions WHERE 'sid=' || id = ?", self.headers["cookie"])

    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        if self.path == "/exit":
            print("the board gives up", flush=True)
            os._exit(3)
        if self.path == "/login":
            wanted = os.environ.get("HASH") or os.environ.get("PASSWORD_HASH")
            if password := os.environ.get("ADMIN_PASSWORD"):
                wanted = hashlib.sha1(password.encode()).hexdigest()
            if wanted and wanted != hashlib.sha1(json.loads(body)["password"].encode()).hexdigest():
                return self.answer({}, 401)
            sql("INSERT INTO sessions VALUES (?)", session := secrets.token_hex(16))
            return self.answer({}, more=b"set-cookie: sid=%s\r\n" % session.encode())
        if self.path == "/notes":
            sql("INSERT INTO notes VALUES (?)", word := "".join(random.sample("bcdfghjklmnpqrstvwxz", 6)))
            return self.answer({"ref": word}, 201)
        if self.path == "/signed":
            is_signed = (self.headers["x-proof"], body.decode()) == (PROOF, f"check={CHECK}")
            return self.answer({}, 200 if is_signed else 403)
        if self.path == "/exports":
            return self.answer({}, 202)
        if self.path == "/pins":
            ((word,),) = sql("SELECT * FROM notes")
            return self.answer({"ok": body.decode() == word[::-1]})
        if not self.is_known() or body != b"\x89\xff\x00\x01":
            return self.answer({}, 403)
        sql("INSERT INTO cards VALUES (?, 0)", card := str(uuid.uuid4()))
        self.answer({"id": card}, 201)

    def do_GET(self):
        if self.path == "/":
            return self.answer(PAGE, kind=b"text/html")
        if self.path.startswith("/notes/"):
            return self.answer({}, 200 if sql("SELECT 1 FROM notes WHERE word = ?", self.path[7:]) else 404)
        if self.path.startswith("/broken"):
            print("the template is missing for", self.headers["authorization"].split()[1], flush=True)
            return self.answer({}, 500)
        if self.path == "/form":
            page = f'<form><input type="hidden" name="check" value="{CHECK}"></form>'
            return self.answer(page.encode(), kind=b"text/html", more=f"x-proof: {PROOF}\r\n".encode())
        if self.path == "/progress":
            return self.answer(b"", 302, more=b"location: /cards\r\n")
        if self.path == "/echo":
            return self.answer({"key": self.headers["x-api-key"]})
        if self.path.startswith("/done.png"):
            done.set() if "?" in self.path else done.wait()
            return self.answer(b"", kind=b"image/png")
        if self.path == "/live" and self.is_known():
            return self.live()
        self.answer([{"id": card, "votes": votes} for card, votes in sql("SELECT * FROM cards")])

    def say(self, value):
        text = json.dumps(value).encode()
        self.wfile.write(bytes([0x81, len(text)]) + text)

    def live(self):
        key = self.headers["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        accept = base64.b64encode(hashlib.sha1(key.encode()).digest())
        head = b"HTTP/1.1 101 X\r\nupgrade: websocket\r\nconnection: upgrade\r\nsec-websocket-accept: %s\r\n\r\n"
        self.wfile.write(head % accept)
        self.say({"hello": "board"})
        self.close_connection, has_subscribed = True, False
        while (head := self.rfile.read(6))[:1] == b"\x81":
            data = self.rfile.read(head[1] & 127)
            message = json.loads(bytes(byte ^ head[2 + at % 4] for at, byte in enumerate(data)))
            if message["type"] == "vote":
                assert has_subscribed
                card = message["card"].split("/")[-1]
                ((votes,),) = sql("SELECT votes FROM cards WHERE id = ?", card)
                sql("UPDATE cards SET votes = ? WHERE id = ?", votes + 1, card)
            has_subscribed = True
            self.say({"ok": True})


sql("CREATE TABLE IF NOT EXISTS sessions (id)")
sql("CREATE TABLE IF NOT EXISTS cards (id, votes)")
sql("CREATE TABLE IF NOT EXISTS notes (word)")
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
