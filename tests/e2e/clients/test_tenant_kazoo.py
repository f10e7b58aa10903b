"""kazoo's recipes, each in a tenant whose node is missing at first, while a neighbour tries to break it."""

import functools
import itertools

import pytest
from shared_server import Neighbour, add_tenant, closed_server
from test_kazoo_recipes import *  # noqa: F401, F403

pytestmark = pytest.mark.filterwarnings("ignore:isSet", "ignore:No chroot path exists")

_numbers = itertools.count(1)


@pytest.fixture(scope="module")
def server(request, tmp_path_factory):
    with closed_server(request, tmp_path_factory.mktemp("server")) as running:
        yield running


@pytest.fixture(params=[False, True], ids=["whole-paths", "chroot"])
def has_chroot(request):
    return request.param


@pytest.fixture
def subtree(server, has_chroot):
    """kazoo creates a missing chroot, but not its parent."""
    name = f"team-{next(_numbers)}"
    path = f"/{name}" if has_chroot else f"/above-{name}/{name}"
    add_tenant(server, name, path)
    return path


@pytest.fixture
def connect(connect, server, subtree, has_chroot):
    with Neighbour(server, subtree):
        yield functools.partial(connect, hosts=server.address + (subtree if has_chroot else ""))


@pytest.fixture
def base(subtree, has_chroot):
    return "/recipe" if has_chroot else subtree + "/recipe"
