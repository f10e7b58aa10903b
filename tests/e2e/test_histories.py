"""Every history has an id, and neither members nor archives mix two of them up (hazard Z-52)."""

import functools
import os
import re
import shutil

import pytest

import harness
import releases
import wire
from admin import admin_server
from admin_ensemble import AdminEnsemble
from backups import archiving, await_archived, create, restored_tree, run, session, zabctl, zabd, zxid_of
from ensemble import Ensemble
from every_kind import tree_of
from starts import put_back
from test_adoption import RECORDED
from status_judge import await_in_status
from waiting import eventually

pytestmark = pytest.mark.usefixtures("only_zabd")


def histories_in(archive):
    return re.findall(r"^history=(\w+)", zabd("verify", archive).stdout, re.MULTILINE)


def test_a_drill_with_productions_settings_takes_nothing_from_production(tmp_path):
    archive = tmp_path / "archive"
    keys = archiving(archive, keepHours=0, keepBases=1)
    with admin_server(tmp_path / "production", keys) as production:
        create(production, "/monday")
        await_archived(production, archive)
        restored_tree(archive, tmp_path / "drill", config=keys)
        own, drill = histories_in(archive)
        create(production, "/friday")
        friday = hex(zxid_of(production))
        create(production, "/mistake")
        assert f"of history={own}" in zabctl(production, "undo", "/", "--to", friday, "--yes").stderr
        zabctl(production, "undo", "/", "--to", "0s", "--yes")
        assert set(tree_of(production.server)) >= {"/monday", "/friday"}

    asked = zabd("restore", "--from", archive, "--to", tmp_path / "x", code=2).stderr
    assert "--history" in asked and f"history={drill} (restored from history={own}" in asked
    check = functools.partial(zabd, "verify", archive, "--fresher-than", "5m", XDG_CACHE_HOME=str(tmp_path))
    assert "several histories" in check().stdout
    check("--history", own)
    run(os.environ["ZABCTL_BINARY"], "at", "0s", "ls", "/", "--archive", archive, code=1)
    assert "friday" in run(os.environ["ZABCTL_BINARY"], "at", "0s", "ls", "/", "--archive", archive,
                           "--history", own).stdout
    assert "/friday" in restored_tree(archive, tmp_path / "own", "--history", own)
    assert "/friday" in restored_tree(archive, tmp_path / "by zxid", "--zxid", friday)
    assert "/friday" not in restored_tree(archive, tmp_path / "of the drill", "--history", drill)


def test_a_drill_while_production_is_down_is_not_taken_for_production(tmp_path):
    archive = tmp_path / "archive"
    with harness.zabd(tmp_path / "production", archiving(archive)) as production:
        create(production, "/app")
    restored_tree(archive, tmp_path / "drill", config=archiving(archive))
    assert "--history" in zabd("restore", "--from", archive, "--to", tmp_path / "x", code=2).stderr


def test_backups_from_before_and_after_an_upgrade_are_one_history(tmp_path):
    server = releases.lone_server(tmp_path / "server", releases.ROOT / "0.2.0/lone.tar.xz")
    releases.unpack(releases.ROOT / "0.2.0/backup.tar.xz", tmp_path / "backups")
    server.write_config(**archiving(tmp_path / "backups"))
    with server:
        create(server, "/upgraded")
    assert "/upgraded" in restored_tree(tmp_path / "backups", tmp_path / "restored", config=releases.CONFIG)


@pytest.mark.parametrize("witness", ["the archive", "its position"])
def test_a_lone_server_that_was_set_back_is_refused(witness, tmp_path):
    archive, position = tmp_path / "archive", "zabd/archive-position"
    server = harness.zabd(tmp_path / "server", archiving(archive))
    with server:
        create(server, "/early")
    put_back(server.data_dir, tmp_path / "copy")
    with server:
        create(server, "/late")
        token = token_at(server)
    if witness == "its position":
        shutil.copy(server.data_dir / position, tmp_path / "copy" / position)
        archive.rename(tmp_path / "away")
    put_back(tmp_path / "copy", server.data_dir)
    server.launch()
    await_in_status(server, "is an old copy")
    assert server.stop() == 0
    assert "Start the server with" in zabd("recover", "-y", "--members", server.data_dir).stdout
    with server:
        assert "/early" in tree_of(server) and token_at(server) > token


