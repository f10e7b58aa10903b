"""ClickHouse Keeper's operations, handshakes and feature flags, byte by byte."""

import itertools
import json

import pytest

import harness
import keeper
import releases
import wire
from ensemble import Ensemble
from keeper import FLAGS, FLAGS_PATH, WideConnection, create_all, flags_of, use_every_write
from mixed import KINDS, ZABD, ZOOKEEPER, MixedEnsemble
from test_health import await_no_warning, await_warning
from waiting import eventually
from wire import Err, EventType, Filter, Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

READ, DELETE = 1, 8
CONNECTION_LOSS = -4
ANY_STAT = wire.Stat(*[-1] * len(wire.Stat._fields))


@pytest.fixture
def server(tmp_path):
    config = {"4lw.commands.whitelist": "*", "enforceQuota": "true", "audit.enable": "true",
              "zabd.audit.file": tmp_path / "audit.log", "zabd.limit.few": "ephemerals=1 watches=1 for subtree /few"}
    with harness.zabd(tmp_path, config) as running:
        yield running


@pytest.fixture
def link(server):
    with wire.open_session(server) as connection:
        yield connection


def without(permission):
    return [(wire.PERMS_ALL & ~permission, "world", "anyone")]


def stat_of(link, path):
    return link.result(Op.EXISTS, wire.exists(path))


def has(link, path):
    return link.call(Op.EXISTS, wire.exists(path)).err != Err.NO_NODE


def errors_of(link, op, *operations):
    return [result.err for result in link.result(op, wire.multi(operations))]


def events_of(link):
    link.result(Op.SYNC, wire.sync("/"))
    return [(event.type, event.path) for event in link.events]


# --- writes ---


def test_writes_work_alone_and_in_a_multi_and_survive_a_crash(server, link):
    use_every_write(link, "/top")
    digest = server.word("hash")
    server.kill()
    assert server.start().word("hash") == digest


def test_each_write_has_keepers_errors(link):
    create_all(link, ["/a", "/a/b"], b"old")
    link.result(Op.CREATE, wire.create("/hidden", acl=without(READ)))
    link.result(Op.CREATE, wire.create("/fixed", acl=[(READ, "world", "anyone")]))
    for op, body, error in (
            (Op.CHECK_NOT_EXISTS, wire.check("/a"), Err.NODE_EXISTS),
            (Op.CHECK_NOT_EXISTS, wire.check("/a", 0), Err.NODE_EXISTS),
            (Op.CHECK_NOT_EXISTS, wire.check("/a", 1), Err.OK),
            (Op.CHECK_NOT_EXISTS, wire.check("/no/parent"), Err.OK),
            (Op.CHECK_NOT_EXISTS, wire.check("/hidden/x"), Err.NO_AUTH),
            (Op.CREATE_IF_NOT_EXISTS, wire.create("/a", b"new", flags=Mode.EPHEMERAL), Err.OK),
            (Op.CREATE_IF_NOT_EXISTS, wire.create("/no/parent"), Err.NO_NODE),
            (Op.CREATE_IF_NOT_EXISTS, wire.create("/s", flags=Mode.SEQUENTIAL), Err.BAD_ARGUMENTS),
            (Op.CREATE_IF_NOT_EXISTS, wire.create("/c", flags=Mode.CONTAINER), Err.BAD_ARGUMENTS),
            (Op.CREATE_IF_NOT_EXISTS, wire.create("/fixed/x"), Err.NO_AUTH),
            (Op.REMOVE_RECURSIVE, wire.remove_recursive("/a", 1), Err.NOT_EMPTY),
            (Op.REMOVE_RECURSIVE, wire.remove_recursive("/no/parent"), Err.OK),
            (Op.REMOVE_RECURSIVE, wire.remove_recursive("/"), Err.BAD_ARGUMENTS),
            (Op.REMOVE_RECURSIVE, wire.remove_recursive("/zookeeper"), Err.BAD_ARGUMENTS),
            (Op.REMOVE_RECURSIVE, wire.remove_recursive("/a/"), Err.BAD_ARGUMENTS),
            (Op.REMOVE_RECURSIVE, wire.remove_recursive("/fixed/x"), Err.NO_AUTH),
            (Op.CHECK_STAT, wire.check_stat("/a", stat_of(link, "/a"), 0), Err.OK),
            (Op.CHECK_STAT, wire.check_stat("/a", ANY_STAT, 1), Err.BAD_VERSION),
            *((Op.CHECK_STAT, wire.check_stat("/a", ANY_STAT._replace(**{field: 77})), Err.BAD_VERSION)
              for field in wire.Stat._fields),
            (Op.CHECK_STAT, wire.check_stat("/missing", ANY_STAT), Err.NO_NODE),
            (Op.CHECK_STAT, wire.check_stat("/hidden", ANY_STAT), Err.NO_AUTH),
            (Op.TRY_REMOVE, wire.delete("/a"), Err.OK),
            (Op.TRY_REMOVE, wire.delete("/a/b", 1), Err.OK),
            (Op.TRY_REMOVE, wire.delete("/fixed/x"), Err.NO_AUTH)):
        assert link.call(op, body).err == error, (op, body)
        assert errors_of(link, Op.MULTI, (Op.CHECK, wire.check("/")), (op, body)) == [Err.OK, error], (op, body)
    data, stat = link.result(Op.GET_DATA, wire.get_data("/a"))
    assert (data, stat.cversion, stat.ephemeral_owner) == (b"old", 1, 0)


