"""Gunicorn's settings for recipes.py."""

import os

wsgi_app = "recipes:create_app()"
preload_app = True
keepalive = 75
workers, threads = (3, 1) if os.environ.get("LIMIT") == "sync-workers" else (2, 64)
