"""The recipes without a library: over zabd's HTTP API, over etcd's JSON gateway, and with a zabctl for each operation.

    scripted.py http|etcd|PATH_OF_ZABCTL SERVER RECIPE WORKERS NODES

Each worker has a thread and a session. workers.hpp has the rules and the constants.
"""

import base64
import http.client
import json
import os
import subprocess
import sys
import threading
import traceback
from typing import Any

PATH, SERVICE = "/bench", "web"
SESSION_MS, GIVE_UP_MS, LEASES, WRITER_EVERY = 600_000, 1, 5, 5


class Tally:
    def __init__(self) -> None:
        self._mutex, self._done, self._wanted = threading.Lock(), 0, 0

    def count(self) -> None:
        with self._mutex:
            self._done += 1
            if self._done >= self._wanted:
                print(self._done, flush=True)
                self._done, self._wanted = 0, int(sys.stdin.readline() or os._exit(0))


count = Tally().count


class Endpoint:
    def __init__(self, server: str, headers: dict[str, str]) -> None:
        self.connection, self.headers = http.client.HTTPConnection(server), headers

    def ask(self, method: str, target: str, body: Any = None, status: int = 200) -> Any:
        self.connection.request(method, target, body and json.dumps(body).encode(), self.headers)
        response = self.connection.getresponse()
        text = response.read()
        assert response.status == status, f"{method} {target}: {response.status} {text!r}"
        return json.loads(text)


def over_http(server: str, recipe: str, number: int, everybody: threading.Barrier) -> None:
    api = Endpoint(server, {"Authorization": f"Bearer {os.environ['ZABD_TOKEN']}", "X-Zabd-Request": "1",
                            "Content-Type": "application/json"})
    api.headers["X-Zabd-Session"] = api.ask("POST", "/api/v1/sessions", {"timeout_ms": SESSION_MS}, 201)["secret"]
    queue = f"/api/v1/{'elections' if recipe == 'election' else 'locks'}{PATH}"
    instance = f"{PATH}/{SERVICE}/{number}"

    def acquire() -> Any:
        return api.ask("POST", queue, {"wait_ms": SESSION_MS})["fencing_token"]

    if recipe == "give-up" and number == 1:
        acquire()
    everybody.wait()
    if recipe == "give-up" and number > 0:
        acquire()
        everybody.wait()    # for ever
    while True:
        if recipe == "give-up":
            api.ask("POST", queue, {"wait_ms": GIVE_UP_MS}, 409)
            count()
        elif recipe == "register":
            api.ask("PUT", f"/api/v1/raw{instance}?ephemeral=true", "10.0.0.1:80", 201)
            api.ask("DELETE", f"/api/v1/tree{instance}?version=-1")
            count()
        else:
            token = acquire()
            count()
            api.ask("DELETE", f"{queue}?token={token}")


def over_etcd(server: str, recipe: str, number: int, everybody: threading.Barrier) -> None:
    api = Endpoint(server, {})
    lease = api.ask("POST", "/v3/lease/grant", {"TTL": SESSION_MS // 1000})["ID"]
    name, key, value = (base64.b64encode(text.encode()).decode()
                        for text in (PATH, f"{PATH}/{SERVICE}/{number}", "10.0.0.1:80"))
    begin, body, end = {"lock": ("lock/lock", {"name": name}, "lock/unlock"),
                        "election": ("election/campaign", {"name": name, "value": value}, "election/resign"),
                        "register": ("kv/put", {"key": key, "value": value}, "kv/deleterange")}[recipe]
    everybody.wait()
    while True:
        answer = api.ask("POST", f"/v3/{begin}", {**body, "lease": lease})
        count()
        api.ask("POST", f"/v3/{end}", {"leader": answer["leader"]} if recipe == "election"
                else {"key": answer.get("key", key)})


def with_zabctl(program: str, server: str, recipe: str, number: int) -> None:
    """The job is cat. Its echo shows that it runs, and it ends with its input."""
    words = {"lock": ["lock", PATH],
             "read-write-lock": ["lock", PATH, *(["--shared"] if number % WRITER_EVERY else [])],
             "semaphore": ["lock", PATH, "--max", str(LEASES)],
             "election": ["elect", PATH],
             "register": ["register", f"{PATH}/{SERVICE}", "--address", "10.0.0.1", "--port", "80"]}[recipe]
    while True:
        with subprocess.Popen([program, "--server", server, *words, "--", "cat"], bufsize=0,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as zabctl:
            assert zabctl.stdin and zabctl.stdout
            zabctl.stdin.write(b".")
            if ran := zabctl.stdout.read(1):
                count()
            complaints = zabctl.communicate()[1]
        assert ran and zabctl.returncode == 0, complaints


def main(client: str, server: str, recipe: str, workers: str, _nodes: str) -> None:
    everybody = threading.Barrier(int(workers))

    def work(number: int) -> None:
        try:
            if client in ("http", "etcd"):
                (over_http if client == "http" else over_etcd)(server, recipe, number, everybody)
            else:
                with_zabctl(client, server, recipe, number)
        except Exception:
            traceback.print_exc()
            os._exit(1)

    for number in range(everybody.parties):
        threading.Thread(target=work, args=(number,)).start()


if __name__ == "__main__":
    main(*sys.argv[1:])
