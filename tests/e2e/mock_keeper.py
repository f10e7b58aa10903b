"""A relay that makes a server's tree read like ClickHouse Keeper's, as far as its source (KeeperStorage.cpp) shows:

- an open node has an empty ACL;
- /keeper is listed, and its nodes have the czxid 0;
- cversion is the sequence counter itself, as right after a conversion from ZooKeeper;
- there is nothing below /zookeeper.
"""

import contextlib
import socket
import socketserver
import struct
import threading
from collections.abc import Iterator

import harness
import wire
from backups import create
from wire import Op

STAT = struct.Struct(">qqqqiiiqiiq")
REPLY_HEADER = struct.Struct(">iqi")
OPEN_ACL = struct.pack(">iii5si6s", 1, 31, 5, b"world", 6, b"anyone")
WITH_STAT = (Op.GET_ACL, Op.GET_DATA, Op.EXISTS, Op.GET_CHILDREN2)


def frames(source: socket.socket) -> Iterator[bytes]:
    with contextlib.suppress(OSError), source.makefile("rb") as stream:
        while len(length := stream.read(4)) == 4:
            yield stream.read(int.from_bytes(length, "big"))


def as_keeper_answers(request: bytes, reply: bytes) -> bytes:
    xid, zxid, error = REPLY_HEADER.unpack_from(reply)
    op = int.from_bytes(request[4:8], "big")
    if error or op not in WITH_STAT:
        return reply
    path = wire.Decoder(request[8:]).ustring()
    if path.startswith("/zookeeper/"):
        return REPLY_HEADER.pack(xid, zxid, wire.Err.NO_NODE)
    body, stat = reply[REPLY_HEADER.size:-STAT.size], wire.Stat(*STAT.unpack(reply[-STAT.size:]))
    stat = stat._replace(cversion=(stat.cversion + stat.num_children) // 2,
                         czxid=0 if path.startswith("/keeper") else stat.czxid)
    return reply[:REPLY_HEADER.size] + (wire.int32(0) if body == OPEN_ACL else body) + STAT.pack(*stat)


@contextlib.contextmanager
def mock_keeper(server: harness.Server) -> Iterator[str]:
    """Gives its address."""
    create(server, "/keeper", "/keeper/api_version", data=b"2")

    class Connection(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            self.requests: dict[bytes, bytes] = {}      # by their xids
            with socket.create_connection((server.host, server.port)) as onward, contextlib.suppress(OSError):
                threading.Thread(target=self.pass_replies, args=(onward,), daemon=True).start()
                for number, frame in enumerate(frames(self.request)):
                    if number > 0:
                        self.requests[frame[:4]] = frame
                    onward.sendall(wire.int32(len(frame)) + frame)
                onward.shutdown(socket.SHUT_RDWR)

        def pass_replies(self, onward: socket.socket) -> None:
            with contextlib.suppress(OSError):
                for frame in frames(onward):
                    reply = as_keeper_answers(self.requests.pop(frame[:4], b""), frame)
                    self.request.sendall(wire.int32(len(reply)) + reply)
                self.request.shutdown(socket.SHUT_RDWR)

    with socketserver.ThreadingTCPServer((harness.HOST, 0), Connection) as relay:
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        try:
            yield f"{harness.HOST}:{relay.server_address[1]}"
        finally:
            relay.shutdown()