@pytest.mark.parametrize("op", wire.KEEPER_REPLIES)
def test_a_malformed_request_is_refused(link, op):
    for body in (b"", wire.ustring("/a"), wire.int32(0x7fffffff)):
        assert link.call(op, body).err == Err.MARSHALLING


def test_a_subtree_goes_as_a_whole_and_fires_every_watch(link):
    paths = ["/t", "/t/a", "/t/a/b", "/t/c"]
    create_all(link, paths)
    for path in paths:
        link.result(Op.EXISTS, wire.exists(path, True))
    link.result(Op.SET_ACL, wire.set_acl("/t/a", without(DELETE)))
    assert link.call(Op.REMOVE_RECURSIVE, wire.remove_recursive("/t")).err == Err.NO_AUTH
    link.result(Op.SET_ACL, wire.set_acl("/t/a", wire.OPEN_ACL))
    removal = (Op.REMOVE_RECURSIVE, wire.remove_recursive("/t", 4))
    assert errors_of(link, Op.MULTI, removal, (Op.CHECK, wire.check("/t/c")), removal) == [
        Err.OK, Err.NO_NODE, Err.RUNTIME_INCONSISTENCY]
    assert events_of(link) == []
    before = stat_of(link, "/")
    link.result(*removal)
    assert events_of(link) == [(EventType.DELETED, path) for path in reversed(paths)]
    assert stat_of(link, "/").cversion == before.cversion + 1


@pytest.mark.parametrize("children, name", ((20_971, "n" * 80), (5, "n" * 500_000)), ids=("nodes", "bytes"))
def test_a_subtree_beyond_one_transaction_is_refused_whole(server, link, children, name):
    paths = ["/t", *(f"/t/{name}{n:05}" for n in range(children))]
    create_all(link, paths)
    removal = (Op.REMOVE_RECURSIVE, wire.remove_recursive("/t"))
    assert link.call(*removal).err == Err.NOT_EMPTY
    assert errors_of(link, Op.MULTI, removal) == [Err.NOT_EMPTY]
    assert stat_of(link, "/t").num_children == children
    server.await_in_log("limit=subtree_size .* removeRecursive of /t .*=-remove_recursive")
    link.result(Op.DELETE, wire.delete(paths[-1]))
    link.result(*removal)
    assert not has(link, "/t")


