"""A store on DBOS, in the manner of its manual's checkout. Each transaction leaves one row in `ledger`."""

import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from dbos import DBOS, SetWorkflowID, SQLAlchemyDatasource  # type: ignore[import-not-found]
from sqlalchemy import Pool, event, text  # type: ignore[import-not-found]

url, commits_under_way = sys.argv[1:]


def await_commits(connection: Any, _: Any) -> None:
    """The way around: a new connection is not used until the commits that are under way have ended."""
    now = connection.execute("SELECT now()").fetchone()
    under_way = "SELECT 1 FROM pg_stat_activity WHERE state = 'active' AND query = 'COMMIT' AND query_start < %s"
    while connection.execute(under_way, now).fetchone():
        connection.rollback()
        time.sleep(0.1)
    connection.rollback()


def book(order: int, entry: str) -> None:
    source.sql_session().execute(text("INSERT INTO ledger VALUES (:order, :entry)"), {"order": order, "entry": entry})


def dispatch(order: int) -> None:
    source.run_tx_step(None, book, order, "dispatched")


def checkout(order: int) -> None:
    source.run_tx_step(None, book, order, "ordered")
    DBOS.enqueue_workflow("dispatches", dispatch, order)
    DBOS.sleep(1)
    DBOS.set_event("number", order)


class Store(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        order = int(self.path.rsplit("/", 1)[1])
        with SetWorkflowID(f"order-{order}"):
            DBOS.start_workflow(checkout, order)
        self.send_response(204)
        self.end_headers()


if commits_under_way == "awaited":
    event.listen(Pool, "connect", await_commits)
source = SQLAlchemyDatasource.create(url)
dispatch, checkout = DBOS.workflow()(dispatch), DBOS.workflow()(checkout)
DBOS(config={"name": "store", "application_version": "1", "system_database_url": url})
DBOS.launch()
DBOS.register_queue("dispatches")
ThreadingHTTPServer(("", 8000), Store).serve_forever()
