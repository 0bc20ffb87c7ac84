"""Serializable transactions on four stores. Each imports its own driver, so SQLite needs no package."""

import json
from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import suppress
from importlib import import_module
from queue import Empty, LifoQueue
from typing import Any, TypeVar
from urllib.parse import SplitResult, urlsplit

Row = dict[str, Any]
T = TypeVar("T")

TIMEOUT_S = 20
ATTEMPTS = 10
TABLES = {
    "users": "id {serial}, name VARCHAR(64) UNIQUE, salt TEXT, digest TEXT, created_at TEXT",
    "sessions": "id VARCHAR(64) PRIMARY KEY, user_id INTEGER, created_at TEXT",
    "articles": "id {serial}, name VARCHAR(64) UNIQUE, note TEXT, created_at TEXT, updated_at TEXT",
    "stock": "id INTEGER PRIMARY KEY, amount BIGINT",
    "orders": "id VARCHAR(64) PRIMARY KEY, reference VARCHAR(64) UNIQUE, user_id INTEGER, article_id INTEGER, "
    "amount INTEGER, state TEXT, created_at TEXT, shipped_at TEXT",
}


class Conflict(Exception):
    """Another transaction came first, and this one has had no effect."""


class Connection(ABC):
    """A transaction must read a row before it changes it, and may not see its own changes."""

    @abstractmethod
    def create_tables(self) -> None: ...

    @abstractmethod
    def begin(self, writes: bool) -> None: ...

    @abstractmethod
    def select(self, table: str, **where: object) -> list[Row]: ...

    @abstractmethod
    def insert(self, table: str, **row: object) -> Row:
        """A row without an id gets a serial one."""

    @abstractmethod
    def update(self, table: str, row: Row, **changes: object) -> None: ...

    @abstractmethod
    def delete(self, table: str, row: Row) -> None: ...

    @abstractmethod
    def commit(self) -> None: ...

    @abstractmethod
    def rollback(self) -> None: ...

    @abstractmethod
    def close(self) -> None: ...


class Sql(Connection):
    driver: Any
    serial: str
    mark = "%s"

    def is_conflict(self, error: Exception) -> bool:
        return False

    def execute(self, statement: str, *values: object) -> list[Row]:
        cursor = self.driver.cursor()
        try:
            cursor.execute(statement.replace("?", self.mark), values)
        except Exception as error:
            if self.is_conflict(error):
                raise Conflict from error
            raise
        names = [column[0] for column in cursor.description or ()]
        return [dict(zip(names, row, strict=True)) for row in cursor.fetchall()] if names else []

    def create_tables(self) -> None:
        for table, columns in TABLES.items():
            self.execute(f"CREATE TABLE IF NOT EXISTS {table} ({columns.format(serial=self.serial)})")

    def select(self, table: str, **where: object) -> list[Row]:
        condition = " WHERE " + " AND ".join(f"{name} = ?" for name in where) if where else ""
        return self.execute(f"SELECT * FROM {table}{condition}", *where.values())

    def insert(self, table: str, **row: object) -> Row:
        names, marks = ", ".join(row), ", ".join("?" * len(row))
        return self.execute(f"INSERT INTO {table} ({names}) VALUES ({marks}) RETURNING *", *row.values())[0]

    def update(self, table: str, row: Row, **changes: object) -> None:
        assignments = ", ".join(f"{name} = ?" for name in changes)
        self.execute(f"UPDATE {table} SET {assignments} WHERE id = ?", *changes.values(), row["id"])

    def delete(self, table: str, row: Row) -> None:
        self.execute(f"DELETE FROM {table} WHERE id = ?", row["id"])

    def commit(self) -> None:
        self.execute("COMMIT")

    def rollback(self) -> None:
        self.execute("ROLLBACK")

    def close(self) -> None:
        self.driver.close()


class Postgres(Sql):
    serial = "SERIAL PRIMARY KEY"

    def __init__(self, url: SplitResult) -> None:
        self.driver = import_module("psycopg2").connect(
            url.geturl(), connect_timeout=5, keepalives_idle=5, keepalives_interval=5, keepalives_count=3
        )
        self.driver.autocommit = True

    def is_conflict(self, error: Exception) -> bool:
        return getattr(error, "pgcode", None) in ("40001", "40P01")

    def begin(self, writes: bool) -> None:
        self.execute("BEGIN ISOLATION LEVEL SERIALIZABLE" + ("" if writes else " READ ONLY"))