def test_quotas_tenant_limits_and_the_audit_log_apply(server, link):
    create_all(link, ["/few", "/few/a", "/few/b", "/q", "/zookeeper/quota/q"])
    create_all(link, ["/zookeeper/quota/q/zookeeper_limits"], b"countHardLimit=1")
    assert link.call(Op.CREATE_IF_NOT_EXISTS, wire.create("/q/x")).err == Err.QUOTA_EXCEEDED
    assert [link.call(Op.CREATE_IF_NOT_EXISTS, wire.create(f"/few/e{n}", flags=Mode.EPHEMERAL)).err
            for n in (1, 2)] == [Err.OK, Err.SYSTEM_ERROR]
    assert errors_of(link, Op.MULTI_READ, (Op.GET_DATA, wire.get_data("/few/a", True)),
                     (Op.FILTERED_LIST, wire.filtered_list("/few/b", watch=True))) == [Err.OK, Err.SYSTEM_ERROR]
    link.result(Op.MULTI, wire.multi([(Op.REMOVE_RECURSIVE, wire.remove_recursive("/few")),
                                      (Op.CREATE, wire.create("/last-", flags=Mode.SEQUENTIAL))]))
    audit = server.directory / "audit.log"
    eventually(lambda: "/last-0" in audit.read_text(), audit.read_text)
    records = [json.loads(line) for line in audit.read_text().splitlines()[-4:]]
    assert [(one["operation"], one["path"], one["result"]) for one in records] == [
        ("createIfNotExists", "/few/e1", "success"), ("createIfNotExists", "/few/e2", "failure"),
        ("removeRecursive", "/few", "success"), ("create", "/last-0000000002", "success")]


# --- reads ---


def test_listings_filter_and_show_contents(link):
    for path, data, mode in (("/d", b"", Mode.PERSISTENT), ("/d/p", b"one", Mode.PERSISTENT),
                             ("/d/e", b"two", Mode.EPHEMERAL), ("/d/null", None, Mode.PERSISTENT)):
        link.result(Op.CREATE, wire.create(path, data, flags=mode))
    parent = stat_of(link, "/d")
    for which, names, data in ((Filter.ALL, ["p", "e", "null"], [b"one", b"two", b""]),
                               (Filter.NOT_EPHEMERAL, ["p", "null"], [b"one", b""]),
                               (Filter.EPHEMERAL, ["e"], [b"two"])):
        stats = [stat_of(link, f"/d/{name}") for name in names]
        assert link.result(Op.FILTERED_LIST, wire.filtered_list("/d", which)) == (names, parent)
        for with_stats, with_data in ((False, False), (True, False), (False, True), (True, True)):
            request = wire.list_with_contents("/d", which, False, with_stats, with_data)
            assert link.result(Op.LIST_WITH_CONTENTS, request) == (names, parent, stats * with_stats, data * with_data)
    assert link.call(Op.FILTERED_LIST, wire.filtered_list("/d", 3)).err == Err.BAD_ARGUMENTS
    assert link.call(Op.FILTERED_LIST, wire.filtered_list("/missing")).err == Err.NO_NODE


def test_a_listing_shows_nothing_that_an_acl_hides(link):
    create_all(link, ["/d", "/d/open"])
    link.result(Op.CREATE, wire.create("/d/hidden", b"secret", without(READ), Mode.EPHEMERAL))
    for contents in ({"stats": False}, {"data": False}):
        request = wire.list_with_contents("/d", **contents)
        assert link.call(Op.LIST_WITH_CONTENTS, request)[2:] == (Err.NO_AUTH, b"")
        assert link.result(Op.MULTI_READ, wire.multi([(Op.LIST_WITH_CONTENTS, request)])) == [
            (Op.ERROR, Err.NO_AUTH, Err.NO_AUTH)]
    assert link.result(Op.LIST_WITH_CONTENTS, wire.list_with_contents("/d", Filter.NOT_EPHEMERAL))[0] == ["open"]
    assert link.result(Op.FILTERED_LIST, wire.filtered_list("/d"))[0] == ["open", "hidden"]


@pytest.mark.parametrize("children, data", ((50_001, b""), (20, bytes(1_000_000))), ids=("children", "bytes"))
def test_a_listing_with_contents_has_no_fixed_limit(server, link, children, data):
    create_all(link, ["/d"])
    create_all(link, (f"/d/{n}" for n in range(children)), data)
    listing = (Op.LIST_WITH_CONTENTS, wire.list_with_contents("/d"))
    assert link.result(*listing)[3] == [data] * children
    with keeper.connect(server) as clickhouse:
        assert errors_of(clickhouse, Op.MULTI_READ, listing, listing) == [Err.OK, Err.OK]
        assert clickhouse.call(Op.MULTI_READ, wire.multi([listing] * 500_000)).err == Err.SYSTEM_ERROR


