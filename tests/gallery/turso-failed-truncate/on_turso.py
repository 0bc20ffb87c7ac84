"""The store of `embedded_server.py` on Turso. Each write is a transaction, and its housekeeping is a checkpoint."""

import threading

import turso  # type: ignore[import-not-found]


class Store:
    def __init__(self, directory: str, journal_mode: str, reopen_after: str) -> None:
        self.connection = turso.connect(f"{directory}/items.db", isolation_level=None)
        self.lock = threading.Lock()
        self.reopen_after = reopen_after.split(",")
        self.run(f"PRAGMA journal_mode = {journal_mode}")
        self.run("PRAGMA synchronous = FULL")
        self.run("CREATE TABLE IF NOT EXISTS items (value INTEGER PRIMARY KEY, body TEXT)")

    def run(self, sql: str) -> list[tuple[int]]:
        with self.lock:
            return list(self.connection.execute(sql).fetchall())

    def put(self, value: int, body: str) -> None:
        self.run(f"INSERT INTO items VALUES ({value}, '{body}')")

    def values(self) -> list[int]:
        return [value for (value,) in self.run("SELECT value FROM items WHERE length(body) > 0")]

    def tidy(self) -> None:
        self.run("PRAGMA wal_checkpoint(TRUNCATE)")

    def must_reopen(self, error: BaseException) -> bool:
        return any(word in repr(error) for word in self.reopen_after) or not isinstance(error, Exception)
