"""Ensembles to which anything is done at random, while clients' histories are recorded: --rounds N --seed S."""

import math
import random
import time

import pytest

import liveness
import releases
from bad_disks import DISK_FAULTS, BadDiskEnsemble
from ensemble import DEFAULT_TIMES
from fault_lengths import FaultLengths
from histories import Load, finish
from split import CLIENTS, SplitEnsemble
from tenants import HABITS, Tenants

ROUNDS = 4
FAULT_SECONDS = 8           # of all rounds with one ensemble, unless --rounds is given
TIMEOUTS_MS = (4000, 6000, 10000)
GAP_SECONDS = 0.3           # between two faults, or their ends, that come shortly after each other


class StrickenEnsemble(BadDiskEnsemble, SplitEnsemble):
    pass


class Nemesis:
    """Does one thing, lets the clients feel it, and takes it back; some things are done on top of others."""

    def __init__(self, ensemble, rng, lengths):
        self._ensemble = ensemble
        self._rng = rng
        self._lengths = lengths
        self._wiped = False
        self._struck = None         # the member that this round's latest strike was for
        self._members = list(ensemble.members)
        self._deeds = [self.kill_some, self.kill_all, self.kill_the_leader, self.wipe_one, self.pause_some,
                       self.pause_the_leader, self.partition, self.isolate_the_leader, self.bridge, self.one_way,
                       self.cut_some, self.slow_down, self.half_open, self.hinder_learners]
        # For one member of any role, so that observers get all that followers get.
        self._strikes = [ensemble.kill, self._pause, ensemble.isolate, self.cut_from_clients, self.cut_from_both,
                         self.cut_from_both, self.half_open_to_all, self.spoil_disk]

    def play(self):
        for _ in range(self._rng.choice((1, 1, 2))):
            self._do_something()
        seconds = self._lengths.draw()
        print(f"for {seconds:.2f} s")
        time.sleep(seconds)
        self.take_back()

    def take_back(self):
        ensemble = self._ensemble
        if self._rng.random() < 0.5:
            self._break_links(self._struck or self._one_of_any_role())
        self._struck = None
        if self._rng.random() < 0.7:    # a member is back before it learns which of its clients have left
            ensemble.heal(but=CLIENTS)
            time.sleep(GAP_SECONDS)
        ensemble.heal()
        ensemble.mend_disks()
        for number in ensemble.paused():
            ensemble.resume(number)
        ensemble.launch(*(n for n in ensemble.members if n not in ensemble.awake()))
        if self._wiped:         # the bound is for members with a history
            ensemble.await_all_in()
            self._wiped = False
        elif self._rng.random() < 0.7:
            liveness.demand(ensemble, self._members)

    def _do_something(self):
        if self._rng.random() < 0.5:
            deed = self._rng.choice(self._deeds)
            print(f"{time.monotonic():.3f} {deed.__name__}")
            deed()
        else:
            strike, number = self._rng.choice(self._strikes), self._one_of_any_role()
            print(f"{time.monotonic():.3f} {strike.__name__} {number}")
            strike(number)
            self._struck = number

    def _break_links(self, number):
        """What waited on the links of one member is lost, and does not arrive late."""
        print(f"{time.monotonic():.3f} the links of {number} break")
        for other in self._ensemble.others(number):
            self._ensemble.cut(number, other)

    def _one_of_any_role(self):
        leader = self._leader()
        roles = [[leader], [n for n in self._ensemble.voters if n != leader], self._ensemble.observers]
        return self._rng.choice(self._rng.choice([members for members in roles if members]))

    def _some(self):
        """A minority, most of the time."""
        count = len(self._members)
        most = self._rng.choice(((count - 1) // 2, (count - 1) // 2, count))
        return self._rng.sample(self._members, self._rng.randint(1, most))

    def _leader(self):
        return self._ensemble.leader() or self._rng.choice(self._members)

    def kill_some(self):
        self._ensemble.kill(*self._some())

    def kill_all(self):
        self._ensemble.kill_all()

    def kill_the_leader(self):
        self._ensemble.kill(self._leader())

    def wipe_one(self):
        """What it had, all others must have: else it might be the last that knew of something."""
        if None in self._ensemble.modes().values() or self._ensemble.awake() != self._members:
            return
        number = self._rng.choice(self._members)
        self._ensemble.kill(number)
        self._ensemble.wipe(number)
        self._wiped = True

    def pause_some(self):
        self._pause(*self._some())

    def pause_the_leader(self):
        self._pause(self._leader())

    def _pause(self, *numbers):
        for number in set(numbers) & set(self._ensemble.awake()):
            self._ensemble.pause(number)

    def partition(self):
        some = self._some()
        self._ensemble.partition(some, self._ensemble.others(*some))

    def isolate_the_leader(self):
        self._ensemble.isolate(self._leader())

    def bridge(self):
        bridge, *rest = self._rng.sample(self._members, len(self._members))
        self._ensemble.partition(rest[:len(rest) // 2], rest[len(rest) // 2:])

    def one_way(self):
        self._ensemble.hold(*self._rng.sample(self._members, 2))

    def cut_some(self):
        one, other = self._rng.sample(self._members, 2)
        self._ensemble.cut(one, other)

    def slow_down(self):
        for _ in self._members:
            self._ensemble.delay(*self._rng.sample(self._members, 2), self._rng.random() / 10)

    def half_open(self):
        self._ensemble.half_open(*self._rng.sample(self._members, 2))

    def half_open_to_all(self, number):
        knows = self._rng.random() < 0.5
        for other in self._ensemble.others(number):
            self._ensemble.half_open(*((number, other) if knows else (other, number)))

    def hinder_learners(self):
        """There is an election, and its winner's quorum port does not work."""
        hinder = self._rng.choice((self._ensemble.refuse_learners, self._ensemble.swallow_learners))
        for number in self._ensemble.voters:
            hinder(number)
        self.kill_the_leader()

    def cut_from_clients(self, number):
        self._ensemble.separate(CLIENTS, number)

    def cut_from_both(self, number):
        """From its peers and its clients, in either order: requests or answers are stuck on it."""
        first, second = self._rng.sample((self._ensemble.isolate, self.cut_from_clients), 2)
        first(number)
        time.sleep(self._rng.random() * GAP_SECONDS)
        second(number)

    def spoil_disk(self, number):
        self._ensemble.spoil_disk(number, self._rng.choice(DISK_FAULTS))


def play_some_rounds(directory, rounds, rng, fault_seconds, release, **members):
    """Short histories: the judge's work grows faster than they do. Two members run the `release`, if there is one."""
    times = {**DEFAULT_TIMES, "syncLimit": rng.choice((2, 5))}
    print(times)
    ensemble = StrickenEnsemble(directory, config=times, **members)
    if release:
        for number in rng.sample(list(ensemble.members), 2):
            ensemble[number].use_program(releases.program_of(release))
    with ensemble:
        doors = {n: ensemble.door(n) for n in ensemble.members}
        servers = list(doors.values())
        clients = {n: [door] for n, door in doors.items()}
        # One begins at each member, and leaves a silent one before most faults are over.
        rovers = {f"rover{i + 1}": servers[i:] + servers[:i] for i in range(len(servers))}
        load = Load({**clients, **rovers}, rng.random(), timeouts_ms=dict.fromkeys(rovers, min(TIMEOUTS_MS)))
        with load, Tenants(doors) as tenants:
            for habit in (*HABITS, "locks", "locks"):
                tenants.add(habit, rng.sample(list(doors), len(doors)), rng.choice(TIMEOUTS_MS))
            load.await_answers()
            tenants.await_answers()
            nemesis = Nemesis(ensemble, rng, FaultLengths(rng, times, TIMEOUTS_MS, fault_seconds))
            for _ in range(rounds):
                nemesis.play()
            tenants.await_answers()
            tenants.close()
            ensemble.between_elections(tenants.judge)
            finish(ensemble, load)


def play_all_rounds(request, tmp_path, seed, release=None, **members):
    rng = random.Random(seed)
    asked = request.config.getoption("--rounds")
    left = asked or ROUNDS
    while left > 0:
        directory = tmp_path / f"with{left}left"
        play_some_rounds(directory, min(ROUNDS, left), rng, math.inf if asked else FAULT_SECONDS, release, **members)
        left -= ROUNDS


@pytest.mark.parametrize("voters, observers", [(3, 0), (5, 0), (3, 2)])
@pytest.mark.timed
def test_what_clients_saw_is_linearizable_whatever_is_done(only_zabd, request, tmp_path, seed, voters, observers):
    play_all_rounds(request, tmp_path, seed, voters=voters, observers=observers)


@pytest.mark.previous_release
@pytest.mark.parametrize("voters", [3, 5])
@pytest.mark.timed
def test_histories_are_linearizable_beside_the_previous_release(only_zabd, request, tmp_path, seed, voters):
    play_all_rounds(request, tmp_path, seed, releases.PREVIOUS, voters=voters, observers=1)
