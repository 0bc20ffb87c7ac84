"""Four stores behind one interface. `Store.run` is a serializable and durable transaction on each of them."""

import json
import os
import socket
import sqlite3
import struct
import threading
import time
from collections.abc import Callable
from typing import Any

with open("specimen.json", encoding="utf-8") as file:
    SPEC: dict[str, Any] = json.load(file)
NAME: dict[str, str] = SPEC["names"]
DATA = os.environ["DATA"]
Row = dict[str, Any]

# The first column of each is its key.
TABLES = {
    "accounts": "id label balance colour made",
    "settings": "id account quota",
    "entries": "id account amount took",
    "notes": "id text",
    "clicks": "id click",
    "sessions": "id ticket",
    "audit": "id text made",
}


class Store:
    """Rows have the generator's own names, and the store has the drawn ones."""

    def run(self, work: Callable[["Store"], Any]) -> Any:
        raise NotImplementedError

    def look(self, work: Callable[["Store"], Any]) -> Any:
        """For work that only reads."""
        return self.run(work)

    def load(self, table: str) -> list[Row]:
        raise NotImplementedError

    def save(self, table: str, key: object, row: Row) -> Any:
        """Adds a row, or replaces the one with this key. Gives its key."""
        raise NotImplementedError

    def rows(self, table: str, **where: object) -> list[Row]:
        rows = [{it: row.get(NAME[it]) for it in TABLES[table].split()} for row in self.load(table)]
        return [row for row in rows if all(str(row[it]) == str(value) for it, value in where.items())]

    def put(self, table: str, **row: object) -> Any:
        time.sleep(SPEC["delay_ms"] / 1000)
        key = row.pop("id", None)
        return self.save(table, key, {NAME[it]: value for it, value in row.items()})


def key_of(count: int) -> object:
    """The key of a new row, in a store that has made so many before."""
    if SPEC["ids"] == "drawn":
        return os.urandom(12).hex()
    return {"counted": count + 1, "from 1000": count + 1000, "with letters": f"NO-{count + 1}"}[SPEC["ids"]]


class Sql(Store):
    serial = ""

    def ask(self, statement: str) -> list[Any]:
        raise NotImplementedError

    def schema(self) -> str:
        def column(name: str) -> str:
            kind = "bigint" if name in ("balance", "quota", "amount", "took") else "text"
            if name == "balance" and SPEC["value"] in ("long digits", "bought time", "blob"):
                kind = "numeric" if (SPEC["value"], SPEC["store"]) == ("long digits", "postgres") else "text"
            return f'"{NAME[name]}" {self.serial if name == "id" and SPEC["ids"] == "counted" else kind}'

        tables = {NAME[it]: ", ".join(map(column, columns.split())) for it, columns in TABLES.items()}
        return "; ".join(f'CREATE TABLE IF NOT EXISTS "{name}" ({columns})' for name, columns in tables.items())

    def write(self, statement: str) -> list[Any]:
        return self.ask(statement)

    def save(self, table: str, key: object, row: Row) -> Any:
        values = {name: "'" + str(it).replace("'", "''") + "'" for name, it in row.items()}
        source, own = f'"{NAME[table]}"', f'"{NAME["id"]}"'
        if key is not None:
            changes = ", ".join(f'"{name}" = {it}' for name, it in values.items())
            self.write(f"UPDATE {source} SET {changes} WHERE {own} = '{key}' RETURNING {own}")
            return key
        if SPEC["ids"] != "counted":
            values[NAME["id"]] = f"'{key_of(len(self.load(table)))}'"
        columns = ", ".join(f'"{it}"' for it in values)
        statement = f"INSERT INTO {source} ({columns}) VALUES ({', '.join(values.values())}) RETURNING {own}"
        key = self.write(statement)[0][0]
        return int(key) if SPEC["ids"] == "counted" else key


class Sqlite(Sql):
    serial = "integer PRIMARY KEY"

    def open(self) -> None:
        self.db = sqlite3.connect(f"{DATA}/{NAME['file']}", timeout=20, isolation_level=None)
        self.db.row_factory = sqlite3.Row
        self.db.executescript(f"PRAGMA synchronous = EXTRA; PRAGMA journal_mode = {SPEC['journal']}")

    def create(self) -> None:
        self.open()
        self.db.executescript(f"BEGIN; {self.schema()}; COMMIT")
        # An open connection keeps the log from being removed after each request.
        KEPT.append(self.db)

    def look(self, work: Callable[[Store], Any]) -> Any:
        return self.run(work, "BEGIN IMMEDIATE" if SPEC["locks_to_read"] else "BEGIN")

    def run(self, work: Callable[[Store], Any], begin: str = "BEGIN IMMEDIATE") -> Any:
        self.open()
        try:
            self.ask(begin)
            result = work(self)
            self.ask("COMMIT")
            return result
        finally:
            self.db.close()

    def ask(self, statement: str) -> list[Any]:
        return self.db.execute(statement).fetchall()

    def load(self, table: str) -> list[Row]:
        return [dict(it) for it in self.ask(f'SELECT * FROM "{NAME[table]}"')]


KEPT: list[object] = []
IDLE: list[socket.socket] = []


def connect(port: int, path: str) -> socket.socket:
    if SPEC["is_local"]:
        link = socket.socket(socket.AF_UNIX)
        link.settimeout(20)
        link.connect(path)
        return link
    return socket.create_connection(("db", port), 20)