def test_only_clickhouse_gets_more_than_32_mib_from_a_multi_read(server, link):
    create_all(link, ["/large"], bytes(1_000_000))
    reads = [(Op.GET_DATA, wire.get_data("/large"))] * 40
    assert link.call(Op.MULTI_READ, wire.multi(reads)).err == CONNECTION_LOSS
    with keeper.connect(server) as clickhouse:
        assert errors_of(clickhouse, Op.MULTI_READ, *reads) == [Err.OK] * 40


def test_memory_limits_clickhouses_answers_and_requests(tmp_path):
    with harness.zabd(tmp_path, {"zabd.memoryMaxMiB": 256}) as server, keeper.connect(server) as link:
        paths = [f"/d/{n}" for n in range(75)]
        create_all(link, ["/d", *paths], bytes(1_000_000))
        assert link.call(Op.LIST_WITH_CONTENTS, wire.list_with_contents("/d")).err == Err.SYSTEM_ERROR
        server.await_in_log("limit=listing_size .* send buffers")
        reads = wire.multi([(Op.GET_DATA, wire.get_data(path)) for path in paths])
        assert link.call(Op.MULTI_READ, reads).err == Err.SYSTEM_ERROR
        server.await_in_log("limit=multi_read_bytes .*=-multi_read")
        assert errors_of(link, Op.MULTI_READ,
                         (Op.LIST_WITH_CONTENTS, wire.list_with_contents("/d", Filter.EPHEMERAL))) == [Err.OK]
        link.send_bytes(wire.int32(32 << 20))
        assert link.closed_by_server()
        server.await_in_log(f"its request has {32 << 20} bytes")


def test_a_multi_read_answers_and_watches_as_single_reads_do(server, link):
    create_all(link, ["/data", "/children", "/filtered", "/contents"])
    reads = [(Op.EXISTS, wire.exists("/new", True)), (Op.GET_DATA, wire.get_data("/unwatched", True)),
             (Op.EXISTS, wire.exists("/")), (Op.GET_DATA, wire.get_data("/data", True)),
             (Op.GET_DATA, wire.get_data("/zookeeper/zabd_owner/data")),
             (Op.GET_CHILDREN, wire.get_children("/children", True)),
             (Op.GET_CHILDREN2, wire.get_children("/")),
             (Op.FILTERED_LIST, wire.filtered_list("/filtered", Filter.EPHEMERAL, True)),
             (Op.LIST_WITH_CONTENTS, wire.list_with_contents("/contents", watch=True))]
    with wire.open_session(server) as other:
        alone = [(op, Err.OK, other.result(op, body)) for op, body in reads[2:]]
    assert link.result(Op.MULTI_READ, wire.multi(reads)) == [(Op.ERROR, Err.NO_NODE, Err.NO_NODE)] * 2 + alone
    create_all(link, ["/new", "/unwatched", "/children/x", "/filtered/x", "/contents/x"])
    link.result(Op.SET_DATA, wire.set_data("/data", b""))
    assert [path for _, path in events_of(link)] == ["/new", "/children", "/filtered", "/contents", "/data"]


def test_only_clickhouse_gets_failed_reads_in_keepers_form(server, link):
    request = wire.multi([(Op.GET_DATA, wire.get_data("/missing"))])
    link.result(Op.GET_DATA, wire.get_data(FLAGS_PATH))
    with keeper.connect(server) as clickhouse, wire.open_session(server, read_only=True) as reader:
        for _ in range(2):
            assert clickhouse.result(Op.MULTI_READ, request) == [(Op.GET_DATA, Err.NO_NODE, None)]
            for other in (link, reader):
                assert other.result(Op.MULTI_READ, request) == [(Op.ERROR, Err.NO_NODE, Err.NO_NODE)]
            server.replace()


def test_only_a_multi_read_of_clickhouse_may_exceed_jute_maxbuffer(server, link):
    def reads(count):
        return wire.multi([(Op.EXISTS, wire.exists("/" + "n" * 200))] * count)

    with keeper.connect(server) as clickhouse:
        for count in (10_000, 100_000):
            assert clickhouse.result(Op.MULTI_READ, reads(count)) == [(Op.EXISTS, Err.NO_NODE, None)] * count
        clickhouse.send(Op.CREATE, wire.create("/large", bytes(1 << 20)))
        assert clickhouse.closed_by_server()
    server.await_in_log("refused client .* longer than jute.maxbuffer")
    assert not has(link, "/large")
    with keeper.connect(server) as clickhouse:
        for client, size in ((link, 1 << 20), (clickhouse, (128 << 20) + 1)):
            client.send_bytes(wire.int32(size))
            assert client.closed_by_server()


