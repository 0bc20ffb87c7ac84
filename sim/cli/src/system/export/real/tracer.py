"""Lets one statement, or one change of a file, go wrong in real processes. It uses ptrace, on Linux 5.6 on x86-64."""

import contextlib
import ctypes
import os
import re
import signal
import socket
import struct
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

POKEUSER, SYSCALL, SEIZE, INTERRUPT, GET_SYSCALL_INFO = 6, 24, 0x4206, 0x4207, 0x420E
# TRACESYSGOOD, and TRACEFORK, TRACEVFORK, TRACECLONE and TRACEEXEC.
OPTIONS = 0x1F
ALL_OF_THIS_THREAD = 0x40000000 | 0x20000000
RAX, ORIG_RAX = 80, 120
PIDFD_GETFD = 438
OUTAGE_S = 3.0

# System calls by their numbers. Each change of a file has its kind, and the argument that names the file.
WRITE, WRITEV, SENDTO, SENDMSG = 1, 20, 44, 46
BY_DESCRIPTOR = {"write": (1, 18, 20, 296, 328), "sync": (74, 75), "change": (77, 91, 93, 285)}
BY_PATH = {82: ("rename", 1), 264: ("rename", 3), 316: ("rename", 3), 86: ("change", 1), 88: ("change", 1)}
BY_PATH |= {number: ("change", 0) for number in (76, 83, 84, 85, 87, 90, 92)}
BY_PATH |= {number: ("change", 1) for number in (258, 260, 263, 268)} | {265: ("change", 3), 266: ("change", 2)}
OPENS = {2: 0, 257: 1}

LIBC = ctypes.CDLL(None, use_errno=True)
LIBC.ptrace.argtypes = [ctypes.c_long] * 4


@dataclass(frozen=True)
class Aim:
    """The `nth` statement or change that is like `shape`, counted from the beginning of a request."""

    how: str
    shape: str
    nth: int
    # Where a statement goes; None for a file.
    port: int | None


def ptrace(request: int, thread: int, address: int = 0, data: int = 0) -> None:
    if LIBC.ptrace(request, thread, address, data) < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def threads_of(process: int) -> Iterator[int]:
    """Those of its descendants too."""
    for task in Path(f"/proc/{process}/task").glob("*"):
        yield int(task.name)
        with contextlib.suppress(OSError):
            for child in (task / "children").read_text().split():
                yield from threads_of(int(child))


def command_lines() -> dict[int, bytes]:
    found = {}
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            found[int(file.parent.name)] = file.read_bytes()
    return found


def process_of(thread: int) -> int:
    return int(Path(f"/proc/{thread}/status").read_text().split("Tgid:")[1].split()[0])


def memory(thread: int, address: int, length: int) -> bytes:
    with open(f"/proc/{thread}/mem", "rb", buffering=0) as file:
        return os.pread(file.fileno(), length, address)


def gathered(thread: int, vector: int, count: int) -> bytes:
    return b"".join(memory(thread, *part) for part in struct.iter_unpack("QQ", memory(thread, vector, 16 * count)))


def payload(thread: int, number: int, arguments: list[int]) -> bytes:
    if number == SENDMSG:
        return gathered(thread, *struct.unpack("QQ", memory(thread, arguments[1] + 16, 16)))
    return (gathered if number == WRITEV else memory)(thread, arguments[1], arguments[2])


def socket_of(thread: int, descriptor: int) -> socket.socket:
    """The very connection that the program has."""
    process = os.pidfd_open(process_of(thread))
    own = LIBC.syscall(PIDFD_GETFD, process, descriptor, 0)
    os.close(process)
    if own < 0:
        raise OSError(ctypes.get_errno(), "cannot share a socket")
    return socket.socket(fileno=own)


