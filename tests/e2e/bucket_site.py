"""A server with a bucket of its own, and an archive for both to begin with."""

import os
import pathlib
import re
import shutil
import struct
import subprocess
import tempfile
import time
from typing import Self

import harness
from admin import OPERATOR, admin_server
from backups import Done, create, metric, run, zabctl, zxid_of
from bucket import Bucket
from s3_server import Rule
from waiting import eventually

NEVER = {"logIntervalMs": 3_600_000, "baseIntervalSeconds": 86_400}     # so that only a test's steps cause requests
BASE_IS_DUE = {"baseIntervalSeconds": 3600}                             # in a copy of aged_site()
KEEPS_ONE_BASE = {"keepHours": 0, "keepBases": 1}
BASE_TIME, BASE_TIME_AT = struct.Struct(">q"), 29                       # in backup::Position


class Site:
    """`with` starts only the bucket, and ends both. `keys` are those of Bucket.keys()."""

    def __init__(self, directory: pathlib.Path, encrypted: bool, rules: Rule = Rule(0), **keys: object) -> None:
        self.directory = directory
        self.bucket = Bucket(directory / "s3", encrypted, rules=rules)
        self.server = admin_server(directory / "server", self.bucket.keys(**NEVER | keys))
        self.archived = 0       # the zxid of the last archive()

    def copy(self, directory: pathlib.Path, rules: Rule = Rule(0), **keys: object) -> "Site":
        site = Site(directory, self.bucket.address.startswith("crypt+"), rules, **keys)
        shutil.copytree(self.bucket.objects, site.bucket.objects, dirs_exist_ok=True)
        run("cp", "-a", "--sparse=always", self.server.data_dir, site.server.data_dir)
        site.archived = self.archived
        return site

    def __enter__(self) -> Self:
        self.bucket.start()
        return self

    def __exit__(self, *_: object) -> None:
        try:
            self.server.__exit__()
        finally:
            self.bucket.kill()

    def has_new_base(self) -> bool:
        return metric(self.server, "zabd_archive_base_timestamp_seconds") > time.time() - 3600

    def archive(self, path: str) -> None:
        """Creates a node, and archives it."""
        create(self.server, path)
        self.archived = zxid_of(self.server)
        assert f"zxid={self.archived:#x}\n" in zabctl(self.server, "archive", "now").stdout

    def zabctl(self, *arguments: object) -> Done:
        """Like zabd(), it may fail."""
        endpoint = f"{harness.HOST}:{self.server.admin_port}"
        return self._attempt(os.environ["ZABCTL_BINARY"], *arguments, "--http", endpoint)

    def zabd(self, *arguments: object, **variables: object) -> Done:
        return self._attempt(harness.zabd_binary(), *arguments, **variables)

    def verify(self, *arguments: object) -> Done:
        return self.zabd("verify", "--config", self.server.config_file, *arguments)

    def restore(self, *arguments: object, **variables: object) -> Done:
        with tempfile.TemporaryDirectory(dir=self.directory) as target:
            return self.zabd("restore", "--from", self.bucket.address, "--to", target, *arguments, **variables)

    def check_restored(self, done: Done) -> None:
        """The restore has given the last archived state. It has compared the tree's digest itself."""
        assert re.findall(r"^restored zxid=(\S+)", done.stdout, re.MULTILINE) == [hex(self.archived)], said(done)
        assert done.returncode == 0, said(done)

    def _attempt(self, *command: object, **variables: object) -> Done:
        variables = {**os.environ, **self.bucket.variables, "ZABD_TOKEN": OPERATOR,
                     "XDG_CACHE_HOME": self.directory / "cache", **variables}
        return subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=300, check=False,
                              env={name: str(value) for name, value in variables.items()})


def said(done: Done) -> str:
    return f"exit code {done.returncode}\n{done.stdout}{done.stderr}"


def aged_site(directory: pathlib.Path, encrypted: bool) -> Site:
    """It has ended. It has two base backups, and logs follow each. Its server takes the last for two hours old."""
    with Site(directory, encrypted, Rule(0), **BASE_IS_DUE) as site:
        for base in (1, 2):
            with site.server:
                eventually(site.has_new_base, site.server.log_text)
                for log in (1, 2):
                    site.archive(f"/{base}-{log}")
            (file,) = site.server.data_dir.rglob("*position*")
            position = bytearray(file.read_bytes())
            (base_ms,) = BASE_TIME.unpack_from(position, BASE_TIME_AT)
            assert 0 <= time.time() - base_ms / 1000 < 3600
            BASE_TIME.pack_into(position, BASE_TIME_AT, base_ms - 7_200_000)
            file.write_bytes(position)
    return site
