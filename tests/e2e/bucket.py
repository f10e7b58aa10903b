"""A bucket as zabd is given one: its address and credentials, and the server of s3_server.py.

    with Bucket(directory, rules=Rule.KMS | Rule.NO_DELETE) as bucket:
        bucket.cold["zk/" + name] = "GLACIER"
        bucket.fault = lambda request: Fault("SlowDown") if request.operation == "GET" else None
        bucket.write_credentials(AWS_SESSION_TOKEN=EXPIRED_TOKEN)

The fixture `either_rclone` runs a test with Debian's rclone and with the current one.
"""

import os
import pathlib
from typing import Self

import harness
from s3_server import BUCKET, KEY, SECRET, Rule, S3Server

CURRENT_RCLONE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "zabd/rclone/bin"


class Bucket(S3Server):
    """The objects at its address are the files in `objects`."""

    def __init__(self, directory: pathlib.Path, encrypted: bool = False, host: str = harness.HOST,
                 rules: Rule = Rule(0)) -> None:
        port = harness.free_port()
        super().__init__(directory / "root", host, port, rules)
        self._directory = directory
        self.objects = directory / "root/zk"
        self.objects.mkdir(parents=True)
        self.address = ("crypt+" if encrypted else "") + f"s3://{BUCKET}/zk"
        self.variables = {"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET,
                          "AWS_ENDPOINT_URL": f"http://{host}:{port}",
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

    def names(self, part: str = "") -> list[str]:
        """Of the objects, in their order."""
        return sorted(name for name in os.listdir(self.objects) if part in name)

    def start(self) -> Self:
        self.listen()
        return self

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.kill()
