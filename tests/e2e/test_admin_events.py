"""Server-Sent Events: what happens to nodes and to the server is told to everybody who asks."""

import contextlib
import http.client
import signal

import pytest
from kazoo.client import KazooClient
from kazoo.security import make_digest_acl

import timings
from admin import OPERATOR, READER, admin_server, events, node_path
from http_sessions import await_waiting
from waiting import SECONDS, eventually

SERVER_FIELDS = {"at_ms", "role", "zxid", "epoch", "ops_per_s", "outstanding", "connections", "nodes", "sessions",
                 "watches", "latency_avg_ms", "latency_max_ms", "sync_avg_us"}


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with admin_server(tmp_path_factory.mktemp("events")) as running:
        yield running


@pytest.fixture(scope="module")
def zk(server):
    client = KazooClient(server.address, timeout=SECONDS)
    client.start(SECONDS)
    yield client
    client.stop()
    client.close()


class Stream:
    """Events of /api/v1/events as they come. What they tell begins where the stream does."""

    def __init__(self, response):
        assert response.status == 200, response.read()
        assert response.getheader("Content-Type") == "text/event-stream"
        assert response.getheader("Cache-Control") == "no-store"
        self._events = events(response)
        name, self.role = next(self._events)
        assert name == "role"

    def next(self, name):
        """Data of the next event of that name."""
        return next(data for each, data in self._events if each == name)

    def until(self, *wanted):
        """Reads node events until all of these (path, type) have come; gives all that came."""
        came = []
        while not set(wanted) <= set(came):
            data = self.next("node")
            came.append((data["path"], data["type"]))
        return came


@contextlib.contextmanager
def following(server, *paths):
    """A stream that is told of changes from here on."""
    query = "&".join("path=" + node_path(path) for path in paths)
    with server.stream("/api/v1/events" + ("?" + query if query else "")) as response:
        yield Stream(response)


@pytest.mark.timed
def test_the_server_is_told_of_once_a_second(server):
    with following(server) as stream:
        assert stream.role["role"] == "standalone"
        first, *_, last = samples = [stream.next("server") for _ in range(3)]
    assert all(set(sample) == SERVER_FIELDS and sample["role"] == "standalone" for sample in samples)
    seconds = (last["at_ms"] - first["at_ms"]) / 1000
    assert seconds >= 0.5       # however late the first two samples are, the third waits for the middle of a new second
    timings.record("three server events", seconds, at_most=4)
    timings.record("three server events fall short of 2 s by", max(0, 2 - seconds), at_most=0.5)


def test_figures_move_with_the_work(server, zk):
    zk.ensure_path("/work")
    with following(server) as stream:
        before = stream.next("server")

        def work_is_shown():
            for _ in range(50):
                zk.set("/work", b"x")
            sample = stream.next("server")
            return sample["ops_per_s"] > 0 and int(sample["zxid"], 16) > int(before["zxid"], 16)
        eventually(work_is_shown)


def test_a_node_and_its_children_are_followed(server, zk):
    zk.ensure_path("/a/one")
    zk.ensure_path("/a/two/deep")
    with following(server, "/a") as stream:
        zk.set("/a", b"new")
        stream.until(("/a", "changed"))
        zk.create("/a/three")
        stream.until(("/a", "children"), ("/a/three", "created"))
        zk.set("/a/one", b"new")
        stream.until(("/a/one", "changed"))
        zk.create("/a/two/deeper")
        assert ("/a/two/deeper", "created") not in stream.until(("/a/two", "children"))
        zk.delete("/a/three")
        stream.until(("/a", "children"), ("/a/three", "deleted"))
        zk.delete("/a", recursive=True)
        stream.until(("/a", "deleted"))
        zk.create("/a")
        stream.until(("/a", "created"))


def test_a_node_that_is_not_there_yet_can_be_followed(server, zk):
    with following(server, "/later/x", "/later") as stream:
        zk.create("/later")
        stream.until(("/later", "created"))
        zk.create("/later/x")
        stream.until(("/later/x", "created"))
        zk.create("/later/x/child")
        stream.until(("/later/x/child", "created"), ("/later/x", "children"))


