"""Files are removed or replaced under running servers. Nothing that was acknowledged is lost, even in a crash later."""

import contextlib
import pathlib
import subprocess
from collections.abc import Iterator

import pytest

import harness
import timings
from backups import create
from ensemble import Ensemble
from starts import put_back, start_once
from waiting import eventually
from writers import Writer, lost

pytestmark = pytest.mark.usefixtures("only_zabd")

SAVED = "(?s)written anew from memory.*recovered zxid"
BUSY = {"preAllocSize": 1024, "snapCount": 20}


@pytest.mark.timed
@pytest.mark.parametrize("job", ["rm live/log/zabd/log/*", "rm -r live", "mv live away", "cp -a old/. live",
                                 "truncate -s0 live/data/zabd/checkpoint/*"])
def test_a_standalone_server_saves_its_state_anew(tmp_path: pathlib.Path, job: str) -> None:
    live = tmp_path / "live"
    with harness.zabd(tmp_path / "server", BUSY, dataDir=live / "data", dataLogDir=live / "log") as server:
        server.stop()
        put_back(live, tmp_path / "old")
        writer = Writer("orders", [server.start()])
        writer.wait_for_progress(150)
        subprocess.run(job, shell=True, cwd=tmp_path, check=False)  # rm fails if the server has just made a file
        with timings.measure(f"a server notices {job}", at_most=1):
            server.await_in_log("while the server ran")
        server.await_in_log(SAVED)
        writer.wait_for_progress()
        writer.stop()
        server.kill()
        assert lost([writer], server.start()) == [] and len(writer.sessions) == 1


def test_a_copy_that_begins_with_the_lock_file_does_not_end_the_server(tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path / "server", BUSY, dataDir=tmp_path / "live") as server:
        server.stop()
        put_back(tmp_path / "live", tmp_path / "old")
        writer = Writer("orders", [server.start()])
        writer.wait_for_progress(150)

        def copy_is_noticed() -> bool:  # one before the first batch, or in the middle of one, may do no harm
            harness.run("cp", *(tmp_path / name / "zabd/checkpoint/lock.mdb" for name in ("old", "live")))
            return "The checkpoint is not written any more" in server.log_text()

        eventually(copy_is_noticed, server.log_text)
        subprocess.run("cp -a old/. live", shell=True, cwd=tmp_path, check=True)
        server.await_in_log(SAVED)
        writer.wait_for_progress()
        writer.stop()
        server.kill()
        assert lost([writer], server.start()) == []


@pytest.mark.parametrize("paths", [[], ["/kept"]])
def test_a_stop_looks_a_last_time(tmp_path: pathlib.Path, paths: list[str]) -> None:
    with harness.zabd(tmp_path) as server:
        for path in paths:
            create(server, path)
        (server.data_dir / "zabd/hard-state").unlink()
        assert server.stop() == 0
        create(server.start(), *(f"{path}/child" for path in paths))


@contextlib.contextmanager
def unable_to_save(directory: pathlib.Path, key: str) -> Iterator[harness.Server]:
    """A server with the node /kept. `key` names a link to disk/, which has been moved to away/."""
    (directory / "disk").mkdir()
    (directory / "link").symlink_to("disk")
    with harness.zabd(directory / "server", {key: directory / "link"}) as server:
        create(server, "/kept")
        (directory / "disk").rename(directory / "away")
        server.await_in_log("cannot save the state")
        yield server


def test_the_only_copy_waits_until_it_can_be_written(tmp_path: pathlib.Path) -> None:
    with unable_to_save(tmp_path, "dataDir") as server:
        (tmp_path / "disk").mkdir()
        server.await_in_log(SAVED)
        server.kill()
        create(server.start(), "/kept/child")


def test_no_second_server_starts_while_the_only_copy_is_in_memory(tmp_path: pathlib.Path) -> None:
    with unable_to_save(tmp_path, "dataLogDir") as server:
        second = start_once(harness.zabd(tmp_path / "second", dataDir=server.data_dir, dataLogDir=tmp_path / "away"))
        assert second.code and "rewriting its data from memory" in second.log


def test_a_job_hits_all_members_at_once(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path, config=BUSY, reconfigEnabled="true") as ensemble:
        members = list(ensemble.members.values())
        writers = [Writer(f"w{number}", [member]) for number, member in enumerate(members)]
        for writer in writers:
            writer.wait_for_progress()
        for member in members:
            (member.data_dir / "zabd").rename(member.data_dir / "trash")
            member.owns_config = True
        for member in members:
            member.await_in_log(SAVED)
        for writer in writers:
            writer.wait_for_progress()
            writer.stop()
        ensemble.kill_all()
        ensemble.launch(1, 2, 3)
        ensemble.await_converged(node_by_node=False)
        assert lost(writers, members[0]) == []
        assert not any("will send new ones" in member.log_text() for member in members)


def test_proposals_are_saved_without_being_applied(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path, config={"zabd.checkpoint.quietMs": 600_000}) as ensemble:
        ensemble.kill(3)
        create(ensemble[ensemble.await_leader()], "/acknowledged")
        ensemble.kill(1, 2)
        ensemble.launch(1)  # without a quorum it cannot know what was committed
        ensemble[1].await_in_log("(?s)recovered zxid.*recovered zxid")
        harness.run("rm", "-r", ensemble[1].data_dir / "zabd")
        ensemble[1].await_in_log("(?s)proposals=[1-9].*recovered zxid")
        ensemble.kill(1)
        ensemble.launch(1, 3)
        assert "/acknowledged" in ensemble.tree(ensemble.await_leader())
