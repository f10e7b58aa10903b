"""An ensemble whose members can be struck without their process ending. Disks hang and fill only under zabd.

    with FragileEnsemble(directory, mebibytes=64) as ensemble:
        ensemble.strike("full-disk", ensemble.leader())
        ensemble.relieve("full-disk", number)

`mebibytes` gives each member a disk of its own, of that size, which takes root. Without it no disk can be full.
"""

import contextlib
import os
import pathlib
from typing import Any

import harness
from ensemble import Ensemble
from small_disk import SmallDisk

HANGS_MS = 600_000      # a sync that is under way when the disk is relieved ends with the process


class FragileEnsemble(Ensemble):
    STRIKES = ("killed", "stopped", "hung-disk", "full-disk", "replaced")

    def __init__(self, directory: str | pathlib.Path, mebibytes: int = 0, **settings: Any) -> None:
        self._mebibytes = mebibytes
        self._disks: dict[int, SmallDisk] = {}
        self._mounted = contextlib.ExitStack()
        super().__init__(directory, **settings)

    def __exit__(self, *_: object) -> None:
        super().__exit__()
        self._mounted.close()

    def strike(self, how: str, number: int) -> None:
        if how == "killed":
            self.kill(number)
        elif how == "stopped":
            self.pause(number)
        elif how == "hung-disk":
            self._delay(number).write_text(str(HANGS_MS))
        elif how == "replaced":
            self[number].replace()
        else:
            self._disks[number].fill()

    def relieve(self, how: str, number: int) -> None:
        """The member is well again, and begins to come back."""
        if how == "stopped":
            self.resume(number)
        elif how == "full-disk":
            self._disks[number].empty()
        elif how != "replaced":
            self._delay(number).write_text("0")
            self.kill(number)
            self.launch(number)

    def _delay(self, number: int) -> pathlib.Path:
        return self._directory / f"sync-delay{number}"

    def _member(self, directory: pathlib.Path, number: int, port: int, common: dict[str, Any]) -> harness.Server:
        if self.kind_of(number) != "zabd":
            return super()._member(directory, number, port, common)
        if self._mebibytes:
            self._disks[number] = self._mounted.enter_context(SmallDisk(directory / "data", self._mebibytes))
        shim = {"LD_PRELOAD": os.environ["ZABD_SLOW_DISK_SHIM"], "ZABD_SYNC_DELAY_FILE": str(self._delay(number))}
        member = harness.zabd(directory, config={**common, "clientPort": port}, environment=shim)
        self._write_number(member, number)
        return member
