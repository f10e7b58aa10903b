"""Options and fixtures of the end-to-end tests.

Run one file as `python3 -m pytest tests/e2e/test_x.py --server zabd` with ZABD_BINARY set, or with
`--server zookeeper` to hold the same test against Apache ZooKeeper.
"""

import itertools
import os
import random
import signal
import sys

import pytest

import harness
from bucket import CURRENT_RCLONE
from compiling import cache_environment
from realm import Realm
from secured import Certificates

LOG_LINES_SHOWN = 25


def pytest_addoption(parser):
    parser.addoption("--server", choices=("zabd", "zookeeper", "zabd-ensemble"), default="zabd",
                     help="the server under test; zabd-ensemble, whose leader is killed repeatedly, for tests/e2e/clients alone")
    parser.addoption("--zookeeper", choices=("3.8", "3.9"), default="3.8", help="the version of ZooKeeper's servers")
    parser.addoption("--kill-every", type=float, default=0.5,
                     help="seconds of peace before zabd-ensemble loses its leader")
    parser.addoption("--seed", type=int, default=None, help="replays a random test; default: a new seed, printed")
    parser.addoption("--operations", type=int, default=20000, help="length of the differential test")
    parser.addoption("--stride", type=int, help="sweeps of damage, interruption and procedures take every n-th case")
    parser.addoption("--part", default="1/1", metavar="K/N", help="runs every N-th test, from the K-th on")
    parser.addoption("--specs", default="", help="the browser runs only these files of tests/page/specs")
    parser.addoption("--rounds", type=int, default=None,
                     help="of the kill -9 test (default 50, ZooKeeper 4), of the ensemble's nemesis (4) and rollover (20); "
                          "in some tests it also adds harder cases")


def pytest_configure(config):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))        # so that servers are still stopped
    harness.zookeeper_version = config.getoption("--zookeeper")


def pytest_collection_modifyitems(config, items):
    first, step = map(int, config.getoption("--part").split("/"))
    items[:] = items[first - 1::step]


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport():
    """A failure comes with the ends of the servers' logs, because other runs of pytest soon remove the files."""
    report = (yield).get_result()
    if report.failed:
        for server in harness.running_servers():
            ending = "\n".join(server.log_text().splitlines()[-LOG_LINES_SHOWN:])
            report.sections.append((f"log of {server.directory.name} at {server.address}", ending))


@pytest.fixture(scope="session")
def server_kind(request):
    """'zabd' or 'zookeeper'. Tests that only make sense for one of them skip on the other."""
    return request.config.getoption("--server").removesuffix("-ensemble")


@pytest.fixture
def only_zabd(server_kind):
    if server_kind != "zabd":
        pytest.skip("a property of zabd alone")


@pytest.fixture(params=("debian", pytest.param("current", marks=pytest.mark.full)))
def either_rclone(request, monkeypatch):
    """Puts that rclone first in PATH, and gives its name."""
    if request.param == "current":
        assert (CURRENT_RCLONE / "rclone").exists(), "no current rclone: install micromamba, and run scripts/setup full"
        monkeypatch.setenv("PATH", f"{CURRENT_RCLONE}:{os.environ['PATH']}")
    return request.param


@pytest.fixture
def seed(request):
    """--seed, or a new one; pytest shows it when the test fails."""
    value = request.config.getoption("--seed")
    value = random.randrange(1 << 31) if value is None else value
    print(f"seed {value}")
    return value


@pytest.fixture(scope="session")
def prefix(tmp_path_factory):
    """Where the build under test is installed, for what uses it as a user would."""
    prefix = tmp_path_factory.mktemp("installed")
    harness.run("cmake", "--install", os.environ["ZABD_BUILD_DIRECTORY"], "--prefix", prefix)
    return prefix


@pytest.fixture(scope="session")
def build_project(prefix, tmp_path_factory):
    """A function that builds a user's CMake project with the installed library; gives the folder with its programs."""
    environment = cache_environment(tmp_path_factory.getbasetemp())

    def build(source):
        directory = tmp_path_factory.mktemp(source.name)
        harness.run("cmake", "-G", "Ninja", "-S", source, "-B", directory, f"-DCMAKE_PREFIX_PATH={prefix}", env=environment)
        harness.run("cmake", "--build", directory, env=environment)
        return directory

    return build


@pytest.fixture
def make_server(server_kind, tmp_path):
    """A function of zoo.cfg keys (see harness.zabd) that gives a new server, not yet started."""
    made = []
    numbers = itertools.count(1)

    def make(**settings):
        made.append(harness.server_of_kind(server_kind, tmp_path / f"server{next(numbers)}", **settings))
        return made[-1]

    yield make
    for server in made:
        server.kill()


@pytest.fixture(scope="session")
def certificates(tmp_path_factory):
    return Certificates(tmp_path_factory.mktemp("certificates"))


@pytest.fixture(scope="session")
def realm(tmp_path_factory):
    if not Realm.available():
        pytest.skip("needs Debian's krb5-kdc, krb5-admin-server and krb5-user")
    with Realm(tmp_path_factory.mktemp("realm")) as started:
        yield started
