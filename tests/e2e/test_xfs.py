"""XFS wants free space for the whole of a range that is allocated, also for the part that has its blocks."""

import shutil
import subprocess

import pytest

import harness
from backups import create
from waiting import eventually

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]

MIB = 1 << 20


@pytest.fixture
def disk(tmp_path):
    """With 100 MiB free."""
    image, path = tmp_path / "image", tmp_path / "disk"
    path.mkdir()
    harness.run("truncate", "-s", "320M", image)
    harness.run("mkfs.xfs", "-q", image)
    if subprocess.run(["mount", "-o", "loop", image, path], capture_output=True, check=False).returncode != 0:
        pytest.skip("needs to mount XFS from a loop device")
    harness.run("fallocate", "-l", str(shutil.disk_usage(path).free - 100 * MIB), path / "others")
    yield path
    harness.run("umount", "--lazy", path)


def test_the_checkpoint_grows_beyond_half_of_its_disk(disk, tmp_path):
    with harness.zabd(tmp_path, {"zabd.checkpoint.memoryMiB": 1}, dataDir=disk, dataLogDir=tmp_path / "log") as server:
        create(server, *(f"/{number}" for number in range(130)), data=bytes(500_000))
        eventually(lambda: (disk / "zabd/checkpoint/data.mdb").stat().st_size > 62 * MIB)
        assert "disk full" not in server.log_text()