class MariaDb(Sql):
    serial = "INTEGER AUTO_INCREMENT PRIMARY KEY"
    DEADLOCK = 1213

    def __init__(self, url: SplitResult) -> None:
        self.driver = import_module("pymysql").connect(
            host=url.hostname,
            port=url.port,
            user=url.username,
            password=url.password,
            database=url.path[1:],
            autocommit=True,
            read_timeout=TIMEOUT_S,
        )

    def is_conflict(self, error: Exception) -> bool:
        return error.args[:1] == (self.DEADLOCK,)

    def begin(self, writes: bool) -> None:
        # Writers lock what they read, so a snapshot is enough for the others.
        if writes:
            self.execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
        self.execute("BEGIN")


class Sqlite(Sql):
    serial = "INTEGER PRIMARY KEY AUTOINCREMENT"
    mark = "?"

    def __init__(self, url: SplitResult) -> None:
        self.driver = import_module("sqlite3").connect(
            url.path, timeout=TIMEOUT_S, isolation_level=None, check_same_thread=False
        )
        self.execute("PRAGMA journal_mode = WAL")
        self.execute("PRAGMA synchronous = FULL")

    def begin(self, writes: bool) -> None:
        self.execute("BEGIN IMMEDIATE" if writes else "BEGIN")


class Redis(Connection):
    """Each table is a hash of JSON rows."""

    def __init__(self, url: SplitResult) -> None:
        # The driver's own transactions report a lost reply as a conflict, although it may have committed.
        self.driver = import_module("redis").Connection(
            host=url.hostname, port=url.port or 6379, socket_timeout=TIMEOUT_S
        )
        self.queued: list[tuple[object, ...]] = []

    def send(self, *commands: tuple[object, ...]) -> Any:
        self.driver.send_packed_command(self.driver.pack_commands(commands))
        try:
            return [self.driver.read_response() for _ in commands][-1]
        except Exception:
            # The replies that are still unread would pass for those of the next commands.
            self.close()
            raise

    def create_tables(self) -> None:
        """A hash appears with its first field."""

    def begin(self, writes: bool) -> None:
        self.queued = []
        self.send(("PING",))

    def select(self, table: str, **where: object) -> list[Row]:
        rows = map(json.loads, self.send(("WATCH", table), ("HVALS", table)))
        return [row for row in rows if where.items() <= row.items()]

    def insert(self, table: str, **row: object) -> Row:
        if "id" not in row:
            row["id"] = self.send(("INCR", f"{table}:serial"))
        self.update(table, row)
        return row

    def update(self, table: str, row: Row, **changes: object) -> None:
        self.queued.append(("HSET", table, row["id"], json.dumps(row | changes)))

    def delete(self, table: str, row: Row) -> None:
        self.queued.append(("HDEL", table, row["id"]))

    def commit(self) -> None:
        if self.send(("MULTI",), *self.queued, ("EXEC",)) is None:
            raise Conflict

    def rollback(self) -> None:
        self.send(("UNWATCH",))

    def close(self) -> None:
        self.driver.disconnect()


SCHEMES: dict[str, Callable[[SplitResult], Connection]] = {
    "postgresql": Postgres,
    "mysql": MariaDb,
    "sqlite": Sqlite,
    "redis": Redis,
}


class Store:
    """A pool of connections."""

    def __init__(self, url: str) -> None:
        self.url = urlsplit(url)
        self.connect = SCHEMES[self.url.scheme]
        self.idle: LifoQueue[Connection] = LifoQueue()

    def run(self, work: Callable[[Connection], T], writes: bool = True) -> T:
        """Only a conflict is tried again: after any other error the transaction may have committed."""
        for _ in range(ATTEMPTS):
            connection = self.begin(writes)
            try:
                result = work(connection)
                connection.commit()
            except Conflict:
                self.abandon(connection)
            except Exception:
                self.abandon(connection)
                raise
            else:
                self.idle.put(connection)
                return result
        raise Conflict

    def begin(self, writes: bool) -> Connection:
        with suppress(Empty):
            connection = self.idle.get_nowait()
            # The store may have restarted since this connection was last used.
            with suppress(Exception):
                connection.begin(writes)
                return connection
            with suppress(Exception):
                connection.close()
        connection = self.connect(self.url)
        connection.begin(writes)
        return connection

    def abandon(self, connection: Connection) -> None:
        try:
            connection.rollback()
            self.idle.put(connection)
        except Exception:
            with suppress(Exception):
                connection.close()
