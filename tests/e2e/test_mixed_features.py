"""What zabd does for the sake of ZooKeeper members: local sessions, observer masters, limits, several addresses."""

import pytest

import harness
import wire
from certificates import Authority
from mixed import KINDS, ZABD, ZOOKEEPER, MixedEnsemble, other_than
from networks import NamedEnsemble, TwoNetworks, own_network
from test_sasl_quorum import REQUIRED, passwords
from test_tls_quorum import ONLY_TLS, stores
from wire import Err, Mode, Op

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]


def pair(leader):
    """Of two servers the one with the higher number leads, and both are needed."""
    return {1: other_than(leader), 2: leader}


def error_of_create(server, path, **request):
    with wire.open_session(server) as connection:
        return connection.call(Op.CREATE, wire.create(path, **request)).err


@pytest.mark.parametrize("leader", KINDS)
def test_local_sessions_write_and_become_global(tmp_path, leader):
    local = {"localSessionsEnabled": "true", "localSessionsUpgradingEnabled": "true"}
    with MixedEnsemble(tmp_path, pair(leader), config=local) as ensemble:
        for number in ensemble.members:
            other = ensemble[ensemble.others(number)[0]]
            with wire.RawConnection(harness.HOST, ensemble[number].port) as connection:
                session = connection.connect()
                connection.result(Op.CREATE, wire.create(f"/plain{number}"))
                connection.result(Op.CREATE, wire.create(f"/own{number}", flags=Mode.EPHEMERAL))
                assert ensemble.has(ensemble.others(number)[0], f"/own{number}")
            with wire.open_session(other, session_id=session.session_id, password=session.password) as moved:
                assert moved.result(Op.GET_EPHEMERALS, wire.get_ephemerals(" / ")) == [f"/own{number}"]
                moved.result(Op.CLOSE_SESSION)
        ensemble.await_no_ephemerals()
        ensemble.await_converged()


def test_without_upgrades_both_refuse_ephemerals_alike(tmp_path):
    with MixedEnsemble(tmp_path, pair(ZABD), localSessionsEnabled="true") as ensemble:
        for number, member in ensemble.members.items():
            assert error_of_create(member, "/own", flags=Mode.EPHEMERAL) == Err.EPHEMERAL_ON_LOCAL_SESSION
            assert error_of_create(member, f"/plain{number}") == Err.OK


def test_an_observer_learns_through_zabd_voters_whoever_leads(tmp_path):
    """A ZooKeeper leader does not open observerMasterPort, so at first only the followers' relays can serve it."""
    settings = {**stores(Authority(tmp_path, "authority"), "all"), **ONLY_TLS, **passwords(tmp_path), **REQUIRED,
                "observerMasterPort": harness.free_port()}
    ensemble = MixedEnsemble(tmp_path / "ensemble", {1: ZABD, 2: ZABD, 3: ZOOKEEPER, 4: ZOOKEEPER}, observers=1,
                             config=settings)
    try:
        ensemble.launch_initialized(1, 3)       # all are on one host, so only the first can open the port
        assert ensemble.await_leader() == 3
        ensemble.launch(2, 4)
        ensemble.await_mode(4, "observer")
        ensemble.await_mode(2, "follower")      # an empty member does not count for the next quorum
        assert error_of_create(ensemble[4], "/under-zookeeper", data=b"x" * 900_000) == Err.OK
        ensemble.kill(3)
        ensemble.await_leader(other_than=3)
        ensemble.await_converged()
        assert error_of_create(ensemble[4], "/under-zabd") == Err.OK
        ensemble[2].await_in_log("observerMasterPort: cannot listen")
    finally:
        ensemble.kill_all()


@pytest.mark.parametrize("leader", KINDS)
def test_a_write_that_zookeeper_cannot_take_is_refused_until_it_has_gone(tmp_path, leader):
    ensemble = MixedEnsemble(tmp_path, pair(leader))
    ours, theirs = ensemble.of_kind(ZABD)[0], ensemble.of_kind(ZOOKEEPER)[0]
    ensemble[ours].write_config(**{"jute.maxbuffer": 16 << 20})
    large = b"x" * (10 << 20)
    with ensemble:
        assert error_of_create(ensemble[ours], "/large", data=large) == Err.MARSHALLING
        assert error_of_create(ensemble[theirs], "/small") == Err.OK
        assert ensemble.has(ours, "/small")
        if leader == ZABD:      # a zabd member takes it whatever its own limit is, also in a snapshot
            for path in ("/large", "/again"):
                ensemble.become(theirs, ZABD)
                ensemble.launch(theirs)
                ensemble.await_converged(node_by_node=False)
                assert error_of_create(ensemble[ours], path, data=large) == Err.OK
            ensemble[theirs].await_in_log("replacing our data up to 0x0 with a snapshot")


def test_create2_in_a_multi_has_its_stat_if_all_members_know_it(tmp_path):
    knows = harness.zookeeper_version == "3.9"
    config = {"zabd.zookeeperCreate2": str(knows).lower()}
    with MixedEnsemble(tmp_path, pair(ZABD), config=config) as ensemble:
        with wire.open_session(ensemble[1]) as connection:
            results = connection.result(Op.MULTI, wire.multi([(Op.CREATE2, wire.create(p)) for p in ("/a", "/b")]))
        assert [result.type for result in results] == 2 * [Op.CREATE2 if knows else Op.CREATE]
        ensemble.await_converged()


@pytest.mark.parametrize("leader", KINDS)
def test_members_with_several_addresses_find_each_other_in_the_second_network(tmp_path, leader):
    flags = {"zookeeper.multiAddress.enabled": "true", "zookeeper.multiAddress.reachabilityCheckEnabled": "false"}
    with own_network():
        ensemble = TwoNetworks(tmp_path, pair(leader), config=flags)
        ensemble.cut(TwoNetworks.FIRST)
        with ensemble:
            ensemble.await_converged()
            assert len({member.word("conf").partition("membership:")[2] for member in ensemble.members.values()}) == 1


def test_the_wildcard_of_a_zookeeper_leader_is_not_dialled(tmp_path):
    with own_network(), NamedEnsemble(tmp_path, pair(ZOOKEEPER)) as ensemble:
        assert "server.2=0.0.0.0:" in ensemble.config(1)
        ensemble.await_files(1)
        assert "0.0.0.0" not in ensemble.zabctl("status", at=ensemble[1].address)
        assert "server.2=0.0.0.0:" not in max(ensemble[1].directory.glob("zoo.cfg.dynamic.*")).read_text()
        ensemble.kill(1)
        ensemble.launch(1)
        ensemble.await_converged()
