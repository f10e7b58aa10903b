"""The two ways to read and write client sockets: in batches with io_uring, and with a system call for each."""

import ctypes
import os
from collections.abc import Callable

import pytest

import harness
import wire
from wire import Op

CLIENTS = 50  # more than one batch holds


def kernel_allows_io_uring() -> bool:
    io_uring_setup, submit_all = 425, 1 << 7
    parameters = (ctypes.c_uint32 * 30)(0, 0, submit_all)
    ring = ctypes.CDLL(None).syscall(io_uring_setup, 1, parameters)
    if ring >= 0:
        os.close(ring)
    return ring >= 0


@pytest.mark.parametrize("wanted", [None, "false"])
def test_watchers_are_served_in_the_way_that_mntr_names(
        only_zabd: None, make_server: Callable[..., harness.Server], wanted: str | None) -> None:
    server = make_server(**{"4lw.commands.whitelist": "mntr"}, **({"zabd.ioUring": wanted} if wanted else {})).start()
    writer = wire.open_session(server)
    writer.result(Op.CREATE, wire.create("/news", b"old"))
    watchers = [wire.open_session(server) for _ in range(CLIENTS)]
    for watcher in watchers:
        watcher.result(Op.GET_DATA, wire.get_data("/news", watch=True))

    writer.result(Op.SET_DATA, wire.set_data("/news", b"new"))
    for watcher in watchers:
        assert watcher.receive().path == "/news"
        assert watcher.result(Op.GET_DATA, wire.get_data("/news"))[0] == b"new"
    in_use = wanted is None and kernel_allows_io_uring()
    assert f"zk_zabd_io_uring\t{int(in_use)}\n" in server.word("mntr")
