"""In an incident, /api/v1/ensemble names the slow disk, the time at which a member went down, and the last backup."""

import shutil
import time

import pytest

from admin import admin_server
from admin_ensemble import AdminEnsemble
from backups import zabctl
from bad_disks import BadDiskEnsemble
from bucket import Bucket
from s3_server import Fault
from waiting import eventually


class Members(BadDiskEnsemble, AdminEnsemble):
    def row(self, asked, member):
        return self.overview(asked)["servers"][member - 1]

    def await_row(self, asked, member, holds):
        return self.await_overview(asked, lambda shown: holds(shown["servers"][member - 1]))["servers"][member - 1]


@pytest.fixture
def ensemble(only_zabd, tmp_path):
    """Two observers, because they have no link between them."""
    with Members(tmp_path, observers=2) as running:
        yield running


def now_ms():
    return int(time.time() * 1000)


def backup_at(server):
    return server.get("/api/v1/ensemble")[1]["servers"][0]["vitals"]["backup_at_ms"]


def test_memory_and_disk_of_every_member_are_shown(ensemble, tmp_path):
    for member in ensemble.members:
        vitals = ensemble.await_row(4, member, lambda row: row["vitals"])["vitals"]
        assert vitals["disk"]["max_bytes"] == shutil.disk_usage(tmp_path).total
        for space in ("memory", "tree", "disk"):
            assert 0 < vitals[space]["used_bytes"] < vitals[space]["max_bytes"]


@pytest.mark.parametrize("fault", ("slow", "hung"))
def test_a_bad_disk_is_named_until_it_recovers(ensemble, fault):
    slow, asked = ensemble.followers()
    with ensemble.client_at(asked) as client:
        def is_named():
            client.set("/", b"")
            return any(text.startswith("slow disk") and f"ms on server {slow}" in text
                       for text in ensemble.overview(asked)["warnings"])
        ensemble.spoil_disk(slow, fault)
        eventually(is_named)
        ensemble.mend_disks()
        eventually(lambda: not is_named())


def test_earlier_fast_requests_do_not_hide_present_delays(ensemble):
    with ensemble.client_at(1) as client:
        for _ in range(500):
            client.set("/", b"")
        for member in ensemble.voters:
            ensemble.spoil_disk(member, "slow")

        def shows_delays():
            client.set("/", b"")
            row = ensemble.row(1, 1)
            return all((row["vitals"][delay] or 0) >= 290_000 for delay in ("fsync_us", "latency_us")) and row
        assert eventually(shows_delays)["latency_avg_ms"] < 290
        ensemble.mend_disks()


@pytest.mark.parametrize("strike", ("kill", "pause"))
def test_all_members_know_since_when_one_is_down(ensemble, strike):
    before = now_ms()
    assert ensemble.await_row(1, 5, lambda row: row["vitals"])["down_since_ms"] is None
    getattr(ensemble, strike)(5)
    ensemble.kill(4)        # it forgets all that it has heard
    ensemble.launch(4)
    ensemble.await_all_in()
    after = now_ms()
    for asked in (4, 1):
        row = ensemble.await_row(asked, 5, lambda row: row["down_since_ms"])
        assert before <= row["down_since_ms"] <= after and row["vitals"] is None


@pytest.mark.parametrize("strike", ("kill", "pause"))
def test_an_outage_begins_with_the_loss_of_the_quorum_and_not_when_the_leader_gives_up(ensemble, strike):
    leader, followers = ensemble.leader(), [one for one in ensemble.followers() if one in ensemble.voters]
    for follower in followers:
        ensemble.await_row(leader, follower, lambda row: row["vitals"])
    for follower in followers:
        getattr(ensemble, strike)(follower)
    shown = ensemble.await_overview(leader, lambda shown: shown["elections"][0]["leader"] is None)
    last_heard = max(shown["servers"][follower - 1]["down_since_ms"] for follower in followers)
    assert shown["health"]["since_ms"] == last_heard < shown["elections"][0]["at_ms"]


def test_the_time_is_unknown_if_no_running_member_has_heard_the_member(ensemble):
    ensemble.kill_all()
    ensemble.launch(1, 2)
    ensemble.await_all_in()
    row = ensemble.row(1, 3)
    assert (row["reachable"], row["down_since_ms"]) == (False, None)


@pytest.mark.parametrize("route", ("/api/v1/backup", "/commands/snapshot"))
def test_the_time_of_a_fetched_backup_survives_a_restart(only_zabd, tmp_path, route):
    with admin_server(tmp_path) as server:
        assert backup_at(server) is None
        before = now_ms()
        assert server.http("GET", route).status == 200
        after = now_ms()
        server.restart()
        assert before <= backup_at(server) <= after


def test_a_backup_counts_only_once_zabctl_has_stored_it(only_zabd, tmp_path):
    def unfinished():
        return server.get("/api/v1/ensemble")[1]["servers"][0]["unfinished_backup_ms"]

    with admin_server(tmp_path / "server") as server, Bucket(tmp_path / "s3") as bucket:
        zabctl(server, "backup", tmp_path / "backups")
        good = backup_at(server)
        assert good and unfinished() is None
        bucket.fault = lambda request: Fault("AccessDenied")
        zabctl(server, "backup", bucket.address, code=1, **bucket.variables)
        assert backup_at(server) == good < unfinished()
        zabctl(server, "backup", tmp_path / "backups")
        assert backup_at(server) > good and unfinished() is None


def test_a_base_backup_in_the_archive_counts(only_zabd, tmp_path):
    before = now_ms()
    with admin_server(tmp_path / "server", {"zabd.archive.directory": tmp_path}) as server:
        assert before <= eventually(lambda: backup_at(server)) <= now_ms()


@pytest.mark.full
def test_what_zookeeper_does_not_report_is_unknown(tmp_path):
    with Members(tmp_path, kinds={2: "zookeeper"}) as ensemble:
        assert ensemble.await_row(1, 2, lambda row: row["version"])["vitals"] is None
        ensemble.await_row(1, 3, lambda row: row["vitals"])
        ensemble.kill(2, 3)
        assert ensemble.await_row(1, 2, lambda row: not row["reachable"])["down_since_ms"] is None
        ensemble.await_row(1, 3, lambda row: row["down_since_ms"])
