"""Dynamic reconfiguration (hazard Z-30): every part of a line, the files, members that were away, priorities."""

import contextlib
import pathlib
from collections.abc import Iterator

import pytest

import harness
import wire
from changing import CONFIG, ChangingEnsemble, as_observer, as_super, client_port, new_line
from linear import UNKNOWN
from mixed import ZABD
from wire import Err, Op
from writers import Writer, lost

THREE = {1: ZABD, 2: ZABD, 3: ZABD}


@pytest.fixture
def ensemble(tmp_path: pathlib.Path) -> Iterator[ChangingEnsemble]:
    with ChangingEnsemble(tmp_path, THREE) as running:
        yield running


def test_one_grows_to_three_and_five_and_shrinks_to_three_others(tmp_path: pathlib.Path, seed: int) -> None:
    with ChangingEnsemble(tmp_path, {1: ZABD}) as ensemble:
        lines = {number: ensemble.newcomer(number) for number in (2, 3, 4, 5)}
        load, writer = ensemble.grow_and_shrink(lines, seed, writes_at=1)
        load.judge()
        assert [len(client.sessions) for client in load.clients.values()] == [1] * 5
        for number in (3, 4, 5):
            assert not load[number].closed and UNKNOWN not in [call.result for call in load[number].calls]
        assert ensemble.lines() == {number: lines[number] for number in (3, 4, 5)}
        ensemble.kill_all()
        ensemble.launch(3, 4)
        assert lost([writer], ensemble[ensemble.await_all_in()]) == []


def test_the_watch_fires_on_every_server_at_each_change(ensemble: ChangingEnsemble) -> None:
    line = ensemble.newcomer(4)
    for change in ({"joining": as_observer(line)}, {"leaving": str(ensemble.leader())}, {"joining": line}):
        with contextlib.ExitStack() as ends:
            members = [ensemble[number] for number in ensemble.lines()]
            watchers = [ends.enter_context(wire.open_session(server)) for server in members]
            for watcher in watchers:
                watcher.result(Op.GET_DATA, wire.get_data(CONFIG, watch=True))
            assert ensemble.reconfig(None, **change) == Err.OK
            assert [watcher.receive().path for watcher in watchers] == [CONFIG] * len(members)
        ensemble.await_all_in()


def test_a_change_during_another_is_refused(ensemble: ChangingEnsemble) -> None:
    with as_super(ensemble[ensemble.leader()]) as connection:
        changes = [wire.frame(wire.header(xid, Op.RECONFIG) + wire.reconfig()) for xid in (1, 2)]
        connection.send_bytes(b"".join(changes))        # so that both arrive together
        assert [connection.receive_reply().err for _ in range(2)] == [Err.OK, Err.RECONFIG_IN_PROGRESS]
        assert connection.call(Op.RECONFIG, wire.reconfig(), xid=3).err == Err.OK


def test_the_log_names_the_member_that_a_change_would_need(ensemble: ChangingEnsemble) -> None:
    leader, (dead, other) = ensemble.leader(), ensemble.followers()
    before = ensemble.config()
    ensemble.kill(dead)
    ensemble.await_follower_count(1)
    assert ensemble.reconfig(leaving=str(other)) == Err.NEW_CONFIG_NO_QUORUM
    ensemble[leader].await_in_log(f"refused a reconfig .* no quorum: server={dead} is not connected")
    assert ensemble.config() == before


def test_no_change_leaves_a_member_behind_that_cannot_follow_it(ensemble: ChangingEnsemble) -> None:
    ensemble.kill(1)
    with ensemble[1].config_file.open("a") as file:
        file.write("reconfigEnabled=false\n")
    leader = ensemble.await_all_in()
    ensemble.launch(1)
    ensemble.await_all_in()
    assert ensemble.reconfig(leaving="2") == Err.RECONFIG_DISABLED
    ensemble[leader].await_in_log("server=1 lacks reconfigEnabled=true")


