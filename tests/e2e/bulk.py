"""Many requests at once, and the figures of a server that has answered them."""

from collections.abc import Iterable
from typing import Any

import wire
from wire import Err, Mode, Op

AT_ONCE = 200


def call_all(link: wire.RawConnection, op: Op, bodies: list[bytes]) -> list[bytes]:
    """Pipelines the requests, which must succeed. The bodies of their replies."""
    replies = []
    for begin in range(0, len(bodies), AT_ONCE):
        sent = [link.send(op, body) for body in bodies[begin:begin + AT_ONCE]]
        replies += [link.receive_reply() for _ in sent]
    assert all(reply.err == Err.OK for reply in replies)
    return [reply.body for reply in replies]


def in_multis(link: wire.RawConnection, op: Op, bodies: list[bytes], each: int = 400) -> None:
    for begin in range(0, len(bodies), each):
        results = link.result(Op.MULTI, wire.multi([(op, body) for body in bodies[begin:begin + each]]))
        assert results[0][0] != Op.ERROR, results[0]


def create_ephemerals(link: wire.RawConnection, paths: Iterable[str]) -> None:
    in_multis(link, Op.CREATE, [wire.create(path, flags=Mode.EPHEMERAL) for path in paths])


def figure(server: Any, name: str) -> int:
    """From the word mntr."""
    return int(dict(line.split("\t") for line in server.word("mntr").splitlines())[name])
