"""What the creates make of every flag, alone and in a multi. The table is Apache ZooKeeper's: `--server zookeeper`."""

from typing import Callable, Iterator

import pytest

import harness
import wire
from waiting import eventually
from wire import Err, Mode, Op

CONTAINER, EPHEMERAL, PLAIN = "container", "ephemeral", "plain"
CHECK_MS = 200
PLAIN_FLAGS = {Mode.PERSISTENT: PLAIN, Mode.EPHEMERAL: EPHEMERAL,
               Mode.SEQUENTIAL: PLAIN, Mode.EPHEMERAL_SEQUENTIAL: EPHEMERAL}
UNKNOWN_FLAGS = (-1, 7, 100)

# Alone the opcode decides whether a node is a container, in a multi the flag does.
ALONE = {
    **{(op, flag): kind for op in (Op.CREATE, Op.CREATE2)
       for flag, kind in {**PLAIN_FLAGS, Mode.CONTAINER: PLAIN}.items()},
    **{(Op.CREATE_CONTAINER, flag): CONTAINER for flag in (*PLAIN_FLAGS, Mode.CONTAINER)},
}
IN_MULTI = {(op, flag): kind for op in (Op.CREATE, Op.CREATE2, Op.CREATE_CONTAINER, Op.CREATE_TTL)
            for flag, kind in {**PLAIN_FLAGS, Mode.CONTAINER: CONTAINER}.items()}


@pytest.fixture
def client(make_server: Callable[..., harness.Server]) -> Iterator[wire.RawConnection]:
    server = make_server(config={"znode.container.checkIntervalMs": CHECK_MS})
    with server, wire.open_session(server) as link:
        yield link


def body(op: Op, path: str, flag: int) -> bytes:
    return wire.create_ttl(path, flags=flag, ttl_ms=1000) if op == Op.CREATE_TTL else wire.create(path, flags=flag)


def children(client: wire.RawConnection) -> set[str]:
    return set(client.result(Op.GET_CHILDREN, wire.get_children("/")))


def await_check(client: wire.RawConnection) -> None:
    """Waits until the server has looked for empty containers."""
    client.result(Op.CREATE_CONTAINER, wire.create("/marker", flags=Mode.CONTAINER))
    client.result(Op.CREATE, wire.create("/marker/child"))
    client.result(Op.DELETE, wire.delete("/marker/child"))
    eventually(lambda: "marker" not in children(client))


def kinds_of(client: wire.RawConnection, made: dict[tuple[Op, int], str]) -> dict[tuple[Op, int], str]:
    """What has been made: a container goes after its last child."""
    kinds = {}
    for key, path in made.items():
        error = client.call(Op.CREATE, wire.create(path + "/child")).err
        kinds[key] = EPHEMERAL if error == Err.NO_CHILDREN_FOR_EPHEMERALS else PLAIN
        if error == Err.OK:
            client.result(Op.DELETE, wire.delete(path + "/child"))
    for _ in range(2):  # when the second check runs, the first one has ended
        await_check(client)
    return {key: kinds[key] if key in alive(client, made) else CONTAINER for key in made}


def alive(client: wire.RawConnection, made: dict[tuple[Op, int], str]) -> set[tuple[Op, int]]:
    there = children(client)
    return {key for key, path in made.items() if path[1:] in there}


def test_what_a_create_makes(client: wire.RawConnection) -> None:
    answers = {(op, int(flag)): client.result(op, body(op, f"/{op.name}-{flag}-", flag)) for op, flag in ALONE}
    made = {key: path if isinstance(path, str) else path[0] for key, path in answers.items()}
    assert all(path[-10:].isdigit() == (flag in (2, 3)) for (_, flag), path in made.items())
    assert kinds_of(client, made) == ALONE


def test_what_a_create_makes_in_a_multi(client: wire.RawConnection) -> None:
    made: dict[tuple[Op, int], str] = {}
    for op, flag in IN_MULTI:
        result, = client.result(Op.MULTI, wire.multi([(op, body(op, f"/{op.name}-{flag}-", flag))]))
        assert result.err == Err.OK
        made[op, flag] = result.value if isinstance(result.value, str) else result.value[0]
    assert kinds_of(client, made) == IN_MULTI


@pytest.mark.parametrize("flag", UNKNOWN_FLAGS)
def test_a_flag_that_nobody_knows_fails_its_operation(client: wire.RawConnection, flag: int) -> None:
    for op in (Op.CREATE, Op.CREATE2, Op.CREATE_CONTAINER, Op.CREATE_TTL):
        assert client.call(op, body(op, "/n", flag)).err == Err.BAD_ARGUMENTS
        results = client.result(Op.MULTI, wire.multi([(Op.CREATE, wire.create("/before")), (op, body(op, "/n", flag))]))
        assert [(result.type, result.err) for result in results] == [(Op.ERROR, Err.OK), (Op.ERROR, Err.BAD_ARGUMENTS)]
    assert children(client) == {"zookeeper"}