def test_all_move_to_other_addresses_and_ports_while_they_serve(ensemble: ChangingEnsemble) -> None:
    lines = {n: new_line(n).replace(harness.HOST, f"127.0.0.{n}", 1) for n in THREE}
    with wire.open_session(ensemble[1]) as before:
        assert ensemble.reconfig(members=",".join(lines.values())) == Err.OK
        for number, server in ensemble.members.items():
            former, server.port = server.port, client_port(lines[number])
            ensemble.eventually(lambda: ensemble.mode(number), "no answer at the new port")
            ensemble.eventually(lambda: not harness.listens(server.pid, former), "the former port stays open")
            ensemble.eventually(lambda: f"clientPort={server.port}\n" in server.word("conf"), "conf has another port")
        before.result(Op.CREATE, wire.create("/still-connected"))
    leader = ensemble.await_all_in()
    ensemble.kill(leader)
    ensemble.await_all_in()
    ensemble.launch(leader)
    ensemble.await_all_in()
    assert ensemble.lines() == lines


def test_roles_groups_and_weights_count_at_once(ensemble: ChangingEnsemble) -> None:
    lines = ensemble.lines()
    members = [lines[1], lines[2], as_observer(lines[3]), "group.1=1:2", "weight.1=3", "weight.2=0"]
    assert ensemble.reconfig(members="\n".join(members)) == Err.OK
    ensemble.eventually(lambda: ensemble.modes() == {1: "leader", 2: "follower", 3: "observer"}, "other roles")
    assert ensemble.config().splitlines()[:-1] == members
    ensemble.kill(2, 3)
    assert ensemble.reconfig(leaving="3") == Err.BAD_ARGUMENTS
    assert ensemble.reconfig(members=lines[1]) == Err.OK


def test_the_files_are_those_of_zookeeper(tmp_path: pathlib.Path) -> None:
    ensemble = ChangingEnsemble(tmp_path, THREE)
    file = ensemble[1].config_file
    original = "# ours\r\n" + file.read_text().replace("server.2=", "server.2 = \\\n  ") + "maxCnxns=99"
    file.write_text(original)
    file.chmod(0o640)
    with ensemble:
        first, lines = ensemble.version(), ensemble.lines()
        assert ensemble.reconfig(leaving="2") == Err.OK
        ensemble.await_files(1)
        dynamic = file.with_name(f"zoo.cfg.dynamic.{ensemble.version()}")
        assert dynamic.read_text() == f"{lines[1]}\n{lines[3]}\n"
    assert file.with_name(f"zoo.cfg.dynamic.{first}").read_text().splitlines() == list(lines.values())
    kept = [line for line in original.splitlines() if not line.startswith(("server.", " ", "clientPort"))]
    assert file.read_text().splitlines() == [*kept, f"dynamicConfigFile={dynamic}"]
    assert file.with_name("zoo.cfg.bak").read_bytes() == original.encode()
    assert {path.stat().st_mode & 0o777 for path in (file, file.with_name("zoo.cfg.bak"))} == {0o640}


def test_the_members_survive_although_zoo_cfg_cannot_be_written(tmp_path: pathlib.Path) -> None:
    ensemble = ChangingEnsemble(tmp_path, THREE)
    original = ensemble[1].config_file.read_text()
    (ensemble[1].directory / "zoo.cfg.tmp").mkdir()     # stops root, too
    with ensemble:
        assert ensemble.reconfig(leaving="2,3") == Err.OK
        ensemble.await_mode(1, "leader")
        ensemble.eventually((ensemble[1].data_dir / f"zoo.cfg.dynamic.{ensemble.version()}").exists, "no file")
        ensemble.kill_all()
        ensemble.launch(1)
        assert list(ensemble.lines()) == [1] and ensemble[1].config_file.read_text() == original


@pytest.mark.parametrize("away", [1, 9])
def test_a_member_that_was_away_finds_members_that_it_never_knew(tmp_path: pathlib.Path, away: int) -> None:
    with ChangingEnsemble(tmp_path, THREE) as ensemble:
        own = ensemble.lines().get(away) or ensemble.newcomer(away)
        ensemble.kill(away)
        assert ensemble.reconfig(members=",".join([own, ensemble.newcomer(4), ensemble.newcomer(5)])) == Err.OK
        ensemble.kill(1, 2, 3)
        ensemble.launch(away)
        ensemble.kill(ensemble.await_all_in())
        ensemble.await_all_in()
        assert set(ensemble.lines()) == {away, 4, 5}


