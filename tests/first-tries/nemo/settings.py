"""NEMO with PostgreSQL, logins through LDAP, and its static files from WhiteNoise."""

import os

SECRET_KEY = os.environ["SECRET_KEY"]
ALLOWED_HOSTS = ["*"]
SERVER_DOMAIN = "http://nemo.test"
ROOT_URLCONF = "NEMO.urls"
WSGI_APPLICATION = "NEMO.wsgi.application"
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
ALLOW_CONDITIONAL_URLS = True
INTERLOCKS_ENABLED = False
INSTALLED_APPS = [
    "django.contrib.auth",
    "django.contrib.contenttypes",
    "django.contrib.sessions",
    "django.contrib.messages",
    "django.contrib.staticfiles",
    "django.contrib.admin",
    "django.contrib.humanize",
    "NEMO",
    "rest_framework",
    "django_filters",
    "mptt",
    "auditlog",
]
MIDDLEWARE = [
    "django.middleware.security.SecurityMiddleware",
    "whitenoise.middleware.WhiteNoiseMiddleware",
    "django.middleware.common.CommonMiddleware",
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
    "NEMO.middleware.DeviceDetectionMiddleware",
    "NEMO.middleware.SessionTimeout",
    "NEMO.middleware.ImpersonateMiddleware",
    "NEMO.middleware.NEMOAuditlogMiddleware",
]
CONTEXT_PROCESSORS = [
    "NEMO.context_processors.show_logout_button",
    "NEMO.context_processors.base_context",
    "django.contrib.auth.context_processors.auth",
    "django.contrib.messages.context_processors.messages",
    *(f"django.template.context_processors.{name}" for name in ("debug", "media", "static", "tz", "request")),
]
TEMPLATES = [
    {
        "BACKEND": "django.template.backends.django.DjangoTemplates",
        "APP_DIRS": True,
        "OPTIONS": {"context_processors": CONTEXT_PROCESSORS},
    }
]
REST_FRAMEWORK = {"DEFAULT_PERMISSION_CLASSES": ["NEMO.permissions.DjangoModelPermissions"]}
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": "db",
        "NAME": "nemo",
        "USER": "nemo",
        "PASSWORD": os.environ.get("DATABASE_PASSWORD"),
    }
}
AUTH_USER_MODEL = "NEMO.User"
AUTHENTICATION_BACKENDS = ["NEMO.views.authentication.LDAPAuthenticationBackend"]
LDAP_SERVERS = [
    {"url": "ldap", "port": 1389, "use_ssl": False, "bind_as_authentication": False, "base_dn": "dc=nemo,dc=test"}
]
LOGIN_URL = LOGIN_REDIRECT_URL = "login"
EMAIL_HOST = "mail"
EMAIL_PORT = 1025
SERVER_EMAIL = DEFAULT_FROM_EMAIL = "nemo@nemo.test"
USE_I18N = False
TIME_ZONE = "UTC"
DATETIME_FORMAT = "l, F jS, Y @ g:i A"
DATETIME_INPUT_FORMATS = ["%m/%d/%Y %I:%M %p"]
DATE_INPUT_FORMATS = ["%m/%d/%Y"]
TIME_INPUT_FORMATS = ["%I:%M %p"]
STATIC_URL = "/static/"
STATIC_ROOT = os.environ.get("STATIC_ROOT", "/srv/static")
MEDIA_URL = "/media/"
MEDIA_ROOT = "/media"
LOGGING = {
    "version": 1,
    "disable_existing_loggers": False,
    "handlers": {"console": {"class": "logging.StreamHandler"}},
    "root": {"handlers": ["console"], "level": "WARNING"},
}
