"""Server lines of other shapes: several addresses, 0.0.0.0 for the server itself, and a single line."""

import pytest

import harness
from backups import zabd
from changing import ChangingEnsemble, new_line
from ensemble import FAST_DETECTION, Ensemble
from mixed import ZABD
from networks import NamedEnsemble, OwnAddresses, TwoNetworks, ip, own_network
from wire import Err
from writers import Writer, lost

pytestmark = pytest.mark.usefixtures("only_zabd")

THREE = dict.fromkeys((1, 2, 3), ZABD)


def test_either_of_two_networks_may_fail(tmp_path):
    with own_network(), TwoNetworks(tmp_path, THREE, FAST_DETECTION) as ensemble:
        writer = Writer("writer", list(ensemble.members.values()))
        for network in (TwoNetworks.FIRST, TwoNetworks.SECOND):
            ensemble.cut(network)
            writer.wait_for_progress()
            leader = ensemble.await_leader()
            ensemble.kill(leader)
            ensemble.await_leader(other_than=leader)
            ensemble.launch(leader)
            ensemble.await_all_in()
            ensemble.heal()
        writer.stop()
        assert ensemble.between_elections(lost, [writer], ensemble[1]) == []
        assert ensemble.lines()[1].startswith(f"server.1={TwoNetworks.FIRST}.1:")


def test_a_member_starts_although_one_of_its_addresses_is_gone(tmp_path):
    quorum, election = harness.free_port(), harness.free_port()
    with own_network():
        ensemble = Ensemble(tmp_path, voters=1, standaloneEnabled="false", config={
            "multiAddress.enabled": "true", "server.1": f"10.99.0.1:{quorum}:{election}|127.0.0.1:{quorum}:{election}"})
        with ensemble:
            ensemble[1].await_in_log(f"cannot listen on 10.99.0.1:{election}.*Continuing without this port")


def test_a_reconfig_adds_an_address_only_when_all_members_take_it(tmp_path):
    ensemble = ChangingEnsemble(tmp_path, THREE)
    for number in (1, 2):
        ensemble[number].write_config(**{"multiAddress.enabled": "true"})
    with ensemble:
        first, _, rest = ensemble.lines()[1].partition(":participant")
        line = f"{first}|{first.partition('=')[2].replace(harness.HOST, '127.0.0.2')}:participant{rest}"
        assert ensemble.reconfig(joining=line) == Err.BAD_ARGUMENTS
        ensemble[ensemble.leader()].await_in_log("server=3 lacks multiAddress.enabled=true")
        ensemble.stop(3)
        ensemble[3].config_file.write_text(ensemble[3].config_file.read_text() + "multiAddress.enabled=true\n")
        ensemble.launch(3)
        ensemble.await_all_in()
        assert ensemble.reconfig(joining=line) == Err.OK
        ensemble.await_files(1, 2, 3)
        ensemble.kill_all()
        ensemble.start()
        assert ensemble.lines()[1] == line


def test_the_first_members_have_names_although_each_file_has_a_wildcard(tmp_path):
    with own_network(), NamedEnsemble(tmp_path, THREE) as ensemble:
        for number, line in ensemble.lines().items():
            assert line.startswith(f"server.{number}={ensemble.host(number)}:")
        assert ensemble.reconfig(leaving="1") == Err.OK
        ensemble.await_files(2, 3)
        ensemble.kill_all()
        ensemble.launch(2, 3)
        ensemble.await_converged()
        ensemble.kill(2)
        ensemble.wipe(2)        # its dynamic file has the wildcard
        ensemble.launch(2)
        ensemble.await_converged()
        assert ensemble.config(2) == ensemble.config(3)


@pytest.mark.parametrize("number", [1, 3])      # the larger id dials
def test_a_member_with_the_address_of_another_machine_hears_of_the_correction(number, tmp_path):
    with own_network(), OwnAddresses(tmp_path, THREE) as ensemble:
        line = ensemble.lines()[number]
        ensemble.await_files(number)
        ensemble.kill(number)
        ensemble.await_all_in()
        ensemble.zabctl("reconfig", "--add", line.replace(NamedEnsemble.host(number), "10.99.0.9"))
        ensemble.launch(number)
        ensemble[number].await_in_log("cannot listen on 10.99.0.9")
        ensemble.kill(*ensemble.others(number))
        ensemble.launch(*ensemble.others(number))
        ensemble.await_leader()
        assert ensemble.mode(number) is None
        ensemble.zabctl("reconfig", "--add", line)
        ensemble.await_all_in()


@pytest.mark.parametrize("number", [1, 3])
def test_a_new_machine_under_an_old_id_restarts_before_its_line_is_corrected(number, tmp_path):
    old, new = NamedEnsemble.host(number), "10.99.0.9"
    with own_network(), OwnAddresses(tmp_path, THREE) as ensemble:
        member, line = ensemble[number], ensemble.lines()[number].replace(old, new)
        ensemble.kill(number)
        ensemble.wipe(number)
        ip("address", "del", f"{old}/32", "dev", "lo")
        ip("address", "add", f"{new}/32", "dev", "lo")
        ensemble.await_all_in()
        member.write_config(**dict([line.split("=")]))
        ensemble.launch(number)
        member.await_in_log(f"cannot listen on {old}")
        ensemble.stop(number)
        ensemble.launch(number)
        ensemble.eventually(lambda: harness.listens(member.pid, int(line.split(":")[2])), "no election port")
        assert "Correct this member's line" in zabd("--check", member.config_file).stderr
        ensemble.zabctl("reconfig", "--add", line)
        ensemble.await_mode(number, "follower")
        ensemble.await_files(number)


def test_files_that_are_overruled_give_a_warning(tmp_path):
    with ChangingEnsemble(tmp_path, THREE) as ensemble:
        ensemble.await_files(1)
        assert "are overruled" not in ensemble[1].log_text()
        ensemble.kill(1)
        ensemble[1].write_config(**dict([new_line(4).split("=")]))
        ensemble.launch(1)
        ensemble[1].await_in_log("warning the server lines of zoo.cfg are overruled")
