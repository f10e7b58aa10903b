"""Ensembles of zabd whose members' disks hang or are full, and recover while the processes go on. Needs no root."""

import contextlib
import os
import pathlib
from collections.abc import Iterator
from typing import Any

import harness
from ensemble import Ensemble

DISK_FAULTS = ("full", "hung")


class BadDiskEnsemble(Ensemble):
    def spoil_disk(self, number: int, fault: str) -> None:
        switch = self[number].directory / fault
        if fault == "full":
            switch.touch()
        elif fault == "slow":
            switch.with_name("hung").write_text("300")      # ms for each sync
        elif not switch.exists():
            os.mkfifo(switch)       # before each sync the shim opens it, and so waits for a writer

    def mend_disks(self) -> None:
        for member in self.members.values():
            (member.directory / "full").unlink(missing_ok=True)
        self.release_syncs()

    def release_syncs(self) -> None:
        for member in self.members.values():
            if (pipe := member.directory / "hung").exists():
                writer = os.open(pipe, os.O_RDWR)
                pipe.unlink()
                os.close(writer)

    def _member(self, directory: pathlib.Path, number: int, port: int, common: dict[str, Any]) -> harness.Server:
        member = super()._member(directory, number, port, common)
        member.add_environment(LD_PRELOAD=f"{os.environ['ZABD_SLOW_DISK_SHIM']} {os.environ['ZABD_FULL_DISK_SHIM']}",
                               ZABD_SYNC_DELAY_FILE=str(directory / "hung"),
                               ZABD_FULL_DISK_FILE=str(directory / "full"))
        return member


@contextlib.contextmanager
def hanging_syncs(delay: pathlib.Path) -> Iterator[None]:
    """The shim reads the file before each sync. A pipe in its place holds it until the end of the block."""
    pipe = delay.with_name("pipe")
    os.mkfifo(pipe)
    with open(pipe, "r+b", buffering=0):
        pipe.replace(delay)
        try:
            yield
        finally:
            delay.unlink()
