"""Lets a defragmentation of a real etcd run out of space, and compares what is free before and after.

Usage: unshare --mount --map-root-user python3 outside_failed_defrag.py ETCD
It mounts a tmpfs of 160 MiB, and uses the ports 23971 and 23981 of 127.0.0.1. Exits with 1 if the file stays.
"""

import base64
import http.client
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

CLIENT, PEER = "http://127.0.0.1:23971", "http://127.0.0.1:23981"
VALUE = base64.b64encode(os.urandom(256 << 10)).decode()


def post(path: str, **body: str) -> str:
    """Gives "ok" or the error."""
    try:
        connection = http.client.HTTPConnection(CLIENT.removeprefix("http://"), timeout=20)
        connection.request("POST", f"/v3/{path}", json.dumps(body))
        reply = connection.getresponse()
        return "ok" if reply.status == 200 else reply.read().decode()
    except (OSError, ValueError, http.client.HTTPException) as error:
        return repr(error)


def put(count: int) -> str:
    for _ in range(count):
        if (answer := post("kv/put", key="aw==", value=VALUE)) != "ok":
            return answer
    time.sleep(1)
    return "ok"


def attempt(disk: str, defragment: bool) -> bool:
    flags = ["--data-dir", f"{disk}/etcd", "--listen-client-urls", CLIENT, "--advertise-client-urls", CLIENT]
    flags += ["--listen-peer-urls", PEER, "--initial-advertise-peer-urls", PEER]
    etcd = subprocess.Popen([sys.argv[1], *flags, "--initial-cluster", f"default={PEER}"], stderr=subprocess.DEVNULL)
    try:
        for _ in range(100):
            if post("kv/range", key="aw==") == "ok":
                break
            time.sleep(0.2)
        print(f"96 puts: {put(96)}; {shutil.disk_usage(disk).free >> 10} KiB are free")
        if defragment:
            print(f"defragment: {post('maintenance/defragment')}")
        left = list(pathlib.Path(disk).glob("etcd/member/snap/db.tmp.*"))
        print(f"left: {[it.name for it in left]}; {shutil.disk_usage(disk).free >> 10} KiB are free")
        print(f"8 more puts: {put(8)}; exit code of etcd: {etcd.poll()}")
        return bool(left)
    finally:
        etcd.kill()
        etcd.wait()
        shutil.rmtree(f"{disk}/etcd")


with tempfile.TemporaryDirectory() as directory:
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=160m", "tmpfs", directory], check=True)
    try:
        print("Without a defragmentation:")
        attempt(directory, defragment=False)
        print("With one:")
        stays = attempt(directory, defragment=True)
    finally:
        subprocess.run(["umount", directory], check=True)
sys.exit(int(stays))