def change_of_a_file(thread: int, number: int, arguments: list[int]) -> tuple[str, str] | None:
    """Its kind and its path."""

    def path(place: int) -> str:
        return os.fsdecode(memory(thread, arguments[place], 4096).split(b"\0")[0])

    for kind, numbers in BY_DESCRIPTOR.items():
        if number in numbers:
            return kind, os.readlink(f"/proc/{thread}/fd/{arguments[0]}")
    if number in BY_PATH:
        return BY_PATH[number][0], path(BY_PATH[number][1])
    if number in OPENS:
        name, flags = path(OPENS[number]), arguments[OPENS[number] + 1]
        exists = os.path.exists(f"/proc/{thread}/{'root' if name.startswith('/') else 'cwd'}/{name}")
        if flags & (os.O_TRUNC if exists else os.O_CREAT):
            return "change", name
    return None


def is_like_a_change(shape: str, kind: str, path: str) -> bool:
    """The data may be in another directory here, so only the last part of a path counts."""
    wanted, _, whole = shape.partition(" ")
    name = re.escape(whole.rsplit("/", 1)[-1]).replace(r"\*", ".+")
    return kind == wanted and re.fullmatch(name, path.rsplit("/", 1)[-1]) is not None


def is_like_a_statement(shape: str, text: bytes) -> bool:
    """A shape lacks the values of its statement, and may lack a part of its words."""
    words = iter(re.findall(r"[a-z_]\w*", text.decode("latin-1").lower()))
    return all(word in words for word in re.findall(r"[a-z_]\w*", re.sub(r"\w*…", "", shape.lower())))


def executed(data: bytes, prepared: dict[bytes, bytes]) -> bytes:
    """The statements that these messages of PostgreSQL run. Anything else stays as it is."""
    texts, rest = [], data
    while rest:
        length = int.from_bytes(rest[1:5], "big")
        if not (rest[:1].isalpha() and 4 <= length < len(rest)):
            return data
        kind, fields, rest = rest[:1], rest[5 : 1 + length].split(b"\0") + [b""], rest[1 + length :]
        if kind == b"P":
            prepared[fields[0]] = fields[1]
        texts += [fields[0]] if kind == b"Q" else [prepared.get(fields[1], b"")] if kind == b"B" else []
    return b"; ".join(texts)


