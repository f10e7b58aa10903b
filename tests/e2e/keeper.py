"""A client as ClickHouse is one: its handshakes, its 64-bit xids, and how it finds Keeper's operations."""

from collections.abc import Iterable
from typing import Any

import harness
import wire
from wire import Err, Op

FLAGS_PATH = "/keeper/feature_flags"
FLAGS = b"\xff\xe0"
XID_64, TRACING = 11, 12    # protocol versions


def handshake(protocol: int, *options: bool) -> bytes:
    """The length prefix does not count the options."""
    request = wire.connect_request(protocol=protocol, read_only=True)
    return wire.int32(len(request)) + request[:4] + bytes(options) + request[4:]


class WideConnection(wire.RawConnection):
    """With 64-bit xids. Messages are decoded as usual, and `xids` has the full xid of each."""

    def __init__(self, server: harness.Server) -> None:
        super().__init__(server.host, server.port)
        self.xids: list[int] = []
        for byte in handshake(XID_64, False):
            self.send_bytes(bytes([byte]))
        self.session = wire.decode_connect_response(self.receive_frame())

    def send(self, op: int, body: bytes = b"", xid: int | None = None) -> int:
        xid = 1 if xid is None else xid
        self.send_frame(wire.int64(xid) + wire.int32(op) + body)
        return xid

    def receive(self) -> Any:
        frame = self.receive_frame()
        self.xids.append(wire.Decoder(frame).int64())
        if self.xids[-1] == wire.XID_EVENT:
            return wire.decode_message(frame[4:])
        return wire.decode_message(wire.int32(0) + frame[8:])._replace(xid=self.xids[-1])


def connect(server: harness.Server) -> wire.RawConnection:
    """Opens a session and reads the flags, as ClickHouse does."""
    link = wire.open_session(server, read_only=True)
    link.result(Op.GET_DATA, wire.get_data(FLAGS_PATH))
    return link


def flags_of(server: harness.Server) -> bytes | None:
    with wire.open_session(server) as link:
        reply = link.call(Op.GET_DATA, wire.get_data(FLAGS_PATH))
        link.result(Op.CLOSE_SESSION)
    assert reply.err in (Err.OK, Err.NO_NODE)
    return wire.decode_reply(Op.GET_DATA, reply.body)[0] if reply.err == Err.OK else None


def create_all(link: wire.RawConnection, paths: Iterable[str], data: bytes = b"") -> None:
    """In multis of a size that fits."""
    creates = [(Op.CREATE, wire.create(path, data)) for path in paths]
    count = max(1, 900_000 // max(len(body) + 9 for _, body in creates))
    for first in range(0, len(creates), count):
        assert link.result(Op.MULTI, wire.multi(creates[first:first + count]))[0].type == Op.CREATE


def use_every_write(link: wire.RawConnection, top: str) -> None:
    """Each of them with and without an effect, alone and in a multi. Leaves only `top` and its child `kept`."""
    anything = [-1] * len(wire.Stat._fields)
    writes: list[tuple[Op, bytes, str | None]] = [
        (Op.CREATE_IF_NOT_EXISTS, wire.create(top + name), top + name)
        for name in ("", "", "/tree", "/tree/a", "/tree/a/b", "/leaf")]
    writes += [(op, body, None) for op, body in (
        (Op.CHECK_NOT_EXISTS, wire.check(top + "/missing")), (Op.CHECK_STAT, wire.check_stat(top, anything)),
        *[(Op.REMOVE_RECURSIVE, wire.remove_recursive(top + "/tree"))] * 2,
        *[(Op.TRY_REMOVE, wire.delete(top + "/leaf"))] * 2)]
    for op, body, result in writes:
        assert link.result(op, body) == result
    writes += [(Op.CHECK, wire.check(top), None), (Op.CREATE, wire.create(top + "/kept"), top + "/kept")]
    results = link.result(Op.MULTI, wire.multi([(op, body) for op, body, _ in writes]))
    assert results == [(op, Err.OK, result) for op, _, result in writes]
    assert link.result(Op.FILTERED_LIST, wire.filtered_list(top))[0] == ["kept"]
