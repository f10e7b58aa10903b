"""Debian's nginx as a reverse proxy with its default settings. scripts/setup full unpacks it."""

import contextlib
import os
import pathlib
import subprocess
from collections.abc import Iterator

import harness
from waiting import eventually

PROGRAM = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"), "zabd/nginx/usr/sbin/nginx")
PREFIXES = ("", "/tools/zabd", "/with-host", "/forwarding")


@contextlib.contextmanager
def before(admin_port: int, directory: pathlib.Path) -> Iterator[int]:
    """A port on which each of PREFIXES leads to the endpoint."""
    assert PROGRAM.exists(), "nginx is missing: run scripts/setup full"
    port, endpoint = harness.free_port(), f"http://{harness.HOST}:{admin_port}"
    files = " ".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    directory.mkdir()
    (directory / "nginx.conf").write_text(f"""
        daemon off; master_process off; pid nginx.pid; error_log stderr; events {{}}
        http {{
            access_log off; {files}
            upstream zabd {{ server {harness.HOST}:{admin_port}; keepalive 16; keepalive_requests 1000000; }}
            server {{
                listen {harness.HOST}:{port};
                location / {{ proxy_pass {endpoint}; }}
                location /tools/zabd/ {{ proxy_pass {endpoint}/; }}
                location /with-host/ {{ proxy_pass {endpoint}/; proxy_set_header Host $http_host; }}
                location /kept/ {{
                    proxy_pass http://zabd/;
                    proxy_http_version 1.1;
                    proxy_set_header Connection "";
                    proxy_set_header Host localhost;
                }}
                location /forwarding/ {{
                    proxy_pass {endpoint}/;
                    proxy_set_header Host $host;
                    proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
                    proxy_http_version 1.1;
                }}
            }}
        }}""")
    with subprocess.Popen([PROGRAM, "-e", "stderr", "-p", directory, "-c", "nginx.conf"]) as process:
        try:
            eventually(lambda: harness.listens(process.pid, port), lambda: "nginx does not listen")
            yield port
        finally:
            process.kill()
