"""What the tests need to run against a replica that lags."""
import os
from contextlib import closing
from urllib.request import Request, urlopen

from django.db import connection
from django.test.runner import DiscoverRunner


def catch_up():
    """Return when the replicas have everything that was committed before the call."""
    if "KVCTL_URL" in os.environ:
        urlopen(Request(os.environ["KVCTL_URL"] + "/catch-up", method="POST")).close()


def cluster_id(database):
    with closing(database), database.cursor() as cursor:
        cursor.execute("select system_identifier from pg_control_system()")
        return cursor.fetchone()[0]


def require_kvctl_cluster():
    """Exit unless the application's own settings lead to kvctl's cluster."""
    if os.environ.get("SINGLE_DATABASE") == "1":
        return
    url = os.environ.get("N1_DATABASE_URL")
    if not url:
        raise SystemExit("N1_DATABASE_URL is not set: run the tests with `kvctl exec`")
    # Outside of a test, pytest-django blocks Django's connection, so this is a second one with the same settings.
    actual = cluster_id(connection.Database.connect(**connection.get_connection_params()))
    if actual != cluster_id(connection.Database.connect(url)):
        raise SystemExit("the application's database is not kvctl's cluster")


class Runner(DiscoverRunner):
    """For `manage.py test`, which runs no test and no cleanup if the guard exits. pytest uses conftest.py instead."""

    def setup_databases(self, **kwargs):
        require_kvctl_cluster()
        databases = super().setup_databases(**kwargs)
        # Django's system checks connect to the test database on the replica.
        catch_up()
        return databases