def test_within_jute_maxbuffer_a_multi_read_may_have_any_number_of_reads(tmp_path):
    with harness.zabd(tmp_path, {"jute.maxbuffer": 2 << 20}) as server, keeper.connect(server) as link:
        assert len(link.result(Op.MULTI_READ, wire.multi([(Op.EXISTS, wire.exists("/missing"))] * 71_000))) == 71_000


# --- handshakes ---


def test_xids_of_64_bits_come_back_as_they_were_sent(server):
    xids = [1, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 4, 2 ** 32 - 2, 2 ** 32 - 1, 2 ** 32, 2 ** 62]
    with WideConnection(server) as link:
        assert link.session.protocol == keeper.XID_64
        link.call(Op.AUTH, wire.auth("digest", b"ann:secret"), wire.XID_AUTH)
        link.result(Op.ADD_WATCH, wire.add_watch("/", wire.WatchMode.RECURSIVE))
        for round in ("a", "b"):
            for xid in xids:
                link.send(Op.CREATE, wire.create(f"/{round}{xid}"), xid)
            assert [link.receive_reply()[::2] for _ in xids] == [(xid, Err.OK) for xid in xids]
            link.call(Op.PING, xid=wire.XID_PING)
            server.replace()
        create_all(link, ["/many", "/more"])
        created = [f"/{round}{xid}" for round in "ab" for xid in xids]
        assert [event.path for event in link.events] == [*created, "/many", "/more"]
        assert link.call(Op.CLOSE_SESSION, xid=2 ** 63 - 1).err == Err.OK


@pytest.mark.parametrize("request_", (keeper.handshake(10), keeper.handshake(keeper.XID_64, True)),
                         ids=("alone", "xid64"))
def test_compression_is_declined(server, request_):
    with wire.RawConnection(server.host, server.port) as link:
        link.send_bytes(request_)
        assert wire.decode_connect_response(link.receive_frame()).protocol == 0


def test_tracing_is_refused_with_the_setting_to_turn_off(server):
    with wire.RawConnection(server.host, server.port) as link:
        link.send_bytes(keeper.handshake(keeper.TRACING, True, False))
        assert link.closed_by_server()
    server.await_in_log("refused client .* turn off pass_opentelemetry_tracing_context")


def test_a_password_is_ignored_with_a_warning(server):
    with wire.open_session(server, password=b"secret".ljust(16, b"\0")) as link:
        assert has(link, "/")
    server.await_in_log("ignored the password of client .* Use <identity>")


# --- feature flags ---


def test_the_flags_are_answered_but_not_stored_and_a_key_turns_them_off(server, link):
    assert flags_of(server) == FLAGS
    assert link.result(Op.GET_DATA, wire.get_data("/keeper/api_version"))[0] == b"2"
    assert stat_of(link, FLAGS_PATH).data_length == len(FLAGS)
    assert link.result(Op.GET_CHILDREN, wire.get_children("/")) == ["zookeeper"]
    digest = server.word("hash")
    server.write_config(**{"zabd.keeperFeatureFlags": "false"})
    server.restart()
    assert flags_of(server) is None
    assert server.word("hash") == digest


@pytest.mark.parametrize("value, flags, version", (
    ("-remove_recursive, -list_with_stat_and_data", b"\xf7\xc0", b"2"), ("-multi_read", b"\xbf\xe0", b"1"),
    ("MULTI_READ,try_remove", b"\x40\x40", b"0")))
def test_the_key_selects_single_flags(tmp_path, value, flags, version):
    with harness.zabd(tmp_path, {"zabd.keeperFeatureFlags": value}) as server, wire.open_session(server) as link:
        assert flags_of(server) == flags
        assert link.result(Op.GET_DATA, wire.get_data("/keeper/api_version"))[0] == version


def test_stored_flags_take_precedence_and_status_warns_of_wrong_ones(server, link):
    create_all(link, ["/keeper", FLAGS_PATH], b"\xff\xf0")
    assert flags_of(server) == b"\xff\xf0"
    assert FLAGS_PATH in await_warning(server, "keeper_flags")
    link.result(Op.SET_DATA, wire.set_data(FLAGS_PATH, b"\xff\x60"))
    await_no_warning(server, "keeper_flags")
    link.result(Op.REMOVE_RECURSIVE, wire.remove_recursive("/keeper"))
    assert flags_of(server) == FLAGS


