"""Makes the tables and juntagrico's own example data, and lets two of its members log in."""

import django  # type: ignore[import-not-found]

django.setup()

from django.contrib.auth.models import User  # type: ignore[import-not-found]
from django.core.management import call_command  # type: ignore[import-not-found]

call_command("migrate")
if not User.objects.exists():
    call_command("generate_testdata")
    for user in User.objects.filter(member__first_name__in=["Boro", "Deepak"]):
        user.set_password("kohlrabi-2027")
        user.save()
        user.member.confirmed = True
        user.member.save()
