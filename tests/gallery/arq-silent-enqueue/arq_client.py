"""Enqueues jobs with ids of their own, and at the end lists the queue. Its argument says what None is taken for."""

import asyncio
import itertools
import json
import os
import sys

from arq import create_pool  # type: ignore[import-not-found]
from arq.connections import RedisSettings  # type: ignore[import-not-found]


def report(kind: str, f: str, value: object, **more: str) -> None:
    print(json.dumps({"type": kind, "f": f, "value": value, **more}), flush=True)


async def main() -> None:
    pool = await create_pool(RedisSettings("db"))
    if os.environ["SEEDSTORM_PHASE"] == "final":
        report("invoke", "read", None)
        report("ok", "read", [int(job_id) for job_id in await pool.zrange("arq:queue", 0, -1)])
        return
    for value in itertools.count(int(os.environ["SEEDSTORM_FIRST_VALUE"])):
        report("invoke", "add", value)
        try:
            job = await pool.enqueue_job("record", value, _job_id=str(value))
        except Exception as error:
            report("info", "add", value, error=repr(error))
        else:
            if job is None:
                print(f"enqueue_job says that job {value} exists already", flush=True)
            report("ok" if job or sys.argv[1] == "exists" else "info", "add", value)
        await asyncio.sleep(0.05)


asyncio.run(main())
