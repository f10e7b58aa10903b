"""What zabctl makes of answers that a healthy zabd never sends, such as those of a proxy or of another service."""

import json
import os
import socket
import socketserver
import subprocess
import threading

import pytest

from waiting import SECONDS

FAILED, USAGE, CANNOT_CONNECT, NOT_ALLOWED = 1, 2, 3, 9
BODY = b'{"id": "0x7", "timeout_ms": 4000}'
OK = b"HTTP/1.1 200 OK\r\n"

pytestmark = pytest.mark.usefixtures("only_zabd")


def zabctl(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([os.environ["ZABCTL_BINARY"], *words], capture_output=True, text=True, timeout=SECONDS)


def session_from(answer: bytes) -> subprocess.CompletedProcess[str]:
    """Runs `zabctl session close` against a server that sends the answer byte by byte."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        def serve() -> None:
            link, _ = listener.accept()
            with link, link.makefile("rb") as request:
                while request.readline().strip():
                    pass
                link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                for at in range(len(answer)):
                    try:
                        link.sendall(answer[at:at + 1])
                    except ConnectionError:     # zabctl has seen enough
                        return

        server = threading.Thread(target=serve)
        server.start()
        address = f"127.0.0.1:{listener.getsockname()[1]}"
        result = zabctl("--server", address, "--json", "session", "close", "0x7", "--http", address)
        listener.shutdown(socket.SHUT_RDWR)     # ends accept(), if zabctl has not come
        server.join()
        return result


@pytest.mark.parametrize("answer", [
    OK + b"\r\n" + BODY,
    OK + b"Content-Length: %d\r\n\r\n" % len(BODY) + BODY,
    OK + b"Transfer-Encoding: chunked\r\n\r\n5\r\n%s\r\n%x\r\n%s\r\n0\r\n\r\n" % (BODY[:5], len(BODY) - 5, BODY[5:]),
], ids=["to the end", "with a length", "in chunks"])
def test_a_body_is_read_however_it_is_framed(answer: bytes) -> None:
    result = session_from(answer)
    assert result.returncode == 0, result
    assert json.loads(result.stdout)["timeout_ms"] == 4000


@pytest.mark.parametrize(("answer", "code", "message"), [
    (b"", CANNOT_CONNECT, "no HTTP response"),
    (b"SSH-2.0-OpenSSH_9.2\r\n\r\n", CANNOT_CONNECT, "no HTTP response"),
    (OK + b"Content-Length: 99999999999\r\n\r\n" + BODY[:9], FAILED, "the response is incomplete"),
    (b"HTTP/1.1 502 Bad Gateway\r\n\r\n<html>", FAILED, "status 502"),
    (b"HTTP/1.1 401 Unauthorized\r\n\r\n", NOT_ALLOWED, "needs a token"),
], ids=["nothing", "another protocol", "cut off", "a proxy's error", "no credentials"])
def test_a_wrong_answer_is_explained(answer: bytes, code: int, message: str) -> None:
    result = session_from(answer)
    assert (result.returncode, message in result.stderr) == (code, True), result


@pytest.mark.parametrize(("mode", "code"), [("follower", 0), ("read-only", FAILED)])
def test_status_fails_if_a_server_only_reads(mode: str, code: int) -> None:
    class Words(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            if self.rfile.read(4) == b"srvr":
                self.wfile.write(f"Zxid: 0x100000002\nMode: {mode}\n".encode())

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Words) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            result = zabctl("--server", f"127.0.0.1:{server.server_address[1]}", "status", "--named")
        finally:
            server.shutdown()
    assert (result.returncode, mode in result.stdout) == (code, True), result


def test_no_http_port_is_guessed_for_a_server_that_is_down() -> None:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{unused.getsockname()[1]}"
        result = zabctl("--server", address, "locks")
    assert (result.returncode, f"{address} does not answer" in result.stderr) == (CANNOT_CONNECT, True), result


def test_a_version_that_is_no_number_is_refused_before_a_server_is_asked() -> None:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        result = zabctl("--server", f"127.0.0.1:{unused.getsockname()[1]}", "reconfig", "--remove", "3", "-v", "1z")
    assert (result.returncode, "1z is not a hexadecimal number" in result.stderr) == (USAGE, True), result
