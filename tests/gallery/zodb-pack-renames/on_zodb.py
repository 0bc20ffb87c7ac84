"""The store of `embedded_server.py` on ZODB's FileStorage. Each write is a transaction, and its housekeeping packs."""

import os
import threading
from typing import Any

import ZODB  # type: ignore[import-not-found]
from BTrees.IOBTree import IOBTree  # type: ignore[import-not-found]
from ZODB.FileStorage import FileStorage  # type: ignore[import-not-found]


def syncing_packer(storage: Any, *arguments: Any) -> Any:
    result = FileStorage.packer(storage, *arguments)
    if result:
        with open(storage.getName() + ".pack", "rb") as packed:
            os.fsync(packed.fileno())
    return result


class Store:
    def __init__(self, directory: str, remedies: str) -> None:
        path = f"{directory}/Data.fs"
        if "restore" in remedies and os.path.exists(f"{path}.old") and not os.path.exists(path):
            os.rename(f"{path}.old", path)
        self.database = ZODB.DB(FileStorage(path, packer=syncing_packer if "sync" in remedies else None))
        self.writer = threading.Lock()
        with self.database.transaction() as connection:
            if "items" not in connection.root():
                connection.root()["items"] = IOBTree()

    def put(self, value: int, body: str) -> None:
        with self.writer, self.database.transaction() as connection:
            connection.root()["items"][value] = body

    def values(self) -> list[int]:
        with self.database.transaction() as connection:
            return list(connection.root()["items"])

    def tidy(self) -> None:
        self.database.pack()

    def must_reopen(self, error: BaseException) -> bool:
        return False
