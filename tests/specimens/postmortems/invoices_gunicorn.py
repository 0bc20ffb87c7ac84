"""Gunicorn's settings for invoices.py."""

import os

wsgi_app = "invoices:create_app()"
threads = 24
# With threads, this watches only the worker's main loop. Each wait of a request has a limit of its own.
timeout = 0
graceful_timeout = 0 if os.environ.get("BUG") == "no-grace" else 55
