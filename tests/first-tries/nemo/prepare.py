"""Makes the tables, and what an administrator enters first: two users, their project, a tool and a supply."""

from pathlib import Path

import django  # type: ignore[import-not-found]

django.setup()

from django.core.management import call_command  # type: ignore[import-not-found]
from NEMO import models  # type: ignore[import-not-found]

call_command("migrate")
if not models.User.objects.exists():
    account = models.Account.objects.create(name="Nautilus")
    project = models.Project.objects.create(name="Pearls", application_identifier="P1", account=account)
    people = [
        models.User.objects.create(
            username=first.lower(),
            first_name=first,
            last_name=last,
            email=f"{first.lower()}@nemo.test",
            is_staff=is_staff,
            training_required=False,
        )
        for first, last, is_staff in [("Pierre", "Aronnax", True), ("Ned", "Land", False)]
    ]
    models.Tool.objects.create(
        name="Dicing saw",
        _category="Cutting",
        _operational=True,
        _primary_owner=people[0],
        _location="Room 1",
        _phone_number="100",
        _operation_mode=2,  # Hybrid: reservations and a wait list
    )
    for person in people:
        person.projects.add(project)
    models.Consumable.objects.create(name="Wafer", quantity=20, reminder_threshold=5, reminder_email="store@nemo.test")
    Path("/media/wait_list_notification_email.html").write_text("The {{ tool }} is free for you.")