class Tracer(threading.Thread):
    """It follows a process and its descendants from its start until `is_done`, and strikes once when it `is_armed`."""

    def __init__(self, process: int, aim: Aim) -> None:
        super().__init__(daemon=True)
        self.process, self.aim, self.count = process, aim, 0
        self.is_attached, self.is_armed, self.has_struck, self.may_go_on, self.is_done = (
            threading.Event() for _ in range(5)
        )
        self.error: OSError | None = None
        self.caught = ""
        self.earlier = command_lines()
        self.prepared: dict[str, dict[bytes, bytes]] = {}
        # By thread, the result of a call that was skipped.
        self.results: dict[int, int] = {}
        self.held_thread: int | None = None
        # The name of the socket that is held up, that socket, and what waits for it.
        self.held_data: tuple[str, socket.socket, bytearray] | None = None
        self.outage: tuple[object, float] = (None, 0.0)

    def run(self) -> None:
        try:
            ptrace(SEIZE, self.process, 0, OPTIONS)
        except OSError as error:
            self.error = error
        for thread in [] if self.error else list(threads_of(self.process)):
            # It may have ended, or be traced as a new child.
            with contextlib.suppress(OSError):
                if thread != self.process:
                    ptrace(SEIZE, thread, 0, OPTIONS)
                ptrace(INTERRUPT, thread)
        self.is_attached.set()
        # Linux lets all go when this thread ends.
        with contextlib.suppress(ChildProcessError):
            while not self.error and (self.results or not self.is_done.is_set() or self.is_holding()):
                self.serve()

    def has_a_successor(self) -> bool:
        """Whether a new process has the command line of the traced one."""
        own = self.earlier.get(self.process)
        return any(line == own and it not in self.earlier for it, line in command_lines().items())

    def is_holding(self) -> bool:
        return self.held_thread is not None or self.held_data is not None

    def serve(self) -> None:
        if self.may_go_on.is_set():
            self.let_go()
        thread, status = os.waitpid(-1, ALL_OF_THIS_THREAD | (os.WNOHANG if self.is_holding() else 0))
        if thread == 0:
            time.sleep(0.001)
        elif os.WIFSTOPPED(status):
            stop = os.WSTOPSIG(status)
            is_a_call = stop == signal.SIGTRAP | 0x80
            # A call may name a bad address or descriptor, and a thread may be killed at any time.
            with contextlib.suppress(OSError):
                if is_a_call:
                    self.look_at(thread)
            with contextlib.suppress(ProcessLookupError):
                if thread != self.held_thread:
                    ptrace(SYSCALL, thread, 0, 0 if is_a_call or status >> 16 else stop)

    def let_go(self) -> None:
        with contextlib.suppress(OSError):
            if self.held_thread is not None:
                ptrace(SYSCALL, self.held_thread)
            if self.held_data is not None:
                with self.held_data[1] as connection:
                    connection.sendall(self.held_data[2])
        self.held_thread, self.held_data = None, None

    def look_at(self, thread: int) -> None:
        info = ctypes.create_string_buffer(88)
        ptrace(GET_SYSCALL_INFO, thread, len(info), ctypes.addressof(info))
        if info.raw[0] != 1:
            if thread in self.results:
                ptrace(POKEUSER, thread, RAX, self.results.pop(thread))
            return
        number, *arguments = struct.unpack_from("7Q", info.raw, 24)
        if self.aim.port is None:
            change = change_of_a_file(thread, number, arguments)
            if change and is_like_a_change(self.aim.shape, *change) and self.is_its_turn(" ".join(change)):
                self.strike_at_a_file(thread)
        elif number in (WRITE, WRITEV, SENDTO, SENDMSG):
            name = os.readlink(f"/proc/{thread}/fd/{arguments[0]}")
            if name.startswith("socket:"):
                self.hear(thread, name, arguments[0], payload(thread, number, arguments))

    def is_its_turn(self, words: str) -> bool:
        self.count += self.is_armed.is_set()
        self.caught = words if self.count == self.aim.nth else self.caught
        return self.count == self.aim.nth

    def strike_at_a_file(self, thread: int) -> None:
        if self.aim.how == "crash":
            self.kill()
        else:
            self.held_thread = thread
        self.has_struck.set()

    def kill(self) -> None:
        for thread in list(threads_of(self.process)):
            with contextlib.suppress(OSError):
                os.kill(thread, signal.SIGKILL)

    def skip(self, thread: int, data: bytes) -> None:
        """The program takes the data for sent."""
        ptrace(POKEUSER, thread, ORIG_RAX, -1)
        self.results[thread] = len(data)

    def hear(self, thread: int, name: str, descriptor: int, data: bytes) -> None:
        text = executed(data, self.prepared.setdefault(name, {}))
        if self.held_data is not None and self.held_data[0] == name:
            self.held_data[2].extend(data)
            self.skip(thread, data)
            return
        if not self.is_armed.is_set():
            return
        with socket_of(thread, descriptor) as connection:
            peer = connection.getpeername()
            if peer == self.outage[0] and time.monotonic() < self.outage[1]:
                connection.shutdown(socket.SHUT_RDWR)
            is_unread = self.aim.shape in ("a request", "a mail")
            fits = peer[1:2] == (self.aim.port,) if is_unread else is_like_a_statement(self.aim.shape, text)
            if fits and self.is_its_turn(re.sub(r"[^ -~]+", " ", text.decode("latin-1"))[:200]):
                self.strike_at_a_statement(thread, name, connection, data)
                self.has_struck.set()

    def strike_at_a_statement(self, thread: int, name: str, connection: socket.socket, data: bytes) -> None:
        self.skip(thread, data)
        if self.aim.how in ("race", "hold"):
            # `dup` of a socket would make it blocking, for the program too.
            self.held_data = (name, socket.socket(fileno=os.dup(connection.fileno())), bytearray(data))
        elif self.aim.how == "crash":
            self.kill()
        elif self.aim.how == "outage":
            self.outage = (connection.getpeername(), time.monotonic() + OUTAGE_S)
            connection.shutdown(socket.SHUT_RDWR)
        else:
            connection.sendall(data)
            # The server has its time to answer, and the program never sees that.
            time.sleep(1)
            with contextlib.suppress(BlockingIOError):
                while connection.recv(1 << 16, socket.MSG_DONTWAIT):
                    pass
            connection.shutdown(socket.SHUT_RDWR)