def test_an_ensemble_that_was_rolled_back_waits_until_it_is_recovered(tmp_path):
    with Ensemble(tmp_path, config=archiving(tmp_path / "archive")) as ensemble:
        create(ensemble[1], "/early")
        ensemble.await_converged(node_by_node=False)
        ensemble.kill_all()
        for number, member in ensemble.members.items():
            put_back(member.data_dir, tmp_path / f"snapshot{number}")
        ensemble.launch(1, 2, 3)
        leader = ensemble[ensemble.await_leader()]
        token = token_at(leader)
        await_archived(leader, tmp_path / "archive")
        ensemble.kill_all()
        for number, member in ensemble.members.items():
            put_back(tmp_path / f"snapshot{number}", member.data_dir)
        ensemble.launch(1, 2, 3)
        for member in ensemble.members.values():
            member.await_in_log("the archive has this history up to.*zabd recover")
        assert [ensemble.mode(number) for number in ensemble.members] == [None] * 3
        ensemble.kill_all()
        zabd("recover", "-y", "--members", *(member.data_dir for member in ensemble.members.values()))
        ensemble.launch(1, 2, 3)
        leader = ensemble.await_leader()
        assert "/early" in ensemble.tree(leader) and token_at(ensemble[leader]) > token


def test_what_a_copy_archived_alone_does_not_stop_the_ensemble(tmp_path):
    archive = tmp_path / "archive"
    with harness.zabd(tmp_path / "alone", archiving(archive)) as alone:
        create(alone, "/early")
    ensemble = Ensemble(tmp_path, config=archiving(archive))
    for member in ensemble.members.values():
        put_back(alone.data_dir / "zabd", member.data_dir / "zabd")
    with alone:
        create(alone, "/alone")
    with ensemble:
        create(ensemble[1], "/together")
        await_archived(ensemble[1], archive)
    assert "has forked" in zabd("verify", archive, code=3).stdout


def test_a_clone_that_shares_the_archive_is_a_branch_of_its_own(tmp_path):
    archive = tmp_path / "archive"
    original, clone = (admin_server(tmp_path / name, archiving(archive)) for name in ("original", "clone"))
    with original:
        create(original, "/early")
    put_back(original.data_dir, clone.data_dir)
    with original, clone:
        for server, name in ((clone, "clone"), (original, "original")):
            create(server, f"/{name}")
            zabctl(server, "archive", "now")
        assert zabctl(original, "at", "0s", "ls", "/").stdout == "[early, original, zookeeper]\n"
        assert zabctl(clone, "at", "0s", "ls", "/").stdout == "[clone, early, zookeeper]\n"
    with clone:  # it has all of one branch
        create(clone, "/again")

    asked = zabd("restore", "--from", archive, "--to", tmp_path / "x", code=2).stderr
    fork = re.search(r"has forked into (\w+) and (\w+)", asked)
    assert "--history" in asked and fork[0] in zabd("verify", archive, code=3).stdout
    look = (os.environ["ZABCTL_BINARY"], "at", "0s", "ls", "/", "--archive", archive)
    assert fork[0] in run(*look, code=1).stderr
    assert run(*look, "--history", fork[1]).stdout == "[again, clone, early, zookeeper]\n"
    zabd("verify", archive, "--history", fork[2])
    nodes = restored_tree(archive, tmp_path / "restored", "--history", fork[2])
    assert "/original" in nodes and "/clone" not in nodes


def test_undo_refuses_the_past_of_another_ensemble(tmp_path):
    with admin_server(tmp_path / "one") as one, admin_server(tmp_path / "other") as other:
        create(one, "/app", "/app/precious")
        create(other, "/app")
        other.admin_port, one.admin_port = one.admin_port, other.admin_port
        assert "another ensemble" in zabctl(one, "undo", "/app", "--to", "0s", "--yes", code=1).stderr
        assert "/app/precious" in tree_of(one.server)


