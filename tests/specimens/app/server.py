"""A specimen's API: the same actions as REST, links, forms, GraphQL, RPC on one route, or batches."""

import json
import re
import socket
import threading
import time
from typing import Any
from urllib.parse import parse_qsl

from actions import Refusal, knows, perform
from stores import NAME, SPEC, Row, opened

STYLE, LOGIN = SPEC["style"], SPEC["login"]
Reply = tuple[int, Any, dict[str, str]]
# Messages that the next page shows once.
PENDING: list[str] = []


class Request:
    def __init__(self, head: list[str], body: str) -> None:
        self.method, target, _ = head[0].split(" ")
        self.headers = {name.lower(): value for name, _, value in (it.partition(": ") for it in head[1:])}
        path, _, query = target.partition("?")
        self.parts, self.query, self.body = path.split("/")[1:], dict(parse_qsl(query)), body
        self.reply_headers: dict[str, str] = {}

    def ticket(self) -> str:
        cookie = self.headers.get("cookie", "").removeprefix(f"{NAME['ticket']}=")
        return {"cookie": cookie, "header": self.headers.get(f"x-{NAME['ticket']}".lower(), "")}.get(
            LOGIN, self.query.get(NAME["ticket"], "")
        )

    def call(self, action: str, given: Row) -> tuple[int, Row]:
        try:
            if LOGIN != "none" and action != NAME["log_in"] and not knows(self.ticket()):
                raise Refusal(401, "who are you")
            click = self.headers.get(f"x-{NAME['click']}".lower())
            result = perform(action, {**given, "": self.ticket(), **({NAME["click"]: click} if click else {})})
        except Refusal as refusal:
            return refusal.status, {NAME["error"]: str(refusal)}
        except OSError:
            return 503, {NAME["error"]: "try again"}
        if action == NAME["log_in"] and LOGIN == "cookie":
            self.reply_headers["set-cookie"] = f"{NAME['ticket']}={result[NAME['ticket']]}; Path=/"
        return 200, result


def page(value: Any, name: str = "") -> str:
    if isinstance(value, dict):
        return "".join(page(inner, key) for key, inner in value.items())
    if isinstance(value, list):
        return "".join(f"<li>{page(it)}</li>" for it in value)
    return f'<span class="{name}">{value}</span>'


def by_its_path(request: Request) -> Reply:
    given = {**request.query, **dict(zip([NAME["account"]], request.parts[1:], strict=False))}
    if request.method != "GET":
        given |= json.loads(request.body) if STYLE == "rest" else dict(parse_qsl(request.body))
    if request.parts[0] == NAME["door"]:
        return 200, "<html><p>Who are you?", {}
    status, result = request.call(request.parts[0], given)
    is_a_read = request.parts[0] in (NAME["overview"], NAME["index"], NAME["history"])
    if STYLE == "rest" or status == 503:
        return status, result, {}
    if status == 401:
        return 303, "", {"location": f"/{NAME['door']}"}
    if is_a_read:
        messages = [PENDING.pop() for _ in list(PENDING)]
        return status, f"<html>{page({NAME['message']: it}) if (it := ' '.join(messages)) else ''}{page(result)}", {}
    PENDING.append("Saved" if status == 200 else result[NAME["error"]])
    query = "".join(f"?{name}={result[name]}" for name in (NAME["id"], NAME["ticket"]) if name in result)
    return 303, "", {"location": f"/{NAME['overview']}{query}"}


def on_one_route(request: Request) -> Reply:
    """Every error has the status 200."""

    def one(call: Row) -> Row:
        status, result = request.call(call.get(NAME["operation"], ""), call)
        return {NAME["outcome"]: SPEC["outcomes"][status != 200], **(result if status == 200 else {})}

    body = json.loads(request.body)
    if STYLE == "graphql":
        (action,) = re.findall(r"\{ (\w+)", body["query"])
        status, result = request.call(action, body["variables"])
        errors = [{"message": result.get(NAME["error"])}]
        return 200, {"data": {action: result}} if status == 200 else {"data": None, "errors": errors}, {}
    return 200, [one(it) for it in body] if STYLE == "batches" else one(body), {}


def serve(link: socket.socket) -> None:
    with link, link.makefile("rb") as lines:
        head = list(iter(lambda: lines.readline().decode().strip(), ""))
        if not head:
            return
        length = next((int(it[15:]) for it in head if it.lower().startswith("content-length:")), 0)
        request = Request(head, lines.read(length).decode())
        try:
            status, body, headers = (by_its_path if STYLE in ("rest", "forms", "links") else on_one_route)(request)
        except (AttributeError, KeyError, TypeError, ValueError):
            status, body, headers = 400, "", {}
        text = (body if isinstance(body, str) else json.dumps(body)).encode()
        if text.startswith(b"<html>"):
            text = text.decode().replace("<html>", "<html><h1>Übersicht</h1>").encode(SPEC["encoding"])
        headers |= {**request.reply_headers, "content-length": str(len(text)), "connection": "close"}
        fields = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        link.sendall(f"HTTP/1.1 {status} X\r\n{fields}\r\n".encode() + text)


def main() -> None:
    while True:
        try:
            opened().create()
            break
        except OSError:
            time.sleep(0.2)
    with socket.create_server(("0.0.0.0", 8080)) as listener:
        while True:
            threading.Thread(target=serve, args=[listener.accept()[0]], daemon=True).start()


if __name__ == "__main__":
    main()
