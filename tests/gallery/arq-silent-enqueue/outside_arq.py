"""Enqueues jobs with new ids while a real Redis on loopback is killed and started again, ten times.

Run it with a Python that has arq, and with redis-server on PATH. It exits with 1 if arq has said of a job that it
exists, and Redis does not have it.
"""

import asyncio
import socket
import subprocess
import sys
import tempfile
import uuid

from arq import create_pool  # type: ignore[import-not-found]
from arq.connections import RedisSettings  # type: ignore[import-not-found]
from redis.exceptions import RedisError  # type: ignore[import-not-found]


async def main(directory: str, port: int) -> bool:
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--dir", directory]
    command += ["--appendonly", "yes", "--appendfsync", "always"]
    said_to_exist: list[str] = []
    for kills in range(11):
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as server:
            try:
                await asyncio.sleep(1)
                pool = await create_pool(RedisSettings("127.0.0.1", port))
                if kills == 10:
                    missing = [job for job in said_to_exist if not await pool.exists(f"arq:job:{job}")]
                    print(f"10 kills: {len(said_to_exist)} calls returned None, {len(missing)} such jobs are missing")
                    return bool(missing)
                asyncio.get_running_loop().call_later(0.05, server.kill)
                for _ in range(5000):
                    job_id = uuid.uuid4().hex
                    if await pool.enqueue_job("record", _job_id=job_id) is None:
                        said_to_exist.append(job_id)
            except RedisError:
                pass
            finally:
                server.kill()
    raise RuntimeError("Redis did not answer at the end")


reserved = socket.socket()  # While it is bound, only a server that asks for its port gets it.
reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
reserved.bind(("127.0.0.1", 0))
free_port = reserved.getsockname()[1]
with tempfile.TemporaryDirectory() as temporary:
    sys.exit(asyncio.run(main(temporary, free_port)))
