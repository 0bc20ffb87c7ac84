"""Sends one request and prints the body of its reply, so that the tests of `record` need no curl."""

import argparse
import sys
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import urlsplit

parser = argparse.ArgumentParser()
parser.add_argument("url", type=urlsplit)
parser.add_argument("--json", help="post this as JSON")
parser.add_argument("--form", help="post this as a form; - is standard input")
parser.add_argument("--header", help="NAME: VALUE")
parser.add_argument("--with-cookie", action="store_true", help="send the cookie that was set last")
parser.add_argument("--show", help="print this header of the reply in place of its body")
options = parser.parse_args()

jar = Path("jar")
headers = dict([options.header.split(": ")] if options.header else [])
body = None
if options.json:
    body, headers["Content-Type"] = options.json.encode(), "application/json"
if options.form:
    body = sys.stdin.buffer.read() if options.form == "-" else options.form.encode()
    headers["Content-Type"] = "application/x-www-form-urlencoded"
if options.with_cookie:
    headers["Cookie"] = jar.read_text()

connection = HTTPConnection(options.url.netloc)
target = options.url._replace(scheme="", netloc="").geturl()
connection.request("POST" if body else "GET", target, body, headers)
reply = connection.getresponse()
if cookie := reply.getheader("Set-Cookie"):
    jar.write_text(cookie.split(";")[0])
if reply.status >= 400:
    sys.exit(f"the reply has the status {reply.status}")
if options.show:
    print(reply.getheader(options.show))
else:
    sys.stdout.buffer.write(reply.read())
