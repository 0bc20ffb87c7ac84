"""Starts the shop for real, with a supervisor and empty data, and runs an export's reproducer against it.

The shop descends from this process, so that it may be traced without root.
"""

import os
import runpy
import signal
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

bug, *flags = sys.argv[1:]
with tempfile.TemporaryDirectory() as data, socket.socket() as reserved:
    # Nobody else gets a port that is bound, and a server may still listen on it.
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved.bind(("127.0.0.1", 0))
    port = reserved.getsockname()[1]
    loop = f"for _ in 1 2; do {sys.executable} -S -B shop.py 127.0.0.1 {port} & echo $! >{data}/pid; wait; done"
    variables = os.environ | {"BUG": bug, "DATABASE_URL": f"sqlite://{data}/shop.db"}
    supervisor = subprocess.Popen(["/bin/sh", "-c", loop], env=variables, start_new_session=True, stdout=sys.stderr)
    try:
        while supervisor.poll() is None:
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", port)) == 0 and Path(data, "pid").read_text():
                    break
            time.sleep(0.05)
        sys.path.insert(0, "export/real")
        sys.argv = ["reproduce.py", f"http://127.0.0.1:{port}", "--pid", Path(data, "pid").read_text(), *flags]
        runpy.run_path("export/real/reproduce.py", run_name="__main__")
    finally:
        os.killpg(supervisor.pid, signal.SIGKILL)
