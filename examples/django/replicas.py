"""What the tests need to run against a replica that lags."""
import os
from urllib.request import Request, urlopen

from django.test.runner import DiscoverRunner


def catch_up():
    """Return when the replicas have everything that was committed before the call."""
    if "KVCTL_URL" in os.environ:
        urlopen(Request(os.environ["KVCTL_URL"] + "/catch-up", method="POST")).close()


class Runner(DiscoverRunner):
    def setup_databases(self, **kwargs):
        """Django's system checks connect to the test database on the replica."""
        databases = super().setup_databases(**kwargs)
        catch_up()
        return databases
