"""The store of `embedded_server.py` on DuckDB. Each write is a transaction, and checkpoints are automatic."""

import duckdb  # type: ignore[import-not-found]


class Store:
    def __init__(self, directory: str, checkpoint_threshold: str) -> None:
        settings = {"checkpoint_threshold": checkpoint_threshold, "autoinstall_known_extensions": "false"}
        self.database = duckdb.connect(f"{directory}/items.db", config=settings)
        self.database.execute("CREATE TABLE IF NOT EXISTS items (value BIGINT, body TEXT)")

    def put(self, value: int, body: str) -> None:
        with self.database.cursor() as cursor:
            cursor.execute(f"INSERT INTO items VALUES ({value}, '{body}')")

    def values(self) -> list[int]:
        with self.database.cursor() as cursor:
            return [value for (value,) in cursor.execute("SELECT value FROM items").fetchall()]

    def must_reopen(self, error: BaseException) -> bool:
        return isinstance(error, duckdb.FatalException)
