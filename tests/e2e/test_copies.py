"""A data directory that is a file copy proves nothing, and one that is only moved or has a new owner is no copy."""

import shutil

import pytest

import harness
import wire
from backups import create, run, session, zabd, zxid_of
from ensemble import Ensemble
from every_kind import tree_of
from status_judge import await_in_status
from wire import Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

SHORT_LOCK_DELAY = {"minSessionTimeout": 100, "maxSessionTimeout": 5000}
# Each puts the directory $1 in the place of $2.
WAYS_BACK = {
    "cp -a": 'rm -r "$2" && cp -a "$1" "$2"',
    "cp -r": 'rm -r "$2" && cp -r "$1" "$2"',
    "cp -a over the files": 'cp -a "$1/." "$2"',
    "cp -r over the files": 'cp -r "$1/." "$2"',
    "tar over the files": 'tar -C "$1" -c . | tar -C "$2" -x',
    "rsync over the files": 'rsync -a --checksum --delete "$1/" "$2"',
}


def copy_of(server):
    copy = server.directory / "copy"
    run("cp", "-a", server.data_dir, copy)
    return copy


def put_back(server, copy, way="cp -a"):
    run("sh", "-c", WAYS_BACK[way], "sh", copy, server.data_dir)


def token(server):
    with session(server) as link:
        link.result(Op.CREATE, wire.create("/lock", flags=Mode.EPHEMERAL))
        return link.result(Op.EXISTS, wire.exists("/lock")).czxid


@pytest.mark.parametrize("way", WAYS_BACK)
def test_a_standalone_server_reuses_no_zxid_after_a_copy_was_put_back(tmp_path, way):
    with harness.zabd(tmp_path) as server:
        create(server, "/early")
    copy = copy_of(server)
    with server:
        create(server, "/late")
        last = zxid_of(server)
        server.kill()
    put_back(server, copy, way)
    with server:
        assert "/early" in tree_of(server) and "/late" not in tree_of(server)
        assert zxid_of(server) >> 32 > last >> 32
        server.await_logged("locks and other ephemerals wait")
    with server:
        assert server.log_text().count("the data are a file copy") == 1


def test_a_copy_of_the_log_alone_is_recognised(tmp_path):
    with harness.zabd(tmp_path, dataLogDir=tmp_path / "log") as server:
        create(server, "/a")
    run("sh", "-c", 'cp -a "$0" "$0.new" && rm -r "$0" && mv "$0.new" "$0"', tmp_path / "log")
    with server:
        server.await_logged("the data are a file copy")


@pytest.mark.parametrize("command", ['chown -Rh "$(id -u)" "$0" && chmod -R g+w "$0"', 'find "$0" -exec touch {} +',
                                     'mv "$0" "$0.away" && mv "$0.away" "$0"', 'cp -al "$0" "$0.links"'])
def test_the_same_files_are_no_copy(tmp_path, command):
    with harness.zabd(tmp_path) as server:
        create(server, "/a")
    run("sh", "-c", command, server.data_dir)
    with server:
        assert token(server) >> 32 == 0


def test_a_member_on_an_old_copy_votes_no_write_away(tmp_path):
    with Ensemble(tmp_path) as ensemble:
        leader, (restored, absent) = ensemble.await_roles()
        copy = copy_of(ensemble[restored])
        ensemble.stop(absent)
        create(ensemble[leader], "/acknowledged")
        ensemble.kill_all()
        put_back(ensemble[restored], copy)
        ensemble.launch(restored, absent)
        said = await_in_status(ensemble[absent], f"with a file copy, which may be old: server={restored}")
        assert f"not heard: server={leader}" in said
        ensemble.launch(leader)
        ensemble.await_converged()
        ensemble.kill(leader)       # the copy counts again
        assert "/acknowledged" in ensemble.tree(ensemble.await_all_in())


def test_the_newest_serves_when_all_members_run_on_copies(tmp_path):
    with Ensemble(tmp_path, **SHORT_LOCK_DELAY) as ensemble:
        leader, (behind, other) = ensemble.await_roles()
        ensemble.stop(behind)
        create(ensemble[leader], "/newest")
        ensemble.kill_all()
        copies = {number: copy_of(member) for number, member in ensemble.members.items()}
        ensemble.launch(1, 2, 3)
        last = token(ensemble[ensemble.await_all_in()])
        ensemble.kill_all()
        for number, copy in copies.items():
            put_back(ensemble[number], copy)
        ensemble.launch(behind, other)
        await_in_status(ensemble[behind], "or all voters are running on copies")
        ensemble.launch(leader)
        assert "/newest" in ensemble.tree(ensemble.await_all_in())
        assert token(ensemble[behind]) > last


def test_a_quorum_of_copies_needs_a_recovery(tmp_path):
    with Ensemble(tmp_path) as ensemble:
        create(ensemble[1], "/a")
        ensemble.await_converged()
        ensemble.kill_all()
        for number in (1, 2):
            put_back(ensemble[number], copy_of(ensemble[number]))
        ensemble.launch(1, 2, 3)
        await_in_status(ensemble[3], "run zabd recover")
        assert set(ensemble.modes().values()) == {None}


def test_a_recovered_copy_is_an_original(tmp_path):
    with Ensemble(tmp_path) as ensemble:
        create(ensemble[1], "/a")
        ensemble.kill_all()
        put_back(ensemble[1], copy_of(ensemble[1]))
        zabd("recover", "--yes", "--members", ensemble[1].config_file)
        for number in (2, 3):
            shutil.move(ensemble[number].data_dir / "zabd", ensemble[number].data_dir / "zabd.old")
        ensemble.launch(1, 2, 3)
        assert "/a" in ensemble.tree(ensemble.await_all_in())
