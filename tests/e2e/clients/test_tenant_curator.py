"""The tour of Curator's recipes in a tenant, while a neighbour tries to break it."""

import pytest
import wire
from shared_server import Neighbour, add_tenant, closed_server
from test_curator import classes, test_curator, test_every_scenario_is_held_to_a_result, tour  # noqa: F401

pytestmark = pytest.mark.full


@pytest.fixture(scope="module", params=["whole-paths", "chroot"])
def seen(request, classes, tmp_path_factory):  # noqa: F811
    with closed_server(request, tmp_path_factory.mktemp("server")) as server:
        add_tenant(server, "team", "/team")
        address, base = server.address, "/team"
        if request.param == "chroot":
            with wire.open_session(server) as link:     # Java's client cannot create its own chroot
                link.result(wire.Op.CREATE, wire.create("/team"))
            address, base = server.address + "/team", ""
        with Neighbour(server, "/team") as neighbour:
            return tour(classes, tmp_path_factory.mktemp("tour"), address, base, neighbour.restart_server)
