import os
from urllib.parse import urlsplit


def database(text):
    url = urlsplit(text)
    return {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": url.hostname,
        "PORT": url.port,
        "USER": url.username,
        "PASSWORD": url.password,
        "NAME": url.path.lstrip("/"),
    }


PRIMARY_URL = os.environ["DATABASE_URL"]
REPLICA_URL = os.environ.get("REPLICA_DATABASE_URL", PRIMARY_URL)

DATABASES = {
    "default": database(PRIMARY_URL),
    # With MIRROR, Django creates the test database only on the primary.
    "replica": {**database(REPLICA_URL), "TEST": {"MIRROR": "default"}},
}
TEST_RUNNER = "replicas.Runner"
INSTALLED_APPS = ["notes"]
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
SECRET_KEY = "only for this example"
USE_TZ = True
