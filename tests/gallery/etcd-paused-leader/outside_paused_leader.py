"""Stops the leader of three real members for longer than its leases last, which are renewed through another member.

Usage: python3 outside_paused_leader.py ETCD [TRIES]
It uses the ports 23961 to 23963 and 23991 to 23993 of 127.0.0.1. Exits with 1 if a lease was revoked.
"""

import contextlib
import http.client
import json
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any

TTL, LEASES = 3, 20
CLIENTS = [f"http://127.0.0.1:{23961 + member}" for member in range(3)]
PEERS = [f"http://127.0.0.1:{23991 + member}" for member in range(3)]


def post(member: int, path: str, **body: int) -> Any:
    try:
        connection = http.client.HTTPConnection(CLIENTS[member].removeprefix("http://"), timeout=0.5)
        connection.request("POST", f"/v3/{path}", json.dumps(body))
        return json.load(connection.getresponse())
    except (OSError, ValueError, http.client.HTTPException):
        return {}


def leader() -> int:
    for turn in range(300):
        status = post(turn % 3, "maintenance/status")
        if "leader" in status and status["leader"] == status["header"]["member_id"]:
            return turn % 3
        time.sleep(0.1)
    sys.exit("there is no leader")


def renew(member: int, renewed: dict[int, float], seconds: float) -> int:
    """Notes when each lease was last renewed. Gives the number of those that ended within their time."""
    early, end = 0, time.monotonic() + seconds
    while time.monotonic() < end:
        for lease, last in list(renewed.items()):
            sent = time.monotonic()
            result = post(member, "lease/keepalive", ID=lease).get("result")
            if result and "TTL" in result:
                renewed[lease] = sent
            elif result:
                early += time.monotonic() - last < TTL
                del renewed[lease]
        time.sleep(0.5)
    return early


def start(member: int, directory: str) -> subprocess.Popen[bytes]:
    flags = ["--name", str(member), "--data-dir", f"{directory}/{member}"]
    flags += ["--listen-client-urls", CLIENTS[member], "--advertise-client-urls", CLIENTS[member]]
    flags += ["--listen-peer-urls", PEERS[member], "--initial-advertise-peer-urls", PEERS[member]]
    flags += ["--initial-cluster", ",".join(f"{name}={url}" for name, url in enumerate(PEERS))]
    return subprocess.Popen([sys.argv[1], *flags], stderr=subprocess.DEVNULL)


failed, tries = 0, int(sys.argv[2]) if sys.argv[2:] else 5
with tempfile.TemporaryDirectory() as temporary, contextlib.ExitStack() as stack:
    members = []
    for number in range(3):
        members.append(stack.enter_context(start(number, temporary)))
        stack.callback(members[-1].kill)
    for attempt in range(1, tries + 1):
        old = leader()
        other = (old + 1) % 3
        leases = {attempt * 100 + number: time.monotonic() for number in range(LEASES)}
        for lease_id in leases:
            post(other, "lease/grant", ID=lease_id, TTL=TTL)
        renew(other, leases, 0.5)
        members[old].send_signal(signal.SIGSTOP)
        during = renew(other, leases, TTL + 2)
        members[old].send_signal(signal.SIGCONT)
        # Longer than the 7 s after which a revocation that was dropped makes room for the next.
        after = renew(other, leases, 9)
        print(f"try {attempt}: of {LEASES} leases, {during} ended early in the pause and {after} after it", flush=True)
        failed += after > 0
print(f"leases were revoked early in {failed} of {tries} tries")
sys.exit(int(failed > 0))
