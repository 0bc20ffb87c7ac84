"""A site around the reusable application of Django that $APPLICATION names. It has only settings, URLs and one webhook.

  django_site.py fill                  migrates, and makes two accounts
  django_site.py gunicorn|celery …     runs that program
  django_site.py COMMAND …             runs a command of Django
"""

import os
import runpy
import sys
from decimal import Decimal
from importlib import import_module

APP = os.environ["APPLICATION"]
SECRET_KEY = "only-for-tests"
ALLOWED_HOSTS = ["*"]
ROOT_URLCONF = "django_site"
LOGIN_URL = "/admin/login/"
SITE_ID = 1
STATIC_URL = "/static/"
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
DATABASE: dict[str, object] = {"ENGINE": "django.db.backends.postgresql", "HOST": "db", "NAME": "postgres"}
DATABASES = {"default": DATABASE | {"USER": "postgres", "ATOMIC_REQUESTS": APP == "django_yubin"}}
INSTALLED_APPS = [*(f"django.contrib.{it}" for it in "admin auth contenttypes sessions messages sites".split()), APP]
MIDDLEWARE = [
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
]
PROCESSORS = [
    "django.template.context_processors.request",
    "django.contrib.auth.context_processors.auth",
    "django.contrib.messages.context_processors.messages",
]
ENGINE = "django.template.backends.django.DjangoTemplates"
TEMPLATES = [{"BACKEND": ENGINE, "APP_DIRS": True, "OPTIONS": {"context_processors": PROCESSORS}}]
EMAIL_HOST = "mail"
EMAIL_BACKEND = {
    "django_yubin": "django_yubin.backends.QueuedEmailBackend",
    "mailer": "mailer.backend.DbBackend",
}.get(APP, "django.core.mail.backends.dummy.EmailBackend")
Q_CLUSTER = {"workers": 1, "timeout": 30, "retry": 60, "orm": "default", "poll": 1}

if APP == "plans":
    INSTALLED_APPS += ["ordered_model", "sequences.apps.SequencesConfig"]
    PLANS_CURRENCY, PLANS_TAX, PLANS_TAX_COUNTRY = "EUR", Decimal(23), "PL"
    PLANS_TAXATION_POLICY = "plans.taxation.eu.EUTaxationPolicy"
    ISSUER = {"name": "Shop", "street": "1 High Street", "zipcode": "111", "city": "Lodz", "country": "PL"}
    PLANS_INVOICE_ISSUER = {f"issuer_{key}": it for key, it in (ISSUER | {"tax_number": "PL123456789"}).items()}


def __getattr__(name: str) -> object:
    """The URLs and Celery's application can be made only after the settings have been read."""
    if name == "app":
        return import_module("celery").Celery(include=[f"{APP}.tasks"])
    if name != "urlpatterns":
        raise AttributeError(name)
    urls, admin = import_module("django.urls"), import_module("django.contrib.admin")
    own = [urls.path("", urls.include("plans.urls" if APP == "plans" else "django.contrib.auth.urls"))]
    webhook = import_module("django.views.decorators.csrf").csrf_exempt(complete_an_order)
    return [urls.path("admin/", admin.site.urls), urls.path("paid/<int:order>/", webhook), *own]


def complete_an_order(_: object, order: int) -> object:
    """django-plans leaves it to the webhook of a payment provider to make this call."""
    import_module("plans.models").Order.objects.get(pk=order).complete_order()
    return import_module("django.http").JsonResponse({})


def fill() -> None:
    import_module("django").setup()
    import_module("django.core.management").call_command("migrate", verbosity=0)
    if APP == "plans":
        models = import_module("plans.models")
        plan = models.Plan.objects.create(name="Basic", available=True, visible=True, default=True)
        month = models.Pricing.objects.create(name="Month", period=30)
        models.PlanPricing.objects.create(plan=plan, pricing=month, price=10)
    for name in ("ann", "bob"):
        users = import_module("django.contrib.auth.models").User.objects
        users.create_superuser(name, f"{name}@example.test", "open-sesame")


if __name__ == "__main__":
    os.environ["DJANGO_SETTINGS_MODULE"], sys.dont_write_bytecode = "django_site", True
    if sys.argv[1] == "fill":
        fill()
    else:
        runpy.run_module(sys.argv.pop(1) if sys.argv[1] in ("gunicorn", "celery") else "django", run_name="__main__")
