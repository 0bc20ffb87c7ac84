"""The job of the entries for RQ."""

from rq import get_current_job  # type: ignore[import-not-found]


def record(value: int) -> None:
    get_current_job().connection.sadd("done", value)