def test_undo_from_a_backup_does_not_guess_a_counter(tmp_path):
    with admin_server(tmp_path / "server") as server:
        create(server, "/queue", "/queue/item-0000000000")
        zabctl(server, "backup", tmp_path / "backups")
        command = (os.environ["ZABCTL_BINARY"], "--server", server.address)
        run(*command, "deleteall", "/queue")
        undo = (*command, "undo", "/queue", "--to", "0s", "--archive", tmp_path / "backups", "--yes")
        assert "--reset-counters" in run(*undo, code=1).stderr
        assert "may be reused" in run(*undo, "--reset-counters").stderr


def test_tokens_rise_whichever_backup_is_restored_next(tmp_path):
    releases.unpack(releases.ROOT / "0.2.0/backup.tar.xz", tmp_path / "old")
    (tmp_path / "old/nodes.json").unlink()      # a restore would note that it is not used
    tokens = []
    for number, source in enumerate(["old", "new", "new", "old"]):
        server = admin_server(tmp_path / str(number), releases.CONFIG)
        assert "note" not in zabd("restore", "--from", tmp_path / source, "--to", server.data_dir).stdout
        with server:
            tokens.append(token_at(server))
            if number == 0:
                zabctl(server, "backup", tmp_path / "new")
    assert tokens == sorted(set(tokens))


def test_a_second_attempt_with_the_first_ones_options_keeps_its_writes(tmp_path):
    releases.unpack(releases.ROOT / "0.2.0/backup.tar.xz", tmp_path / "backup")
    ensemble = Ensemble(tmp_path, config=releases.CONFIG)
    command = ("restore", "--from", tmp_path / "backup", "--to", ensemble[1].data_dir, ensemble[2].data_dir)
    epoch, history = re.search(r"epoch=(\d+).*history=(\w+)", zabd(*command, ensemble[3].data_dir).stdout).groups()
    with ensemble:
        create(ensemble[1], "/given-up", "/given-up/too")
        before = token_at(ensemble[1])
        ensemble.await_converged(node_by_node=False)
        ensemble.kill_all()
        ensemble.wipe(1)
        ensemble.wipe(2)
        zabd(*command, "--epoch", epoch, "--id", history)
        ensemble.launch(1, 2)
        assert token_at(ensemble[ensemble.await_leader()]) > before
        ensemble.launch(3)
        ensemble.await_converged(node_by_node=False)
        assert "given-up" not in run(os.environ["ZABCTL_BINARY"], "--server", ensemble[3].address, "ls", "/").stdout


def test_a_restored_server_looks_back_along_its_own_line(tmp_path):
    archive = tmp_path / "archive"
    with admin_server(tmp_path / "former", archiving(archive, logIntervalMs=3_600_000)) as former:
        await_archived(former, archive)
        create(former, "/early")
        early = hex(zxid_of(former))
        create(former, "/kept")
        kept = hex(zxid_of(former))
        create(former, "/given-up")
        given_up = hex(zxid_of(former))
    restored = admin_server(tmp_path / "restored", archiving(archive))
    zabd("restore", "--from", archive, "--to", restored.data_dir, "--zxid", kept)
    with restored:
        await_archived(restored, archive)
        assert zabctl(restored, "at", early, "ls", "/").stdout == "[early, zookeeper]\n"
        assert "given-up" not in zabctl(restored, "at", early, "diff", "/").stdout
        assert "does not have the state" in zabctl(restored, "at", given_up, "ls", "/", code=2).stderr


def token_at(server):
    """A token is a czxid. An ephemeral would wait after a restore, and give the clock time to raise the next epoch."""
    with session(server) as link:
        token = link.result(wire.Op.CREATE2, wire.create("/token"))[1].czxid
        link.result(wire.Op.DELETE, wire.path_and_version("/token"))
        return token


@pytest.mark.parametrize("passed", ["", r"--zxid \S+ --epoch \d+", r"--zxid .* --history \w+"],
                         ids=["nothing", "what 0.2.0 printed", "all"])
