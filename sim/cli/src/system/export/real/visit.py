"""Sends the steps of a flow, with the ids, tokens and cookies that the real application gives."""

import copy
import html
import http.client
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlsplit

HERE = Path(__file__).resolve().parent
PATIENCE_S = 60
# In a request, such a number stands for the value of that number, which an earlier reply has.
MARK = re.compile(r"73910(\d{5})01937")

Json = Any


@dataclass
class Reply:
    # None if the connection has failed.
    status: int | None = None
    headers: list[tuple[str, str]] = field(default_factory=list)
    text: str = ""

    def all(self, name: str) -> list[str]:
        return [value for own, value in self.headers if own.lower() == name.lower()]

    def values(self) -> list[str]:
        """Its status, and the values of JSON, the texts of a page, or its lines."""
        if self.status is None or self.status >= 300:
            return [str(self.status)]
        try:
            return [str(self.status), *leaves(json.loads(self.text))]
        except ValueError:
            is_page = self.text.lstrip("\ufeff \r\n\t").startswith("<")
            return [str(self.status), *(texts_of(self.text) if is_page else self.text.splitlines())]


def spelling(value: Json) -> str:
    return value if isinstance(value, str) else json.dumps(value, separators=(",", ":"))


def leaves(value: Json) -> Iterator[str]:
    if isinstance(value, dict | list):
        for inner in value.values() if isinstance(value, dict) else value:
            yield from leaves(inner)
    else:
        yield spelling(value)


def texts_of(page: str) -> Iterator[str]:
    """Each with the value of its field, as the simulation has compared them."""
    for tag, text in re.findall(r"<([^<>]*)>([^<]*)", re.sub(r"(?is)<(script|style)\b.*?</\1", r"</\1", page)):
        is_shown = tag.lower().startswith("input") and not re.search(r""" type=["']?hidden""", tag)
        value = re.search(r""" value=(?:["']([^"']*)|([^ ]*))""", tag) if is_shown else None
        mark = next((word for word in (" checked", " selected") if word in tag), "")
        if words := f"{(value[1] or value[2] or '') if value else ''}{mark} {text}".split():
            yield " ".join(words)


def captured(pattern: str, text: str) -> str | None:
    found = re.search(pattern, text)
    return found and next((group for group in found.groups() if group is not None), found[0])


def extracted(place: Json, reply: Reply, cookies: dict[str, str]) -> str | None:
    if isinstance(place, str):
        try:
            value = json.loads(reply.text)
            for key in place.split("/")[1:]:
                value = value[int(key) if isinstance(value, list) else key.replace("~1", "/").replace("~0", "~")]
        except (ValueError, LookupError, TypeError):
            return None
        return None if value is None else spelling(value)
    if "status" in place:
        return str(reply.status)
    if "cookie" in place:
        return cookies.get(place["cookie"])
    if "header" in place:
        found = (captured(place["pattern"] or "(.*)", value) for value in reply.all(place["header"]))
        return next((value for value in found if value is not None), None)
    text = captured(place["pattern"], reply.text)
    return text and html.unescape(text) if "ml" in "".join(reply.all("content-type")) else text


@dataclass
class Visitor:
    """What the replies so far have left with the users."""

    url: str
    steps: dict[str, Json]
    values: dict[int, str] = field(default_factory=dict)
    cookies: dict[int, dict[str, str]] = field(default_factory=dict)

    def twin(self) -> "Visitor":
        return Visitor(self.url, self.steps, dict(self.values), copy.deepcopy(self.cookies))

    def name(self, step: int) -> str:
        return str(self.steps[str(step)]["name"])

    def fill(self, text: str, place: str) -> str:
        """`text` has a character for each byte. A value is escaped as its `place` needs."""

        def value(mark: re.Match[str]) -> str:
            own = self.values[int(mark[1])]
            if place == "path" and mark.start() == 1 and re.match(r"/|https?://", own):
                return urlsplit(own)._replace(scheme="", netloc="").geturl()[1:]
            if place == "path" or "urlencoded" in place:
                return quote(own, safe="")
            own = json.dumps(own)[1:-1] if "json" in place else html.escape(own) if "xml" in place else own
            return own.encode().decode("latin-1")

        return MARK.sub(value, text)

    def request(self, step: int) -> tuple[str, str, dict[str, str], bytes] | None:
        """Its method, path, headers and body; None if it lacks a value."""
        head, _, body = (HERE / "steps" / f"{step}.http").read_bytes().decode("latin-1").partition("\r\n\r\n")
        if any(int(number) not in self.values for number in MARK.findall(head + body)):
            return None
        first, *lines = head.split("\r\n")
        (method, path, _), fields = first.split(" "), (self.fill(line, "").split(": ", 1) for line in lines)
        headers = {name.lower(): value for name, value in fields}
        recorded = dict(pair.split("=", 1) for pair in headers.pop("cookie", "").split("; ") if "=" in pair)
        if cookies := recorded | self.cookies.get(self.steps[str(step)]["user"], {}):
            headers["cookie"] = "; ".join(f"{name}={value}" for name, value in cookies.items())
        headers = {name: value for name, value in headers.items() if name not in ("content-length", "accept-encoding")}
        body = self.fill(body, headers.get("content-type", ""))
        return method, self.fill(path, "path"), headers, body.encode("latin-1")

    def send(self, step: int) -> Reply | None:
        """None if it lacks a value."""
        if (request := self.request(step)) is None:
            return None
        (method, path, headers, body), about = request, self.steps[str(step)]
        reply = self.exchange(about["user"], method, path, headers, body)
        for _ in range(20 if about["follows_redirects"] else 0):
            if reply.status not in (301, 302, 303) or not reply.all("location"):
                break
            path = urlsplit(reply.all("location")[0])._replace(scheme="", netloc="").geturl()
            kept = {name: value for name, value in headers.items() if not name.startswith("content-")}
            jar = "; ".join(f"{name}={value}" for name, value in self.cookies[about["user"]].items())
            reply = self.exchange(about["user"], "GET", path, kept | ({"cookie": jar} if jar else {}), b"")
        found = {number: extracted(place, reply, self.cookies[about["user"]]) for number, place in about["gives"]}
        self.values |= {number: value for number, value in found.items() if value is not None}
        return reply

    def exchange(self, user: int, method: str, path: str, headers: dict[str, str], body: bytes) -> Reply:
        url, cookies = urlsplit(self.url), self.cookies.setdefault(user, {})
        kind = http.client.HTTPSConnection if url.scheme == "https" else http.client.HTTPConnection
        connection = kind(url.netloc, timeout=PATIENCE_S)
        try:
            connection.request(method, path, body or None, headers)
            response = connection.getresponse()
            reply = Reply(response.status, response.getheaders(), response.read().decode(errors="replace"))
        except (OSError, http.client.HTTPException):
            return Reply()
        finally:
            connection.close()
        for cookie in reply.all("set-cookie"):
            name, _, value = cookie.split(";")[0].strip().partition("=")
            cookies[name] = value
            if re.search(r"(?i)max-age=(0|-)|expires=[^;]*\b19\d\d", cookie):
                del cookies[name]
        return reply
