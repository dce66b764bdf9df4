"""pytest ignores Django's TEST_RUNNER, so this file calls the guard, before any fixture can run."""
import pytest

from replicas import catch_up, require_kvctl_cluster

require_kvctl_cluster()


@pytest.fixture(scope="session")
def django_db_setup(django_db_setup):
    """The replica needs the test database that pytest-django has created."""
    catch_up()
