"""A bucket in `rclone serve s3`. Debian 12's rclone lacks that server, so `scripts/setup full` gets a later one."""

import os
import pathlib
import subprocess
from typing import Self

import pytest

import harness
from waiting import eventually

SERVER = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "zabd/rclone/bin/rclone"
KEY, SECRET = "test-access-key", "test-secret-key"


class Bucket:
    """Its objects are the files in `objects`."""

    def __init__(self, directory: pathlib.Path, encrypted: bool = False, host: str = harness.HOST) -> None:
        if not SERVER.exists():
            pytest.skip("no S3 server: install micromamba and run scripts/setup full")
        self._directory = directory
        self._port = harness.free_port()
        self._endpoint = f"{host}:{self._port}"
        self.objects = directory / "root/bucket/zk"
        self.objects.mkdir(parents=True)
        self.address = ("crypt+" if encrypted else "") + "s3://bucket/zk"
        self.variables = {"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET,
                          "AWS_ENDPOINT_URL": f"http://{self._endpoint}",
                          "AWS_EC2_METADATA_DISABLED": "true", "ZABD_CRYPT_PASSWORD": "a test password"}
        self.write_credentials()

    def keys(self, **more: object) -> dict[str, object]:
        """For zoo.cfg; `more` without zabd.archive."""
        keys = {"store": self.address, "environmentFile": self._directory / "store.env", "logIntervalMs": 1000, **more}
        return {f"zabd.archive.{key}": value for key, value in keys.items()}

    def write_credentials(self, **changes: str) -> None:
        new = self._directory / "store.new"
        new.write_text("".join(f"{name}={value}\n" for name, value in {**self.variables, **changes}.items()))
        new.rename(new.with_suffix(".env"))

    def start(self) -> Self:
        with (self._directory / "server.log").open("w") as log:
            self.process = subprocess.Popen(
                [SERVER, "serve", "s3", self._directory / "root", "--addr", self._endpoint,
                 "--auth-key", f"{KEY},{SECRET}", "--config", ""], stdout=log, stderr=log)
        eventually(lambda: harness.listens(self.process.pid, self._port))
        return self

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.kill()
