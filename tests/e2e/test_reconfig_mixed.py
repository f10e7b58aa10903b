"""Dynamic reconfiguration beside Apache ZooKeeper: the same answers, and changes under a leader of either kind."""

import pathlib

import pytest

import wire
from changing import CONFIG, ChangingEnsemble, as_observer, as_super, new_line
from ensemble import MEDIUM_SILENCE
from mixed import KINDS, ZABD, ZOOKEEPER, needs_java, second_try
from test_migrate import Operator, replace_all
from wire import Err, Op
from writers import Writer, lost

pytestmark = needs_java


@pytest.mark.parametrize("kind", KINDS)
def test_both_answer_alike(tmp_path: pathlib.Path, kind: str) -> None:
    with ChangingEnsemble(tmp_path, {1: kind, 2: kind}, standaloneEnabled="true") as ensemble:
        lines, observer = list(ensemble.lines().values()), new_line(3, "observer")
        cases = [
            (wire.reconfig(joining="nonsense", config_id=7), Err.BAD_VERSION),
            (wire.reconfig(joining="nonsense"), Err.BAD_ARGUMENTS),
            (wire.reconfig(joining=observer.partition(";")[0]), Err.BAD_ARGUMENTS),
            (wire.reconfig(joining=observer.replace("observer", "king")), Err.BAD_ARGUMENTS),
            (wire.reconfig(joining="server.3=192.0.2.1:1:2;3,server.4=192.0.2.1:1:4;5"), Err.BAD_ARGUMENTS),
            (wire.reconfig(leaving="one"), Err.MARSHALLING),
            (wire.reconfig(leaving="1"), Err.BAD_ARGUMENTS),
            (wire.reconfig(members=""), Err.BAD_ARGUMENTS),
            (wire.reconfig(members=",".join([*lines, "tickTime=1"])), Err.BAD_ARGUMENTS),
            (wire.reconfig(joining=f"{new_line(3)},{new_line(4)}"), Err.NEW_CONFIG_NO_QUORUM),
            (wire.reconfig(joining=observer), Err.NO_AUTH),
            (wire.reconfig(leaving="77", config_id=int(ensemble.version(), 16)), Err.NO_AUTH),
        ]
        with wire.open_session(ensemble[ensemble.followers()[0]]) as anybody:
            assert [anybody.call(Op.RECONFIG, request).err for request, _ in cases] == [error for _, error in cases]
        with as_super(ensemble[ensemble.followers()[0]]) as connection:
            text, stat = connection.result(Op.RECONFIG, wire.reconfig(joining=observer))
            assert text.decode().splitlines() == [*lines, observer, f"version={stat.mzxid:x}"]
            assert (stat.version, stat.aversion, stat.czxid) == (-1, -1, 0)
            assert connection.result(Op.GET_DATA, wire.get_data(CONFIG))[0] == text


@second_try
@pytest.mark.parametrize("zookeeper", [1, 5], ids=["it-leads-and-leaves", "it-joins-and-takes-over"])
def test_one_three_five_three_with_a_zookeeper_member(tmp_path: pathlib.Path, seed: int, zookeeper: int) -> None:
    kinds = {number: ZOOKEEPER if number == zookeeper else ZABD for number in range(1, 6)}
    with ChangingEnsemble(tmp_path, {1: kinds[1]}) as ensemble:
        # ZooKeeper comes first, because its arrival disconnects the clients.
        lines = {number: ensemble.newcomer(number, kinds[number]) for number in (5, 2, 3, 4)}
        load, writer = ensemble.grow_and_shrink(lines, seed, writes_at=3)
        load.judge()
        assert [len(client.sessions) for client in load.clients.values()] == [1] * 5
        # The first to acknowledge leads next. If either leader is ZooKeeper, members close their clients' connections.
        if kinds[1] == kinds[ensemble.await_leader()] == ZABD:
            assert [number for number in (3, 4, 5) if kinds[number] == ZABD and load[number].closed] == []
        assert {ensemble.config(number) for number in (3, 4, 5)} == {ensemble.config()}
        assert ensemble.lines() == {number: lines[number] for number in (3, 4, 5)}
        ensemble.kill(1, 2, 3)
        ensemble.await_all_in()
        assert lost([writer], ensemble[4]) == []


@second_try
def test_each_kind_hands_over_to_the_other_and_observes_it(tmp_path: pathlib.Path) -> None:
    with ChangingEnsemble(tmp_path, {1: ZABD, 2: ZOOKEEPER}) as ensemble:
        lines = ensemble.lines()
        for leader, observer in ((1, 2), (2, 1), (1, 2)):
            ensemble.zabctl("members", "add", lines[leader])
            ensemble.await_all_in()
            assert ensemble.reconfig(at=1, joining=as_observer(lines[observer])) == Err.OK
            ensemble.eventually(lambda: ensemble.modes() == {leader: "leader", observer: "observer"}, "other roles")
            assert ensemble.reconfig(at=1, joining=new_line(9, "observer")) == Err.OK
            ensemble.await_files(1, 2)


@second_try
def test_the_script_migrates_an_ensemble_with_dynamic_files(tmp_path: pathlib.Path) -> None:
    kinds = dict.fromkeys((1, 2, 3), ZOOKEEPER)
    with ChangingEnsemble(tmp_path / "ensemble", kinds, config=MEDIUM_SILENCE) as ensemble:
        operator, writer = Operator(ensemble, tmp_path), Writer("writer", list(ensemble.members.values()))
        for kind in (ZABD, ZOOKEEPER):
            assert ensemble.reconfig() == Err.OK
            ensemble.await_files(1, 2, 3)
            before = ensemble.config()
            replace_all(ensemble, operator, kind)
            assert ensemble.of_kind(kind) == [1, 2, 3] and ensemble.config() == before
        operator.close()
        writer.stop()
        assert len(writer.sessions) == 1
