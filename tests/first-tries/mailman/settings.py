"""mailman-web with Postorius alone: there is no archiver."""

import os

from mailman_web.settings import base  # type: ignore[import-not-found]
from mailman_web.settings.base import *  # type: ignore[import-not-found]  # noqa: F403
from mailman_web.settings.mailman import *  # type: ignore[import-not-found]  # noqa: F403

SECRET_KEY = os.environ["SECRET_KEY"]
ALLOWED_HOSTS = ["*"]
ROOT_URLCONF = "urls"
INSTALLED_APPS = [name for name in base.INSTALLED_APPS if name not in {"hyperkitty", "haystack", "django_q"}]
base.TEMPLATES[0]["OPTIONS"]["context_processors"].remove("hyperkitty.context_processors.common")
MIDDLEWARE = ["whitenoise.middleware.WhiteNoiseMiddleware", *base.MIDDLEWARE]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": "db",
        "NAME": "mailmanweb",
        "USER": "mailman",
        "PASSWORD": os.environ.get("DATABASE_PASSWORD"),
    }
}
MAILMAN_REST_API_URL = "http://core:8001"
POSTORIUS_TEMPLATE_BASE_URL = "http://web:8000"
ACCOUNT_DEFAULT_HTTP_PROTOCOL = "http"
HYPERKITTY_ENABLE_GRAVATAR = False
EMAIL_HOST = "mail"
EMAIL_PORT = 1025
DEFAULT_FROM_EMAIL = "postorius@lists.example.org"
STATIC_ROOT = os.environ.get("STATIC_ROOT", "/srv/static")
LOGGING = {
    "version": 1,
    "disable_existing_loggers": False,
    "handlers": {"console": {"class": "logging.StreamHandler"}},
    "root": {"handlers": ["console"], "level": "WARNING"},
}
