"""Makes the tables of the web interface and the site's administrator, as `migrate` and `createsuperuser` do."""

import django  # type: ignore[import-not-found]

django.setup()

from allauth.account.models import EmailAddress  # type: ignore[import-not-found]
from django.contrib.auth.models import User  # type: ignore[import-not-found]
from django.core.management import call_command  # type: ignore[import-not-found]

call_command("migrate")
if not User.objects.exists():
    user = User.objects.create_superuser("alice", "alice@example.org", "kohlrabi-2027")
    EmailAddress.objects.create(user=user, email=user.email, primary=True, verified=True)