def test_a_member_that_cannot_follow_a_change_never_leads_after_it(tmp_path: pathlib.Path) -> None:
    ensemble = ChangingEnsemble(tmp_path, THREE)
    ensemble[3].write_config(reconfigEnabled="false")
    with ensemble:
        ensemble.kill(3)
        ensemble.await_all_in()
        assert ensemble.reconfig(joining=ensemble.newcomer(4)) == Err.OK
        ensemble.launch(3)
        ensemble.await_converged(node_by_node=False)
        ensemble.kill_all()
        ensemble.launch(2, 3)       # a quorum of the former members only
        ensemble[2].await_in_log("no leader yet")
        assert ensemble.modes() == {2: None, 3: None}


def test_files_that_contradict_the_stored_members_are_refused(tmp_path: pathlib.Path) -> None:
    with ChangingEnsemble(tmp_path, {1: ZABD}) as ensemble:
        server, own = ensemble[1], ensemble.lines()[1]
        ensemble.zabctl("members", "add", ensemble.newcomer(2))
        ensemble.await_files(1)
        dynamic = server.config_file.with_name(f"zoo.cfg.dynamic.{ensemble.version()}")
        ensemble.kill_all()
        dynamic.write_text(own)
        with pytest.raises(harness.ServerFailed, match="other members under the same version"):
            server.start()
        server.write_config(reconfigEnabled="false")
        with pytest.raises(harness.ServerFailed, match="this configuration would go by others"):
            server.start()
        (server.data_dir / "zabd" / "members").unlink()
        assert "Mode: leader" in server.start().word("srvr")


def test_every_server_can_start_with_the_files_that_it_wrote(ensemble: ChangingEnsemble) -> None:
    lines = ensemble.lines()
    assert ensemble.reconfig(members=f"{lines[1].partition(';')[0]},{lines[2]}") == Err.OK
    ensemble.await_files(1, 2)
    ensemble.eventually(lambda: "dynamic.joining" in ensemble[3].config_file.read_text(), "the old file")
    assert as_observer(lines[3]) in (ensemble[3].directory / "zoo.cfg.dynamic.joining").read_text()
    ensemble.kill_all()
    assert list(ensemble.start().lines()) == [1, 2]


def test_a_standalone_server_grows_with_its_data(tmp_path: pathlib.Path) -> None:
    ensemble = ChangingEnsemble(tmp_path, {1: ZABD})
    with harness.zabd(tmp_path / "before", dataDir=ensemble[1].data_dir) as server:
        with wire.open_session(server) as connection:
            connection.result(Op.CREATE, wire.create("/kept"))
    with ensemble:
        ensemble.zabctl("members", "replace", 1, ensemble.newcomer(2))
        ensemble.await_mode(2, "leader")
        assert ensemble.has(2, "/kept")


@pytest.mark.parametrize("enabled", ["true", "false"])
def test_the_preferred_member_leads_whenever_it_is_there(tmp_path: pathlib.Path, enabled: str) -> None:
    ensemble = ChangingEnsemble(tmp_path, THREE, reconfigEnabled=enabled)
    ensemble[1].write_config(**{"zabd.leaderPriority": 2})
    ensemble[2].write_config(**{"zabd.leaderPriority": 1})
    with ensemble:
        ensemble.await_mode(1, "leader")
        ensemble.kill(1)
        ensemble.await_mode(2, "leader")
        writer = Writer("writer", [ensemble[3]])
        ensemble.launch(1)
        ensemble.await_mode(1, "leader")
        writer.wait_for_progress()
        writer.stop()
        ensemble[2].await_in_log("server=1 has a higher zabd.leaderPriority")
        assert len(writer.sessions) == 1 and lost([writer], ensemble[1]) == []