# --- ensembles ---


def await_flags(ensemble, flags):
    ensemble.eventually(lambda: all(flags_of(ensemble[n]) == flags for n in ensemble.awake()), "other flags")


def restart_only(ensemble, *numbers):
    """After a crash of all, once these have stored what they know of every other member."""
    def stored_entries(number):
        return wire.Decoder(next(ensemble[number].directory.rglob("hard-state")).read_bytes()[3472:]).int32()

    ensemble.eventually(lambda: all(stored_entries(n) == len(ensemble.members) - 1 for n in numbers), "not stored")
    ensemble.kill_all()
    ensemble.launch(*numbers)
    ensemble.await_all_in()


def change_program(ensemble, number, program):
    assert ensemble.stop(number) == 0
    ensemble[number].use_program(program)
    ensemble.launch(number)
    ensemble.await_all_in()


def assert_writes_are_refused(server):
    with wire.open_session(server) as link:
        create = (Op.CREATE_IF_NOT_EXISTS, wire.create("/refused"))
        assert link.call(*create).err == link.call(Op.MULTI, wire.multi([create])).err == Err.MARSHALLING
        assert "refused" not in link.result(Op.FILTERED_LIST, wire.filtered_list("/"))[0]
        link.result(Op.CLOSE_SESSION)


def test_every_member_has_the_operations_and_keeps_its_flags_while_one_is_down(tmp_path):
    with Ensemble(tmp_path, observers=2) as ensemble:
        await_flags(ensemble, FLAGS)
        for number, member in ensemble.members.items():
            with WideConnection(member) as link:
                use_every_write(link, f"/top{number}")
        ensemble.await_converged()
        ensemble.kill(4, 1)
        ensemble.launch(1)
        ensemble.await_all_in()
        await_flags(ensemble, FLAGS)


def test_the_flags_outlast_a_crash_of_all_while_members_are_still_down(tmp_path):
    with Ensemble(tmp_path, observers=2) as ensemble:
        restart_only(ensemble, 1, 2, 4)
        assert [flags_of(ensemble[n]) for n in (1, 2, 4)] == [FLAGS] * 3


@pytest.mark.full
def test_stored_announcements_give_way_to_zookeeper(tmp_path):
    with MixedEnsemble(tmp_path, dict.fromkeys((1, 2, 3), ZABD)) as ensemble:
        restart_only(ensemble, 2, 3)
        ensemble.become(1, ZOOKEEPER)
        ensemble.launch(1)
        ensemble.await_all_in()
        await_flags(ensemble, None)
        restart_only(ensemble, 2, 3)
        await_flags(ensemble, None)


@pytest.mark.previous_release
def test_the_flags_and_the_writes_outlast_a_rollback_and_an_upgrade(tmp_path):
    with Ensemble(tmp_path) as ensemble:
        programs = (releases.program_of(releases.PREVIOUS), harness.zabd_binary())
        for step, (program, changed) in enumerate(itertools.product(programs, ensemble.members)):
            change_program(ensemble, changed, program)
            await_flags(ensemble, FLAGS)
            for number, member in ensemble.members.items():
                with wire.open_session(member) as link:
                    use_every_write(link, f"/top{step}-{number}")
        ensemble.await_converged()


@pytest.mark.full
@pytest.mark.parametrize("leader", KINDS)
def test_beside_zookeeper_the_writes_need_a_zabd_leader(tmp_path, leader):
    with MixedEnsemble(tmp_path, {1: ZOOKEEPER, 2: ZABD, 3: leader}) as ensemble:
        ensemble.make_lead(3)
        assert flags_of(ensemble[2]) is None
        with wire.open_session(ensemble[2]) as link:
            if leader == ZABD:
                use_every_write(link, "/top")
            else:
                assert_writes_are_refused(ensemble[2])
            create_all(link, ["/keeper", "/keeper/api_version"], b"2")
        assert "/keeper/api_version" in await_warning(ensemble[2], "keeper_flags")
        ensemble.stop(1)    # it replays its log
        ensemble.launch(1)
        ensemble.await_converged()