def test_a_member_that_a_second_restore_missed_stays_out(passed, tmp_path):
    with AdminEnsemble(tmp_path) as ensemble:
        create(ensemble[1], "/good")
        zabctl(ensemble.admin(1), "backup", tmp_path / "backups")

        def restore(*numbers):
            options = []
            for number in numbers:
                ensemble.wipe(number)
                said = zabd("restore", "--from", tmp_path / "backups", "--to", ensemble[number].data_dir, *options)
                options = re.search(passed, said.stdout)[0].split()

        ensemble.kill_all()
        restore(1, 2, 3)
        ensemble.launch(1, 2)
        create(ensemble[ensemble.await_leader()], "/spoiled")
        ensemble.launch(3)
        ensemble.await_converged()
        before = token_at(ensemble[3])

        ensemble.kill(1, 2)
        restore(1, 2)
        ensemble.launch(1)
        ensemble[3].await_in_log("has the history of another ensemble")
        ensemble.launch(2)
        leader = ensemble.await_leader()
        assert set(ensemble.tree(leader)) == {"/", "/good"} and token_at(ensemble[leader]) > before
        assert ensemble.mode(3) is None and not any(tmp_path.rglob("quarantine-*"))


def test_a_client_of_an_earlier_restore_is_told_that_its_session_has_ended(tmp_path):
    releases.unpack(releases.ROOT / "0.2.0/backup.tar.xz", tmp_path / "backup")
    tokens = []
    for name in ("first", "second"):
        server = harness.zabd(tmp_path / name)
        zabd("restore", "--from", tmp_path / "backup", "--to", server.data_dir)
        with server:
            for seen in tokens:
                with pytest.raises(wire.ConnectionClosed, match="session refused"):
                    wire.open_session(server, session_id=77, last_zxid=seen)
            tokens.append(token_at(server))
    assert tokens[1] > tokens[0]


@pytest.mark.parametrize("origin", ["all at once", "one by one"])
def test_a_migrated_member_does_not_join_an_ensemble_that_formed_without_it(origin, tmp_path):
    if origin == "one by one":
        ensemble = releases.ensemble_with(tmp_path, releases.ROOT / "0.2.0/adopted-member.tar.xz")
    else:
        ensemble = Ensemble(tmp_path)
        for member in ensemble.members.values():
            shutil.copytree(RECORDED, member.data_dir, dirs_exist_ok=True)
    with ensemble:
        # Only the first quorum says so. A member that joins later gets the id from its leader.
        ensemble.eventually(lambda: "now have an id" in ensemble.logs(), "the history has no id")
        create(ensemble[1], "/precious")
        ensemble.await_converged(node_by_node=False)
        assert len(set(re.findall(r"have an id: history=(\w+)", "".join(
            member.log_text() for member in ensemble.members.values())))) == 1
        ensemble.kill_all()
        ensemble.wipe(2)
        ensemble.wipe(3)
        ensemble.launch_initialized(2, 3)
        create(ensemble[ensemble.await_leader()], "/new")
        ensemble.launch(1)
        ensemble[1].await_in_log("has the history of another ensemble")
        assert ensemble.mode(1) is None and not any(tmp_path.rglob("quarantine-*"))


@pytest.mark.previous_release
def test_two_releases_share_a_restored_history_and_its_archive(tmp_path):
    old, archive = releases.program_of(releases.PREVIOUS), tmp_path / "archive"
    releases.unpack(releases.ROOT / "0.2.0/backup.tar.xz", tmp_path / "backup")
    ensemble = Ensemble(tmp_path, config=archiving(archive, baseIntervalSeconds=1))
    zabd("restore", "--from", tmp_path / "backup", "--to", *(one.data_dir for one in ensemble.members.values()))
    with ensemble:
        for program in (old, harness.zabd_binary()):
            for number in ensemble.members:
                assert ensemble.stop(number) == 0
                ensemble[number].use_program(program)
                ensemble.launch(number)
                ensemble.await_all_in()
                create(ensemble[number], f"/{number}-{program == old}")
                eventually(lambda: any(int(file.name.split("-")[1], 16) >= zxid_of(ensemble[number])
                                       for file in archive.glob(f"2*-{number}.*")))
    assert "another ensemble" not in ensemble.logs() and len(histories_in(archive)) == 1
    assert "/3-False" in restored_tree(archive, tmp_path / "restored", config=releases.CONFIG)
    run(old, "restore", "--from", archive, "--to", tmp_path / "by the old one")