def test_each_of_many_changes_in_a_large_directory_is_told(server, zk):
    zk.create("/large")
    for begin in range(0, 3000, 500):
        with zk.transaction() as batch:
            for number in range(begin, begin + 500):
                batch.create(f"/large/n{number}")
    with following(server, "/large") as stream:
        zk.set("/large/n2999", b"x")
        zk.set("/large/n7", b"x")
        stream.until(("/large/n2999", "changed"), ("/large/n7", "changed"))
        for number in range(100, 400, 3):
            zk.delete(f"/large/n{number}")
        stream.until(("/large", "children"), *((f"/large/n{number}", "deleted") for number in range(100, 400, 3)))


def test_who_may_not_read_a_node_is_not_told_of_its_children(server, zk):
    zk.create("/hidden", acl=[make_digest_acl("ben", "secret", all=True)])
    zk.create("/shown")
    zk.add_auth("digest", "ben:secret")
    with following(server, "/hidden", "/shown") as stream:
        zk.create("/hidden/child")
        zk.set("/hidden/child", b"x")
        zk.delete("/hidden/child")
        zk.create("/shown/child")
        came = stream.until(("/shown/child", "created"))
    assert all(not path.startswith("/hidden") for path, _ in came)


@pytest.mark.parametrize("query", ["?path=relative", "?path=/a//b", "?paths=/a", "?path=",
                                   "?" + "&".join(f"path=/n{n}" for n in range(51))], ids=range(5))
def test_what_cannot_be_followed_is_refused(server, query):
    answer = server.http("GET", "/api/v1/events" + query)
    assert (answer.status, answer.error) == (400, "BadArguments")


@pytest.mark.parametrize("samples", ["true", "false"])
def test_many_streams_hear_of_a_change_and_are_given_back(server, zk, samples):
    with contextlib.ExitStack() as stack:
        address = f"/api/v1/events?path=/{samples}&server={samples}"
        streams = [Stream(stack.enter_context(server.stream(address))) for _ in range(300)]
        zk.create(f"/{samples}")
        assert {stream.next("node")["type"] for stream in streams} == {"created"}
    await_waiting(server, 0)


def test_a_node_that_lives_for_a_moment_and_a_new_acl_are_told(server, zk):
    zk.create("/moment")
    with following(server, "/moment") as stream:
        with zk.transaction() as batch:
            batch.create("/moment/a")
            batch.delete("/moment/a")
        told = stream.until(("/moment/a", "deleted"))
        assert [kind for path, kind in told if path == "/moment/a"] == ["created", "deleted"]
        zk.set_acls("/moment", zk.get_acls("/moment")[0])
        stream.until(("/moment", "changed"))


def test_a_client_that_falls_behind_is_told_to_read_again(server, zk):
    zk.create("/flood")
    zk.create("/doomed")
    with following(server, "/flood", "/doomed") as stream:
        # More than the sockets hold. In few round trips, because the server closes a stream that is stuck for 30 s.
        for first in range(0, 1500, 10):
            with zk.transaction() as batch:     # each fits into the stream's queue
                for number in range(first, first + 10):
                    batch.create(f"/flood/{number:010000}")
        zk.delete("/doomed")
        assert len(stream.until(("/flood", "changed"), ("/doomed", "deleted"))) < 2 * 1500


def test_nobody_without_credentials_follows(server):
    answer = server.http("GET", "/api/v1/events", token=None)
    assert (answer.status, answer.error) == (401, "Unauthorized")
    with server.stream("/api/v1/events", token=READER) as response:
        assert Stream(response).next("server")["role"] == "standalone"


@pytest.mark.timed
def test_a_stream_ends_with_the_server(tmp_path):
    with admin_server(tmp_path) as server:
        connection = http.client.HTTPConnection(server.host, server.admin_port, timeout=SECONDS)
        with contextlib.closing(connection):
            connection.request("GET", "/api/v1/events?path=/", headers={"Authorization": f"Bearer {OPERATOR}"})
            stream = Stream(connection.getresponse())
            stream.next("server")
            with timings.measure("a stop while a stream follows a node", at_most=10):
                assert server.stop(with_signal=signal.SIGTERM) == 0
            with pytest.raises((StopIteration, OSError, http.client.HTTPException)):
                while True:
                    stream.next("server")
