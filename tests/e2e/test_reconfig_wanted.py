"""zabd.wantedMembersFile: the leader adds and removes members until they match the file."""

import pathlib

import pytest

import harness
from changing import ChangingEnsemble, as_observer
from mixed import ZABD

pytestmark = pytest.mark.usefixtures("only_zabd")
KEY = "zabd.wantedMembersFile"


class OwnFiles(ChangingEnsemble):
    """Three voters, each with a wanted file of its own. Server 1 leads while it runs, and then server 2."""

    def __init__(self, directory: pathlib.Path) -> None:
        super().__init__(directory, dict.fromkeys((1, 2, 3), ZABD))
        for number, member in self.members.items():
            member.write_config(**{KEY: directory / f"wanted{number}", "zabd.leaderPriority": 4 - number})

    def want(self, lines: list[str], *numbers: int) -> None:
        for number in numbers:
            (self._directory / "next").write_text("\n".join(lines))
            (self._directory / "next").replace(self._directory / f"wanted{number}")


def test_all_members_are_replaced_and_a_bad_file_changes_nothing(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "wanted"

    def want(*lines: str) -> None:
        (tmp_path / "next").write_text("\n".join(lines))
        (tmp_path / "next").replace(file)
    with ChangingEnsemble(tmp_path, {1: ZABD}, config={"zabd.wantedMembersFile": file}) as ensemble:
        first = ensemble.lines()
        for text, complaint in (("server.2=zk2:1:2:observer", "a participant"), ("server.2=zk2", "wanted:1: ")):
            want(text)
            ensemble[1].await_in_log(f"wanted members: .*{complaint}")
        new = {2: ensemble.newcomer(2), 3: ensemble.newcomer(3, starts=False)}
        assert ensemble.lines() == first

        want(*new.values())
        ensemble[1].await_in_log("cannot add server.3 yet: .* does not answer")
        assert ensemble.lines().keys() == {1, 2}
        ensemble.launch(3)
        ensemble[1].await_in_log("removed server.1")
        ensemble.stop(1)
        ensemble.await_all_in()
        assert ensemble.lines() == new


def test_it_needs_reconfiguration(tmp_path: pathlib.Path) -> None:
    with pytest.raises(harness.ServerFailed, match="needs an ensemble with reconfigEnabled=true"):
        harness.zabd(tmp_path, {"zabd.wantedMembersFile": tmp_path / "wanted"}).start()


def test_a_next_leader_with_a_stale_file_reverses_nothing(tmp_path: pathlib.Path) -> None:
    with OwnFiles(tmp_path) as ensemble:
        ensemble.await_mode(1, "leader")
        old = list(ensemble.lines().values())
        ensemble.want(old, 2)
        ensemble.want([*old, as_observer(ensemble.newcomer(4))], 1, 3)
        ensemble[1].await_in_log("added server.4")
        ensemble.stop(1)
        ensemble[2].await_in_log("wanted members: .*server.4")
        assert 4 in ensemble.lines()
        reason = "server.1 does not answer, server.3 has other lines"
        ensemble.eventually(lambda: reason in ensemble[2].word("hlth"), "no reason")
        ensemble.want(old, 3)
        ensemble[2].await_in_log("removed server.4")


def test_voters_that_cannot_tell_their_files_block_nothing(tmp_path: pathlib.Path) -> None:
    ensemble = OwnFiles(tmp_path)
    ensemble[2].write_config(**{KEY: None})
    with ensemble:
        ensemble.await_mode(1, "leader")
        ensemble.stop(3)
        ensemble.want(list(ensemble.lines().values())[:2], 1)
        ensemble[1].await_in_log("removed server.3")


def test_unchanged_files_undo_no_reconfig(tmp_path: pathlib.Path) -> None:
    def await_warning(*numbers: int) -> None:
        reason = "does not change server.4, because a reconfig is newer"
        ensemble.eventually(lambda: all(reason in ensemble[one].word("hlth") for one in numbers), "no reason")
        assert 4 not in ensemble.lines()

    with OwnFiles(tmp_path) as ensemble:
        ensemble.await_mode(1, "leader")
        lines = [*ensemble.lines().values(), as_observer(ensemble.newcomer(4))]
        ensemble.want(lines, 1, 2, 3)
        ensemble[1].await_in_log("added server.4")
        for words in (("members", "remove", "4", "--dry-run"), ("reconfig", "--remove", "4")):
            assert f"warning: the members are declared in {KEY}" in ensemble.zabctl(*words, at=ensemble[1].address)
        await_warning(1, 2, 3)

        ensemble.kill(1, 2, 3)
        ensemble.want(lines, 1, 2, 3)
        ensemble.launch(2, 3)
        ensemble.await_mode(2, "leader")
        ensemble.await_all_in()
        await_warning(2, 3)
        ensemble.zabctl("delete", "/zookeeper/wanted", at=ensemble[2].address)
        ensemble[2].await_in_log("added server.4")
