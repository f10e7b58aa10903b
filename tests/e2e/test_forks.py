"""Data that went on by themselves cannot pass for the ensemble's history (hazard Z-52)."""

import pathlib

import pytest

import harness
from backups import create
from certificates import Authority
from ensemble import Ensemble
from every_kind import tree_of
from starts import put_back

pytestmark = pytest.mark.usefixtures("only_zabd")


def alone_on(member, directory):
    """A standalone server on the member's data, by an operator who overrules the recorded members."""
    for record in member.data_dir.glob("zabd/members*"):
        record.unlink()
    return harness.zabd(directory, dataDir=member.data_dir)


def test_a_member_that_wrote_alone_stays_out_and_keeps_its_data(tmp_path):
    with Ensemble(tmp_path) as ensemble:
        create(ensemble[3], "/shared")
        ensemble.stop(3)
        ensemble.await_all_in()
        create(ensemble[1], "/order")
        with alone_on(ensemble[3], tmp_path / "alone") as alone:
            create(alone, *(f"/scratch-{n}" for n in range(9)))

        ensemble.kill_all()
        ensemble[3].launch()
        ensemble.launch(1)
        ensemble[3].await_in_log(r"forked: server=1 has .*timeline=.* this server has .*by a server alone.*mv zabd")
        ensemble.launch(2)
        ensemble.await_all_in()
        create(ensemble[2], "/next")
        assert "/order" in tree_of(ensemble[2]) and "/scratch-0" not in tree_of(ensemble[2])
        assert ensemble.mode(3) is None and ensemble[3].stop() == 0
        with alone_on(ensemble[3], tmp_path / "again") as alone:
            assert "/scratch-8" in tree_of(alone)

        (ensemble[3].data_dir / "zabd").rename(ensemble[3].data_dir / "zabd.forked")
        ensemble.launch(3)
        ensemble.await_all_in()
        ensemble.await_converged()


def test_a_majority_that_was_rolled_back_does_not_take_the_third_member_along(tmp_path):
    with Ensemble(tmp_path, config={"readonlymode.enabled": "true"}) as ensemble:
        create(ensemble[1], "/monday")
        ensemble.kill_all()
        for number in 1, 2:
            put_back(ensemble[number].data_dir, tmp_path / f"copy{number}")
        create(ensemble.start()[3], "/tuesday")
        ensemble.stop(3)
        ensemble.kill_all()
        for number in 1, 2:
            put_back(tmp_path / f"copy{number}", ensemble[number].data_dir)
        ensemble.launch(1, 2)
        ensemble.await_all_in()
        create(ensemble[1], "/wednesday", "/thursday")

        ensemble.kill_all()
        ensemble[3].launch()
        ensemble.await_mode(3, "read-only")
        ensemble.launch(1, 2)
        ensemble.await_all_in()
        ensemble[3].await_in_log("(?s)the history has forked.*not read-only any more")
        create(ensemble[2], "/friday")
        assert ensemble.mode(3) is None and ensemble[3].stop() == 0
        with alone_on(ensemble[3], tmp_path / "alone") as alone:
            assert "/tuesday" in tree_of(alone)


class OnThreeHosts(Ensemble):
    """With quorum TLS. Each certificate is only for its member's host."""

    def __init__(self, directory: pathlib.Path, **cfg: str) -> None:
        super().__init__(directory, sslQuorum="true", **cfg)
        authority = Authority(directory, "members")
        for number, member in self.members.items():
            own = authority.issue(f"member{number}", hosts=[f"127.0.0.{number}"])
            member.write_config(**{"ssl.quorum.keyStore.location": own.pem,
                                   "ssl.quorum.trustStore.location": authority.certificate})

    def _server_line(self, number: int, quorum_port: int, election_port: int, client_port: int) -> str:
        return f"127.0.0.{number}:{quorum_port}:{election_port};{harness.HOST}:{client_port}"


@pytest.mark.parametrize("kind, reconfig", [(Ensemble, "true"), (Ensemble, "false"), (OnThreeHosts, "true")])
@pytest.mark.parametrize("emptied", [1, 3])
def test_a_fresh_sole_voter_stops_when_its_ensemble_claims_it(kind, reconfig, emptied, tmp_path):
    with kind(tmp_path, reconfigEnabled=reconfig, standaloneEnabled="false") as ensemble:
        others, member = ensemble.others(emptied), ensemble[emptied]
        create(member, "/app")
        ensemble.kill_all()
        ensemble.wipe(emptied)
        member.write_config(**{f"server.{number}": None for number in others})
        member.launch()
        ensemble.await_mode(emptied, "leader")
        create(member, "/astray")

        ensemble.launch(*others)
        member.await_in_log("configured as the only voter, but server=. serves another history.*members instead")
        assert ensemble.mode(emptied) is None and member.running()
        ensemble.await_all_in()
        assert "/app" in tree_of(ensemble[others[0]])
