"""A relay that refuses a mail while it serves another client, and an application that `drops` or `retries` it."""

import smtplib
import socketserver
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

MODE = sys.argv[1]
clients = []


class Relay(socketserver.StreamRequestHandler):
    def handle(self):
        clients.append(self)
        try:
            self.wfile.write(b"220 ready\r\n")
            for line in self.rfile:
                reply = b"250 ok"
                if line.upper().startswith(b"DATA"):
                    self.wfile.write(b"354 go on\r\n")
                    while self.rfile.readline() not in (b".\r\n", b""):
                        pass
                    reply = reply if clients[0] is self else b"451 try later"
                self.wfile.write(reply + b"\r\n")
        finally:
            clients.remove(self)


def is_sent():
    relay = smtplib.SMTP("relay", local_hostname="api")
    try:
        relay.sendmail("shop@example.com", "ann@example.com", "Welcome")
    except smtplib.SMTPDataError:
        return False
    finally:
        relay.close()
    return True


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b"HTTP/1.0 200 OK\r\ncontent-length: 2\r\n\r\n{}")

    def do_POST(self):
        while not is_sent() and MODE == "retries":
            time.sleep(0.2)
        self.do_GET()


if MODE == "relay":
    socketserver.ThreadingTCPServer(("0.0.0.0", 25), Relay).serve_forever()
ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
