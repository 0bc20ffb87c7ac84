"""The same store with a way around: SQLAlchemy takes an I/O error of the server for a lost connection."""

import runpy
from typing import Any

from sqlalchemy import Engine, event  # type: ignore[import-not-found]


def classify(context: Any) -> None:
    if getattr(context.original_exception, "sqlstate", None) == "58030":
        context.is_disconnect = True


event.listen(Engine, "handle_error", classify)
runpy.run_path("../dbos-lost-claim/dbos_store.py")