class Postgres(Sql):
    serial = "serial PRIMARY KEY"

    def create(self) -> None:
        function = f"""CREATE OR REPLACE FUNCTION "{NAME['function']}"(statement text) RETURNS text LANGUAGE plpgsql
            AS $$ DECLARE result text; BEGIN EXECUTE statement INTO result; RETURN result; END $$"""
        self.run(lambda _: self.ask(f"{self.schema()}; {function}"), "BEGIN")

    def run(self, work: Callable[[Store], Any], begin: str = f'BEGIN; LOCK TABLE "{NAME["accounts"]}"') -> Any:
        is_new = not IDLE
        self.link = IDLE.pop() if IDLE else connect(5432, "/tmp/.s.PGSQL.5432")
        try:
            if is_new:
                self.exchange(b"", struct.pack("!I", 196608) + b"user\0postgres\0\0")
            self.ask(begin)
            result = work(self)
            self.ask("COMMIT")
        except BaseException:
            self.link.close()
            raise
        IDLE.append(self.link)
        return result

    def exchange(self, kind: bytes, body: bytes) -> list[Any]:
        """The first column of each row."""
        self.link.sendall(kind + struct.pack("!I", len(body) + 4) + body)
        rows: list[Any] = []
        with self.link.makefile("rb") as replies:
            while head := replies.read(5):
                body = replies.read(int.from_bytes(head[1:], "big") - 4)
                if head[:1] == b"Z":
                    return rows
                if head[:1] == b"E":
                    raise OSError(body.decode())
                rows += [[body[6:].decode()]] if head[:1] == b"D" else []
        raise OSError("the connection has ended")

    def ask(self, statement: str) -> list[Any]:
        return self.exchange(b"Q", statement.encode() + b"\0")

    def write(self, statement: str) -> list[Any]:
        return self.ask(f"SELECT \"{NAME['function']}\"($q${statement}$q$)" if SPEC["has_a_function"] else statement)

    def load(self, table: str) -> list[Row]:
        return [json.loads(it[0]) for it in self.ask(f'SELECT to_json(t.*) FROM "{NAME[table]}" t')]


class Redis(Store):
    """Each table is a hash of rows. An id is counted outside the transaction, so a failed one uses it up."""

    def create(self) -> None:
        self.run(lambda _: None)

    def send(self, *words: object) -> Any:
        parts = [str(it).encode() for it in words]
        self.link.sendall(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(it), it) for it in parts))
        return self.receive()

    def receive(self) -> Any:
        line = self.replies.readline().decode().strip()
        if line[:1] in "-":
            raise OSError(line)
        if line[1:] == "-1":
            return None
        if line[0] == "*":
            return [self.receive() for _ in range(int(line[1:]))]
        return self.replies.readline().decode().strip() if line[0] == "$" else line[1:]

    def run(self, work: Callable[[Store], Any]) -> Any:
        with connect(6379, "/tmp/redis.sock") as self.link, self.link.makefile("rb") as self.replies:
            while True:
                self.writes: list[tuple[object, ...]] = []
                self.send("WATCH", *(NAME[it] for it in TABLES))
                result = work(self)
                if not self.writes:
                    return result
                for command in [("MULTI",), *self.writes]:
                    self.send(*command)
                if self.send("EXEC") is not None:
                    return result

    def load(self, table: str) -> list[Row]:
        return [json.loads(it) for it in self.send("HVALS", NAME[table])]

    def save(self, table: str, key: object, row: Row) -> Any:
        key = key_of(int(self.send("INCR", f"{NAME[table]}:{NAME['counter']}")) - 1) if key is None else key
        self.writes.append(("HSET", NAME[table], key, json.dumps({NAME["id"]: key, **row})))
        return key


LOCK = threading.Lock()


class Files(Store):
    """One file has all tables, and is replaced as a whole."""

    path = f"{DATA}/{NAME['file']}"

    def create(self) -> None:
        self.run(lambda _: None)

    def read(self) -> str:
        text = "{}"
        if os.path.exists(self.path):
            with open(self.path, encoding="utf-8") as old:
                text = old.read()
        self.tables: dict[str, list[Row]] = json.loads(text)
        return text

    def look(self, work: Callable[[Store], Any]) -> Any:
        self.read()
        return work(self)

    def run(self, work: Callable[[Store], Any]) -> Any:
        with LOCK:
            before = self.read()
            result = work(self)
            if (after := json.dumps(self.tables)) != before:
                with open(self.path + ".new", "w", encoding="utf-8") as new:
                    print(after, end="", file=new, flush=True)
                    os.fsync(new)
                os.rename(self.path + ".new", self.path)
                directory = os.open(DATA, os.O_RDONLY)
                os.fsync(directory)
                os.close(directory)
            return result

    def load(self, table: str) -> list[Row]:
        return self.tables.get(NAME[table], [])

    def save(self, table: str, key: object, row: Row) -> Any:
        key = key_of(len(self.load(table))) if key is None else key
        self.tables[NAME[table]] = [it for it in self.load(table) if it[NAME["id"]] != key] + [{NAME["id"]: key, **row}]
        return key


def opened() -> Sqlite | Postgres | Redis | Files:
    kinds: dict[str, type[Sqlite | Postgres | Redis | Files]]
    kinds = {"sqlite": Sqlite, "postgres": Postgres, "redis": Redis, "files": Files}
    return kinds[SPEC["store"]]()
