"""Settings for trying the sample on your own machine. It has no authentication."""

import os
from pathlib import Path

ORDO_CONNECTION_STRING = os.environ.get("ORDO", "127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430")
ORDO_CA_CERTIFICATE = os.environ.get("ORDO_CA")

DATABASE_FILE = os.environ.get("DATABASE", Path(__file__).parent.parent / "billing.sqlite3")
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": DATABASE_FILE}}
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
ALLOWED_HOSTS = ["localhost", "127.0.0.1"]
INSTALLED_APPS = ["billing"]
ROOT_URLCONF = "billing.views"
SECRET_KEY = "only-for-this-sample"
TIME_ZONE = "Europe/Berlin"  # Use the time zone of the business. It determines the date and year of an invoice.
USE_TZ = True
