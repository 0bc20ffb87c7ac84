"""The pages of Postorius and of the accounts."""

from django.contrib import admin  # type: ignore[import-not-found]
from django.urls import include, path  # type: ignore[import-not-found]
from django.views.generic import RedirectView  # type: ignore[import-not-found]

urlpatterns = [
    path("", RedirectView.as_view(pattern_name="list_index")),
    path("mailman3/", include("postorius.urls")),
    path("", include("django_mailman3.urls")),
    path("accounts/", include("allauth.urls")),
    path("admin/", admin.site.urls),
]
