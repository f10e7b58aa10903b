"""A way to a server's client port on which one request, or its answer, is lost with the connection.

    with LossyRelay(server, Op.RECONFIG, arrives=False) as relay:
        run_a_client(relay.address)
"""

import contextlib
import socket
import socketserver
import struct
import threading
from collections.abc import Callable

import harness
from wire import Op


class LossyRelay(socketserver.ThreadingTCPServer):
    """Breaks the connection at the first request of the kind `op`: if that `arrives`, in place of its answer.

    With `instead`, nothing breaks: that function runs before the request goes on.
    """

    def __init__(self, server: harness.Server, op: Op, arrives: bool,
                 instead: Callable[[], object] | None = None) -> None:
        super().__init__((harness.HOST, 0), _Connection)
        self.target, self.op, self.arrives, self.instead = server, op, arrives, instead
        self.address = f"{harness.HOST}:{self.server_address[1]}"
        self.has_struck = False

    def __enter__(self) -> "LossyRelay":
        threading.Thread(target=self.serve_forever).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class _Connection(socketserver.BaseRequestHandler):
    server: LossyRelay

    def handle(self) -> None:
        self._doomed_xid: bytes | None = None
        with socket.create_connection((harness.HOST, self.server.target.port)) as onward:
            answers = threading.Thread(target=self._pass_answers, args=(onward,))
            answers.start()
            self._pass_requests(onward)
            with contextlib.suppress(OSError):
                onward.shutdown(socket.SHUT_RDWR)
            answers.join()

    def _pass_requests(self, onward: socket.socket) -> None:
        with contextlib.suppress(OSError):
            onward.sendall(_frame(self.request))    # the handshake
            while request := _frame(self.request):
                if not self.server.has_struck and request[8:12] == struct.pack(">i", self.server.op):
                    self.server.has_struck = True
                    if self.server.instead:
                        self.server.instead()
                    elif self.server.arrives:
                        self._doomed_xid = request[4:8]
                    else:
                        return
                onward.sendall(request)

    def _pass_answers(self, onward: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while (answer := _frame(onward)) and answer[4:8] != self._doomed_xid:
                self.request.sendall(answer)
            self.request.shutdown(socket.SHUT_RDWR)


def _frame(source: socket.socket) -> bytes:
    """With its length. Empty at the end of the stream."""
    length = source.recv(4, socket.MSG_WAITALL)
    return length + source.recv(int.from_bytes(length), socket.MSG_WAITALL) if length else b""
