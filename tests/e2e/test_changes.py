"""Members that differ while an operator changes them: in timeouts, server lines, addresses, open ports and disks."""

import contextlib

import pytest

import harness
import mixed
import releases
import status_judge
import wire
from certificates import Authority
from ensemble import DEFAULT_SILENCE, Ensemble
from mixed import ZABD, ZOOKEEPER, MixedEnsemble
from successions import Stall
from test_sasl_quorum import REQUIRED, principals, restart
from test_tls_quorum import ONLY_TLS, stores
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

SHORT, LONG = 100_000, 300_000      # session timeouts that outlast a test
OTHER_HOST = "127.0.0.2"


@contextlib.contextmanager
def unstarted(ensemble):
    try:
        yield ensemble
    finally:
        ensemble.kill_all()


def line_of(ensemble, number):
    """Host, quorum port, election port, and the rest."""
    return ensemble[number].config_file.read_text().partition(f"server.{number}=")[2].split()[0].split(":", 3)


def create(server, path):
    with wire.open_session(server) as link:
        link.result(Op.CREATE, wire.create(path))


# --- session timeouts ---

def new_session(server):
    with wire.open_session(server, timeout_ms=LONG) as link:
        link.result(Op.CREATE, wire.create("/lock", flags=wire.Mode.EPHEMERAL))
        return link.session


def granted(server, session):
    with wire.open_session(server, timeout_ms=LONG, session_id=session.session_id, password=session.password) as link:
        link.result(Op.SET_DATA, wire.set_data("/lock", b"held"))
        return link.session.timeout_ms


def session_before_a_raise(ensemble):
    """Member 3 leads, and only member 1 has the higher limit."""
    ensemble.launch(2, 3)
    ensemble.launch(1)
    ensemble.make_lead(3)
    session = new_session(ensemble[2])
    assert session.timeout_ms == SHORT
    restart(ensemble, 1, {"maxSessionTimeout": LONG})
    assert ensemble.await_all_in() == 3
    return session


def with_short_timeouts(directory, kinds):
    config = {"maxSessionTimeout": SHORT, **DEFAULT_SILENCE}
    return unstarted(MixedEnsemble(directory, {1: ZABD, 2: ZABD, 3: ZABD, **kinds}, config=config))


@pytest.mark.parametrize("peer", [ZABD, pytest.param(ZOOKEEPER, marks=mixed.needs_java), releases.previous()])
def test_a_raised_timeout_is_in_the_state_of_every_member(peer, tmp_path):
    with with_short_timeouts(tmp_path, {2: ZOOKEEPER} if peer == ZOOKEEPER else {}) as ensemble:
        if peer == releases.PREVIOUS:
            ensemble[2].use_program(releases.program_of(peer))
        session = session_before_a_raise(ensemble)
        assert granted(ensemble[1], session) == LONG
        assert granted(ensemble[3], session) == LONG, "a lower limit takes nothing away"
        ensemble.await_converged()

        ensemble.kill(3)
        ensemble.make_lead(2)
        ensemble.kill(3)
        ensemble.wipe(3)
        ensemble.launch(3)
        ensemble.await_all_in()
        assert granted(ensemble[3], session) == LONG, "by the snapshot of member 2"


@mixed.needs_java
def test_a_timeout_that_the_leader_cannot_replicate_is_not_granted(tmp_path):
    with with_short_timeouts(tmp_path, {3: ZOOKEEPER}) as ensemble:
        assert granted(ensemble[1], session_before_a_raise(ensemble)) == SHORT


# --- server lines ---

def with_tls(directory, _request):
    authority = Authority(directory, "authority")
    return lambda host: {**ONLY_TLS, **stores(authority, host, host), "ssl.quorum.clientHostnameVerification": "true"}


def with_kerberos(directory, request):
    realm = request.getfixturevalue("realm")
    return lambda host: {**REQUIRED, **principals(directory, realm, f"zkquorum/{host}")}


@pytest.mark.parametrize(("standalone", "security"), [("true", None), ("false", None), ("true", with_tls),
                                                      ("false", with_kerberos)])
def test_new_servers_wait_for_the_one_with_the_data(standalone, security, tmp_path, request):
    """With TLS or Kerberos, the first server does not accept the others' host as a member's."""
    settings = security(tmp_path, request) if security else lambda _: {}
    with unstarted(Ensemble(tmp_path, standaloneEnabled=standalone)) as ensemble:
        lines = {f"server.{n}": ":".join([OTHER_HOST, *line_of(ensemble, n)[1:]]) for n in (2, 3)}
        ensemble[1].write_config(**dict.fromkeys(lines), **settings(harness.HOST))
        create(ensemble[1].start(), "/kept")
        of_others = settings(OTHER_HOST)
        for number in (2, 3):
            ensemble[number].write_config(**lines, **of_others)
        ensemble.launch(2, 3)
        hears_a_leader = standalone == "false" and not security
        for number in (2, 3):
            ensemble[number].await_in_log("server=1 leads an ensemble that does not list this server" if hears_a_leader
                                          else "founds no new ensemble, because there are data at server=1")
        restart(ensemble, 1, lines)
        assert ensemble.await_all_in() == 1
        assert "/kept" in ensemble.tree(3)


# --- addresses and ports ---

def test_a_member_at_the_address_of_another_is_not_taken_for_it(tmp_path):
    with Ensemble(tmp_path) as ensemble:
        ensemble.await_converged()
        own = ":".join(line_of(ensemble, 1))
        ensemble.stop(1)
        restart(ensemble, 3, {"server.1": ":".join(["localhost", *line_of(ensemble, 2)[1:3], line_of(ensemble, 1)[3]])})
        ensemble[3].await_in_log("cannot reach server=1: server=2 answers at its address")
        ensemble.await_all_in()
        create(ensemble[2], "/meanwhile")
        ensemble.launch(1)
        restart(ensemble, 3, {"server.1": own})
        ensemble.await_converged()
        assert not list(tmp_path.glob("*/data/zabd/quarantine*"))


def test_a_preferred_member_whose_quorum_port_is_closed_follows_and_is_reported(tmp_path):
    with unstarted(Ensemble(tmp_path, config=DEFAULT_SILENCE)) as ensemble:
        host, _, *rest = line_of(ensemble, 3)
        for number in (1, 2):
            ensemble[number].write_config(**{"server.3": ":".join([host, str(harness.free_port()), *rest])})
        ensemble[3].write_config(**{"zabd.leaderPriority": 9})
        ensemble.start()
        ensemble.eventually(lambda: "server 3 was elected but could not lead" in
                            status_judge.status(list(ensemble.members.values())).stdout, "no warning")
        restart(ensemble, ensemble.await_all_in(), {})
        assert ensemble.await_all_in() != 3


# --- disks ---

def test_a_leader_whose_checkpoint_hangs_steps_down_though_its_log_works(tmp_path):
    with unstarted(Ensemble(tmp_path)) as ensemble:
        stalls = {number: Stall(member, "disk") for number, member in ensemble.members.items()}
        leader = ensemble.start().leader()
        stalls[leader].at("fdatasync data.mdb")
        create(ensemble[leader], "/logged")
        stalls[leader].await_reached()
        assert "/logged" in ensemble.tree(ensemble.await_leader(other_than=leader))
        stalls[leader].end()
        ensemble.await_converged()
