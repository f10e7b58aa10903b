"""I/O threads. `scripts/test --long io-threads` runs the other end-to-end tests with them."""

import concurrent.futures
import re
import threading

import pytest

import harness
import wire
from secured import context, secure_session, secure_settings
from waiting import eventually
from wire import Op

THREADS = {"zabd.ioThreads": 4, "zabd.ioBatchMin": 1, "4lw.commands.whitelist": "mntr"}


def transfers(server):
    return int(re.search(r"zk_zabd_io_thread_transfers\t(\d+)", server.word("mntr"))[1])


def write_and_read(links, version):
    """Each session pipelines sets and gets of its own node. Returns the version that the nodes have then."""
    values = [bytes([size % 251]) * size for size in (1, 20_000, 100, 16_384)]
    for number, link in enumerate(links):
        for value in values:
            link.send(Op.SET_DATA, wire.set_data(f"/{number}", value))
            link.send(Op.GET_DATA, wire.get_data(f"/{number}"))
    for link in links:
        for count, value in enumerate(values, 1):
            assert wire.decode_reply(Op.SET_DATA, link.receive_reply().body).version == version + count
            assert wire.decode_reply(Op.GET_DATA, link.receive_reply().body)[0] == value
    return version + len(values)


def with_nodes(links):
    for number, link in enumerate(links):
        link.result(Op.CREATE, wire.create(f"/{number}", b""))
    return links


def test_plain_and_tls_clients_keep_their_order(only_zabd, certificates, tmp_path):
    with harness.zabd(tmp_path, secure_settings(certificates, **THREADS)) as server:
        tls = context(certificates, certificates.app)
        links = with_nodes([secure_session(server, tls) if number % 2 else wire.open_session(server)
                            for number in range(24)])
        before, version = transfers(server), 0
        for _ in range(5):
            version = write_and_read(links, version)
        assert transfers(server) >= before + 5 * len(links)


def test_hot_restarts_under_load_change_the_number_of_threads(only_zabd, tmp_path):
    with harness.zabd(tmp_path, THREADS) as server, concurrent.futures.ThreadPoolExecutor() as pool:
        links = with_nodes([wire.open_session(server) for _ in range(12)])
        versions, stop = [0], threading.Event()

        def load():
            while not stop.is_set():
                versions.append(write_and_read(links, versions[-1]))

        def await_progress():
            rounds = len(versions)
            eventually(lambda: len(versions) > rounds or loading.done(), "the clients are not served")

        loading = pool.submit(load)
        try:
            for threads in (1, 0, 4):
                await_progress()
                server.write_config(**{"zabd.ioThreads": threads})
                server.replace()
                assert f"zk_zabd_io_threads\t{threads}\n" in server.word("mntr")
            await_progress()
        finally:
            stop.set()
        loading.result()


def test_lone_requests_stay_on_the_core_thread(only_zabd, tmp_path):
    with harness.zabd(tmp_path, {**THREADS, "zabd.ioBatchMin": None}) as server:
        write_and_read(with_nodes([wire.open_session(server)]), 0)
        assert transfers(server) == 0


@pytest.mark.parametrize("key, value", [("zabd.ioThreads", 65), ("zabd.ioThreads", "many"), ("zabd.ioBatchMin", 0)])
def test_bad_values_are_refused(only_zabd, tmp_path, key, value):
    with pytest.raises(harness.ServerFailed, match=f"{key}={value} "):
        harness.zabd(tmp_path, {key: value}).start()
