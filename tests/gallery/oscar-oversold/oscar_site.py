"""A shop on Oscar, with the settings of its manual. Its arguments are the database's host, and its own or `fill`."""

import os
import sys

import django  # type: ignore[import-not-found]
import oscar.defaults  # type: ignore[import-not-found]
from django.apps import apps  # type: ignore[import-not-found]
from django.conf import settings  # type: ignore[import-not-found]
from django.core import management, wsgi  # type: ignore[import-not-found]
from django.core.servers import basehttp  # type: ignore[import-not-found]

database, host = sys.argv[1:]
defaults = {name: value for name, value in vars(oscar.defaults).items() if name.isupper()}
settings.configure(
    **defaults | {"OSCAR_ALLOW_ANON_CHECKOUT": True},
    INSTALLED_APPS=oscar.INSTALLED_APPS,
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
        "django.contrib.messages.middleware.MessageMiddleware",
        "oscar.apps.basket.middleware.BasketMiddleware",
    ],
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.postgresql",
            "HOST": database,
            "NAME": "postgres",
            "USER": "postgres",
            "ATOMIC_REQUESTS": True,
        }
    },
    TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True}],
    HAYSTACK_CONNECTIONS={"default": {"ENGINE": "haystack.backends.simple_backend.SimpleEngine"}},
    EMAIL_BACKEND="django.core.mail.backends.dummy.EmailBackend",
    ROOT_URLCONF=__name__,
    STATIC_URL="/static/",
    ALLOWED_HOSTS=["*"],
    SECRET_KEY="only-for-tests",
    SITE_ID=1,
)
django.setup()


def fill() -> None:
    """Creates 100 tickets with one of each in stock, and an offer that may be used five times."""
    # Creating the tables from the models takes a fraction of the time of the migrations.
    settings.MIGRATION_MODULES = {app.label: None for app in apps.get_app_configs()}
    management.call_command("migrate", run_syncdb=True, verbosity=0, skip_checks=True)

    def create(model: str, **fields: object) -> object:
        return apps.get_model(model).objects.create(**fields)

    tickets = create("catalogue.ProductClass", name="Tickets", requires_shipping=False)
    partner = create("partner.Partner", name="Box office")
    for seat in range(1, 101):
        product = create("catalogue.Product", title=f"Seat {seat}", product_class=tickets)
        create("partner.StockRecord", product=product, partner=partner, partner_sku=seat, price=10, num_in_stock=1)
    everything = create("offer.Range", name="Everything", includes_all_products=True)
    condition = create("offer.Condition", range=everything, type="Count", value=1)
    benefit = create("offer.Benefit", range=everything, type="Percentage", value=50)
    create("offer.ConditionalOffer", name="Early", condition=condition, benefit=benefit, max_global_applications=5)


if host == "fill":
    fill()
else:
    urlpatterns = apps.get_app_config("oscar").urls[0]
    basehttp.run(host, int(os.environ.get("PORT", 8000)), wsgi.get_wsgi_application(), threading=True)
