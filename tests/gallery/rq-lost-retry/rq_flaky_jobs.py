"""A job that succeeds only at its last try, as when a service that it calls is busy."""

from rq import get_current_job  # type: ignore[import-not-found]


def record(value: int) -> None:
    job = get_current_job()
    if job.retries_left:
        raise RuntimeError("busy")
    job.connection.sadd("done", value)
