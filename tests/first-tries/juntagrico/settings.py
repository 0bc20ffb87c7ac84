"""The Django project around juntagrico."""

import os

from juntagrico import defaults  # type: ignore[import-not-found]

SECRET_KEY = os.environ["SECRET_KEY"]
ALLOWED_HOSTS = ["*"]
ROOT_URLCONF = "urls"
SITE_ID = 1
INSTALLED_APPS = [
    "juntagrico.apps.JuntagricoAdminConfig",
    "django.contrib.auth",
    "django.contrib.contenttypes",
    "django.contrib.sessions",
    "django.contrib.sites",
    "django.contrib.messages",
    "django.contrib.staticfiles",
    "juntagrico",
    "import_export",
    "impersonate",
    "crispy_forms",
    "crispy_bootstrap4",
    "adminsortable2",
    "polymorphic",
    "django_select2",
    "djrichtextfield",
]
MIDDLEWARE = [
    "django.middleware.security.SecurityMiddleware",
    "whitenoise.middleware.WhiteNoiseMiddleware",
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.common.CommonMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
    "django.middleware.clickjacking.XFrameOptionsMiddleware",
    "impersonate.middleware.ImpersonateMiddleware",
    "django.contrib.sites.middleware.CurrentSiteMiddleware",
]
CONTEXT_PROCESSORS = [
    "django.template.context_processors.request",
    "django.contrib.auth.context_processors.auth",
    "django.contrib.messages.context_processors.messages",
    "juntagrico.context_processors.vocabulary",
]
TEMPLATES = [
    {
        "BACKEND": "django.template.backends.django.DjangoTemplates",
        "APP_DIRS": True,
        "OPTIONS": {"context_processors": CONTEXT_PROCESSORS},
    }
]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": "db",
        "NAME": "juntagrico",
        "USER": "juntagrico",
        "PASSWORD": os.environ.get("DATABASE_PASSWORD"),
    }
}
AUTHENTICATION_BACKENDS = ["juntagrico.util.auth.AuthenticateWithEmail", "django.contrib.auth.backends.ModelBackend"]
LOGIN_REDIRECT_URL = "/"
EMAIL_BACKEND = "juntagrico.backends.email.EmailBackend"
EMAIL_HOST = "mail"
EMAIL_PORT = 1025
LANGUAGE_CODE = "de"
TIME_ZONE = "Europe/Zurich"
STATIC_URL = "/static/"
STATIC_ROOT = os.environ.get("STATIC_ROOT", "/srv/static")
ALLOW_JOB_UNSUBSCRIBE = True
CRISPY_TEMPLATE_PACK = "bootstrap4"
DJRICHTEXTFIELD_CONFIG = defaults.richtextfield_config(LANGUAGE_CODE)
LOGGING = {
    "version": 1,
    "disable_existing_loggers": False,
    "handlers": {"console": {"class": "logging.StreamHandler"}},
    "root": {"handlers": ["console"], "level": "WARNING"},
}
