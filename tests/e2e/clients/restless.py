"""An ensemble of three voters as the server under test, whose leader is killed again and again.

If it has observers, clients get only their addresses. An observer never leads, and it holds its clients' requests until
there is a new leader, so no call may fail. Without observers, the leader's clients lose their connections.
Reads are linearizable (zabd.linearizableReads), as tests look from one client for what another one wrote.
"""

import contextlib
import threading

import pytest
import wire
from ensemble import Ensemble
from waiting import SECONDS

AWAY = 1        # seconds before the killed one comes back
SETTLING = 2    # seconds that its clients have, once all members are in, to find one


class RestlessEnsemble:
    """As much of harness.Server's face as tests with clients use; what asks one server by name is skipped."""

    def __init__(self, directory, config, kill_every, observers=0):
        settings = {**config, "zabd.linearizableReads": "true", "maxSessionTimeout": 40000,
                    "zabd.holdMs": 1000 * SECONDS}
        self._ensemble = Ensemble(directory, "zabd", voters=3, observers=observers, config=settings)
        self._kill_every = kill_every
        self._peace = threading.RLock()     # held: nobody is killed
        self._end = threading.Event()
        self._killer = threading.Thread(target=self._kill_now_and_then, daemon=True)
        self._failure = None
        self._down = False
        self.kills = 0

    @property
    def address(self):
        return self._ensemble.hosts(*self._ensemble.observers)

    @property
    def config_lines(self):
        """What the members have in common, as a client reads it."""
        with self._peace, wire.open_session(self._ensemble[self._ensemble.await_leader()]) as connection:
            return connection.result(wire.Op.GET_DATA, wire.get_data("/zookeeper/config"))[0].decode().splitlines()

    def word(self, *_):
        pytest.skip("asks one server")

    @property
    def host(self):
        pytest.skip("asks one server")

    @property
    def port(self):
        pytest.skip("asks one server")

    def running(self):
        return True

    def restart(self):
        with self._peace:
            self.kill()
            self.start()

    def stop(self, *_):
        self._hold_peace()
        for number in self._ensemble.members:
            self._ensemble.stop(number)

    def kill(self):
        self._hold_peace()
        self._ensemble.kill_all()

    def start(self):
        self._ensemble.start()
        self._down = False
        self._peace.release()
        return self

    def _hold_peace(self):
        self._peace.acquire()
        self._down = True

    @contextlib.contextmanager
    def at_rest(self):
        """All members serve and none is killed, however long it takes. A test may have failed while all were down."""
        if self._down:
            self.start()
        with self._peace:
            yield

    def __enter__(self):
        self._ensemble.start()
        self._killer.start()
        return self

    def __exit__(self, *_):
        self._end.set()
        self._killer.join()
        self._ensemble.kill_all()
        if self._failure:
            raise self._failure

    def _kill_now_and_then(self):
        while not self._end.wait(self._kill_every):
            with self._peace:
                try:
                    self._kill_the_leader()
                except Exception as failure:
                    self._failure = failure
                    return

    def _kill_the_leader(self):
        leader = self._ensemble.await_leader()
        self.kills += 1
        self._ensemble.kill(leader)
        self._ensemble.await_leader()
        self._end.wait(AWAY)
        self._ensemble.launch(leader)
        self._ensemble.await_all_in()
        if not self._ensemble.observers:
            self._end.wait(SETTLING)
